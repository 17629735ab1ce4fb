/** Migration of stored format 1, which has the retained addresses of a pool in `status.kept`. */

export const FORMER_RETAINED = 'kept'

interface RetainedEntry {
  /** Deleted Service, as `namespace/name`. */
  readonly service: string
  /** RFC 3339 in UTC. */
  readonly until: string
}

/** Returns the latest entry of each Service: a stored pool can have both lists, and either can be outdated. */
export function mergeRetained<T extends RetainedEntry>(status: {
  readonly retained?: readonly T[] | undefined
  readonly kept?: readonly T[] | undefined
}): readonly T[] {
  const latest = new Map<string, T>()
  for (const entry of [...(status.retained ?? []), ...(status.kept ?? [])]) {
    const known = latest.get(entry.service)
    if (!known || entry.until > known.until) latest.set(entry.service, entry)
  }
  return [...latest.values()]
}
