/** Parses and validates an L2Advertisement. */
import { ALL_NODES, readAnnotation } from '../annotations.ts'
import type { ConfigProblem } from '../config-problem.ts'
import { l2AdvertisementSpec } from '../crd/l2-advertisement.ts'
import { checkSelector, checkSelectors } from '../label-selector.ts'
import type { L2Advertisement, Pool } from '../model.ts'
import { parseObject } from './object.ts'
import { selectAdvertisedPools } from './pool.ts'

export function parseL2Advertisement(
  object: unknown,
  pools: readonly Pool[],
  all: ConfigProblem[],
): L2Advertisement | undefined {
  const schema = l2AdvertisementSpec.prefault({})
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
  return {
    name,
    pools: selectAdvertisedPools(pools, names, ipAddressPoolSelectors).map((pool) => pool.name),
    nodeSelectors,
    interfaces,
    serviceSelectors,
    preferredNodeSelectors,
    ...(readAnnotation(parsed.annotations, ALL_NODES) && { allNodes: true }),
  }
}
