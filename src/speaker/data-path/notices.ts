/**
 * Sends a neighbor a notice of each open connection whose address has left this node
 * (core/data-path/rules/tickle-acks.ts). Connections to the addresses that it still serves get one
 * only when the speaker stops.
 */
import type { Host } from '../../adapters/host.ts'
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { LIFETIME_S } from '../../core/data-path/rules/tables.ts'
import { numbersOfRound } from '../../core/data-path/rules/tickle-acks.ts'
import { countCommonEnds } from '../../core/list-changes.ts'
import { formatIpBytes, ipToBytes, parseIp } from '../../core/net/ip.ts'
import type { Connection } from '../../core/wire/connection-list.ts'
import type { EmptyAck } from '../../core/wire/tcp-ack.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { Log } from '../../ports/log.ts'
import { Throttle } from '../throttle.ts'
import { AckSender } from './ack-sender.ts'

/**
 * Rate limit of the notices. It is high, because a speaker that stops has only seconds to send
 * them.
 */
const NOTICES_PER_S = 40_000
/** Delay between a move and its notices, because new connections still arrive for a moment. */
const MOVE_MS = 500
/**
 * Interval at which notices are repeated, because one can get lost, and a neighbor forgets them
 * when it reboots.
 */
const REFRESH_MS = (LIFETIME_S * 1000) / 5
/**
 * The pause after an update is this many times its duration. Each update reads all of conntrack,
 * and frequent moves must not keep the connection filter busy.
 */
const REST_FACTOR = 4
/**
 * Bounds the memory for addresses that this node served until they became unused. The oldest is
 * forgotten.
 */
const MAX_UNUSED = 1000

export interface NoticesDeps
  extends Pick<Host, 'sendAcks'>, Pick<ConnectionFilter, 'listConnections'> {
  readonly clock: Clock
  readonly log: Pick<Log, 'warn'>
  /**
   * Returns the addresses with connection forwarding, and those of them whose new connections come
   * to this node by layer 2. These may repeat, and are cheapest to compare if they keep their order.
   */
  readonly findAddresses: () => {
    readonly all: Pick<ReadonlySet<string>, 'has' | 'keys'>
    readonly served: readonly string[]
  }
  /** Returns whether this node announces the address by BGP. */
  readonly isRouted: (ip: string) => boolean
  /** Returns the address of the node that gets the notices for this one. */
  readonly findNeighbor: (ip: string) => string | undefined
}

export class Notices {
  readonly #deps: NoticesDeps
  readonly #sender: AckSender
  readonly #updates: Throttle
  readonly #timer: DeadlineTimer
  /**
   * The addresses that this node served at the last change. It is undefined at the start, when the
   * previous process may have served any address.
   */
  #lastServed: readonly string[] | undefined
  /** Those that it served until they became unused, the latest first. */
  #unused: readonly string[] = []
  #isMovePending = false

  constructor(deps: NoticesDeps) {
    this.#deps = deps
    this.#sender = new AckSender(deps.sendAcks, NOTICES_PER_S)
    this.#updates = new Throttle(deps.clock, REST_FACTOR, () => this.#sendForMoved(), {
      maxPauseMs: 10_000,
    })
    this.#timer = new DeadlineTimer(deps.clock, () => this.#updates.trigger())
  }

  get sent(): number {
    return this.#sender.sent
  }

  /**
   * Schedules notices if an address has left this node. Call it when the result of `findAddresses`
   * may have changed. `withdrawn`: this node no longer announces these by BGP.
   */
  setChanged(withdrawn: readonly string[] = []): void {
    const { findAddresses, isRouted } = this.#deps
    const { all, served } = findAddresses()
    if (!this.#lastServed && all.keys().next().done) return
    const before = this.#lastServed ?? [...all.keys()]
    const [start, end] = countCommonEnds(before, served)
    const lost = new Set(
      before
        .slice(start, before.length - end)
        .concat(withdrawn, this.#unused)
        .filter((ip) => !isRouted(ip)),
    )
    if (lost.size > 0) served.forEach((ip) => lost.delete(ip))
    this.#lastServed = served
    const unused = [...lost].filter((ip) => !all.has(ip))
    const hasMoved = unused.length < lost.size
    // Remember unused addresses, too. An address can lack a Service or a ready pod for a moment,
    // and then go to another node.
    this.#unused = unused.slice(0, MAX_UNUSED)
    if (!hasMoved || this.#isMovePending) return
    this.#isMovePending = true
    this.#deps.clock.after(MOVE_MS, () => {
      this.#isMovePending = false
      this.#updates.trigger()
    })
  }

  /**
   * Sends notices for all connections when the speaker stops, because its node may shut down next.
   * With `isLast`, the connection filter ends afterwards. `clock` must go on running after the
   * speaker's own clock has stopped. Never rejects.
   */
  async sendForAll(clock: Clock, options: { readonly isLast: boolean }): Promise<void> {
    this.#updates.close()
    await this.#send(clock, new Set(this.#deps.findAddresses().all.keys()), options)
  }

  async #sendForMoved(): Promise<void> {
    const { findAddresses, isRouted } = this.#deps
    const { all, served } = findAddresses()
    const moved = new Set<string>()
    for (const ip of all.keys()) if (!isRouted(ip)) moved.add(ip)
    for (const ip of served) moved.delete(ip)
    if (moved.size > 0 && (await this.#send(this.#deps.clock, moved)))
      this.#timer.setDelay(REFRESH_MS)
  }

  /**
   * Sends the notices for these addresses. Returns false if they have no connection, so that no
   * repetition is needed.
   */
  async #send(clock: Clock, ips: ReadonlySet<string>, { isLast = false } = {}): Promise<boolean> {
    try {
      const connections = await this.#deps.listConnections([...ips], isLast)
      await this.#sender.send(clock, this.#toNotices(connections))
      return Iterator.from(connections).some(() => true)
    } catch (error) {
      this.#deps.log.warn('notices-failed', { error })
      return true
    }
  }

  *#toNotices(connections: Iterable<Connection>): Generator<EmptyAck> {
    const neighbors = new Map<string, Uint8Array | undefined>()
    const numbers = numbersOfRound(0)
    for (const connection of connections) {
      const ip = formatIpBytes(connection.address)
      if (!neighbors.has(ip)) {
        const found = parseIp(this.#deps.findNeighbor(ip) ?? '')
        neighbors.set(ip, found && ipToBytes(found))
      }
      const neighbor = neighbors.get(ip)
      if (neighbor) yield { connection, neighbor, ...numbers }
    }
  }
}
