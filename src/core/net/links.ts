/** Network interfaces of this node (links) and their addresses, as rtnetlink(7) reports them. */
import type { IpRange } from './ip-range.ts'
import { formatIp, sameIp, haveSameNetwork } from './ip.ts'
import type { Ip } from './ip.ts'
import type { Mac } from './mac.ts'

export interface Link {
  readonly index: number
  readonly name: string
  /** Undefined if the link has no address of six bytes. */
  readonly mac: Mac | undefined
  /** IFF_* bits. */
  readonly flags: number
  /** Index of the bridge, bond or VRF that the link belongs to; 0: none. */
  readonly master: number
  readonly isBridge?: true
}

export interface LinkAddress {
  /** Index of the link. */
  readonly index: number
  readonly ip: Ip
  readonly prefixLength: number
  /** IFA_F_* bits. */
  readonly flags: number
}

/** Message of rtnetlink(7): core/wire/rtnetlink.ts decodes it. */
export type LinkMessage =
  | { readonly kind: 'link'; readonly link: Link }
  | { readonly kind: 'linkDeleted'; readonly index: number }
  | { readonly kind: 'address'; readonly address: LinkAddress }
  | { readonly kind: 'addressDeleted'; readonly address: LinkAddress }
  /** End of a dump. */
  | { readonly kind: 'done' }
  /** Something changed during the dump: it must be repeated. */
  | { readonly kind: 'interrupted' }
  /** The kernel refused the request, with this errno. */
  | { readonly kind: 'error'; readonly errno: number }

/** linux/if.h */
export const IFF = {
  up: 0x1,
  broadcast: 0x2,
  loopback: 0x8,
  pointToPoint: 0x10,
  /** Operational (RFC 2863); the kernel reports it up to a second late. */
  running: 0x40,
  noArp: 0x80,
  /** The driver has a carrier; reported at once. */
  lowerUp: 0x10000,
  /** There is a carrier, but the link waits for something else, for example 802.1X. */
  dormant: 0x20000,
} as const

/** linux/if_addr.h */
export const IFA_F = {
  /** Address of the privacy extensions; IPv4: a secondary address. */
  temporary: 0x01,
  dadFailed: 0x08,
  deprecated: 0x20,
  tentative: 0x40,
  /** The address has no limited lifetime. */
  permanent: 0x80,
} as const

export const hasCarrier = ({ flags }: Link): boolean =>
  (flags & IFF.up) !== 0 &&
  (flags & IFF.dormant) === 0 &&
  (flags & (IFF.running | IFF.lowerUp)) !== 0

/** Returns whether hosts on the link are found by ARP or neighbor discovery. */
export const hasNeighbors = ({ flags }: Link): boolean =>
  (flags & (IFF.loopback | IFF.pointToPoint | IFF.noArp)) === 0

/** Returns false during duplicate address detection and after it has failed. */
export const isAddressUsable = ({ flags }: LinkAddress): boolean =>
  (flags & (IFA_F.dadFailed | IFA_F.tentative)) === 0

/** Returns whether the address is in the subnet of one of the addresses of this node. */
export const isDirectlyConnected = (ip: Ip, addresses: readonly LinkAddress[]): boolean =>
  addresses.some((own) => haveSameNetwork(own.ip, ip, own.prefixLength))

export class LinkTable {
  readonly #links = new Map<number, Link>()
  readonly #addresses = new Map<string, LinkAddress>()

  get links(): readonly Link[] {
    return [...this.#links.values()]
  }

  get addresses(): readonly LinkAddress[] {
    return [...this.#addresses.values()]
  }

  apply(message: LinkMessage): void {
    const { kind } = message
    if (kind === 'link') this.#links.set(message.link.index, message.link)
    else if (kind === 'address') {
      this.#addresses.set(addressKey(message.address), message.address)
    } else if (kind === 'addressDeleted') this.#addresses.delete(addressKey(message.address))
    else if (kind === 'linkDeleted') {
      this.#links.delete(message.index)
      for (const [key, { index }] of this.#addresses) {
        if (index === message.index) this.#addresses.delete(key)
      }
    }
  }
}

/** An interface can have the same address with two prefix lengths. */
const addressKey = ({ index, ip, prefixLength }: LinkAddress): string =>
  `${index} ${formatIp(ip)}/${prefixLength}`

/**
 * Detects carrier changes of the interface with a given local address. A removed address counts as a lost
 * carrier; an address that no interface ever had, such as a wildcard, counts as up.
 */
export class CarrierMonitor {
  readonly #address: Ip
  #isUp = true
  #wasFound = false

  constructor(address: Ip) {
    this.#address = address
  }

  /** Returns the new state, or undefined if it has not changed; it starts as up. */
  update({ links, addresses }: Pick<LinkTable, 'links' | 'addresses'>): boolean | undefined {
    const indexes = new Set<number>()
    for (const { index, ip } of addresses) if (sameIp(ip, this.#address)) indexes.add(index)
    this.#wasFound ||= indexes.size > 0
    const isUp =
      !this.#wasFound || links.some((link) => indexes.has(link.index) && hasCarrier(link))
    if (isUp === this.#isUp) return undefined
    this.#isUp = isUp
    return isUp
  }
}

/** One address of an interface. */
export interface NodeInterface {
  readonly name: string
  readonly address: Ip
  readonly subnet: IpRange
}
