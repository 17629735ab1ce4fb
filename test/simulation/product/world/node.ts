/** The kernel of a node: one interface, the sockets of the speaker, and its part of the data path. */
import type { Host } from '../../../../src/adapters/host.ts'
import type { ReceivedFrame } from '../../../../src/adapters/sockets/af-packet.ts'
import { networkOf, formatIp, formatIpBytes } from '../../../../src/core/net/ip.ts'
import { IFA_F, IFF, LinkTable } from '../../../../src/core/net/links.ts'
import type { LinkAddress } from '../../../../src/core/net/links.ts'
import { formatMac } from '../../../../src/core/net/mac.ts'
import type { Mac } from '../../../../src/core/net/mac.ts'
import { toDataView } from '../../../../src/core/wire/ethernet.ts'
import type { EmptyAck } from '../../../../src/core/wire/tcp-ack.ts'
import type {
  FrameSocket,
  FrameSockets,
  Kernel,
} from '../../../../src/speaker/packet-thread/kernel.ts'
import type { Readable } from '../../../../src/speaker/packet-thread/packet-loop.ts'
import { ip, mac } from '../../../fakes/segment.ts'
import { DataPath } from './data-path.ts'
import type { GossipListener } from './gossip-sockets.ts'
import { networkIn } from './pools.ts'
import type { Process } from './process.ts'
import type { Frame, Port, Segment } from './segment.ts'
import type { Failure, Prefix } from './steps.ts'
import { WaitingConnection } from './waiting-connection.ts'

const INTERFACE = { index: 2, name: 'eth0' }
const SECOND_INTERFACE = { index: 3, name: 'eth1' }
const CILIUM_IP = ip('10.245.0.1')
const CILIUM_HOST = {
  name: 'cilium_host',
  address: CILIUM_IP,
  subnet: { family: CILIUM_IP.family, first: CILIUM_IP.value, last: CILIUM_IP.value },
}

/** From a boot to the first rules of kube-proxy, and to the first answer of the connection filter. The speaker starts earlier. */
export const BOOT_MS = 8000
const PREFIX_LENGTH = { 4: 24, 6: 64 }

export interface NodeDeps {
  readonly segment: Segment
  readonly addressPrefix: string
  /** All nodes. */
  readonly nodes: readonly Node[]
  /** Returns the node that has last announced the address. */
  readonly ownerOf: (address: string) => Node | undefined
  /** Returns whether kube-proxy knows the address. */
  readonly hasRules: (address: string) => boolean
  /** Returns whether kube-proxy has an endpoint for the address. */
  readonly isProxied: (address: string) => boolean
}

export class Node implements Port {
  readonly name: string
  readonly mac: Mac
  readonly macText: string
  /** That of gossip. */
  readonly address: string
  readonly addresses: readonly string[]
  readonly dataPath = new DataPath()
  gossip: GossipListener = {}
  /** Until this time, pings that kube-proxy does not translate leave incomplete neighbor entries. */
  pingedUntil = 0
  /** The kernel still has neighbor entries for the addresses of Services, from before it had their rules. */
  hasOldNeighbors = false
  proxy: 'works' | 'hangs' | 'has no rules' | 'has ended' | 'does not answer' = 'works'
  /** Cilium has created its interface. */
  hasCilium = false
  /** Calico forwards Services by eBPF, and has created its interface for that. */
  hasCalicoBpf = false
  /** Returns whether the pods of an address answer this node. Only the checks of its speaker notice it. */
  reachesPods: (address: string) => boolean = () => true
  /** True while the packets that other nodes forward do not arrive here. */
  swallows = false
  bootedAt = -Infinity
  clockOffsetMs = 0
  failure: Failure['part'] | undefined
  /** Its condition in the API. */
  isReady = true
  /** Number of faults that keep its pods from the API server. */
  apiCuts = 0
  /** The node on which the API server runs. Undefined: it is outside of the nodes. */
  apiHost: Node | undefined
  readonly #deps: NodeDeps
  readonly #number: number
  #global: LinkAddress | undefined
  /** Addresses that another program has put on the interface. */
  readonly #added = new Set<string>()
  readonly #links = new LinkTable()
  /** Number of faults that keep the node from the segment. */
  #cuts = 0
  #cutAt = 0
  #onFrame: ((frame: Frame) => void) | undefined
  #onLinks: (() => void) | undefined

  constructor(number: number, deps: NodeDeps) {
    this.name = `w${number}`
    this.mac = mac(number.toString(16).padStart(2, '0'))
    this.macText = formatMac(this.mac)
    this.address = `${deps.addressPrefix}${number}`
    this.addresses = [this.address, `fd00::${number}`]
    this.#deps = deps
    this.#number = number
    this.#setCarrier(true)
    for (const own of [...this.addresses, `fe80::${number}`].map(ip)) {
      const prefixLength = PREFIX_LENGTH[own.family]
      const address = { index: INTERFACE.index, ip: own, prefixLength, flags: 0 }
      this.#links.apply({ kind: 'address', address })
    }
    this.setPrefix(1)
    deps.segment.attach(this)
  }

