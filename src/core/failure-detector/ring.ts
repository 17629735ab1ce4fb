/**
 * Assigns monitors to members: members form a ring ordered by the hash of their names, and the next
 * few monitor each. All members compute the same ring from the same names. Hashing spreads nodes
 * with consecutive names, such as those of one rack.
 */
import { compareText } from '../compare.ts'
import { electionHash } from '../election/candidates/order.ts'
import type { Member } from '../memberlist/members.ts'
import { isBellwether } from '../memberlist/node-metadata.ts'
import { memoizeLatest } from '../memoize.ts'

const MAX_CACHED_POSITIONS = 20_000
const positionOf = memoizeLatest(MAX_CACHED_POSITIONS, (name: string) => electionHash(name, 'ring'))

export interface RingMember {
  readonly name: string
  /** False for MetalLB's speakers: they are monitored but do not monitor. */
  readonly canMonitor: boolean
}

export const toRingMembers = (members: readonly Member[]): RingMember[] =>
  members.map(({ name, meta }) => ({ name, canMonitor: isBellwether(meta) }))

/** Returns up to `count` monitors for each member. */
export function assignMonitors(
  members: readonly RingMember[],
  count: number,
): Map<string, readonly string[]> {
  const ring = members
    .map((member) => ({ ...member, position: positionOf(member.name) }))
    .sort((a, b) => compareText(a.position, b.position))
  /** Ring indexes of the members that can monitor. */
  const monitorIndexes = ring.flatMap(({ canMonitor }, index) => (canMonitor ? [index] : []))
  const assigned = new Map<string, readonly string[]>()
  let next = 0
  for (const [index, { name }] of ring.entries()) {
    while ((monitorIndexes[next] ?? Infinity) <= index) next++
    const monitors: string[] = []
    for (let step = 0; step < monitorIndexes.length && monitors.length < count; step++) {
      const monitor = monitorIndexes[(next + step) % monitorIndexes.length] ?? index
      if (monitor !== index) monitors.push(ring[monitor]?.name ?? '')
    }
    assigned.set(name, monitors)
  }
  return assigned
}

/**
 * Returns whether `self` is one of the `count` monitors of a member that cannot monitor. The same as by `assignMonitors`,
 * but it stops at the first members between the two: cheap enough for each round in a large cluster.
 */
export function isMonitor(
  self: string,
  monitored: string,
  members: Iterable<Member>,
  count: number,
): boolean {
  const [from, to] = [positionOf(monitored), positionOf(self)]
  let between = 0
  for (const { name, meta } of members) {
    if (name === self || name === monitored || !isBellwether(meta)) continue
    const at = positionOf(name)
    const isBetween = from < to ? from < at && at < to : from < at || at < to
    if (isBetween && ++between >= count) return false
  }
  return true
}
