/** Sends forwarding tables to the connection filter, and remembers what the kernel has. */
import { isDeepStrictEqual } from 'node:util'
import { ALL_NODES_LIFETIME_S } from '../../core/data-path/rules/all-nodes-rules.ts'
import { NOTHING_KNOWN } from '../../core/data-path/forwarding-state.ts'
import type { AcceptedTable } from '../../core/data-path/forwarding-state.ts'
import type { ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import type { Throttle } from '../throttle.ts'

/** The table is written several times before it expires. A write also ends the forwarding of UDP. */
export const REFRESH_MS = 60_000
/** An equal table is not written again so soon: each write starts programs. */
const MIN_REWRITE_MS = 10_000

/** Each write to the connection filter replaces a whole table. */
export const TABLE_WRITES = { intervalMs: 5000, burst: 10 }

/**
 * A large table is written less often, since each write takes longer. But a write costs at most one
 * update for each address by which the table grows or shrinks: a few Services must not make all others wait.
 */
export const costOfTable = (addresses: number, added: number): number =>
  Math.max(1, Math.min(addresses / 500, Math.abs(added), TABLE_WRITES.burst - 1))

/** Number of buckets of each node, by address that all nodes serve. */
export type Shares = ReadonlyMap<string, ReadonlyMap<string, number>>

export class TableWriter {
  readonly #send: (table: ForwardingTable) => Promise<AcceptedTable>
  readonly #throttle: Throttle
  /** Undefined during a write, and after one has failed. */
  #inKernel: ForwardingTable | undefined
  /** Shares and time of the last table that the kernel has accepted. */
  #shares: Shares = new Map()
  #writtenAt = -Infinity
  #accepted = NOTHING_KNOWN
  #hasDeadline: boolean | undefined

  constructor(send: (table: ForwardingTable) => Promise<AcceptedTable>, throttle: Throttle) {
    this.#send = send
    this.#throttle = throttle
  }

  /** The answer to the last table. */
  get accepted(): AcceptedTable {
    return this.#accepted
  }

  /** As in the last table that the kernel has accepted, if there was one. */
  get hasDeadline(): boolean | undefined {
    return this.#hasDeadline
  }

  get refreshAt(): number {
    return this.#writtenAt + REFRESH_MS
  }

  /** Returns the shares that the kernel has: they expire. */
  sharesAt(now: number): Shares {
    return now - this.#writtenAt < ALL_NODES_LIFETIME_S * 1000 ? this.#shares : new Map()
  }

  /** One call at a time. `now`: the time of the plan. */
  async write(table: ForwardingTable, shares: Shares, now: number): Promise<void> {
    const isRefresh = isDeepStrictEqual(table, this.#inKernel)
    if (isRefresh && now - this.#writtenAt < MIN_REWRITE_MS) return
    const { length } = table.routes
    const added = length - (this.#inKernel ?? table).routes.length
    this.#inKernel = undefined
    if (!isRefresh) this.#throttle.charge(costOfTable(length, added))
    this.#accepted = await this.#send(table)
    this.#inKernel = table
    this.#hasDeadline = table.hasDeadline === true
    this.#shares = shares
    this.#writtenAt = now
  }
}
