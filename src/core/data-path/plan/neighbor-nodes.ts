/**
 * MACs and addresses of the nodes. A Node object has only the addresses of its first network; the speakers publish the others
 * (core/memberlist/serving-state.ts). Both stay known while a speaker restarts: its node still forwards packets.
 */
import type { Node } from '../../config/model.ts'
import { formatIp, includesIp, sameIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { ForwardingTable } from '../forwarding-table.ts'
import type { InterfaceSubnet } from './known-interfaces.ts'
import { LIFETIME_S } from '../rules/tables.ts'

/** An address stays for this time without its link: TCP repeats lost packets, but another node would reset the connection. */
const FLAP_MS = 3000

type Sender = ForwardingTable['nodes'][number]

export class NeighborNodes {
  readonly #nodes: ReadonlyMap<string, Pick<Node, 'addresses'>>
  readonly #published = new Map<string, readonly { readonly ip: Ip; readonly until: number }[]>()
  /** Address of each speaker by MAC. `leftAt`: it is no member any more. */
  readonly #macs = new Map<string, { readonly address: string; readonly leftAt?: number }>()
  /** The last known node of each MAC. The Node of a dead machine can be deleted before its connections count as lost. */
  #namesByMac: ReadonlyMap<string, string | undefined> = new Map()

  /** `nodes`: Node objects by name. */
  constructor(nodes: ReadonlyMap<string, Pick<Node, 'addresses'>>) {
    this.#nodes = nodes
  }

  /** Takes the MACs of all speakers, each with the address of its speaker. */
  setMacs(macs: readonly (readonly [mac: string, address: string])[], now: number): void {
    for (const [mac, { address, leftAt = now }] of this.#macs) {
      this.#macs.set(mac, { address, leftAt })
    }
    for (const [mac, address] of macs) this.#macs.set(mac, { address })
  }

  /** Takes an address by MAC from the rules of the previous process. Those nodes may ask before their speakers are members again. */
  restore(senders: Readonly<Record<string, string>>, now: number): void {
    for (const [mac, address] of Object.entries(senders)) {
      if (!this.#macs.has(mac)) this.#macs.set(mac, { address, leftAt: now })
    }
  }

  /** Takes the addresses that the speaker of a node publishes. Returns whether they have changed. */
  setAddresses(node: string, addresses: readonly Ip[], now: number): boolean {
    const before = this.#published.get(node) ?? []
    const lost = before
      .filter(({ ip }) => !includesIp(addresses, ip))
      .map(({ ip, until }) => ({ ip, until: Math.min(until, now + FLAP_MS) }))
    const after = [...addresses.map((ip) => ({ ip, until: Infinity })), ...lost]
    this.#published.set(node, after)
    return after.some(
      ({ ip, until }) => !before.some((it) => sameIp(it.ip, ip) && it.until === until),
    )
  }

  /** When `expire` removes the next address; Infinity: never. */
  get nextDeadline(): number {
    return Math.min(...[...this.#published.values()].flat().map(({ until }) => until))
  }

  /** Forgets speakers whose rules have expired, lost addresses, and deleted nodes. `members`: names of the present speakers. */
  expire(now: number, members: ReadonlySet<string>): void {
    for (const [mac, { leftAt = now }] of this.#macs) {
      if (now - leftAt > LIFETIME_S * 1000) this.#macs.delete(mac)
    }
    const { names } = this
    this.#namesByMac = new Map(
      [...this.#macs].map(([mac, it]) => [mac, names.get(it.address) ?? this.#namesByMac.get(mac)]),
    )
    for (const [node, addresses] of this.#published) {
      if (!this.#nodes.has(node) && !members.has(node)) this.#published.delete(node)
      else
        this.#published.set(
          node,
          addresses.filter(({ until }) => until > now),
        )
    }
  }

  /** Those of the Node object come first; none without one. */
  addressesOf(node: string): readonly Ip[] {
    const ofObject = this.#nodes.get(node)?.addresses
    return ofObject ? [...ofObject, ...(this.#published.get(node) ?? []).map(({ ip }) => ip)] : []
  }

  /** Returns the MACs as of the last `expire`, which precedes each table. */
  macsOf(node: string): string[] {
    return [...this.#namesByMac].flatMap(([mac, name]) => (name === node ? mac : []))
  }

  /** Names of the nodes by address. */
  get names(): ReadonlyMap<string, string> {
    const names = new Map<string, string>()
    for (const node of this.#nodes.keys()) {
      for (const ip of this.addressesOf(node)) names.set(formatIp(ip), node)
    }
    // A private bridge on one node can have the address of another one.
    for (const [node, { addresses }] of this.#nodes) {
      for (const ip of addresses) names.set(formatIp(ip), node)
    }
    return names
  }

  /** Returns the address to which a packet goes back, for each MAC. `subnets`: of this node. */
  findSenders(subnets: readonly InterfaceSubnet[]): Sender[] {
    const { names } = this
    const byInterface = Map.groupBy(subnets, ({ name }) => name)
    return [...this.#macs].flatMap(([mac, { address }]) => {
      const all = this.addressesOf(names.get(address) ?? '')
      const addresses = firstOfEachFamily(all, subnets)
      // The VLANs of an interface have its MAC.
      const others = [...byInterface].flatMap(([name, ofInterface]) => {
        const there = firstOfEachFamily(all, ofInterface).filter((it) => !addresses.includes(it))
        return there.length > 0 ? { mac, addresses: there, interface: name } : []
      })
      return [{ mac, addresses }, ...others]
    })
  }
}

const firstOfEachFamily = (ips: readonly Ip[], subnets: readonly InterfaceSubnet[]): string[] =>
  [4, 6].flatMap((family) => {
    const ip = ips.find(
      (it) => it.family === family && subnets.some(({ subnet }) => rangeContains(subnet, it)),
    )
    return ip ? formatIp(ip) : []
  })
