/** A message to the connection filter has entries for many Services. An invalid one must not cost the others their rules. */
import type * as z from 'zod'

export interface ValidEntries<T> {
  readonly message: T
  /** One text for each problem of an entry that is left out. */
  readonly skipped: readonly string[]
}

/** Takes an object whose fields are lists. Throws if more is wrong than their entries. */
export function parseValidEntries<T>(schema: z.ZodType<T>, input: unknown): ValidEntries<T> {
  const parsed = schema.safeParse(input)
  if (parsed.success) return { message: parsed.data, skipped: [] }
  const { issues } = parsed.error
  const invalid = new Set(issues.map(({ path }) => path.slice(0, 2).join('.')))
  const fields = Object.entries(input as object).map(([name, list]: [string, unknown]) => [
    name,
    Array.isArray(list) ? list.filter((_, i) => !invalid.has(`${name}.${i}`)) : list,
  ])
  return {
    message: schema.parse(Object.fromEntries(fields)),
    skipped: issues.map(({ path, message }) => `${path.join('.')}: ${message}`),
  }
}
