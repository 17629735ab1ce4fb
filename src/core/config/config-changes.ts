/** Compares two versions of the configuration, so that a change costs only what it concerns. */
import { isDeepStrictEqual } from 'node:util'
import { memoize } from '../memoize.ts'
import type { Config, L2Advertisement } from './model.ts'

/** Returns the keys that are new, gone, or have another value. Unchanged values are mostly identical, which is fast. */
export function changedKeys<T>(
  before: ReadonlyMap<string, T>,
  after: ReadonlyMap<string, T>,
): Set<string> {
  const changed = new Set<string>()
  before.forEach((_, key) => after.has(key) || changed.add(key))
  after.forEach((value, key) => isSame(before.get(key), value) || changed.add(key))
  return changed
}

const isSame = (a: unknown, b: unknown): boolean => a === b || isDeepStrictEqual(a, b)

/** Returns the names of the pools that are new, gone or changed, or of which an L2Advertisement is. */
export function changedPools(before: Config, after: Config): ReadonlySet<string> {
  const changed = changedKeys(before.pools, after.pools)
  // Once for each list, since the advertisements of all pools share one.
  const whole = new Set<readonly string[]>()
  const differences = memoize((a: readonly string[]) =>
    memoize((b: readonly string[]) => [...new Set(a).symmetricDifference(new Set(b))]),
  )
  const rest = new Map(before.l2Advertisements.map((it) => [it.name, it]))
  for (const current of after.l2Advertisements) {
    const earlier = rest.get(current.name)
    if (!earlier || !hasSameRules(earlier, current)) {
      whole.add(current.pools)
      continue
    }
    rest.delete(current.name)
    const [a, b] = [earlier.pools, current.pools]
    if (a.length !== b.length || a.length > 1 || a[0] !== b[0]) whole.add(differences(a)(b))
  }
  for (const { pools } of rest.values()) whole.add(pools)
  for (const names of whole) for (const name of names) changed.add(name)
  return changed
}

const hasSameRules = (a: L2Advertisement, b: L2Advertisement): boolean =>
  a.allNodes === b.allNodes &&
  isSame(a.nodeSelectors, b.nodeSelectors) &&
  isSame(a.interfaces, b.interfaces) &&
  isSame(a.serviceSelectors, b.serviceSelectors) &&
  isSame(a.preferredNodeSelectors, b.preferredNodeSelectors)
