/**
 * MACs and addresses of the nodes. A Node object has only the addresses of its first network; the speakers publish the others
 * (core/memberlist/serving-state.ts). Both stay known while a speaker restarts: its node still forwards packets.
 */
import type { Node } from '../config/model.ts'
import { formatIp, includesIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { rangeContains } from '../net/ip-range.ts'
import type { ForwardingTable } from './forwarding-table.ts'
import type { InterfaceSubnet } from './known-interfaces.ts'
import { LIFETIME_S } from './tables.ts'

type Sender = ForwardingTable['nodes'][number]

export class NeighborNodes {
  readonly #nodes: ReadonlyMap<string, Pick<Node, 'addresses'>>
  readonly #published = new Map<string, readonly Ip[]>()
  /** Address of each speaker by MAC. `leftAt`: it is no member any more. */
  readonly #macs = new Map<string, { readonly address: string; readonly leftAt?: number }>()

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

  /** Takes the addresses that the speaker of a node publishes. Returns whether they have changed. */
  setAddresses(node: string, addresses: readonly Ip[]): boolean {
    const before = this.#published.get(node) ?? []
    this.#published.set(node, addresses)
    return before.length !== addresses.length || addresses.some((ip) => !includesIp(before, ip))
  }

  /** Forgets speakers whose rules have expired, and deleted nodes. `members`: names of the present speakers. */
  expire(now: number, members: ReadonlySet<string>): void {
    for (const [mac, { leftAt = now }] of this.#macs) {
      if (now - leftAt > LIFETIME_S * 1000) this.#macs.delete(mac)
    }
    for (const node of this.#published.keys()) {
      if (!this.#nodes.has(node) && !members.has(node)) this.#published.delete(node)
    }
  }

  /** Those of the Node object come first; none without one. */
  addressesOf(node: string): readonly Ip[] {
    const ofObject = this.#nodes.get(node)?.addresses
    return ofObject ? [...ofObject, ...(this.#published.get(node) ?? [])] : []
  }

  /** Names of the nodes by address. */
  get names(): ReadonlyMap<string, string> {
    return new Map(
      [...this.#nodes.keys()].flatMap((node) =>
        this.addressesOf(node).map((ip) => [formatIp(ip), node] as const),
      ),
    )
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
