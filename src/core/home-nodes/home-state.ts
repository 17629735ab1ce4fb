/**
 * When the home node of an address changes. The home node owns the address whenever it can. Each speaker keeps one state for
 * each address (election/home-tracker.ts). The owner reports where the address belongs in its ServiceL2Status, and the controller
 * stores that node (home-nodes.ts).
 *
 *   state     | meaning
 *   ----------|---------------------------------------------------------------------------------------------------
 *   new       | this speaker has no record of the address yet
 *   here      | the home node owns the address
 *   away      | the address waits for the speaker of the home node; the best other node owns it meanwhile
 *   starting  | the speaker of the home node runs, but cannot take the address yet
 *   lost      | the owner reports itself as the home node. When the controller has stored it, the state is `here`
 *   inherited | the home node is the one that MetalLB elects, whatever the Service has stored
 *
 * So an address stays after a failover or a drain, and returns after a start or an update of the speakers. Two exceptions: several
 * addresses of one family keep their home nodes (several-homes.ts), and beside releases that ignore home nodes, there are no states.
 *
 * A member is a running speaker. It is stable after its hold-down (memberlist/hold-down.ts). A speaker is dead if it has gone
 * without a shutdown. The first row that fits applies:
 *
 *   state               | next      | when
 *   --------------------|-----------|---------------------------------------------------------------------------------
 *   any                 | inherited | a member is MetalLB, whose election decides on the home node
 *   inherited           | inherited | that node is a candidate, and the Service still has the other node that it replaces
 *   any                 | here      | the home node owns the address, and is not in hold-down
 *                       | away      | no member is stable, as when all start; unless the home node is dead and others are members
 *                       | lost      | the Service gets another home node, which does not take the address
 *   lost                | lost      | otherwise
 *   inherited           | (as away) | MetalLB has gone
 *   here                | away      | the speaker of the home node has shut down, at most MAX_SHUTDOWNS times in RESTART_LOOP_MS
 *                       | lost      | the home node has lost the address in any other way
 *   new, starting       | lost      | the home node is dead
 *   away                | lost      | the home node is still no member after MAX_AWAY_MS, or the owner in its place is dead
 *   new, starting, away | lost      | the home node is stable, and has been a member for START_MS. If the address gets its first
 *                       |           | candidate after the hold-down, as with a late first pod, START_MS count from then
 *                       | away      | the home node is no member
 *                       | starting  | the home node is a member
 */

/** After a power failure, one server can need many minutes more than another. */
export const MAX_AWAY_MS = 30 * 60_000
/** After a boot, pods, kube-proxy and the network plugin can be ready later than the speaker. */
export const START_MS = 45_000
/**
 * More shutdowns are a restart loop, as with a failing liveness probe, in which each return breaks connections. Updates in a row
 * stay within the limit, because each one also replaces the speaker that counts.
 */
const MAX_SHUTDOWNS = 2
/** The kubelet waits up to 5 minutes before each restart. */
export const RESTART_LOOP_MS = 15 * 60_000

export interface HomeRecord {
  readonly state: 'here' | 'away' | 'starting' | 'lost' | 'inherited'
  /** The home node. */
  readonly node: string
  /** In `away` and `starting`: time at which the state becomes `lost`. */
  readonly until?: number
  /** In `inherited`: the home node that the Service had stored beside MetalLB. */
  readonly replaces?: string | undefined
  /** In `away` and `starting`: the owner in place of the home node. */
  readonly substitute?: string | undefined
  /** Recent times at which a shutdown of the speaker has ended the state `here`. */
  readonly shutdowns?: readonly number[] | undefined
}

/** What a speaker knows of one address. */
export interface HomeFacts {
  /** Home node as stored with the Service. */
  readonly stored: string | undefined
  readonly owner: string | undefined
  /** The address is older than this speaker, which has started within MAX_AWAY_MS, and it has had no candidate until now. */
  readonly hasFirstCandidate: boolean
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
  /** Members that are not in hold-down. Undefined: all speakers elect as MetalLB does. */
  readonly stable: ReadonlySet<string> | undefined
  readonly member: (
    name: string,
  ) => { readonly state: string; readonly changedAt: number } | undefined
}

/** Follows the table. `last` undefined: the address is new to this speaker. Returns undefined if it has no home node. */
export function nextHomeRecord(
  last: HomeRecord | undefined,
  { stored, owner, hasFirstCandidate, candidates }: HomeFacts,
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
  const shutdowns = last?.node === node ? listShutdowns(last, members, now) : undefined
  if (node === owner && stable.has(node)) return { state: 'here', node, shutdowns }
  const hasDied = usable.size > 1 && members.member(node)?.state === 'dead'
  if (stable.size === 0 && !hasDied) return { state: 'away', node }
  const isLost = hasLost(last, node, members) || (shutdowns?.length ?? 0) > MAX_SHUTDOWNS
  const until = isLost ? now : findEndOfWait(last, node, hasFirstCandidate, members, now)
  if (until !== undefined && until <= now) return { state: 'lost', node }
  const state = usable.has(node) ? 'starting' : 'away'
  return { state, node, shutdowns, substitute: owner, ...(until !== undefined && { until }) }
}

/** Returns the node that the owner reports as the home node. */
export const reportedHomeOf = (record: HomeRecord | undefined, owner: string): string =>
  !record || record.state === 'lost' ? owner : record.node

function listShutdowns(
  { state, node, shutdowns }: HomeRecord,
  { member }: MemberFacts,
  now: number,
): HomeRecord['shutdowns'] {
  if (state !== 'here' || member(node)?.state !== 'left') return shutdowns
  return [...(shutdowns ?? []).filter((at) => now - at < RESTART_LOOP_MS), now]
}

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
      // Otherwise a flapping substitute would get the address back each time.
      return last.substitute !== undefined && member(last.substitute)?.state === 'dead'
    case 'inherited':
      return false
  }
}

/** Returns undefined while the home node is in hold-down, whose length only that node knows. */
function findEndOfWait(
  last: HomeRecord | undefined,
  node: string,
  hasFirstCandidate: boolean,
  { usable, stable, member }: MemberFacts,
  now: number,
): number | undefined {
  const endOf = (state: HomeRecord['state']) => (last?.state === state ? last.until : undefined)
  if (!usable.has(node)) return endOf('away') ?? now + MAX_AWAY_MS
  if (!stable?.has(node)) return undefined
  const since = hasFirstCandidate ? now : (member(node)?.changedAt ?? now)
  return endOf('starting') ?? since + START_MS
}
