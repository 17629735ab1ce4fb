/** Reads objects of any shape as lists of values. */
import { formatPath } from '../../../core/config/config-problem.ts'

type FieldValue = Readonly<Record<'path' | 'text', string>>

export function listValues(value: unknown, keys: readonly PropertyKey[] = []): FieldValue[] {
  if (typeof value !== 'object' || value instanceof Uint8Array)
    return [{ path: formatPath(keys), text: `${value as string}` }]
  return Object.entries(value ?? {}).flatMap(([key, it]) =>
    listValues(it, [...keys, Array.isArray(value) ? Number(key) : key]),
  )
}

/** `pattern`: a regular expression for the path without indexes. It ignores the case, as kustomize does. */
export function selectValues(object: unknown, pattern: string): string[] {
  const wanted = new RegExp(`^(?:${pattern})$`, 'iu')
  return listValues(object).flatMap(({ path, text }) =>
    wanted.test(path.replace(/\[\d+\]/g, '')) ? text : [],
  )
}
