/** Sends tickle ACKs to the clients of lost connections (core/data-path/rules/tickle-acks.ts). */
import type { Host } from '../../adapters/host.ts'
import { delay } from '../../adapters/process/delay.ts'
import { numbersOfRound } from '../../core/data-path/rules/tickle-acks.ts'
import type { Connection } from '../../core/wire/connection-list.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import { AckSender } from './ack-sender.ts'

export const TICKLES_PER_S = 5000

/**
 * The pause before each round of ACKs. There are several rounds, because TCP repeats no lost ACK,
 * and Linux answers at most two a second. Two pauses exceed a second: the BGP search can drop
 * answers until a second has passed without one (connection-search.ts), and a keepalive probe can
 * spoil one such pause. The next two rounds are for a node that writes its rules slowly.
 *
 * The last two come after two minutes, for which conntrack keeps a closed connection. If an earlier
 * one with the same client port has passed the node that gets the answer, kube-proxy drops the
 * answer as invalid until then.
 */
const PAUSES_MS = [0, 1200, 700, 1200, 10_000, 30_000, 80_000, 1200]

export interface TicklerDeps extends Pick<Host, 'sendAcks'> {
  readonly clock: Clock
  readonly log: Pick<Log, 'info' | 'warn'>
}

export interface Loss {
  /** The node or the endpoints whose failure has ended the connections, for the log. */
  readonly cause: { readonly node: string } | { readonly endpoints: readonly string[] }
  readonly connections: Promise<Iterable<Connection>>
  /** Returns true if the connections may exist after all. */
  readonly isRevoked?: () => boolean
}

export class Tickler {
  readonly #deps: TicklerDeps
  readonly #sender: AckSender

  constructor(deps: TicklerDeps) {
    this.#deps = deps
    this.#sender = new AckSender(deps.sendAcks, TICKLES_PER_S)
  }

  get sent(): number {
    return this.#sender.sent
  }

  /** Sends all rounds of ACKs for one loss. Resolves after the last round, and never rejects. */
  async tickle({ cause, connections, isRevoked }: Loss): Promise<void> {
    const { clock, log } = this.#deps
    try {
      const all = await connections
      const count = Iterator.from(all).reduce((sum) => sum + 1, 0)
      if (count === 0) return
      log.info('connections-lost', { ...cause, connections: count })
      for (const [round, pauseMs] of PAUSES_MS.entries()) {
        await delay(clock, pauseMs)
        if (isRevoked?.()) return
        await this.#sender.send(
          clock,
          Iterator.from(all).map((connection) => ({
            connection,
            ...numbersOfRound(round, connection.clientSequence),
          })),
        )
      }
    } catch (error) {
      log.warn('tickle-failed', { ...cause, error })
    }
  }
}
