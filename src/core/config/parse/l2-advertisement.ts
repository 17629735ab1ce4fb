/** Parses and validates L2Advertisements. */
import { isDeepStrictEqual } from 'node:util'
import { findFewChanges } from '../../list-changes.ts'
import { memoize } from '../../memoize.ts'
import { ALL_NODES, readAnnotation } from '../annotations.ts'
import type { ConfigProblem } from '../config-problem.ts'
import { l2AdvertisementSpec } from '../crd/l2-advertisement.ts'
import { checkSelector, checkSelectors } from '../label-selector.ts'
import type { L2Advertisement, Pool } from '../model.ts'
import { selectAdvertisedPools } from '../pool-index.ts'
import {
  findDifferingPools,
  selectsAll,
  selectsAnyPool,
  selectsPool,
  toPoolSelection,
} from '../pool-selection.ts'
import type { PoolSelection } from '../pool-selection.ts'
import { parseObject, parseOnce } from './object.ts'
import { ParsedList } from './parsed-list.ts'

/** For more advertisements, an index of the pools costs less than a scan for each. */
const MAX_SCANS = 2

/** What does not depend on the pools. */
interface Parsed extends PoolSelection {
  readonly name: string
  readonly rules: Omit<L2Advertisement, 'pools'>
}

interface Version {
  readonly pools: readonly Pool[]
  readonly parsed: readonly Parsed[]
  /** One for each of `parsed`. */
  readonly results: readonly L2Advertisement[]
}

/** Parses one version after another of all L2Advertisements. */
export class L2AdvertisementList {
  readonly #list = new ParsedList(parseL2Advertisement)
  #last: Version | undefined

  /** `pools` and the result are in order of name. What a change does not concern mostly stays identical. */
  update(
    objects: readonly unknown[],
    pools: readonly Pool[],
    all: ConfigProblem[],
  ): readonly L2Advertisement[] {
    const parsed = this.#list.update(objects, all)
    const results =
      (this.#last && derive(this.#last, parsed, pools)) ?? parsed.map((it) => resolve(it, pools))
    this.#last = { pools, parsed, results }
    return results
  }
}

/** Resolves only the advertisements that are new, or whose pools may have other names. Undefined: too much has changed. */
function derive(
  last: Version,
  parsed: readonly Parsed[],
  pools: readonly Pool[],
): readonly L2Advertisement[] | undefined {
  const differing = findDifferingPools(pools)(last.pools)
  const changes = findFewChanges(last.parsed, parsed)
  if (!differing || !changes) return undefined
  const relabeled = differing.filter((pool) => !differing.some((it) => isEditOf(it, pool)))
  if (relabeled.length === 0 && parsed === last.parsed) return last.results
  /** By position in `parsed`. */
  const kept: (L2Advertisement | undefined)[] = [...last.results]
  for (const it of changes.removed.toReversed()) kept.splice(last.parsed.indexOf(it), 1)
  for (const it of changes.added) kept.splice(parsed.indexOf(it), 0, undefined)
  let scans = 0
  return parsed.map((it, position) => {
    // Those of all pools must share their list.
    if (selectsAll(it)) return resolve(it, pools)
    const earlier = kept[position]
    if (earlier && !selectsAnyPool(it, relabeled)) return earlier
    return ++scans > MAX_SCANS ? resolve(it, pools) : scan(it, pools)
  })
}

const scan = (parsed: Parsed, pools: readonly Pool[]): L2Advertisement => ({
  ...parsed.rules,
  pools: namesOf(pools.filter((pool) => selectsPool(parsed, pool))),
})

/** Returns whether these are two versions of a pool that the same advertisements select. */
const isEditOf = (a: Pool, b: Pool): boolean =>
  a !== b && a.name === b.name && isDeepStrictEqual(a.labels, b.labels)

function resolve({ rules, names, selectors }: Parsed, pools: readonly Pool[]): L2Advertisement {
  const selected = selectAdvertisedPools(pools, names, selectors)
  return { ...rules, pools: selected === pools ? allNames(pools) : namesOf(selected) }
}

const namesOf = (pools: readonly Pool[]): readonly string[] => pools.map(({ name }) => name)
/** One list for all advertisements that select no pool. */
const allNames = memoize(namesOf)

const schema = l2AdvertisementSpec.prefault({})

export const parseL2Advertisement = parseOnce((object, all): Parsed | undefined => {
  const parsed = parseObject('L2Advertisement', schema, object, all)
  if (!parsed) return undefined
  const { name, spec, problems } = parsed
  const { ipAddressPools: names = [], ipAddressPoolSelectors = [], nodeSelectors = [] } = spec
  const { interfaces = [], serviceSelectors = [], preferredNodeSelectors = [] } = spec
  problems.addDuplicates('spec.ipAddressPools', 'of ipAddressPools', names)
  problems.addDuplicates('spec.interfaces', 'of interfaces', interfaces)
  checkSelectors('spec.ipAddressPoolSelectors', ipAddressPoolSelectors, problems)
  checkSelectors('spec.nodeSelectors', nodeSelectors, problems)
  checkSelectors('spec.serviceSelectors', serviceSelectors, problems)
  preferredNodeSelectors.forEach(({ preference }, index) =>
    checkSelector(`spec.preferredNodeSelectors[${index}].preference`, preference, problems),
  )
  const rules: Parsed['rules'] = {
    name,
    nodeSelectors,
    interfaces,
    serviceSelectors,
    preferredNodeSelectors,
    ...(readAnnotation(parsed.annotations, ALL_NODES) && { allNodes: true }),
  }
  return { name, rules, ...toPoolSelection(names, ipAddressPoolSelectors) }
})
