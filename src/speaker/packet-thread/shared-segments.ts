/**
 * Two interfaces on one segment both answer ARP, but `rp_filter` lets clients pass on only one. The other one stays silent if
 * both facts are known: it receives the broadcasts of the first, and its kernel would drop the packets. IPv6 has no such filter.
 */
import type { ReceivedFrame } from '../../adapters/sockets/af-packet.ts'
import type { AnnouncingInterface } from '../../core/layer2/announcing-interfaces.ts'
import { judgeReversePath, readRpFilter } from '../../core/net/reverse-path.ts'
import type { FindBetter } from '../../core/net/reverse-path.ts'
import { allowsInterface } from '../../core/layer2/vip-table.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { Ip } from '../../core/net/ip.ts'
import { formatMac } from '../../core/net/mac.ts'
import { ROUTE_FILES, parseRoutes } from '../../core/net/route-table.ts'
import { ARP_OFFSET } from '../../core/wire/arp.ts'
import { ETHERNET_OFFSET, isMacAt } from '../../core/wire/ethernet.ts'
import type { Kernel } from './kernel.ts'
import type { NodeInterfaces } from './node-interfaces.ts'

/** Routes and settings are read only when a frame needs them, and at most this often. */
const REREAD_MS = 2000

interface SharingInterface {
  readonly name: string
  /** Names of the interfaces whose broadcasts it has received. */
  readonly others: Set<string>
  findBetter: FindBetter | undefined
  readAt: number
}

export class SharedSegments {
  readonly #interfaces: NodeInterfaces
  readonly #readFile: Kernel['readFile']
  /** Interfaces that their MAC identifies: VLANs have that of their parent. */
  #senders: readonly AnnouncingInterface[] = []
  /** By index. Empty on most nodes. */
  readonly #sharing = new Map<number, SharingInterface>()

  constructor(interfaces: NodeInterfaces, readFile: Kernel['readFile']) {
    this.#interfaces = interfaces
    this.#readFile = readFile
  }

  /** Forgets the interfaces that have gone down: they can return on another segment. */
  interfacesChanged(): void {
    const { announcing } = this.#interfaces
    const byMac = Map.groupBy(announcing, ({ mac }) => formatMac(mac))
    this.#senders = [...byMac.values()].filter(({ length }) => length === 1).flat()
    const names = new Set(announcing.map(({ name }) => name))
    for (const [index, sharing] of this.#sharing) {
      if (this.#interfaces.get(index)?.name !== sharing.name) this.#sharing.delete(index)
      for (const name of sharing.others.difference(names)) sharing.others.delete(name)
      sharing.readAt = -Infinity
    }
  }

  /** Takes each received ARP frame. */
  observe({ bytes, ifindex, outgoing, otherHost }: ReceivedFrame): void {
    if (outgoing || otherHost) return
    for (const sender of this.#senders) {
      if (sender.index === ifindex || !isMacAt(bytes, ETHERNET_OFFSET.source, sender.mac)) continue
      const name = this.#interfaces.get(ifindex)?.name
      if (name !== undefined && !this.#sharing.has(ifindex)) {
        this.#sharing.set(ifindex, {
          name,
          others: new Set(),
          findBetter: undefined,
          readAt: -Infinity,
        })
      }
      this.#sharing.get(ifindex)?.others.add(sender.name)
    }
  }

  /** Returns whether the interface leaves the VIP to another one. `request`: a valid one; absent for an announcement. */
  isMuted(vip: Vip, ifindex: number, request?: ReceivedFrame): boolean {
    const sharing = this.#sharing.get(ifindex)
    if (!sharing || vip.ip.family !== 4) return false
    if (performance.now() - sharing.readAt >= REREAD_MS) {
      sharing.findBetter = this.#judge(ifindex, sharing.name)
      sharing.readAt = performance.now()
    }
    const better = sharing.findBetter?.(vip.ip, request && senderOf(request))
    return better !== undefined && sharing.others.has(better) && allowsInterface(vip, better)
  }

  #judge(ifindex: number, name: string): FindBetter | undefined {
    const rpFilter = readRpFilter(name, this.#readFile)
    if (rpFilter === 0) return undefined
    const addresses = this.#interfaces.links.addresses.flatMap(({ index, ip }) =>
      index === ifindex && ip.family === 4 ? ip : [],
    )
    const routes = parseRoutes(4, this.#readFile(ROUTE_FILES[4]))
    return judgeReversePath({ name, rpFilter, addresses }, routes)
  }
}

const senderOf = ({ view }: ReceivedFrame): Ip => ({
  family: 4,
  value: BigInt(view.getUint32(ETHERNET_OFFSET.payload + ARP_OFFSET.senderIp)),
})
