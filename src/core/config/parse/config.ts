/**
 * Parses all custom resources into one Config, or returns all problems. The rules and their messages are
 * MetalLB's (internal/config/config.go).
 */
import { byName, compareText } from '../../compare.ts'
import type { ConfigProblem } from '../config-problem.ts'
import type { Config, Pool } from '../model.ts'
import { areDisjoint } from '../pool-index.ts'
import { parseBgp } from './bgp.ts'
import type { BgpObjects } from './bgp.ts'
import { parseL2Advertisement } from './l2-advertisement.ts'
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

export function parseConfig(objects: ConfigObjects): ParsedConfig {
  const problems: ConfigProblem[] = []
  const conflicts: ConfigProblem[] = []
  const listed = parseAll(objects.pools, (object) => parsePool(object, problems))
  const index = indexByName(listed)
  // Files can have two pools of one name.
  const isDisjoint = index.size === listed.length && areDisjoint(index)
  const pools = isDisjoint ? listed : separateOverlaps(listed, problems, conflicts)
  const l2Advertisements = parseAll(objects.l2Advertisements, (object) =>
    parseL2Advertisement(object, pools, problems),
  )
  parseBgp(objects, pools, problems)
  const config = Object.freeze({ pools: isDisjoint ? index : indexByName(pools), l2Advertisements })
  return problems.length === 0
    ? { ok: true, config, conflicts: conflicts.sort(byPlace) }
    : { ok: false, problems: [...problems, ...conflicts].sort(byPlace), usable: config }
}

/** Returns the valid objects, in order of name. */
export const parseAll = <T extends { readonly name: string }>(
  objects: readonly unknown[],
  parse: (object: unknown) => T | undefined,
): readonly T[] =>
  objects
    .map(parse)
    .filter((it) => it !== undefined)
    .sort(byName)

function indexByName(pools: readonly Pool[]): Config['pools'] {
  const index = new Map<string, Pool>()
  pools.forEach((pool) => index.set(pool.name, pool))
  return index
}

const byPlace = (a: ConfigProblem, b: ConfigProblem): number =>
  compareText(a.object, b.object) || compareText(a.path, b.path)
