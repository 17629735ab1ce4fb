/** Parses and validates an L2Advertisement. */
import { memoize } from '../../memoize.ts'
import { ALL_NODES, readAnnotation } from '../annotations.ts'
import type { ConfigProblem } from '../config-problem.ts'
import { l2AdvertisementSpec } from '../crd/l2-advertisement.ts'
import { checkSelector, checkSelectors } from '../label-selector.ts'
import type { L2Advertisement, Pool } from '../model.ts'
import { PoolSelection } from '../pool-selection.ts'
import { parseObject, parseOnce } from './object.ts'

/** `pools` are in order of name. A change of other pools than its own mostly gives the identical result. */
export function parseL2Advertisement(
  object: unknown,
  pools: readonly Pool[],
  all: ConfigProblem[],
): L2Advertisement | undefined {
  const parsed = parseAlone(object, all)
  if (!parsed) return undefined
  const selected = parsed.selection.selectFrom(pools)
  if (selected !== parsed.selected) {
    parsed.selected = selected
    parsed.result = { ...parsed.result, pools: (selected === pools ? allNames : namesOf)(selected) }
  }
  return parsed.result
}

/** An advertisement with its last result. */
interface Resolved {
  readonly selection: PoolSelection
  selected: readonly Pool[] | undefined
  result: L2Advertisement
}

const namesOf = (pools: readonly Pool[]): readonly string[] => pools.map(({ name }) => name)
/** One list for all advertisements that select no pool. */
const allNames = memoize(namesOf)

const schema = l2AdvertisementSpec.prefault({})

/** Parses what does not depend on the pools. */
const parseAlone = parseOnce((object, all): Resolved | undefined => {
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
  const result: L2Advertisement = {
    name,
    pools: [],
    nodeSelectors,
    interfaces,
    serviceSelectors,
    preferredNodeSelectors,
    ...(readAnnotation(parsed.annotations, ALL_NODES) && { allNodes: true }),
  }
  return {
    selection: new PoolSelection(names, ipAddressPoolSelectors),
    selected: undefined,
    result,
  }
})