  get isConnected(): boolean {
    return this.#cuts === 0
  }

  get reachesApi(): boolean {
    const host = this.apiHost
    if (this.apiCuts > 0) return false
    if (!host) return this.isConnected
    if (host === this) return true
    return this.isConnected && host.isConnected && this.#deps.segment.connects(this, host)
  }

  get silentMs(): number {
    return this.isConnected ? 0 : performance.now() - this.#cutAt
  }

  get isBooting(): boolean {
    return performance.now() < this.bootedAt + BOOT_MS
  }

  get hasProxyRules(): boolean {
    return this.proxy !== 'has no rules' && !this.isBooting
  }

  /** The kernel forgets its rules and connections now, and runs again at this time. */
  boot(at: number): void {
    this.bootedAt = at
    this.dataPath.clear()
    this.dataPath.pausedUntil = Math.max(this.dataPath.pausedUntil, at + BOOT_MS)
  }

  canForwardTo(to: Node): boolean {
    if (this !== to && to.swallows) return false
    return this.isConnected && to.isConnected && this.#deps.segment.connects(this, to)
  }

  addInterface(): void {
    const flags = IFF.up | IFF.broadcast | IFF.running | IFF.lowerUp
    const link = {
      ...SECOND_INTERFACE,
      mac: mac((0x40 + this.#number).toString(16)),
      flags,
      master: 0,
    }
    const address = {
      index: link.index,
      ip: ip(`192.168.9.${this.#number}`),
      prefixLength: PREFIX_LENGTH[4],
      flags: 0,
    }
    this.#links.apply({ kind: 'link', link })
    this.#links.apply({ kind: 'address', address })
  }

  /** Returns a function that ends the fault. `keepsCarrier`: the fault is behind the switch port. */
  cut(keepsCarrier: boolean): () => void {
    if (this.#cuts++ === 0) this.#cutAt = performance.now()
    if (!keepsCarrier) this.#setCarrier(false)
    return () => {
      if (--this.#cuts === 0) this.#setCarrier(true)
    }
  }

  setPrefix(prefix: Prefix): void {
    if (this.#global) this.#links.apply({ kind: 'addressDeleted', address: this.#global })
    const own = ip(`${networkIn(prefix)}${this.#number}`)
    this.#global = { index: INTERFACE.index, ip: own, prefixLength: PREFIX_LENGTH[6], flags: 0 }
    this.#links.apply({ kind: 'address', address: this.#global })
    this.#onLinks?.()
  }

  receive(frame: Frame): void {
    this.#deps.segment.answer(this, [...this.addresses, ...this.#added], frame)
    this.#onFrame?.(frame)
  }

  /** Opens the sockets of a packet thread. `wake`: takes which of them has something to read. */
  openKernel(process: Process, wake: (what?: keyof Readable) => void): Kernel {
    const queues: Record<keyof FrameSockets, ReceivedFrame[]> = {
      arpRequests: [],
      solicitations: [],
      arpReplies: [],
      advertisements: [],
    }
    this.#onLinks = () => wake('links')
    this.#onFrame = (frame) => {
      if (process.isKilled) return
      const isReply = !frame.isRequest && frame.destination !== undefined
      const stamped = received(frame, process.unixMs())
      if (frame.family === 4) queues[isReply ? 'arpReplies' : 'arpRequests'].push(stamped)
      else queues[isReply ? 'advertisements' : 'solicitations'].push(stamped)
      wake(isReply ? 'replies' : undefined)
    }
    const open = (queue: ReceivedFrame[]): FrameSocket => ({
      receive() {
        // As poll(2): a turn reads only some frames.
        if (queue.length > 1) wake()
        return queue.shift()
      },
      takeDropCount: () => 0,
      send: (index, bytes) => {
        if (index === INTERFACE.index) this.#deps.segment.send(this, bytes)
        return 0
      },
    })
    const { isProxied, ownerOf } = this.#deps
    const hasRules = (address: string) => this.hasProxyRules && this.#deps.hasRules(address)
    /** Without rules, the kernel looks for the address on the segment. The SYN waits unless another node replies. */
    const isUnresolved = (address: string) =>
      !hasRules(address) && (ownerOf(address) ?? this) === this
    return {
      sockets: {
        arpRequests: open(queues.arpRequests),
        solicitations: open(queues.solicitations),
        arpReplies: open(queues.arpReplies),
        advertisements: open(queues.advertisements),
      },
      links: { table: this.#links, update: () => true },
      readFile: () => '',
      proxyRuleTests: {
        findNeighbor: (to) => {
          if (!hasRules(formatIp(to))) return isUnresolved(formatIp(to)) ? 'incomplete' : 'valid'
          if (this.hasOldNeighbors) return 'valid'
          return process.now() < this.pingedUntil ? 'incomplete' : undefined
        },
        connect: (to) => ({
          isAnswered: () =>
            !isUnresolved(formatIp(to)) &&
            isProxied(formatIp(to)) &&
            this.reachesPods(formatIp(to)),
          isRefused: () => false,
          isQueued: () => isUnresolved(formatIp(to)),
          close: () => undefined,
        }),
      },
    }
  }

  /** Returns the node as the main thread of a speaker sees it. */
  openHost(process: Process): Host {
    const later = <T>(ms: number, result: () => T) =>
      new Promise<T>((resolve) => process.after(ms, () => resolve(result())))
    const { nodes, segment } = this.#deps
    const reaches = (address: string) =>
      this.isConnected &&
      nodes.some(
        (it) =>
          it.addresses.includes(address) &&
          it.isConnected &&
          segment.connects(this, it) &&
          segment.connects(it, this),
      )
    // A test packet is forwarded in both directions.
    const passesTest = (address: string) =>
      reaches(address) &&
      !this.swallows &&
      !nodes.some((it) => it.swallows && it.addresses.includes(address))
    return {
      connectionFilter: () => this.dataPath.connect(process, passesTest),
      fetchProxyMode: (_, timeoutMs) => {
        if (this.proxy === 'hangs') return later(timeoutMs, () => 'silent')
        if (this.proxy === 'has ended') return later(1, () => 'ended')
        return later(1, () => (this.proxy === 'does not answer' ? 'refused' : { mode: 'nftables' }))
      },
      probeTcpPort: (address, _, timeoutMs) =>
        reaches(address) ? later(1, () => 'open') : later(timeoutMs, () => 'silent'),
      readFile: (file) =>
        file === '/proc/net/if_inet6'
          ? `${this.#global?.ip.value.toString(16)} 02 40 00 00 ${INTERFACE.name}`
          : file === '/proc/net/dev' && this.hasCalicoBpf
            ? 'bpfin.cali:'
            : '',
      openSynSocket: () => undefined,
      sendAcks: (acks) => {
        for (const ack of acks) this.#sendAck(ack)
        return acks.length
      },
      uptimeS: () => (process.now() - this.bootedAt) / 1000,
      listInterfaceAddresses: () =>
        [...this.addresses, ...this.#added]
          .map(ip)
          .map((address) => {
            const { family, value: first } = networkOf(address, PREFIX_LENGTH[address.family])
            const last = first + (family === 4 ? 255n : 2n ** 64n - 1n)
            return { name: INTERFACE.name, address, subnet: { family, first, last } }
          })
          .concat(this.hasCilium ? [CILIUM_HOST] : []),
    }
  }

  /** Adds an IPv4 address, as kube-vip does. Returns a function that removes it. */
  addAddress(text: string, prefixLength: 24 | 32): () => void {
    const flags = prefixLength === 24 ? IFA_F.temporary : 0
    const address = { index: INTERFACE.index, ip: ip(text), prefixLength, flags }
    this.#added.add(text)
    this.#links.apply({ kind: 'address', address })
    this.#onLinks?.()
    return () => {
      this.#added.delete(text)
      this.#links.apply({ kind: 'addressDeleted', address })
      this.#onLinks?.()
    }
  }

  #sendAck({ connection, neighbor }: EmptyAck): void {
    if (!this.isConnected || !(connection instanceof WaitingConnection)) return
    if (!neighbor) return connection.onTickle()
    const address = formatIpBytes(neighbor)
    const to = this.#deps.nodes.find((it) => it.addresses.includes(address))
    if (to && this.canForwardTo(to))
      to.dataPath.record(connection.sender.ip, connection, this.macText)
  }

  #setCarrier(isUp: boolean): void {
    const flags = IFF.up | IFF.broadcast | (isUp ? IFF.running | IFF.lowerUp : 0)
    this.#links.apply({ kind: 'link', link: { ...INTERFACE, mac: this.mac, flags, master: 0 } })
    this.#onLinks?.()
  }
}

/** `receivedAtMs`: by the wall clock of the node, with which the speaker compares it. */
const received = ({ bytes }: Frame, receivedAtMs: number): ReceivedFrame => ({
  bytes,
  view: toDataView(bytes),
  length: bytes.length,
  ifindex: INTERFACE.index,
  outgoing: false,
  otherHost: false,
  truncated: false,
  receivedAtMs,
})
