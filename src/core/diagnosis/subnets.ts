/**
 * Finds addresses for which no host may ever ask: they are in no subnet of the interfaces that announce them. A route to the
 * segment makes such a pool work, so the first ARP request or neighbor solicitation for its range ends the problem.
 */
import type { Pool } from '../config/model.ts'
import { formatList } from '../format-list.ts'
import { memoize } from '../memoize.ts'
import { formatRange, rangeContains } from '../net/ip-range.ts'
import type { IpRange } from '../net/ip-range.ts'
import { includesIp, isLinkLocal } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import type { NodeInterface } from '../net/links.ts'
import type { Advice } from '../reasons/advice.ts'

export const SUBNET_REASONS = ['SubnetOnOtherInterface', 'AddressOutsideSubnets'] as const

export interface SubnetProblem extends Advice {
  readonly reason: (typeof SUBNET_REASONS)[number]
  /** Range of the pool that has the address. All its addresses have the same texts. */
  readonly range: IpRange
}

/** Leaves out a family in which the node has a single address instead of a subnet: routes lead to its neighbors then. */
export function findKnownSubnets(
  interfaces: readonly NodeInterface[],
  nodeAddresses: readonly Ip[],
): NodeInterface[] {
  const hasSubnet = ({ subnet }: NodeInterface) => subnet.first !== subnet.last
  const single = interfaces.filter(
    (it) => !hasSubnet(it) && (it.address.family === 6 || includesIp(nodeAddresses, it.address)),
  )
  const unknown = new Set(single.map(({ address }) => address.family))
  return interfaces.filter(
    (it) => hasSubnet(it) && !isLinkLocal(it.address) && !unknown.has(it.address.family),
  )
}

/** `listed`: interfaces of the L2Advertisements. `subnets`: of `findKnownSubnets`. */
export function findSubnetProblem(
  ip: Ip,
  findPool: () => Pool | undefined,
  listed: readonly string[] | 'all',
  subnets: readonly NodeInterface[],
): SubnetProblem | undefined {
  const isListed = ({ name }: NodeInterface) => listed === 'all' || listed.includes(name)
  if (subnets.some((it) => isListed(it) && rangeContains(it.subnet, ip))) return undefined
  const ofFamily = subnets.filter(({ address }) => address.family === ip.family)
  const pool = findPool()
  const range = pool?.ranges.find((it) => rangeContains(it, ip))
  if (!pool || !range || ofFamily.length === 0) return undefined
  const other = ofFamily.find(({ subnet }) => rangeContains(subnet, ip))
  if (other && listed !== 'all') {
    return {
      // An interface without an address can be a second one on the same segment.
      reason: ofFamily.some(isListed) ? 'SubnetOnOtherInterface' : 'AddressOutsideSubnets',
      range,
      text: `the address is announced only on ${formatList(listed)}, but its subnet is on ${other.name}`,
      remedy: `add ${other.name} to spec.interfaces of the L2Advertisement of pool ${pool.name}`,
    }
  }
  return describeOutside(subnets)(range)
}

/** A speaker asks every few seconds, for all addresses of a routed pool. */
const describeOutside = memoize((subnets: readonly NodeInterface[]) =>
  memoize((range: IpRange): SubnetProblem => {
    const ofFamily = subnets.filter(({ address }) => address.family === range.family)
    const networks = formatList([...new Set(ofFamily.map(({ subnet }) => formatRange(subnet)))])
    return {
      reason: 'AddressOutsideSubnets',
      range,
      text: `the address is not in the network of the nodes (${networks}), and no host has asked for it`,
      remedy: `use a pool in the network of the nodes, or add a route for ${formatRange(range)} to their segment on the router`,
    }
  }),
)

export interface SuspectAddress extends Pick<SubnetProblem, 'reason' | 'remedy'> {
  readonly ip: string
}

/** Remembers the problems that a request has disproved, by their remedy. */
export class RequestEvidence {
  #disproved = new Set<string>()
  /** By address: requests before its problem began. They came by other interfaces. */
  #before = new Map<string, number>()
  #suspects: readonly SuspectAddress[] = []

  /** Takes all addresses of this node with a problem, and returns those that still count. */
  select<T extends SuspectAddress>(all: readonly T[]): readonly T[] {
    this.#disproved = this.#disproved.intersection(new Set(all.map(({ remedy }) => remedy)))
    const suspects = all.filter(({ remedy }) => !this.#disproved.has(remedy))
    if (suspects.length === 0) this.#before.clear()
    this.#suspects = suspects
    return suspects
  }

  /** Takes the counters of the packet thread. */
  count(vips: readonly { readonly ip: string; readonly requestsReceived: number }[]): void {
    if (this.#suspects.length === 0) return
    const counts = new Map(vips.map(({ ip, requestsReceived }) => [ip, requestsReceived]))
    const before = this.#before
    this.#before = new Map()
    for (const { ip, reason, remedy } of this.#suspects) {
      const count = counts.get(ip) ?? 0
      const base = reason === 'SubnetOnOtherInterface' ? (before.get(ip) ?? count) : 0
      this.#before.set(ip, base)
      if (count > base) this.#disproved.add(remedy)
    }
  }
}
