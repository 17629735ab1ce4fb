/** Finds the configuration of MetalLB before 0.13 wherever it is: in a ConfigMap, or in values for its chart. */
import { parseNotedDocuments } from '../adapters/yaml.ts'
import type { NotedDocument } from '../adapters/yaml.ts'
import { toLegacyConfig } from '../core/config/legacy/legacy-schema.ts'
import { findUnfinishedTexts } from '../core/config/written-values.ts'
import { describeObject } from './object-files.ts'
import type { FileObject } from './object-files.ts'

/** The ConfigMap, its content, or a file of values. */
const DIRECT = 0
/** AddressPools, or values in another object. */
const EMBEDDED = 1
/** Invalid, and perhaps of another program: counts only if there is nothing else. */
export const DOUBTFUL = 2

export interface FoundConfig {
  /** `flux.yaml: HelmRelease/metallb spec.values.configInline`. */
  readonly place: string
  /** The lowest one counts. */
  readonly rank: typeof DIRECT | typeof EMBEDDED | typeof DOUBTFUL
  readonly config?: unknown
  /** Why the text is not YAML. */
  readonly error?: string
  /** Of the documents that contain it. */
  readonly notes?: readonly string[]
}

const addNotes = (found: readonly FoundConfig[], notes: readonly string[] = []): FoundConfig[] =>
  found.map((it) => ({ ...it, notes: [...notes, ...(it.notes ?? [])] }))

export function findConfigs(objects: readonly FileObject[]): readonly FoundConfig[] {
  const pools = objects.filter(
    ({ object: { kind, apiVersion } }) =>
      kind === 'AddressPool' && (apiVersion?.startsWith('metallb.io/') ?? true),
  )
  const files = [...new Set(pools.map(({ file }) => file))].join(', ')
  const place = [files, 'AddressPools'].filter(Boolean).join(': ')
  const config = toLegacyConfig(pools.map(({ object }) => object))
  const notes = pools.flatMap((it) => it.notes ?? [])
  return [
    ...(pools.length > 0 ? [{ place, rank: EMBEDDED, config, notes } as const] : []),
    ...objects.flatMap((it) => {
      const found = findInConfigMap(it) ?? findIn(it.object, describeObject(it), '')
      return addNotes([found].flat(), it.notes)
    }),
  ]
}

/** Returns what can hide a configuration, such as an encrypted text. */
export const findHidden = (objects: readonly FileObject[]): readonly string[] =>
  objects.flatMap((it) => findUnfinishedTexts(it.object).map((at) => `${describeObject(it)} ${at}`))

/** Returns whether the value has the keys of a configuration. Other objects have `peers`, too. */
export function isConfig(value: unknown): boolean {
  if (!isMap(value)) return false
  const { peers } = value
  const hasRouters = Array.isArray(peers) && peers.some((it) => isMap(it) && 'peer-address' in it)
  return (
    hasRouters || ['address-pools', 'bgp-communities', 'bfd-profiles'].some((it) => it in value)
  )
}

const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

/** A text with values, or with objects that contain them. */
const CONTAINS_CONFIG = /(?:^|[{,]|- )\s*["']?(?:address-pools|configInline|peer-address)["']?\s*:/m

/** Returns undefined unless the object is a ConfigMap that can be MetalLB's. */
function findInConfigMap(found: FileObject): FoundConfig | undefined {
  const { kind = 'ConfigMap', metadata, data } = found.object
  const text = isMap(data) ? data['config'] : undefined
  if (kind !== 'ConfigMap' || typeof text !== 'string') return undefined
  const place = `${describeObject(found)} data.config`
  const { documents, error } = parseText(text, () => true)
  // MetalLB read only the first document.
  const config = documents?.[0]?.content
  if (isConfig(config)) return { place, rank: DIRECT, config }
  const hasItsName = /^config$|metallb/.test(String(metadata?.name ?? 'config'))
  if (!hasItsName) return undefined
  if (error !== undefined) {
    return { place, rank: CONTAINS_CONFIG.test(text) ? DIRECT : DOUBTFUL, error }
  }
  return config === undefined || config === null ? undefined : { place, rank: DOUBTFUL, config }
}

/** Copies of earlier versions, for example in the history of an Application of Argo CD. */
const COPIES = ['metadata', 'status', 'operation']

/** `object`: its file, kind and name, for messages. */
function findIn(value: unknown, object: string, path: string): readonly FoundConfig[] {
  const isInline = /(?:^|\.)configInline$/.test(path)
  const place = `${object} ${path}`.trim()
  const rank = path === '' || path === 'configInline' ? DIRECT : EMBEDDED
  if (typeof value === 'string') {
    if (!isInline && !CONTAINS_CONFIG.test(value)) return []
    const { documents = [], error } = parseText(value, (it) => isInline || isConfig(it))
    if (error !== undefined) return [{ place, rank: DOUBTFUL, error }]
    return documents.flatMap(({ content: config, notes }) => {
      if (isInline) return config === null ? [] : { place, rank, config }
      const placed = notes.map((note) => `${place}: ${note}`)
      return addNotes(findIn(config, object, path), placed)
    })
  }
  if (!isMap(value) || Object.keys(value).length === 0) return []
  if (isInline || isConfig(value)) return [{ place, rank, config: value }]
  return Object.entries(value).flatMap(([key, it]) =>
    COPIES.includes(key) ? [] : findIn(it, object, path === '' ? key : `${path}.${key}`),
  )
}

function parseText(
  text: string,
  isStrict: (content: unknown) => boolean,
): { readonly documents?: NotedDocument[]; readonly error?: string } {
  try {
    return { documents: parseNotedDocuments(Buffer.from(text), isStrict) }
  } catch (error) {
    return { error: (error as Error).message }
  }
}
