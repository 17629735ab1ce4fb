/** Generates the edits of a single field of one object, and its deletion. */
import { isDeepStrictEqual } from 'node:util'
import type { NewObject } from '../../../../src/ports/cluster.ts'
import type { FakeCluster } from '../../../fakes/cluster.ts'
import type { Example } from './examples.ts'
import { isSelector, itemsOf } from './fields.ts'
import type { Field, Path, Schema } from './fields.ts'

/** Values for a field whose schema suggests none that is valid, or none with an effect. */
export interface Values {
  /** Undefined removes the field. Default: those that the schema suggests. */
  readonly values?: readonly unknown[]
  /** Name of the object to edit. Default: the first example of the kind. */
  readonly of?: string
}

export interface Edit {
  readonly example: Example
  /** Empty: the whole object. */
  readonly path: Path
  readonly value: unknown
}

export interface FieldEdits {
  /** Each has another value than the example. Empty: the field needs `Values`. */
  readonly edits: readonly Edit[]
  /** Takes any of them back. */
  readonly undo: Edit
}

const SELECTOR = { matchLabels: { tier: 'b' } }

/** Throws if there is no object to edit. */
export function listEdits(
  { kind, name, path, schema }: Field,
  examples: readonly Example[],
  { values, of }: Values = {},
): FieldEdits {
  const example = examples.find(
    ({ resource, object }) => resource.kind === kind && (!of || object.metadata.name === of),
  )
  if (!example) throw new Error(`${name}: there is no example of this kind`)
  const original = read(example.object, path)
  const current = original ?? schema.default
  const edits = (values ?? suggestValues(schema, current))
    .filter((value) => !isDeepStrictEqual(value, current))
    .map((value) => ({ example, path, value }))
  return { edits, undo: { example, path, value: original } }
}

export const listDeletion = (example: Example): FieldEdits => ({
  edits: [{ example, path: [], value: undefined }],
  undo: { example, path: [], value: example.object },
})

function suggestValues(schema: Schema, current: unknown): readonly unknown[] {
  if (schema.enum) return schema.enum
  if (isSelector(schema)) return [SELECTOR]
  if (isSelector(itemsOf(schema))) return [[SELECTOR]]
  const types = [schema.type].flat()
  if (types.includes('boolean')) return [!current]
  if (!types.includes('integer') && !types.includes('number')) return []
  const number = typeof current === 'number' ? current : Math.max(0, schema.minimum ?? 0)
  return [number === schema.maximum ? number - 1 : number + 1]
}

/** Changes only this field of the stored object, as `kubectl edit` does. */
export async function applyEdit(cluster: FakeCluster, { example, path, value }: Edit) {
  const { resource, object } = example
  const ref = { name: '', ...object.metadata }
  if (path.length === 0) {
    await (value ? cluster.create(resource, value as NewObject) : cluster.delete(resource, ref))
    return
  }
  const stored = await cluster.get(resource, ref)
  const edited = withValue(stored, path, value) as typeof stored
  await cluster[path[0] === 'status' ? 'updateStatus' : 'update'](resource, edited)
}

type Container = Readonly<Record<string | number, unknown>> | undefined

const read = (object: NewObject, path: Path): unknown =>
  path.reduce<unknown>((it, key) => (it as Container)?.[key], object)

/** Adds the objects and lists on the path that are missing. An object that has become empty is removed, except `spec`. */
function withValue(container: unknown, [key, ...rest]: Path, value: unknown): unknown {
  if (key === undefined) return value
  const inner = withValue((container as Container)?.[key], rest, value)
  const isEmpty = key !== 'spec' && isDeepStrictEqual(inner, {})
  if (typeof key === 'number')
    return ((container ?? []) as unknown[]).toSpliced(key, 1, ...(isEmpty ? [] : [inner]))
  const { [key]: _, ...others } = (container ?? {}) as Record<string, unknown>
  return inner === undefined || isEmpty ? others : { ...others, [key]: inner }
}
