/** `members`: compares the gossip views of all speakers, to find partitions and disagreement about owners. */
import { listReachable } from '../core/reachable.ts'
import { findDisputedIps } from './snapshot/brief-views.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { hasJoined, isLiveMember, membersByName } from './snapshot/speaker-views.ts'
import type { ReportedMember, SpeakerView } from './snapshot/speaker-views.ts'
import { paragraph, table } from './text/text.ts'
import type { Span, StyledText } from './text/text.ts'

export interface MembersReport {
  readonly agreed: boolean
  /** Nodes whose speaker returned its view. */
  readonly observers: readonly string[]
  readonly unavailable: readonly { readonly node: string; readonly reason: string }[]
  readonly members: readonly MemberRow[]
  /** Addresses about whose owner the speakers disagree. */
  readonly disputed: readonly DisputedAddress[]
  /** Groups of speakers that reach only each other; one if there is no partition. */
  readonly partitions: readonly (readonly string[])[]
}

export interface MemberRow {
  readonly name: string
  readonly address: string
  /** State according to all observers, or `disputed`. */
  readonly state: string
  readonly kind: string
  readonly stable: boolean
  /** Interfaces on which the member cannot announce. */
  readonly downInterfaces: readonly string[]
  /** `unknown`: the observer has no such member. */
  readonly stateByObserver: Readonly<Record<string, string>>
}

export interface DisputedAddress {
  readonly ip: string
  /** Owner by observer; `none` if it knows none. */
  readonly owners: Readonly<Record<string, string>>
}

type Members = ReadonlyMap<string, ReportedMember>

/** By node. Speakers with brief views share one object. */
type Observers = ReadonlyMap<string, Members>

export function reportMembers({
  views,
  unavailable,
}: Pick<Snapshot, 'views' | 'unavailable'>): MembersReport {
  const observers = new Map<string, Members>()
  const missing: { node: string; reason: string }[] = []
  if (unavailable.pods !== undefined) missing.push({ node: 'all', reason: unavailable.pods })
  for (const { node, view } of views) {
    if (view.unavailable !== undefined) missing.push({ node, reason: view.unavailable })
    else if (!view.value.gossip)
      missing.push({ node, reason: 'memberlist is disabled, or its thread does not respond' })
    else if (hasJoined(view.value)) observers.set(node, membersByName(view.value.gossip))
    else missing.push({ node, reason: 'the speaker is starting, and has not joined the others' })
  }
  const lists = [...new Set(observers.values())]
  const names = new Set(lists.flatMap((it) => [...it.keys()]))
  const members = [...names].sort().map((name) => toMemberRow(name, lists, observers))
  const disputed = findDisputed(views.flatMap(({ view }) => view.value ?? []))
  return {
    agreed: disputed.length === 0 && members.every(({ state }) => state !== 'disputed'),
    observers: [...observers.keys()].sort(),
    unavailable: missing,
    members,
    disputed,
    partitions: findPartitions(observers),
  }
}

/** `lists`: those of the observers, each once. */
function toMemberRow(name: string, lists: readonly Members[], observers: Observers): MemberRow {
  const best = observers.get(name)?.get(name) ?? lists.find((it) => it.has(name))?.get(name)
  const stateIn = (members: Members) => members.get(name)?.state ?? 'unknown'
  return {
    name,
    address: best?.address ?? '',
    state: combineStates(lists.map(stateIn)),
    kind: best?.kind ?? '',
    stable: best?.stable ?? false,
    downInterfaces: Object.keys(best?.interfaceStates ?? {}),
    // On request: only JSON shows it for each pair of nodes.
    get stateByObserver() {
      return Object.fromEntries([...observers].map(([node, members]) => [node, stateIn(members)]))
    },
  }
}

/**
 * A dead member may be unknown to speakers that started later: that is no dispute, and neither is a
 * suspicion.
 */
function combineStates(states: readonly string[]): string {
  const alive = states.filter((state) => isLiveMember({ state }))
  if (alive.length === 0) return states.find((state) => state !== 'unknown') ?? 'unknown'
  if (alive.length < states.length) return 'disputed'
  return alive.includes('suspect') ? 'suspect' : 'alive'
}

/** Groups the observers that see each other alive, directly or through others. */
function findPartitions(views: Observers): string[][] {
  const sees = (node: string, other: string) => {
    const member = views.get(node)?.get(other)
    return member !== undefined && isLiveMember(member)
  }
  const rest = new Set([...views.keys()].sort())
  const partitions: string[][] = []
  const takePeers = (node: string) =>
    [...rest].filter((it) => sees(node, it) && sees(it, node) && rest.delete(it))
  for (const first of rest) {
    rest.delete(first)
    partitions.push(listReachable(first, takePeers).sort())
  }
  return partitions
}

function findDisputed(views: readonly Pick<SpeakerView, 'node' | 'owners'>[]): DisputedAddress[] {
  // Copies only the disputed reports: each speaker has one for each Service.
  const disputed = new Map<string, [node: string, owner: string][]>(
    [...findDisputedIps(views)].map((ip) => [ip, []]),
  )
  for (const { node, owners } of views)
    for (const { ip, owner = 'none' } of owners) disputed.get(ip)?.push([node, owner])
  return [...disputed].map(([ip, reports]) => ({ ip, owners: Object.fromEntries(reports) }))
}

export function formatMembers(report: MembersReport): StyledText {
  const { observers, unavailable, members, disputed, partitions } = report
  const error = (text: string): Span => ({ style: 'error', text })
  const partitionText = partitions.map((names) => names.join(', ')).join(' | ')
  const head = ['MEMBER', 'STATE', 'ADDRESS', 'KIND', 'STABLE', 'INTERFACES DOWN', 'DISPUTED STATE']
  return [
    partitions.length > 1 && paragraph(error(`network partition: ${partitionText}`)),
    members.length > 0
      ? table(head, members.map(formatRow))
      : paragraph('no speaker returned its members'),
    ...disputed.map(({ ip, owners }) =>
      paragraph(error(`owner of ${ip}: `), formatByObserver(owners)),
    ),
    ...unavailable.map(({ node, reason }) =>
      paragraph({ style: 'warning', text: `not queried: ${node}: ${reason}` }),
    ),
    observers.length > 0 && paragraph({ style: 'dim', text: `queried: ${observers.join(', ')}` }),
  ]
}

function formatRow(member: MemberRow): Span[] {
  const { name, state, address, kind, stable, downInterfaces } = member
  return [
    name,
    { style: state === 'alive' ? 'ok' : state === 'disputed' ? 'error' : 'warning', text: state },
    address,
    kind,
    stable ? 'yes' : 'no',
    downInterfaces.join(', ') || '-',
    state === 'disputed' ? formatByObserver(member.stateByObserver) : '',
  ]
}

/** Returns `dead according to w3; alive according to w1, w2`. */
function formatByObserver(values: Readonly<Record<string, string>>): string {
  const observers = Map.groupBy(Object.entries(values), ([, value]) => value)
  return [...observers]
    .map(([value, its]) => `${value} according to ${its.map(([node]) => node).join(', ')}`)
    .join('; ')
}
