/** Sends forwarding tables to the connection filter, and remembers what the kernel has. */
import { isDeepStrictEqual } from 'node:util'
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { ALL_NODES_LIFETIME_S } from '../../core/data-path/rules/all-nodes-rules.ts'
import { NOTHING_KNOWN } from '../../core/data-path/forwarding-state.ts'
import type { AcceptedTable } from '../../core/data-path/forwarding-state.ts'
import type { ForwardingRoute, ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import type { Throttle } from '../throttle.ts'

/**
 * Interval at which the table is written again, several times within its lifetime. Such a write
 * also ends UDP forwarding whose time is over.
 */
export const REFRESH_MS = 60_000
/** Minimum time before an unchanged table is written again, because each write starts programs. */
const MIN_REWRITE_MS = 10_000

/** Rate limit for writes to the connection filter, each of which runs `nft`. */
export const TABLE_WRITES = { intervalMs: 5000, burst: 10 }

/**
 * Returns what a write counts for the rate limit. A large table counts more, because it takes
 * longer. The cost is at most the number of added or removed addresses, so that changes of a few
 * Services do not delay all others.
 */
export const costOfTable = (addresses: number, added: number): number =>
  Math.max(1, Math.min(addresses / 500, Math.abs(added), TABLE_WRITES.burst - 1))

/** Number of buckets of each node, by address that all nodes serve. */
export type Shares = ReadonlyMap<string, ReadonlyMap<string, number>>

type Filter = Pick<ConnectionFilter, 'setTable' | 'changeRoutes'>

const byIp = (routes: readonly ForwardingRoute[]) => new Map(routes.map((it) => [it.ip, it]))

export class TableWriter {
  readonly #filter: Filter
  readonly #throttle: Throttle
  /** The table that the kernel has. It is unknown during a write, and after a failed one. */
  #inKernel:
    | (Omit<ForwardingTable, 'routes'> & { routes: Map<string, ForwardingRoute> })
    | undefined
  /** Shares and time of the last whole table that the kernel has accepted. */
  #shares: Shares = new Map()
  #writtenAt = -Infinity
  #accepted = NOTHING_KNOWN
  #hasDeadline: boolean | undefined

  constructor(filter: Filter, throttle: Throttle) {
    this.#filter = filter
    this.#throttle = throttle
  }

  /** The connection filter's answer to the last table. */
  get accepted(): AcceptedTable {
    return this.#accepted
  }

  /**
   * Whether the last accepted table gives connections a deadline. Undefined before the first one.
   */
  get hasDeadline(): boolean | undefined {
    return this.#hasDeadline
  }

  get refreshAt(): number {
    return this.#writtenAt + REFRESH_MS
  }

  /** Returns the shares that the kernel has, or none if they have expired there. */
  sharesAt(now: number): Shares {
    return now - this.#writtenAt < ALL_NODES_LIFETIME_S * 1000 ? this.#shares : new Map()
  }

  /**
   * Sends the table, unless the kernel has just got an equal one. Calls must not overlap. `now` is
   * the time of the plan.
   */
  async write(table: ForwardingTable, shares: Shares, now: number): Promise<void> {
    const indexed = { ...table, routes: byIp(table.routes) }
    const isRefresh = isDeepStrictEqual(indexed, this.#inKernel)
    if (isRefresh && now - this.#writtenAt < MIN_REWRITE_MS) return
    const { length } = table.routes
    const added = length - (this.#inKernel ?? indexed).routes.size
    this.#inKernel = undefined
    if (!isRefresh) this.#throttle.charge(costOfTable(length, added))
    this.#accepted = await this.#filter.setTable(table)
    this.#inKernel = indexed
    this.#hasDeadline = table.hasDeadline === true
    this.#shares = shares
    this.#writtenAt = now
  }

  /** Replaces the routes of these addresses, if they differ. The last write must have succeeded. */
  async change(ips: ReadonlySet<string>, planned: readonly ForwardingRoute[]): Promise<void> {
    const table = this.#inKernel
    if (!table) throw new Error('the table in the kernel is unknown')
    const { size } = table.routes
    const routes = planned.filter((it) => !isDeepStrictEqual(it, table.routes.get(it.ip)))
    const removed = [...ips.difference(byIp(planned))].filter((ip) => table.routes.has(ip))
    if (routes.length + removed.length === 0) return
    this.#inKernel = undefined
    for (const ip of removed) table.routes.delete(ip)
    for (const route of routes) table.routes.set(route.ip, route)
    this.#throttle.charge(costOfTable(table.routes.size, table.routes.size - size))
    this.#accepted = await this.#filter.changeRoutes({ routes, removed })
    this.#inKernel = table
  }
}
