/**
 * Connections from the pods of a Service to hosts outside of the cluster get the address of the Service as their source
 * (annotation EGRESS), on the node that announces it: replies arrive there.
 *
 * Network plugins masquerade the same connections. The kernel translates a source once, so these rules come first.
 */
import type { Endpoint, Node } from '../config/model.ts'
import { formatIp } from '../net/ip.ts'
import { isOf } from './tables.ts'
import type { Chain, Elements, Family } from './tables.ts'

export interface EgressSource {
  readonly pod: string
  readonly address: string
}

/** Returns the ready pods of this node, each with the first of these addresses in its family. */
export const findSources = (
  endpoints: readonly Endpoint[],
  addresses: readonly string[],
): EgressSource[] =>
  endpoints.flatMap(({ address: pod, family, ready }) => {
    const address = addresses.find((ip) => ip.includes(':') === (family === 6))
    return ready && pod !== undefined && address !== undefined ? { pod, address } : []
  })

/** Returns the addresses of nodes, and the networks of their pods. */
export const findClusterNetworks = (nodes: Iterable<Node>): string[] =>
  [...nodes].flatMap(({ addresses, podCidrs = [] }) => [...addresses.map(formatIp), ...podCidrs])

export const egressChain = ({ family }: Family): Chain => ({
  name: 'egress',
  hook: 'nat hook postrouting priority srcnat - 10',
  rules: [
    ['oifname != @network-interfaces accept', 'to this node, or into a tunnel to another one'],
    ['ct status & dnat == dnat accept', 'to a Service'],
    [`${family} daddr @cluster accept`, 'to a node or a pod'],
    [`rt ${family} nexthop @cluster accept`, 'to a pod on another node'],
    [`snat to ${family} saddr map @egress`, 'out of the cluster, with the address of the Service'],
  ],
})

export function egressElements(
  words: Family,
  sources: readonly EgressSource[],
  cluster: readonly string[],
  lifetimeS: number,
): Elements[] {
  const { address } = words
  return [
    {
      kind: 'map',
      name: 'egress',
      type: `type ${address} : ${address}; flags timeout;`,
      values: sources
        .filter(({ pod }) => isOf(words)(pod))
        .map((it) => `${it.pod} timeout ${lifetimeS}s : ${it.address}`),
    },
    {
      kind: 'set',
      name: 'cluster',
      type: `type ${address}; flags interval; auto-merge;`,
      values: cluster.filter(isOf(words)),
    },
  ]
}
