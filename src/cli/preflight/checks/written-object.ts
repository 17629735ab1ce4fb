/** Checks one object of a file for what the API server would refuse: its kind and version, its names, unknown fields and long lists. */
import * as z from 'zod'
import { findClose } from '../../../core/closest.ts'
import { formatPath } from '../../../core/config/config-problem.ts'
import { GROUP, buildCrd } from '../../../core/config/crd/build-crd.ts'
import { CUSTOM_RESOURCES } from '../../../core/config/crd/custom-resources.ts'
import type { CustomResource } from '../../../core/config/crd/schema.ts'
import { memoize } from '../../../core/memoize.ts'
import { parseCrd } from '../../../report/doctor/environment.ts'

export interface FieldProblem {
  /** `spec.addresses[0]`. */
  readonly path: string
  readonly message: string
  /** The name of the field is wrong, whatever its value is. */
  readonly isOfKey?: true
}

export interface Schema {
  readonly maxItems?: number
  readonly maxLength?: number
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
}

const versionsOf = memoize(
  (resource: CustomResource) => parseCrd(buildCrd(resource))?.versions ?? [],
)

export function findTypeProblems(object: {
  readonly apiVersion?: string
  readonly kind?: string
}): FieldProblem[] {
  const { apiVersion, kind = '' } = object
  const resource = CUSTOM_RESOURCES.find((it) => it.kind === kind)
  if (!resource) {
    const hint =
      kind === 'AddressPool'
        ? ': run kubectl bellwether convert metallb'
        : suggest(
            kind,
            CUSTOM_RESOURCES.map((it) => it.kind),
          )
    return [{ path: 'kind', message: `expected a kind of ${GROUP}, got "${kind}"${hint}` }]
  }
  const version = versionsOf(resource).find(({ name }) => apiVersion === `${GROUP}/${name}`)
  if (version) return findFieldProblems(object, version.schema as Schema, [])
  return [
    {
      path: 'apiVersion',
      message: `expected ${GROUP}/${resource.version}, got "${apiVersion ?? ''}"`,
    },
  ]
}

/** Returns the fields of `spec` in all versions of a kind of metallb.io. */
export const listSpecFields = (kind: string | undefined): string[] =>
  CUSTOM_RESOURCES.filter((it) => it.kind === kind)
    .flatMap((it) => versionsOf(it))
    .flatMap(({ schema }) => Object.keys((schema as Schema).properties?.['spec']?.properties ?? {}))

export function suggest(word: string, candidates: readonly string[]): string {
  const close = findClose(word, candidates)
  return close === undefined ? '' : `, did you mean ${close}?`
}

/** Finds unknown fields, and values above the limits that only the API server checks. */
export function findFieldProblems(
  value: unknown,
  { properties, items, maxItems = Infinity, maxLength = Infinity }: Schema,
  path: readonly PropertyKey[],
): FieldProblem[] {
  const checkLength = (length: number, max: number, unit: string) =>
    length > max
      ? [{ path: formatPath(path), message: `expected at most ${max} ${unit}, got ${length}` }]
      : []
  if (typeof value === 'string')
    return checkLength(Array.from(value).length, maxLength, 'characters')
  if (Array.isArray(value)) {
    return [
      ...checkLength(value.length, maxItems, 'entries'),
      ...value.flatMap((it, i) => findFieldProblems(it, items ?? {}, [...path, i])),
    ]
  }
  if (!properties || typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, part]) =>
    Object.hasOwn(properties, key)
      ? findFieldProblems(part, properties[key] ?? {}, [...path, key])
      : {
          path: formatPath([...path, key]),
          message: `unknown field${suggest(key, Object.keys(properties))}`,
          isOfKey: true,
        },
  )
}

/** All fields of ObjectMeta. */
export const METADATA_FIELDS = [
  'annotations',
  'creationTimestamp',
  'deletionGracePeriodSeconds',
  'deletionTimestamp',
  'finalizers',
  'generateName',
  'generation',
  'labels',
  'managedFields',
  'name',
  'namespace',
  'ownerReferences',
  'resourceVersion',
  'selfLink',
  'uid',
]
const METADATA: Schema = { properties: Object.fromEntries(METADATA_FIELDS.map((key) => [key, {}])) }

const withMetadata = z.object({ metadata: z.record(z.string(), z.unknown()) })
/** RFC 1123. */
const DNS_LABEL = /^[a-z\d](?:[a-z\d-]*[a-z\d])?$/

export function findMetadataProblems(object: { readonly kind?: string }): FieldProblem[] {
  const metadata = withMetadata.safeParse(object).data?.metadata ?? {}
  const wrongNames = ['name', 'namespace'].flatMap((key) => {
    const name = metadata[key]
    if (typeof name !== 'string' || (key === 'namespace' && name === '')) return []
    const hasDots = key === 'name' && object.kind !== 'Service'
    const [labels, max] = hasDots ? [name.split('.'), 253] : [[name], 63]
    if (name.length <= max && labels.every((it) => DNS_LABEL.test(it))) return []
    const message = `expected at most ${max} lower-case letters and digits, with ${hasDots ? '"-" or "."' : '"-"'} between them, got "${name}"`
    return { path: `metadata.${key}`, message }
  })
  return [...wrongNames, ...findFieldProblems(metadata, METADATA, ['metadata'])]
}
