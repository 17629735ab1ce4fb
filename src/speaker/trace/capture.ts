/** Captures the packets of one trace. It runs on the main thread, whose priority is below that of gossip and ARP. */
import { encodeTraceFilter } from '../../adapters/sockets/trace-filters.ts'
import { TraceSocket } from '../../adapters/sockets/trace-socket.ts'
import { CHANNELS } from '../../core/trace/messages.ts'
import type { Channel } from '../../core/trace/messages.ts'
import { PacketLog } from '../../core/trace/packet-log.ts'
import type { LoggedPacket, TraceScope } from '../../core/trace/packet-log.ts'
import type { Clock } from '../../ports/clock.ts'

const POLL_MS = 20

export class Capture {
  readonly #clock: Clock
  readonly #log: PacketLog
  readonly #sockets = new Map<Channel, TraceSocket>()
  #timer: { cancel(): void } | undefined

  /** Throws if the kernel refuses. */
  constructor(clock: Clock, scope: TraceScope) {
    this.#clock = clock
    this.#log = new PacketLog(scope)
    try {
      for (const channel of CHANNELS) {
        const filter = encodeTraceFilter(scope, channel)
        if (filter) this.#sockets.set(channel, new TraceSocket(filter))
      }
    } catch (error) {
      this.stop()
      throw error
    }
    this.#poll()
  }

  stop(): { packets: LoggedPacket[]; incomplete: Channel[] } {
    this.#timer?.cancel()
    this.#read()
    const packets = this.#log.list(this.#clock.now())
    const incomplete = [...this.#sockets].flatMap(([channel, socket]) =>
      socket.close().isComplete ? [] : channel,
    )
    return { packets, incomplete }
  }

  #poll(): void {
    this.#read()
    this.#timer = this.#clock.after(POLL_MS, () => this.#poll())
  }

  #read(): void {
    for (const [channel, socket] of this.#sockets) {
      for (const packet of socket.receive()) this.#log.add(channel, packet, this.#clock.now())
    }
  }
}
