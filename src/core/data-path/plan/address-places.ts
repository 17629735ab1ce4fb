/**
 * Chooses the addresses that all nodes serve.
 *
 * `place` says whether all nodes serve it, which the kernel has room for at MAX_ALL_NODES_ADDRESSES addresses. A bucket is a share of
 * the connections to such an address, with the node that serves it (address-buckets.ts).
 * Only a placed address gets buckets. In the other states, the owner serves alone, and
 * buckets stay while there is room, since connections can be open on each of their nodes.
 *
 *   place     | next      | when
 *   ----------|-----------|---------------------------------------------------------------------------------
 *   none      | waiting   | a Service requests all nodes
 *   waiting   | placed    | a place is free, and no older Service waits; can follow in the same step
 *   placed    | waiting   | an older Service needs the place within SETTLE_MS; the kernel had more addresses than places
 *   any       | none      | no Service requests all nodes
 */
import { KEPT_MS } from './address-record.ts'
import type { AddressRecord } from './address-record.ts'

/**
 * Number of places. Each address has more than a thousand elements in the kernel: with many of them, the connection filter would not
 * answer in time, and connection forwarding would end for all addresses.
 */
export const MAX_ALL_NODES_ADDRESSES = 100
/** Further addresses keep their buckets for KEPT_MS: a new address must not end the connections of one that has left its place. */
const MAX_LEAVING = 50
/**
 * Speakers learn of two new requests at different times, and must choose the same one. After this time, age counts no more: an old
 * Service could displace running addresses whenever it likes.
 */
export const SETTLE_MS = 10_000

const byTimeOfPlace = (a: AddressRecord, b: AddressRecord) => a.place.since - b.place.since

/** Follows the table above. `requested`: those of the records whose Services request all nodes, the oldest first. */
export function assignPlaces(
  records: Iterable<AddressRecord>,
  requested: ReadonlySet<AddressRecord>,
  now: number,
): void {
  const settled = [...requested]
    .filter(({ place }) => place.is === 'placed' && now - place.since >= SETTLE_MS)
    .sort(byTimeOfPlace)
  const placed = new Set([...new Set([...settled, ...requested])].slice(0, MAX_ALL_NODES_ADDRESSES))
  const leaving: AddressRecord[] = []
  for (const record of records) {
    const is = placed.has(record) ? 'placed' : requested.has(record) ? 'waiting' : 'none'
    if (is !== record.place.is) record.place = { is, since: now }
    if (is !== 'placed' && record.buckets) leaving.push(record)
  }
  for (const [i, record] of leaving.sort(byTimeOfPlace).entries()) {
    const room = MAX_ALL_NODES_ADDRESSES + (now - record.place.since < KEPT_MS ? MAX_LEAVING : 0)
    if (placed.size + leaving.length - i > room) record.buckets = undefined
  }
}
