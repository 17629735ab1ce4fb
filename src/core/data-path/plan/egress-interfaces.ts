/** The interfaces through which packets may leave with the address of a Service (egress.ts). */
import { includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { NodeInterface } from '../../net/links.ts'

export interface NodeNetworks {
  /** Addresses of the Node object. */
  readonly nodeAddresses: readonly Ip[]
  /** One entry for each address of an interface. */
  readonly interfaces: readonly NodeInterface[]
}

/**
 * Returns those in the subnet of the address; without any, those that the L2Advertisements list, or else those of the first
 * network of the node.
 */
export function findEgressInterfaces(
  ip: Ip,
  listed: readonly string[] | 'all',
  { nodeAddresses, interfaces }: NodeNetworks,
): string[] {
  const announcing = interfaces.filter(({ name }) => listed === 'all' || listed.includes(name))
  const inSubnet = announcing.filter((it) => hasSubnet(it) && rangeContains(it.subnet, ip))
  if (inSubnet.length > 0) return namesOf(inSubnet)
  if (listed !== 'all') return listed.toSorted()
  return namesOf(interfaces.filter(({ address }) => includesIp(nodeAddresses, address)))
}

/** kube-proxy in mode ipvs puts the address of each Service on a dummy interface. */
export const hasSubnet = ({ subnet }: NodeInterface): boolean => subnet.first !== subnet.last

const namesOf = (interfaces: readonly NodeInterface[]): string[] =>
  [...new Set(interfaces.map(({ name }) => name))].sort()
