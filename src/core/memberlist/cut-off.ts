/**
 * Recognizes that this node was cut off from the network, and not the members that it has lost. While it has a carrier, it
 * takes seconds to declare them dead (core/failure-detector/), and receives nothing from other members in this time.
 */
import type { GossipStats } from './gossip-stats.ts'
import type { Member, Members } from './members.ts'

/** A connected node receives messages more often, also with memberlist's timing. */
const SILENT_MS = 3000
/** Members that were lost earlier do not count. */
const SAME_LOSS_MS = 10_000

/** `lost`: a member that has just been declared dead. Always false in a cluster of two: either can be cut off. */
export function isCutOff(
  { members, stats }: { readonly members: Members; readonly stats: GossipStats },
  lost: Member,
  now: number,
): boolean {
  const lostAt = stats.lastReceivedAt(lost.addr) ?? -Infinity
  let hasLostOthers = false
  for (const { name, addr, state } of members) {
    if (name === members.self || name === lost.name || state === 'left') continue
    const receivedAt = stats.lastReceivedAt(addr) ?? -Infinity
    if (now - receivedAt < SILENT_MS) return false
    hasLostOthers ||= receivedAt > lostAt - SAME_LOSS_MS
  }
  return hasLostOthers
}
