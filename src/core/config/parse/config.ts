/**
 * Parses all custom resources into one Config, or returns all problems. The rules and their messages are
 * MetalLB's (internal/config/config.go).
 */
import { compareText } from '../../compare.ts'
import { findFewChanges } from '../../list-changes.ts'
import type { ConfigProblem } from '../config-problem.ts'
import type { Config, Pool } from '../model.ts'
import { areDisjoint } from '../pool-index.ts'
import { BgpParser } from './bgp.ts'
import type { BgpObjects } from './bgp.ts'
import { createL2AdvertisementList } from './l2-advertisement.ts'
import { ParsedList } from './parsed-list.ts'
import { parsePool } from './pool.ts'
import { separateOverlaps } from './pool-overlaps.ts'

export interface ConfigObjects extends BgpObjects {
  readonly pools: readonly unknown[]
  readonly l2Advertisements: readonly unknown[]
}

export type ParsedConfig =
  /** `conflicts`: overlaps between pools. The configuration is valid without the common addresses. */
  | { readonly ok: true; readonly config: Config; readonly conflicts: readonly ConfigProblem[] }
  /** `usable`: the rest, for a speaker that has no valid configuration since its start. */
  | { readonly ok: false; readonly problems: readonly ConfigProblem[]; readonly usable: Config }

export const parseConfig = (objects: ConfigObjects): ParsedConfig =>
  new ConfigParser().parse(objects)

/** Parses one version after another. Each result is that of `parseConfig`, but is derived from the last one. */
export class ConfigParser {
  readonly #pools = new ParsedList(parsePool)
  readonly #l2Advertisements = createL2AdvertisementList()
  readonly #bgp = new BgpParser()
  /** The last pools as written, with their overlaps. */
  #written: Config['pools'] | undefined

  /** It keeps the lists of `objects`: do not change them. Only a single version may have a name twice. */
  parse(objects: ConfigObjects): ParsedConfig {
    const problems: ConfigProblem[] = []
    const conflicts: ConfigProblem[] = []
    const listed = this.#pools.update(objects.pools, problems)
    const written = (this.#written && withEdits(this.#written, listed)) ?? indexByName(listed)
    // Files can have two pools of one name.
    const isDisjoint = written.size === listed.length && areDisjoint(written, this.#written)
    this.#written = written
    const pools = isDisjoint ? listed : separateOverlaps(listed, problems, conflicts)
    const l2Advertisements = this.#l2Advertisements.update(
      objects.l2Advertisements,
      pools,
      problems,
    )
    this.#bgp.parse(objects, pools, problems)
    const config = Object.freeze({
      pools: isDisjoint ? written : indexByName(pools),
      l2Advertisements,
    })
    return problems.length === 0
      ? { ok: true, config, conflicts: conflicts.sort(byPlace) }
      : { ok: false, problems: [...problems, ...conflicts].sort(byPlace), usable: config }
  }
}

function indexByName(pools: readonly Pool[]): Config['pools'] {
  const index = new Map<string, Pool>()
  pools.forEach((pool) => index.set(pool.name, pool))
  return index
}

/** As `indexByName`, by a copy of the last index, which is far faster. Undefined: pools are new or gone, or many are edited. */
function withEdits(index: Config['pools'], pools: readonly Pool[]): Config['pools'] | undefined {
  const changes = index.size === pools.length && findFewChanges([...index.values()], pools)
  if (!changes || !changes.added.every(({ name }) => index.has(name))) return undefined
  const result = new Map(index)
  for (const pool of changes.added) result.set(pool.name, pool)
  return result
}

const byPlace = (a: ConfigProblem, b: ConfigProblem): number =>
  compareText(a.object, b.object) || compareText(a.path, b.path)
