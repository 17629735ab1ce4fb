/**
 * Addresses in pools that Services cannot use, and addresses that something else in the cluster uses. Services
 * get the latter only on request. There are two exceptions:
 * - External IPs, if no other address is available. Any user can list them, and could otherwise block a pool.
 * - Addresses of nodes, if a pool contains nothing else. From other pools they would be a danger: with IPVS, kube-proxy
 *   binds the address on all nodes, which then cannot reach its node any more.
 */
import { isDeepStrictEqual } from 'node:util'
import { compareText } from '../../compare.ts'
import type { InterfaceAddress, UsedAddress } from '../../config/crd/configuration-state.ts'
import type { Node, Pool, Service } from '../../config/model.ts'
import { compareIp, formatIp, parseIps, sameIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import {
  isSubnetRouterAnycast,
  parseRange,
  rangeContains,
  rangesOverlap,
  singleRange,
} from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import { ipKey } from './address-index.ts'
import type { AddressKey } from './address-index.ts'
import { IF_PROXY_ARP } from '../../reasons/address-conflicts.ts'

/** Addresses that no Service can use. */
export interface UnusableRange extends IpRange {
  /** Text for messages: `loopback`. */
  readonly purpose: string
  /** A host used it before the Service: a Service that has it must release it. */
  readonly isTaken?: boolean
}

const unusable = (cidr: string, purpose: string): UnusableRange[] => {
  const parsed = parseRange(cidr)
  return parsed.ok ? [{ ...parsed.value, purpose }] : []
}

/** RFC 6890 (special-purpose addresses), RFC 5771 and RFC 4291 (multicast). */
const SPECIAL_PURPOSE: readonly UnusableRange[] = [
  ...unusable('0.0.0.0/8', 'unspecified'),
  ...unusable('127.0.0.0/8', 'loopback'),
  ...unusable('224.0.0.0/4', 'multicast'),
  ...unusable('255.255.255.255/32', 'broadcast'),
  ...unusable('::/128', 'unspecified'),
  ...unusable('::1/128', 'loopback'),
  // Packets from link-local addresses are never forwarded, so not to pods either.
  ...unusable('fe80::/10', 'link-local'),
  ...unusable('ff00::/8', 'multicast'),
]

/** `cidr`: a Service CIDR of the cluster. */
export const serviceCidrRange = (cidr: string): readonly UnusableRange[] =>
  unusable(cidr, `Service CIDR ${cidr}`)

/** Returns the addresses that speakers report as used outside the cluster. */
export const usedRanges = (
  states: readonly { readonly node: string; readonly usedAddresses: readonly UsedAddress[] }[],
): readonly UnusableRange[] => {
  const reports = states.flatMap(({ node, usedAddresses }) =>
    usedAddresses.map((it) => ({ ...it, node })),
  )
  // Nodes have the same gateway. Reports with a MAC count before others.
  const byIp = new Map(
    reports.sort((a, b) => Number(!!a.mac) - Number(!!b.mac)).map((it) => [it.ip, it]),
  )
  return [...byIp.values()].flatMap((it) => usedRange(it, it.node))
}

const usedRange = ({ ip, mac }: UsedAddress, node: string): readonly UnusableRange[] =>
  unusable(
    ip.includes(':') ? `${ip}/128` : `${ip}/32`,
    mac === undefined
      ? `default gateway of node ${node}`
      : `in use by the host with MAC ${mac}: change its address, or remove this one from the IPAddressPool; ${IF_PROXY_ARP}`,
  ).map((range) => ({ ...range, isTaken: mac !== undefined }))

/** Returns why no Service can use some addresses of the range: `loopback`. */
export const findUnusable = (
  range: IpRange,
  serviceCidrs: readonly UnusableRange[],
): readonly string[] =>
  [...SPECIAL_PURPOSE, ...serviceCidrs]
    .filter((it) => rangesOverlap(it, range))
    .map(({ purpose }) => purpose)

/** Best choice for a Service first. */
const USES = ['externalIp', 'node', 'otherLoadBalancer'] as const

/** Address that something else in the cluster uses. */
export interface AddressUse {
  readonly ip: Ip
  /** Text for messages: `the address of node w1`. */
  readonly description: string
  readonly by: (typeof USES)[number]
  /** `namespace/name` of the Service that uses it. */
  readonly service?: string
  /** That Service, if another load balancer serves it. */
  readonly other?: Service
}

/** Returns the uses of a node's addresses. */
export const usesOfNode = ({ name, addresses }: Node): readonly AddressUse[] =>
  addresses.map((ip) => ({ ip, description: `the address of node ${name}`, by: 'node' }))

/** Returns the uses of the addresses that a program such as kube-vip or keepalived has put on a node. */
export const usesOfInterfaces = (state: {
  readonly node: string
  readonly interfaceAddresses: readonly InterfaceAddress[]
}): readonly AddressUse[] =>
  state.interfaceAddresses.flatMap((it) => {
    const description = `an address of node ${state.node}, on interface ${it.interface}`
    return parseIps([it.ip]).map((ip) => ({ ip, description, by: 'node' as const }))
  })

/**
 * Returns the uses of external IPs, and of the addresses in the status if another load balancer serves the
 * Service.
 */
export function usesOfService(service: Service, isServedByOther: boolean): readonly AddressUse[] {
  const { key, externalIPs, ips } = service
  return [
    ...externalIPs.map((ip) => ({
      ip,
      description: `an external IP of Service ${key}`,
      by: 'externalIp' as const,
      service: key,
    })),
    ...(isServedByOther ? ips : []).map((ip) => ({
      ip,
      description: `in use by Service ${key}, which another load balancer serves`,
      by: 'otherLoadBalancer' as const,
      service: key,
      other: service,
    })),
  ]
}

export class SpecialAddresses {
  readonly unusable: readonly UnusableRange[]
  /** One use for each address, in ascending order. */
  readonly uses: readonly AddressUse[]
  /** Uses by other load balancers: several of their Services can have one address. */
  readonly #others: ReadonlyMap<AddressKey, readonly AddressUse[]>
  readonly #useAt: ReadonlyMap<AddressKey, AddressUse>

  constructor(uses: readonly AddressUse[] = [], serviceCidrs: readonly UnusableRange[] = []) {
    this.unusable = [...SPECIAL_PURPOSE, ...serviceCidrs]
    this.#others = Map.groupBy(
      uses.filter(({ other }) => other),
      ({ ip }) => ipKey(ip),
    )
    this.uses = uses
      .toSorted(
        (a, b) =>
          compareIp(a.ip, b.ip) ||
          USES.indexOf(b.by) - USES.indexOf(a.by) ||
          compareText(a.description, b.description),
      )
      .filter(({ ip }, index, all) => {
        const previous = all[index - 1]
        return !previous || !sameIp(previous.ip, ip)
      })
    this.#useAt = new Map(this.uses.map((use) => [ipKey(use.ip), use]))
  }

  /** Returns the addresses of which the two may say something different: also all of other load balancers, whose ports count. */
  differenceTo(before: SpecialAddresses): readonly IpRange[] {
    const onlyIn = (a: SpecialAddresses, b: SpecialAddresses) => [
      ...a.uses
        .filter((use) => use.other || !isDeepStrictEqual(use, b.#useAt.get(ipKey(use.ip))))
        .map(({ ip }) => singleRange(ip)),
      ...a.unusable.filter(
        (range) =>
          !b.unusable.some((it) => it.first === range.first && isDeepStrictEqual(it, range)),
      ),
    ]
    return [...onlyIn(this, before), ...onlyIn(before, this)]
  }

  /** Returns why no Service can use the address, or undefined. `isCurrent`: why the one that has it must release it. */
  rejection(ip: Ip, isCurrent = false): string | undefined {
    const range = this.unusable.find(
      (it) => (!isCurrent || it.isTaken === true) && rangeContains(it, ip),
    )
    return range && `${formatIp(ip)} cannot be used by a Service (${range.purpose})`
  }

  /** Returns the Services of other load balancers that have the address. */
  othersAt(ip: Ip): readonly Service[] {
    return this.#others.get(ipKey(ip))?.flatMap(({ other }) => other ?? []) ?? []
  }

  /** Returns true if a node or another load balancer answers for the address. */
  isAnswered(ip: Ip): boolean {
    return (this.#useAt.get(ipKey(ip))?.by ?? 'externalIp') !== 'externalIp'
  }

  isOfNode(ip: Ip): boolean {
    return this.#useAt.get(ipKey(ip))?.by === 'node'
  }

  /** Returns why the address may not work for the Service, or undefined. `namesOthers`: of any namespace. */
  warning(ip: Ip, service: string, namesOthers: boolean): string | undefined {
    if (isSubnetRouterAnycast(ip)) {
      return `${formatIp(ip)} is a subnet-router anycast address: other routers may reply for it, too`
    }
    const use = this.#useAt.get(ipKey(ip))
    if (!use || use.service === service) return undefined
    const text = formatIp(ip)
    if (use.by !== 'node' && !namesOthers) return `${text} is in use by another Service`
    const consequence =
      use.by === 'node' ? ': in layer 2, only a node that has it can announce it' : ''
    return `${text} is ${use.description}${consequence}`
  }

  /**
   * Returns the addresses of a pool for Services that get no other one. `total`: number of its addresses of the family.
   */
  lastResorts({ ranges }: Pool, family: Family, total: bigint): readonly Ip[] {
    const uses = ranges
      .filter((range) => range.family === family)
      .flatMap(({ first, last }) =>
        this.uses.slice(this.#countBelow(family, first), this.#countBelow(family, last + 1n)),
      )
      .sort((a, b) => compareIp(a.ip, b.ip))
    const ipsOf = (wanted: AddressUse['by']) =>
      uses.filter(({ by }) => by === wanted).map(({ ip }) => ip)
    const nodeIps = ipsOf('node')
    return [...ipsOf('externalIp'), ...(BigInt(nodeIps.length) === total ? nodeIps : [])]
  }

  /** Returns the number of uses before the address (binary search). */
  #countBelow(family: Family, value: bigint): number {
    let [low, high] = [0, this.uses.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (compareIp((this.uses[middle] as AddressUse).ip, { family, value }) < 0) low = middle + 1
      else high = middle
    }
    return low
  }
}
