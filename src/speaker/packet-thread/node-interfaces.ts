/** Interfaces of this node: those on which VIPs are announced, and the MACs of all. */
import { isDeepStrictEqual } from 'node:util'
import { sendChanges } from '../../adapters/process/send-changes.ts'
import {
  isOtherNetwork,
  neighborAddressesOf,
  networksOf,
  selectAnnouncingInterfaces,
} from '../../core/layer2/announcing-interfaces.ts'
import type { AnnouncingInterface } from '../../core/layer2/announcing-interfaces.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import type { LinkAddress, LinkTable } from '../../core/net/links.ts'
import { formatMac } from '../../core/net/mac.ts'
import type { Mac } from '../../core/net/mac.ts'
import type { IpPrefix } from '../../core/wire/bgp/prefix.ts'
import type { InterfacesMessage, PacketCounters } from '../messages/messages.ts'
import type { Links } from './kernel.ts'

export class NodeInterfaces {
  /** After changes, call `refresh`. */
  readonly monitor: Links
  /** Patterns of interface names that do not announce. Take effect at the next `refresh`. */
  exclude: readonly RegExp[]
  /** By index; undefined before the first `refresh`. */
  #announcing: ReadonlyMap<number, AnnouncingInterface> | undefined
  #macs: readonly Mac[] = []
  #networks: readonly IpPrefix[] = []
  #addresses: readonly Ip[] = []
  /** Those of the announcing interfaces. With IPVS, a node has thousands of others. */
  #linkAddresses: readonly LinkAddress[] = []
  readonly #report: (message: InterfacesMessage) => void

  constructor(
    monitor: Links,
    exclude: readonly RegExp[],
    report: (message: InterfacesMessage) => void,
  ) {
    this.monitor = monitor
    this.exclude = exclude
    this.#report = sendChanges(report)
  }

  get links(): LinkTable {
    return this.monitor.table
  }

  get announcing(): readonly AnnouncingInterface[] {
    return [...(this.#announcing?.values() ?? [])]
  }

  /** MACs of all interfaces, whether they announce or not. */
  get macs(): readonly Mac[] {
    return this.#macs
  }

  /** Returns the announcing interface with this index. */
  get(index: number): AnnouncingInterface | undefined {
    return this.#announcing?.get(index)
  }

  /** Returns true if the clients of the VIP are on another interface than the one with this index. */
  isOtherNetwork(vip: Vip, index: number): boolean {
    return isOtherNetwork(vip, index, this.announcing, this.#linkAddresses)
  }

  /** Selects the announcing interfaces again, and reports them. Returns whether they or their addresses have changed. */
  refresh(): boolean {
    const { addresses } = this.links
    const links = [...this.links.links]
    this.#macs = links.flatMap(({ mac }) => mac ?? [])
    const selected = selectAnnouncingInterfaces(links, addresses, this.exclude)
    const networks = networksOf(selected, addresses)
    const own = neighborAddressesOf(selected, addresses)
    this.#linkAddresses = addresses.filter(({ index }) => selected.some((it) => it.index === index))
    // Most changes are about interfaces of pods.
    const isSame = isDeepStrictEqual(
      [selected, networks, own],
      [this.announcing, this.#networks, this.#addresses],
    )
    if (this.#announcing && isSame) return false
    this.#networks = networks
    this.#addresses = own
    this.#announcing = new Map(selected.map((iface) => [iface.index, iface]))
    const names = selected.map(({ name }) => name)
    this.#report({
      kind: 'interfaces',
      names,
      networks,
      addresses: own,
      macs: selected.map(({ mac }) => mac),
    })
    return true
  }

  /** Returns the announcing interfaces for `/debug/view`. */
  view(): PacketCounters['interfaces'] {
    const { addresses } = this.links
    return this.announcing.map(({ index, name, mac }) => ({
      name,
      mac: formatMac(mac),
      addresses: addresses
        .filter((address) => address.index === index)
        .map(({ ip, prefixLength }) => `${formatIp(ip)}/${prefixLength}`),
    }))
  }
}
