/** Parses and validates L2Advertisements. */
import { memoize } from '../../memoize.ts'
import { ALL_NODES, readAnnotation } from '../annotations.ts'
import { l2AdvertisementSpec } from '../crd/l2-advertisement.ts'
import { checkSelector, checkSelectors } from '../label-selector.ts'
import type { L2Advertisement, Pool } from '../model.ts'
import { toPoolSelection } from '../pool-selection.ts'
import { AdvertisementList } from './advertisement-list.ts'
import type { ParsedAdvertisement } from './advertisement-list.ts'
import { parseObject, parseOnce } from './object.ts'

interface Parsed extends ParsedAdvertisement {
  readonly rules: Omit<L2Advertisement, 'pools'>
}

export const createL2AdvertisementList = (): AdvertisementList<Parsed, L2Advertisement> =>
  new AdvertisementList({
    parse: parseL2Advertisement,
    resolve: ({ rules }, selected, pools) => ({
      ...rules,
      pools: selected === pools ? allNames(pools) : namesOf(selected),
    }),
  })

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
