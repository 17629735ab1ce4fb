/** `members`: compares the gossip views of all speakers, to find partitions and disagreement about owners. */
import { listReachable } from '../core/reachable.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { hasJoined, isLiveMember } from './snapshot/speaker-views.ts'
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

interface Observer {
  readonly node: string
  readonly members: ReadonlyMap<string, ReportedMember>
}

export function reportMembers({
  views,
  unavailable,
}: Pick<Snapshot, 'views' | 'unavailable'>): MembersReport {
  const observers: Observer[] = []
  const missing: { node: string; reason: string }[] = []
  if (unavailable.pods !== undefined) missing.push({ node: 'all', reason: unavailable.pods })
  for (const { node, view } of views) {
    if (view.unavailable !== undefined) missing.push({ node, reason: view.unavailable })
    else if (!view.value.gossip)
      missing.push({ node, reason: 'memberlist is disabled, or its thread does not respond' })
    else if (hasJoined(view.value))
      observers.push({
        node,
        members: new Map(view.value.gossip.members.map((it) => [it.name, it])),
      })
    else missing.push({ node, reason: 'the speaker is starting, and has not joined the others' })
  }
  const names = new Set(observers.flatMap((it) => [...it.members.keys()]))
  const members = [...names].sort().map((name) => toMemberRow(name, observers))
  const disputed = findDisputed(views.flatMap(({ view }) => view.value ?? []))
  return {
    agreed: disputed.length === 0 && members.every(({ state }) => state !== 'disputed'),
    observers: observers.map(({ node }) => node).sort(),
    unavailable: missing,
    members,
    disputed,
    partitions: findPartitions(observers),
  }
}

function toMemberRow(name: string, observers: readonly Observer[]): MemberRow {
  const reports = observers.map(({ node, members }) => ({
    node,
    member: members.get(name),
  }))
  const own = reports.find(({ node }) => node === name)?.member
  const best = own ?? reports.find(({ member }) => member)?.member
  const states = reports.map(({ node, member }) => [node, member?.state ?? 'unknown'] as const)
  return {
    name,
    address: best?.address ?? '',
    state: combineStates(states.map(([, state]) => state)),
    kind: best?.kind ?? '',
    stable: best?.stable ?? false,
    downInterfaces: Object.keys(best?.interfaceStates ?? {}),
    stateByObserver: Object.fromEntries(states),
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
function findPartitions(observers: readonly Observer[]): string[][] {
  const views = new Map(observers.map(({ node, members }) => [node, members]))
  const sees = (node: string, other: string) => {
    const member = views.get(node)?.get(other)
    return member !== undefined && isLiveMember(member)
  }
  const rest = new Set([...views.keys()].sort())
  const partitions: string[][] = []
  for (const first of rest) {
    const peersOf = (node: string) => [...rest].filter((it) => sees(node, it) && sees(it, node))
    const partition = listReachable(first, peersOf).sort()
    for (const node of partition) rest.delete(node)
    partitions.push(partition)
  }
  return partitions
}

function findDisputed(views: readonly Pick<SpeakerView, 'node' | 'owners'>[]): DisputedAddress[] {
  // Copies only the disputed reports: each speaker has one for each Service.
  const firstOwners = new Map<string, string>()
  const disputed = new Map<string, [node: string, owner: string][]>()
  for (const { owners } of views) {
    for (const { ip, owner = 'none' } of owners) {
      if (!firstOwners.has(ip)) firstOwners.set(ip, owner)
      else if (firstOwners.get(ip) !== owner) disputed.set(ip, [])
    }
  }
  for (const { node, owners } of views)
    for (const { ip, owner = 'none' } of owners) disputed.get(ip)?.push([node, owner])
  return [...firstOwners.keys()].flatMap((ip) => {
    const reports = disputed.get(ip)
    return reports ? { ip, owners: Object.fromEntries(reports) } : []
  })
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
  const { name, state, address, kind, stable, downInterfaces, stateByObserver } = member
  return [
    name,
    { style: state === 'alive' ? 'ok' : state === 'disputed' ? 'error' : 'warning', text: state },
    address,
    kind,
    stable ? 'yes' : 'no',
    downInterfaces.join(', ') || '-',
    state === 'disputed' ? formatByObserver(stateByObserver) : '',
  ]
}

/** Returns `dead according to w3; alive according to w1, w2`. */
function formatByObserver(values: Readonly<Record<string, string>>): string {
  const observers = Map.groupBy(Object.entries(values), ([, value]) => value)
  return [...observers]
    .map(([value, its]) => `${value} according to ${its.map(([node]) => node).join(', ')}`)
    .join('; ')
}
