/** Warns of a pool that layer 2 announces outside the subnets of the nodes: at the pool or its advertisement, whichever comes last. */
import { parseConfig } from '../config/parse/config.ts'
import { formatList } from '../format-list.ts'
import { parseRange, rangesOverlap } from '../net/ip-range.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'

export function findSubnetWarnings(
  kind: ValidatedKind,
  object: unknown,
  existing: ClusterObjects,
): string[] {
  const { IPAddressPool, L2Advertisement, BGPPeer, nodeSubnets = [] } = existing
  // By BGP, any address is reachable.
  if (BGPPeer.length > 0 || (kind !== 'IPAddressPool' && kind !== 'L2Advertisement')) return []
  const subnets = [...new Set(nodeSubnets)].map(parseRange).flatMap((it) => (it.ok ? it.value : []))
  const parsed = parseConfig(
    kind === 'IPAddressPool'
      ? { pools: [object], l2Advertisements: L2Advertisement }
      : { pools: IPAddressPool, l2Advertisements: [object] },
  )
  const { pools, l2Advertisements } = parsed.ok ? parsed.config : parsed.usable
  return [...new Set(l2Advertisements.flatMap((it) => it.pools))].flatMap((name) =>
    (pools.get(name)?.ranges ?? []).flatMap((range) => {
      const ofFamily = subnets.filter(({ family }) => family === range.family)
      if (ofFamily.length === 0 || ofFamily.some((it) => rangesOverlap(it, range))) return []
      const texts = ofFamily.map(({ text }) => text)
      return `"${range.text}" of IPAddressPool ${name} is not in the network of the nodes (${formatList(texts, 3)}): use addresses of that network, unless a router sends these to its segment`
    }),
  )
}
