/** Parses one version after another of all L2Advertisements or BGPAdvertisements, and selects their pools. */
import { isDeepStrictEqual } from 'node:util'
import { findFewChanges } from '../../list-changes.ts'
import type { ConfigProblem } from '../config-problem.ts'
import type { Pool } from '../model.ts'
import { selectAdvertisedPools } from '../pool-index.ts'
import { selectsAll, selectsAnyPool, selectsPool } from '../pool-selection.ts'
import type { PoolSelection } from '../pool-selection.ts'
import { ParsedList } from './parsed-list.ts'

/** For more advertisements, an index of the pools costs less than a scan for each. */
const MAX_SCANS = 2

/** What does not depend on other objects. */
export interface ParsedAdvertisement extends PoolSelection {
  readonly name: string
}

interface Kind<Parsed, Result> {
  /** A result of `parseOnce`. */
  readonly parse: (object: unknown, all: ConfigProblem[]) => Parsed | undefined
  /** `selected`: its pools. `pools`: all of them. */
  readonly resolve: (parsed: Parsed, selected: readonly Pool[], pools: readonly Pool[]) => Result
  /** Returns whether two versions of a pool with the same labels lead to the same results. Default: they do. */
  readonly isEquivalent?: (a: Pool, b: Pool, all: readonly Parsed[]) => boolean
}

interface Version<Parsed, Result> {
  readonly pools: readonly Pool[]
  readonly parsed: readonly Parsed[]
  /** One for each of `parsed`. */
  readonly results: readonly Result[]
}

export class AdvertisementList<Parsed extends ParsedAdvertisement, Result extends object> {
  readonly #kind: Kind<Parsed, Result>
  readonly #list: ParsedList<Parsed>
  #last: Version<Parsed, Result> | undefined

  constructor(kind: Kind<Parsed, Result>) {
    this.#kind = kind
    this.#list = new ParsedList(kind.parse)
  }

  /** `pools` and the result are in order of name. What a change does not concern mostly stays identical. */
  update(
    objects: readonly unknown[],
    pools: readonly Pool[],
    all: ConfigProblem[],
  ): readonly Result[] {
    const parsed = this.#list.update(objects, all)
    const results = this.#derive(parsed, pools) ?? parsed.map((it) => this.#resolve(it, pools))
    this.#last = { pools, parsed, results }
    return results
  }

  /** Call it when `resolve` may give other results for the same pools. */
  setOutdated(): void {
    this.#last = undefined
  }

  /** Resolves only the advertisements that are new, or whose pools differ. Undefined: too much has changed. */
  #derive(parsed: readonly Parsed[], pools: readonly Pool[]): readonly Result[] | undefined {
    const [last, { resolve, isEquivalent = () => true }] = [this.#last, this.#kind]
    if (!last || parsed.length === 0) return undefined
    const ofPools = findFewChanges(last.pools, pools)
    const changes = findFewChanges(last.parsed, parsed)
    if (!ofPools || !changes) return undefined
    const areAlike = (a: Pool, b: Pool) =>
      a.name === b.name && isDeepStrictEqual(a.labels, b.labels) && isEquivalent(a, b, parsed)
    const differing = [...ofPools.removed, ...ofPools.added].filter(
      (pool, _, all) => !all.some((it) => it !== pool && areAlike(it, pool)),
    )
    if (differing.length === 0 && parsed === last.parsed) return last.results
    /** By position in `parsed`. */
    const kept: (Result | undefined)[] = [...last.results]
    for (const it of changes.removed.toReversed()) kept.splice(last.parsed.indexOf(it), 1)
    for (const it of changes.added) kept.splice(parsed.indexOf(it), 0, undefined)
    let scans = 0
    return parsed.map((it, position) => {
      const earlier = kept[position]
      if (earlier && pools === last.pools) return earlier
      // Those of all pools must share their list.
      if (selectsAll(it)) return this.#resolve(it, pools)
      if (earlier && !selectsAnyPool(it, differing)) return earlier
      if (++scans > MAX_SCANS) return this.#resolve(it, pools)
      const selected = pools.filter((pool) => selectsPool(it, pool))
      return resolve(it, selected, pools)
    })
  }

  #resolve(parsed: Parsed, pools: readonly Pool[]): Result {
    const selected = selectAdvertisedPools(pools, parsed.names, parsed.selectors)
    return this.#kind.resolve(parsed, selected, pools)
  }
}
