/** Warns of a pool that layer 2 announces outside the subnets of the nodes: at the pool or its advertisement, whichever comes last. */
import { parseConfig } from '../config/parse/config.ts'
import { formatList } from '../format-list.ts'
import { parseRange } from '../net/ip-range.ts'
import { overlapsAny } from '../net/sorted-ranges.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'
import type { RelatedObjects } from './related-objects.ts'

export function findSubnetWarnings(
  kind: ValidatedKind,
  object: unknown,
  { IPAddressPool, L2Advertisement }: RelatedObjects,
  { BGPPeer, nodeSubnets = [] }: ClusterObjects,
): string[] {
  // By BGP, any address is reachable.
  if (BGPPeer.length > 0 || (kind !== 'IPAddressPool' && kind !== 'L2Advertisement')) return []
  const subnets = [...new Set(nodeSubnets)].map(parseRange).flatMap((it) => (it.ok ? it.value : []))
  if (subnets.length === 0) return []
  const isNear = overlapsAny(subnets)
  const byFamily = Map.groupBy(subnets, ({ family }) => family)
  const texts = new Map(
    [...byFamily].map(([family, its]) => [
      family,
      formatList(
        its.map(({ text }) => text),
        3,
      ),
    ]),
  )
  const parsed = parseConfig(
    kind === 'IPAddressPool'
      ? { pools: [object], l2Advertisements: L2Advertisement }
      : { pools: IPAddressPool, l2Advertisements: [object] },
  )
  const { pools, l2Advertisements } = parsed.ok ? parsed.config : parsed.usable
  return [...new Set(l2Advertisements.flatMap((it) => it.pools))].flatMap((name) =>
    (pools.get(name)?.ranges ?? []).flatMap((range) => {
      if (!texts.has(range.family) || isNear(range)) return []
      return `"${range.text}" of IPAddressPool ${name} is not in the network of the nodes (${texts.get(range.family)}): use addresses of that network, unless a router sends these to its segment`
    }),
  )
}
