/** Lists the fields that the programs read from the objects of users, by their zod schemas and the table of annotations. */
import * as z from 'zod'
import { GUARD, SHARING_GUARD, SWITCH } from '../../../../src/core/config/annotation-values.ts'
import { ANNOTATION_ROWS, isOfOpenElb } from '../../../../src/core/config/annotations.ts'
import { CUSTOM_RESOURCES } from '../../../../src/core/config/crd/custom-resources.ts'
import { metadata } from '../../../../src/core/config/crd/schema.ts'
import type { CustomResource } from '../../../../src/core/config/crd/schema.ts'
import { sliceObject } from '../../../../src/core/config/endpoint-slice.ts'
import { nodeObject, serviceObject } from '../../../../src/core/config/kubernetes-objects.ts'
import { OPENELB_RESOURCES } from '../../../../src/core/openelb/crd/resources.ts'

export type Schema = z.core.JSONSchema.JSONSchema
export type Path = readonly (string | number)[]

export interface Field {
  readonly kind: string
  /** `Service spec.ports.0.port`, or `Service metallb.io/address-pool`. */
  readonly name: string
  /** In a list of objects, that of the first one. */
  readonly path: Path
  readonly schema: Schema
}

type Schemas = readonly (readonly [kind: string, z.ZodType])[]

const schemasOf = (resources: readonly CustomResource[]): Schemas =>
  resources.flatMap(({ kind, spec }) =>
    spec ? [[kind, z.object({ metadata, spec })] as const] : [],
  )

const SCHEMAS: Schemas = [
  ...schemasOf(CUSTOM_RESOURCES),
  ['Service', serviceObject],
  ['EndpointSlice', sliceObject],
  ['Node', nodeObject],
  // `findCondition` reads them.
  ['Node', z.object({ status: z.object({ conditions: z.unknown() }) })],
  ['Namespace', z.object({ metadata })],
]

export const listFields = (): Field[] => [
  ...listSchemaFields(SCHEMAS),
  ...listAnnotations().filter(({ name }) => !isOfOpenElb(name)),
]

/** Leaves out the many fields that exist only so that the objects of OpenELB stay valid. */
export const listOpenElbFields = (): Field[] => [
  ...listSchemaFields(schemasOf(OPENELB_RESOURCES)).filter(
    ({ schema }) => !schema.description?.startsWith('Ignored'),
  ),
  ...listAnnotations().filter(({ name }) => isOfOpenElb(name)),
]

const listSchemaFields = (schemas: Schemas): Field[] =>
  schemas.flatMap(([kind, schema]) =>
    walk(z.toJSONSchema(schema, { io: 'input' }), [])
      .filter(({ path }) => path.join('.') !== 'metadata.annotations')
      .map((it) => ({ ...it, kind, name: `${kind} ${it.path.join('.')}` })),
  )

/** Lists of plain values, maps and label selectors are one field each. */
function walk(nullable: Schema, path: Path): Pick<Field, 'path' | 'schema'>[] {
  const [only, second] = nullable.anyOf?.filter(({ type }) => type !== 'null') ?? []
  const schema = only && !second ? only : nullable
  const items = itemsOf(schema)
  if (items?.properties && !isSelector(items)) return walk(items, [...path, 0])
  if (!schema.properties || isSelector(schema)) return [{ path, schema }]
  return Object.entries(schema.properties).flatMap(([key, it]) =>
    walk(it as Schema, [...path, key]),
  )
}

export const itemsOf = ({ items }: Schema) => items as Schema | undefined

export const isSelector = (schema: Schema | undefined): boolean =>
  schema?.properties?.['matchLabels'] !== undefined

const SWITCHES: readonly unknown[] = [SWITCH, GUARD, SHARING_GUARD]

const listAnnotations = (): Field[] =>
  ANNOTATION_ROWS.flatMap(([key, { kinds, value }]) =>
    kinds.map((kind) => ({
      kind,
      name: `${kind} ${key}`,
      path: ['metadata', 'annotations', key],
      schema: { type: 'string', ...(SWITCHES.includes(value) && { enum: ['true', 'false'] }) },
    })),
  )
