/** Packets of one trace on one node. The filters of the kernel are coarse: only this class decides what a trace reveals. */
import type { Family } from '../net/ip.ts'
import type { TracedHeaders } from '../wire/traced-headers.ts'
import type { Channel, TraceRequest, TracedPacket } from './messages.ts'

const MAX_IDS = 4

export interface SocketAddress {
  readonly ip: string
  readonly port: number
}

/** One port on one address of a Service. */
export interface TraceScope extends SocketAddress, Pick<TraceRequest, 'protocol' | 'clientPorts'> {
  readonly family: Family
  readonly pods: readonly SocketAddress[]
}

export interface CapturedPacket
  extends TracedHeaders, Pick<TracedPacket, 'direction' | 'sourceMac' | 'destinationMac'> {
  readonly ifindex: number
}

export type LoggedPacket = Omit<TracedPacket, 'interface'> & Pick<CapturedPacket, 'ifindex'>

interface Repeated {
  readonly packet: Omit<CapturedPacket, 'id'>
  readonly ids: Set<number>
  readonly firstAt: number
  lastAt: number
  count: number
}

/** Returns the same text for both directions of a connection. */
export const connectionKey = (it: Omit<TracedHeaders, 'kind'>): string =>
  [`${it.source} ${it.sourcePort}`, `${it.destination} ${it.destinationPort}`].sort().join(' ')

export class PacketLog {
  readonly #scope: TraceScope
  readonly #servers: ReadonlySet<string>
  readonly #packets = new Map<string, Repeated>()

  constructor(scope: TraceScope) {
    this.#scope = scope
    this.#servers = new Set([scope, ...scope.pods].map(({ ip, port }) => `${ip} ${port}`))
  }

  /** The filters of two channels can accept the same packet: it counts in one of them. */
  add(channel: Channel, { id, ...packet }: CapturedPacket, now: number): void {
    if (this.#findChannel(packet) !== channel) return
    const key = Object.values(packet).join(' ')
    const first = { packet, ids: new Set<number>(), firstAt: now, lastAt: now, count: 0 }
    const repeated = this.#packets.get(key) ?? first
    this.#packets.set(key, repeated)
    repeated.count++
    repeated.lastAt = now
    if (id !== undefined && repeated.ids.size < MAX_IDS) repeated.ids.add(id)
  }

  /** Leaves out TCP connections that began before the trace. */
  list(now: number): LoggedPacket[] {
    const all = [...this.#packets.values()].map(({ packet, ids, count, firstAt, lastAt }) => ({
      ...packet,
      ids: [...ids],
      count,
      firstAgeMs: Math.round(now - firstAt),
      lastAgeMs: Math.round(now - lastAt),
    }))
    const isLater = ({ kind }: LoggedPacket) => kind === 'ack' || kind === 'fin' || kind === 'reset'
    const begun = new Set(all.filter((it) => !isLater(it)).map(connectionKey))
    return all.filter((it) => begun.has(connectionKey(it)))
  }

  #findChannel(packet: TracedHeaders): Channel | undefined {
    const { kind, source, sourcePort, destination, destinationPort } = packet
    const { ip, clientPorts } = this.#scope
    if (kind === 'neighborRequest') return destination === ip ? 'control' : undefined
    if (kind === 'neighborReply') return source === ip ? 'control' : undefined
    const isRequest = this.#servers.has(`${destination} ${destinationPort}`)
    if (!isRequest && !this.#servers.has(`${source} ${sourcePort}`)) return undefined
    if (kind === 'icmpError') return 'control'
    const [server, clientPort] = isRequest ? [destination, sourcePort] : [source, destinationPort]
    if (server === ip && clientPorts.includes(clientPort)) return 'own'
    return kind === 'ack' ? 'acks' : 'handshakes'
  }
}
