/** Warnings about a Service that is announced, but that clients cannot use. None of them moves an address. */
import type { Endpoint, Service } from '../config/model.ts'
import type { ServiceAddress } from '../election/candidates/service-addresses.ts'
import { formatList } from '../format-list.ts'
import { formatRange, rangeContains } from '../net/ip-range.ts'
import type { IpRange } from '../net/ip-range.ts'
import type { Advice } from '../reasons/advice.ts'
import type { Detour } from './return-path.ts'

/** The sources that a pod sees with policy Cluster: a node masquerades with the address of the interface that leads to the pod. */
export const NODE_SOURCES = 'the addresses of the nodes and of their tunnels, such as flannel.1'
export const ADMITS_ALL =
  'this admits every client: to admit only some, set externalTrafficPolicy: Local'

/** Reasons of the events, with the check of `explain` that shows them. */
export const WARNING_CHECKS = {
  L2AdvertisementMissing: 'neighbors',
  SubnetOnOtherInterface: 'subnet',
  AddressOutsideSubnets: 'subnet',
  AsymmetricRouting: 'return path',
  EndpointsUnreachable: 'pod network',
  AllNodesInactive: 'shares',
  EgressInactive: 'egress',
} as const

export type WarningReason = keyof typeof WARNING_CHECKS

/** `addresses`: of a Service that BGP announces. `subnets`: of the nodes. */
export function explainNoNeighbors(
  addresses: readonly ServiceAddress[],
  subnets: readonly IpRange[],
): Advice | undefined {
  for (const { ip, pool, advertisements } of addresses) {
    const subnet = subnets.find((it) => rangeContains(it, ip))
    if (!pool || !subnet || advertisements.length > 0) continue
    return {
      text: `only BGP announces the address, but it is in the subnet of the nodes (${formatRange(subnet)}): hosts there ask for it by ${ip.family === 4 ? 'ARP' : 'neighbor discovery'}, and no node answers`,
      remedy: `create an L2Advertisement with spec.ipAddressPools: [${pool.name}], or use a pool outside this subnet`,
    }
  }
  return undefined
}

/** The kernel routes a reply while it still has the address of the pod, so a rule `from ADDRESS` would not help. */
export const explainDetour = (node: string, { client, arrives, leaves }: Detour): Advice => ({
  text:
    `a client in ${client} gets no reply: its packets arrive on ${arrives} of node ${node}, but ` +
    (leaves === undefined
      ? 'there is no route back'
      : `the route back leaves by ${leaves}, so rp_filter, a router or a firewall drops them`),
  remedy: `add a route to the network of the client on each node: ip route add NETWORK via ROUTER dev ${arrives} (without via if the client is on that segment); or mark the connections that arrive on ${arrives}, and route their replies by ip rule add fwmark`,
})

/**
 * `node`: gets no answer from the Service. With the policy Local, its own connections take another way than those of clients,
 * and show nothing.
 */
export function explainUnanswered(
  node: string,
  service: Service,
  endpoints: readonly Endpoint[],
): Advice | undefined {
  const others = endpoints.flatMap(({ ready, nodeName = node }) =>
    ready && nodeName !== node ? nodeName : [],
  )
  if (service.externalTrafficPolicy === 'Local' || others.length === 0) return undefined
  return {
    text: `node ${node} announces the address, but does not reach the pods on ${formatList([...new Set(others)].sort())}: its test connections get no answer, as with a filter, heavy packet loss or overloaded pods`,
    remedy: `allow the traffic of the pod network between the nodes, such as the UDP port of VXLAN, and let their firewalls forward it; if a NetworkPolicy selects the pods, allow ${NODE_SOURCES}, or with Cilium the entity remote-node in a CiliumNetworkPolicy; ${ADMITS_ALL}; kubectl bellwether explain --connect shows where the packets stop`,
  }
}
