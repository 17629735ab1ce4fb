/**
 * When the home node of an address changes. Each speaker keeps one state for each address (election/home-tracker.ts). The owner
 * reports where the address belongs in its ServiceL2Status, and the controller stores that node (home-nodes.ts).
 *
 * Only in the state `lost` does the owner report itself in place of the home node. So an address stays after a failover or a
 * drain, and returns after a start or an update of the speakers.
 *
 *   state               | next      | when
 *   --------------------|-----------|---------------------------------------------------------------------------------
 *   any                 | inherited | a member is MetalLB, whose election decides on the home node
 *                       | here      | the home node owns the address, and is not in hold-down
 *                       | away      | no member is stable, as when all start; for a dead home node, only if this node is alone
 *                       | lost      | the Service gets another home node, which does not take the address
 *   inherited           | (as away) | MetalLB has gone, and the Service has stored this home node
 *   here                | away      | the speaker of the home node has shut down
 *                       | lost      | the home node has lost the address in any other way
 *   new, starting       | lost      | the home node is dead
 *   new, starting, away | away      | the home node is no member
 *                       | starting  | the home node is a member
 *   away                | lost      | after MAX_AWAY_MS
 *   starting            | lost      | the home node is stable, and has been a member for START_MS
 */

/** After a power failure, one server can need many minutes more than another. */
export const MAX_AWAY_MS = 30 * 60_000
/** After a boot, pods, kube-proxy and the network plugin can be ready later than the speaker. */
export const START_MS = 45_000

export interface HomeRecord {
  readonly state: 'here' | 'away' | 'starting' | 'lost' | 'inherited'
  /** The home node. */
  readonly node: string
  /** In `away` and `starting`: time at which the state becomes `lost`. */
  readonly until?: number
  /** In `inherited`: the home node that the Service had stored beside MetalLB. */
  readonly replaces?: string | undefined
}

/** What a speaker knows of one address. */
export interface HomeFacts {
  /** Home node as stored with the Service. */
  readonly stored: string | undefined
  readonly owner: string | undefined
  /** In MetalLB's order. */
  readonly candidates: {
    find(condition: (node: string) => boolean): string | undefined
    includes(node: string): boolean
  }
}

/** What a speaker knows of the members. */
export interface MemberFacts {
  /** Alive or suspect. */
  readonly usable: ReadonlySet<string>
  /** Not in hold-down. Undefined: all elect as MetalLB does. */
  readonly stable: ReadonlySet<string> | undefined
  readonly member: (
    name: string,
  ) => { readonly state: string; readonly changedAt: number } | undefined
}

/** Follows the table. `last` undefined: the address is new to this speaker. Returns undefined if it has no home node. */
export function nextHomeRecord(
  last: HomeRecord | undefined,
  { stored, owner, candidates }: HomeFacts,
  members: MemberFacts,
  now: number,
): HomeRecord | undefined {
  const { usable, stable } = members
  const inherited = last?.state === 'inherited' ? last : undefined
  if (!stable) {
    // MetalLB gives the address back to a node whose speaker is being replaced.
    const node = candidates.find((it) => usable.has(it) || it === inherited?.node)
    return node === undefined ? undefined : { state: 'inherited', node, replaces: stored }
  }
  const isUnstored = inherited && stored === inherited.replaces && stored !== inherited.node
  if (isUnstored && candidates.includes(inherited.node)) return inherited
  // The controller restores an annotation that another program has removed.
  const node = stored ?? last?.node
  if (node === undefined) return undefined
  if (node === owner && stable.has(node)) return { state: 'here', node }
  const hasDied = usable.size > 1 && members.member(node)?.state === 'dead'
  if (stable.size === 0 && !hasDied) return { state: 'away', node }
  const until = hasLost(last, node, members) ? now : findEndOfWait(last, node, members, now)
  if (until !== undefined && until <= now) return { state: 'lost', node }
  const state = usable.has(node) ? 'starting' : 'away'
  return { state, node, ...(until !== undefined && { until }) }
}

/** Returns the node that the owner reports as the home node. */
export const reportedHomeOf = (record: HomeRecord | undefined, owner: string): string =>
  !record || record.state === 'lost' ? owner : record.node

function hasLost(last: HomeRecord | undefined, node: string, { member }: MemberFacts): boolean {
  if (last && last.node !== node) return true
  switch (last?.state) {
    case 'lost':
      return true
    case 'here':
      return member(node)?.state !== 'left'
    case undefined:
    case 'starting':
      return member(node)?.state === 'dead'
    case 'away':
    case 'inherited':
      return false
  }
}

/** Returns undefined while the home node is in hold-down, whose length only that node knows. */
function findEndOfWait(
  last: HomeRecord | undefined,
  node: string,
  { usable, stable, member }: MemberFacts,
  now: number,
): number | undefined {
  const endOf = (state: HomeRecord['state']) => (last?.state === state ? last.until : undefined)
  if (!usable.has(node)) return endOf('away') ?? now + MAX_AWAY_MS
  if (!stable?.has(node)) return undefined
  return endOf('starting') ?? (member(node)?.changedAt ?? now) + START_MS
}
