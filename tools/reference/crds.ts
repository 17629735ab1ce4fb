/** docs/reference/crds.md: all fields, from the schemas of the CustomResourceDefinitions. */
import { buildCrd } from '../../src/core/config/crd/build-crd.ts'
import { CUSTOM_RESOURCES } from '../../src/core/config/crd/custom-resources.ts'
import { page, table } from './markdown.ts'

/** The documented part of a structural schema. */
interface Schema {
  readonly type?: string
  readonly format?: string
  readonly description?: string
  readonly default?: unknown
  readonly enum?: readonly unknown[]
  readonly minimum?: number
  readonly maximum?: number
  readonly minItems?: number
  readonly maxItems?: number
  readonly maxLength?: number
  readonly pattern?: string
  readonly required?: readonly string[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly additionalProperties?: Schema
  readonly 'x-kubernetes-list-type'?: string
}

interface Crd {
  readonly spec: {
    readonly names: { readonly kind: string; readonly plural: string }
    readonly versions: readonly {
      readonly name: string
      readonly deprecated?: boolean
      readonly schema: { readonly openAPIV3Schema: Schema }
    }[]
  }
}

const HEAD = ['field', 'type', 'description']

/** Types of Kubernetes that many fields have, each by a property that no other type has. The page describes them once. */
const COMMON_TYPES = { LabelSelector: 'matchLabels', Condition: 'lastTransitionTime' }

/** The selectors of BGPPeer v1beta1 have other rules, and no descriptions. */
const commonTypeOf = ({ properties = {} }: Schema): string | undefined =>
  Object.entries(COMMON_TYPES).find(([, key]) => properties[key]?.description)?.[0]

/** Returns the page, without the fields of all objects: apiVersion, kind, metadata. */
export function crdPage(): string {
  const crds = CUSTOM_RESOURCES.map((kind) => buildCrd(kind) as unknown as Crd)
  const schemas = crds.flatMap(({ spec }) =>
    spec.versions.flatMap((it) => flatten(it.schema.openAPIV3Schema)),
  )
  return page(
    'Custom resources',
    'src/core/config/crd/',
    'API group `metallb.io`. The objects must be in the namespace of Bellwether. Pools and peers also have annotations: docs/reference/annotations.md.',
    '`[]` in a path stands for each entry of a list, `{}` for each value of a map. Bold fields are required.',
    ...crds.flatMap(describeKind),
    ...Object.keys(COMMON_TYPES).flatMap((name) => [
      `## ${name}`,
      table(HEAD, fieldRows(schemas.find((it) => commonTypeOf(it) === name) ?? {}, '')),
    ]),
  )
}

/** Of a deprecated version, describes only the fields that differ from the current one. */
function describeKind({ spec: { names, versions } }: Crd): string[] {
  const rowsOfVersion = ({ schema }: (typeof versions)[number]) =>
    ['spec', 'status'].flatMap((part) => rowsOf(schema.openAPIV3Schema.properties?.[part], part))
  const current = new Set(
    versions
      .filter((it) => !it.deprecated)
      .flatMap(rowsOfVersion)
      .map(String),
  )
  return versions.toReversed().flatMap((version) => {
    const { name, deprecated, schema } = version
    const rows = rowsOfVersion(version)
    if (!deprecated)
      return [
        `## ${names.kind} (${name})`,
        schema.openAPIV3Schema.description ?? '',
        table(HEAD, rows),
      ]
    const same = rows.filter((row) => current.has(String(row)))
    return [
      `## ${names.kind} (${name}, deprecated)`,
      `These fields are as above: ${same.map(([field]) => field).join(', ')}. The others differ:`,
      table(
        HEAD,
        rows.filter((row) => !same.includes(row)),
      ),
    ]
  })
}

const flatten = (schema: Schema): Schema[] =>
  schema.items
    ? flatten(schema.items)
    : [schema, ...Object.values(schema.properties ?? {}).flatMap(flatten)]

function rowsOf(schema: Schema | undefined, path: string): string[][] {
  if (!schema || commonTypeOf(schema)) return []
  const { items, additionalProperties } = schema
  if (items) return rowsOf(items, `${path}[]`)
  if (additionalProperties) return rowsOf(additionalProperties, `${path}{}`)
  return fieldRows(schema, `${path}.`)
}

function fieldRows({ properties = {}, required = [] }: Schema, prefix: string): string[][] {
  return Object.entries(properties).flatMap(([name, field]) => {
    const at = prefix + name
    const bold = required.includes(name) && field.default === undefined ? '**' : ''
    const cells = [`${bold}\`${at}\`${bold}`, typeOf(field), describeField(field)]
    return field.description?.startsWith('Copy of ') ? [cells] : [cells, ...rowsOf(field, at)]
  })
}

const code = (value: unknown) => `\`${typeof value === 'string' ? value : JSON.stringify(value)}\``

function typeOf(schema: Schema): string {
  const { type = 'any', format, items, additionalProperties } = schema
  const common = commonTypeOf(schema)
  if (common) return `[${common}](#${common.toLowerCase()})`
  if (items) return `list of ${typeOf(items)}`
  if (additionalProperties) return `map of ${typeOf(additionalProperties)}`
  return format === 'date-time' ? 'time (RFC 3339)' : type
}

/** Returns the constraints of a field, and of the entries if it is a list. */
function allowed(field: Schema): string {
  const { minimum, maximum, minItems, maxItems, maxLength, pattern } = field
  const [first] = field.items?.properties ? [] : [field.items]
  return [
    field.enum?.map(code).join(', '),
    range(minimum, maximum, ''),
    range(minItems, maxItems, ' entries'),
    field['x-kubernetes-list-type'] === 'set' && 'unique',
    maxLength !== undefined && `at most ${maxLength} characters`,
    pattern !== undefined && `matches ${code(pattern)}`,
    first && allowed(first),
  ]
    .filter(Boolean)
    .join('; ')
}

function range(from: number | undefined, to: number | undefined, unit: string): string | undefined {
  if (from !== undefined && to !== undefined) return `${from} to ${to}${unit}`
  if (from !== undefined) return `at least ${from}${unit}`
  return to === undefined ? undefined : `at most ${to}${unit}`
}

/** Returns the meaning of a field, its default and its constraints. Few fields have all three. */
function describeField(field: Schema): string {
  const { description, items } = field
  const constraints = allowed(field)
  return [
    description,
    !items?.properties && items?.description,
    field.default !== undefined &&
      !description?.includes('Default:') &&
      `Default: ${code(field.default)}.`,
    // A rule or the webhook can allow less than the schema.
    constraints !== '' && !description?.includes('Allowed:') && `Allowed: ${constraints}.`,
  ]
    .filter(Boolean)
    .join(' ')
}
