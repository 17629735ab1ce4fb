/**
 * Writes a Helm chart that creates the same objects as MetalLB's chart (0.15, 0.16): the objects of its
 * manifest with the names, labels and selectors of the chart's templates (charts/metallb/templates in
 * metallb/metallb).
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { metallbDefinitions } from './definitions.ts'
import type { Json } from './names.ts'
import { metallbObjects } from './objects.ts'
import type { FakeSpeaker } from './programs.ts'
import { metallbWebhooks } from './webhooks.ts'

/** Release name. It equals the chart's name, so object names have it as prefix only once. */
export const RELEASE = 'metallb'

const NAMES = new Map([
  ...['controller', 'speaker', 'pod-lister'].map((name) => [name, `${RELEASE}-${name}`] as const),
  ...['controller', 'speaker'].map(
    (name) => [`metallb-system:${name}`, `${RELEASE}:${name}`] as const,
  ),
])
const SECRET = 'memberlist'
const renameSecret = (name: string): string => (name === SECRET ? `${RELEASE}-${SECRET}` : name)

function withUpdateStrategy(daemonSet: Json): Json {
  const updateStrategy = { type: '{{ .Values.speaker.updateStrategy.type }}' }
  return { ...daemonSet, spec: { ...(daemonSet['spec'] as Json), updateStrategy } }
}

/** Writes the chart into a folder. */
export function writeMetallbChart(folder: string, fakeSpeaker: FakeSpeaker): void {
  const objects = [...metallbDefinitions(), ...metallbObjects(fakeSpeaker), metallbWebhooks()]
    .filter(({ kind }) => kind !== 'Namespace')
    .map(toChartObject)
    .map((it) => (it['kind'] === 'DaemonSet' ? withUpdateStrategy(it) : it))
  mkdirSync(join(folder, 'templates'), { recursive: true })
  const chart = { apiVersion: 'v2', name: RELEASE, version: '0.16.0' }
  writeFileSync(join(folder, 'Chart.yaml'), JSON.stringify(chart))
  const text = objects.map((object) => `---\n${JSON.stringify(object)}\n`).join('')
  writeFileSync(join(folder, 'values.yaml'), 'speaker: { updateStrategy: { type: RollingUpdate } }')
  // The steps of `preflight` recognize MetalLB's chart by this name.
  writeFileSync(join(folder, 'templates/speaker.yaml'), text)
}

/** Converts an object of the manifest to that of the chart. */
export function toChartObject(object: Json): Json {
  const { metadata } = object as { metadata: Json }
  const name =
    object['kind'] === 'Secret' ? renameSecret(metadata['name'] as string) : metadata['name']
  return rename({ ...object, metadata: { ...metadata, name } }) as Json
}

/** Renames an object, its references to other objects, and its labels. */
function rename(value: unknown, key = ''): unknown {
  if (typeof value === 'string') return renameText(value, key)
  if (Array.isArray(value)) return value.map((item: unknown) => rename(item, key))
  if (typeof value !== 'object' || value === null) return value
  const object = value as Json
  const { component, app, ...rest } = object
  const isLabels = app === 'metallb' || component === 'controller' || component === 'speaker'
  const entries = Object.entries(isLabels ? rest : object).map(([key, value]) => {
    // Containers keep their names.
    return [key, key === 'name' && 'image' in object ? value : rename(value, key)] as const
  })
  return {
    ...Object.fromEntries(entries),
    ...(isLabels && {
      'app.kubernetes.io/name': 'metallb',
      'app.kubernetes.io/instance': RELEASE,
      ...(component !== undefined && { 'app.kubernetes.io/component': component }),
    }),
  }
}

function renameText(value: string, key: string): string {
  switch (key) {
    case 'name':
    case 'serviceAccountName':
      return NAMES.get(value) ?? value
    case 'secretName':
      return renameSecret(value)
    case 'value':
      return value === 'app=metallb,component=speaker'
        ? 'app.kubernetes.io/name=metallb,app.kubernetes.io/component=speaker'
        : (NAMES.get(value) ?? renameSecret(value))
    case 'resourceNames':
      return NAMES.get(value) ?? renameSecret(value)
    default:
      return value
  }
}
