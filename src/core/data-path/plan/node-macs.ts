/**
 * MACs of the nodes. They stay known while a speaker restarts: its node still forwards packets. They are not in the record of a node
 * (peer-node.ts), since a MAC can be known before the name of its node.
 */
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { ForwardingTable } from '../forwarding-table.ts'
import type { InterfaceSubnet } from './known-interfaces.ts'
import { LIFETIME_S } from '../rules/tables.ts'

interface NodeAddresses {
  /** Names of the nodes by address. */
  readonly names: ReadonlyMap<string, string>
  addressesOf(node: string): readonly Ip[]
}

type Sender = ForwardingTable['nodes'][number]

export class NodeMacs {
  readonly #nodes: NodeAddresses
  /** Address of each speaker by MAC. `leftAt`: it is no member any more. */
  readonly #macs = new Map<string, { readonly address: string; readonly leftAt?: number }>()
  /** The last known node of each MAC. The Node of a dead machine can be deleted before its connections count as lost. */
  #namesByMac: ReadonlyMap<string, string | undefined> = new Map()
  #macsByName: ReadonlyMap<string | undefined, readonly string[]> = new Map()

  constructor(nodes: NodeAddresses) {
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

  /** Forgets speakers whose rules have expired. */
  expire(now: number): void {
    for (const [mac, { leftAt = now }] of this.#macs) {
      if (now - leftAt > LIFETIME_S * 1000) this.#macs.delete(mac)
    }
    const { names } = this.#nodes
    this.#namesByMac = new Map(
      [...this.#macs].map(([mac, it]) => [mac, names.get(it.address) ?? this.#namesByMac.get(mac)]),
    )
    this.#macsByName = Map.groupBy(this.#macs.keys(), (mac) => this.#namesByMac.get(mac))
  }

  /** Returns the MACs as of the last `expire`, which precedes each table. */
  macsOf(node: string): string[] {
    return [...(this.#macsByName.get(node) ?? [])]
  }

  /** Returns the address to which a packet goes back, for each MAC. `subnets`: of this node. */
  findSenders(subnets: readonly InterfaceSubnet[]): Sender[] {
    const { names } = this.#nodes
    const byInterface = Map.groupBy(subnets, ({ name }) => name)
    return [...this.#macs].flatMap(([mac, { address }]) => {
      const all = this.#nodes.addressesOf(names.get(address) ?? '')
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
