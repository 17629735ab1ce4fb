/**
 * Chooses the addresses that all nodes serve.
 *
 * The kernel has MAX_ALL_NODES_ADDRESSES slots for such addresses. Only an address with a slot gets buckets (address-buckets.ts).
 * Without a slot, the owner serves alone. Old buckets stay for KEPT_MS, since connections can be open on each of their nodes. They must
 * end, because they also bring the connections of BGP to the owner. Their nodes then count as previous owners, as far as there is room.
 *
 *   slot      | next      | when
 *   ----------|-----------|---------------------------------------------------------------------------------
 *   none      | waiting   | a Service requests all nodes
 *   waiting   | assigned  | a slot is free, and no older Service waits; can follow in the same step
 *   assigned  | waiting   | an older Service needs the slot within SETTLE_MS; the kernel had more addresses than slots
 *   any       | none      | no Service requests all nodes
 */
import { KEPT_MS } from './address-record.ts'
import type { AddressRecord } from './address-record.ts'

/**
 * Number of slots. Each address has more than a thousand elements in the kernel: with many of them, the connection filter would not
 * answer in time, and connection forwarding would end for all addresses.
 */
export const MAX_ALL_NODES_ADDRESSES = 100
/** Further addresses keep their buckets for KEPT_MS: a new address must not end the connections of one that has left its slot. */
const MAX_LEAVING = 50
/**
 * Speakers learn of two new requests at different times, and must choose the same one. After this time, age counts no more: an old
 * Service could displace running addresses whenever it likes.
 */
export const SETTLE_MS = 10_000

const byTimeOfSlot = (a: AddressRecord, b: AddressRecord) => a.slot.since - b.slot.since

/** Follows the table above. `requested`: those of the records whose Services request all nodes, the oldest first. */
export function assignSlots(
  records: Iterable<AddressRecord>,
  requested: ReadonlySet<AddressRecord>,
  now: number,
): void {
  const settled = [...requested]
    .filter(({ slot }) => slot.is === 'assigned' && now - slot.since >= SETTLE_MS)
    .sort(byTimeOfSlot)
  const assigned = new Set(
    [...new Set([...settled, ...requested])].slice(0, MAX_ALL_NODES_ADDRESSES),
  )
  const leaving: AddressRecord[] = []
  for (const record of records) {
    const is = assigned.has(record) ? 'assigned' : requested.has(record) ? 'waiting' : 'none'
    if (is !== record.slot.is) record.slot = { is, since: now }
    if (is !== 'assigned' && record.buckets) leaving.push(record)
  }
  for (const [i, record] of leaving.sort(byTimeOfSlot).entries()) {
    const hasRoom = assigned.size + leaving.length - i <= MAX_ALL_NODES_ADDRESSES + MAX_LEAVING
    if (hasRoom && now - record.slot.since < KEPT_MS) continue
    record.history.addEarlier(record.buckets?.owners ?? [])
    record.buckets = undefined
  }
}
