/**
 * Which addresses all nodes serve if more than MAX_ALL_NODES_ADDRESSES request it. An address keeps its place as long as it
 * requests one, and free places go to the oldest Services. Age alone would let an old Service displace running addresses: it
 * can set the annotation, or raise its count, at any time.
 */
import { MAX_ALL_NODES_ADDRESSES } from './all-nodes-planner.ts'
import { BUCKETS } from './buckets.ts'
import type { StoredRoutes } from './stored-routes.ts'

type StoredBuckets = Pick<StoredRoutes, 'buckets' | 'previous'>

/** Until then, age still decides: speakers learn of two new requests at different times, and must choose the same one. */
const SETTLE_MS = 10_000

export class AllNodesPlaces {
  /** Since when each address has its place. */
  #since: ReadonlyMap<string, number>
  #waiting: ReadonlySet<string> = new Set()

  /** `stored`: what the previous process, of any release, has left in the kernel. */
  constructor(stored: StoredBuckets) {
    this.#since = new Map(findRunning(stored).map((ip) => [ip, -Infinity]))
  }

  /** Takes all requests, those of the oldest Service first. Returns the addresses that have a place. */
  assign(requested: readonly string[], now: number): ReadonlySet<string> {
    const all = new Set(requested)
    const settled = [...this.#since].flatMap(([ip, since]) =>
      all.has(ip) && now - since >= SETTLE_MS ? ip : [],
    )
    const placed = new Set([...new Set([...settled, ...all])].slice(0, MAX_ALL_NODES_ADDRESSES))
    this.#since = new Map([...placed].map((ip) => [ip, this.#since.get(ip) ?? now]))
    this.#waiting = all.difference(placed)
    return placed
  }

  isWaiting(ip: string): boolean {
    return this.#waiting.has(ip)
  }
}

/** Those that several nodes serve come first: the kernel also has former addresses, which their owners serve alone. */
function findRunning({ buckets, previous }: StoredBuckets): string[] {
  const keys = new Set([...Object.keys(buckets), ...Object.keys(previous)])
  const ofBuckets = [...keys].filter((key) => key.includes(' ')).sort()
  const addresses = [...Map.groupBy(ofBuckets, (key) => key.slice(0, key.indexOf(' ')))]
  const isSpread = ([ip]: readonly [string, unknown]) =>
    new Set(Array.from({ length: BUCKETS }, (_, i) => buckets[`${ip} ${i}`])).size > 1
  return [...new Set([...addresses.filter(isSpread), ...addresses].map(([ip]) => ip))]
}
