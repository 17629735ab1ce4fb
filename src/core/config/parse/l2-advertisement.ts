/** Parses and validates an L2Advertisement. */
import { memoize } from '../../memoize.ts'
import { ALL_NODES, readAnnotation } from '../annotations.ts'
import type { ConfigProblem } from '../config-problem.ts'
import { l2AdvertisementSpec } from '../crd/l2-advertisement.ts'
import { checkSelector, checkSelectors } from '../label-selector.ts'
import type { L2Advertisement, Pool } from '../model.ts'
import { selectAdvertisedPools } from '../pool-index.ts'
import { parseObject, parseOnce } from './object.ts'

export function parseL2Advertisement(
  object: unknown,
  pools: readonly Pool[],
  all: ConfigProblem[],
): L2Advertisement | undefined {
  const parsed = parseAlone(object, all)
  if (!parsed) return undefined
  const selected = selectAdvertisedPools(pools, parsed.names, parsed.selectors)
  return { ...parsed.rules, pools: selected === pools ? allNames(pools) : namesOf(selected) }
}

const namesOf = (pools: readonly Pool[]): readonly string[] => pools.map(({ name }) => name)
/** One list for all advertisements that select no pool. */
const allNames = memoize(namesOf)

const schema = l2AdvertisementSpec.prefault({})

/** Parses what does not depend on the pools. */
const parseAlone = parseOnce((object, all) => {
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
  const rules: Omit<L2Advertisement, 'pools'> = {
    name,
    nodeSelectors,
    interfaces,
    serviceSelectors,
    preferredNodeSelectors,
    ...(readAnnotation(parsed.annotations, ALL_NODES) && { allNodes: true }),
  }
  return { rules, names, selectors: ipAddressPoolSelectors }
})
