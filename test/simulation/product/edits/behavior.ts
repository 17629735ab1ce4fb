/** Reads what the programs do, without their history: times, counters, and former owners. */
import type { ForwardingTable } from '../../../../src/core/data-path/forwarding-table.ts'
import { KEPT_MS } from '../../../../src/core/data-path/plan/address-record.ts'
import type { KubeObject } from '../../../../src/ports/cluster.ts'
import { keyOf } from '../../../../src/ports/cluster.ts'
import * as kinds from '../../../../src/ports/resources.ts'
import { parseSpeakerView } from '../../../../src/report/snapshot/speaker-views.ts'
import { addressesOf } from '../invariants/observation.ts'
import type { Programs, WatchedSpeaker } from './programs.ts'

/** JSON by subject, such as `w1 candidates red/web 10.0.0.32`. */
export type Behavior = ReadonlyMap<string, string>
type Entry = readonly [subject: string, value: unknown]

/**
 * Enough for the controller to release an address, for the turns of a BGPPeer, and for the statuses. A speaker evaluates a
 * Service again a minute after it got an address, which would hide stale state.
 */
export const SETTLE_MS = 12_000

/** For ARP, and for the messages between the threads of a speaker. */
const ANSWER_MS = 50

const WITH_STATUS = [
  ...[kinds.SERVICES, kinds.IP_ADDRESS_POOLS, kinds.BGP_PEERS, kinds.CONFIGURATION_STATES],
  ...[kinds.SERVICE_L2_STATUSES, kinds.SERVICE_BGP_STATUSES],
]

/** Keys at any depth. */
const HISTORY = new Set([
  ...['since', 'lastTransitionTime', 'lastSessions', 'ownedMs', 'takeover', 'why', 'previousNodes'],
  // Only a new address has it.
  'checkPort',
  // An address stays in this report for a minute, since it may be moving.
  'interfaceAddresses',
])

export async function readBehavior({
  cluster,
  clock,
  client,
  speakers,
}: Programs): Promise<Behavior> {
  const ofSpeakers = Promise.all(speakers.map(readSpeaker))
  const assigned = (await cluster.list(kinds.SERVICES, {})).flatMap(addressesOf)
  for (const ip of new Set([...client.answers.keys(), ...assigned])) client.request(ip)
  await clock.advance(ANSWER_MS)
  const entries = (await ofSpeakers).flat()
  for (const [ip, macs] of client.answers)
    if (macs.size > 0) entries.push([`answers for ${ip}`, [...macs].sort()])
  for (const resource of WITH_STATUS) {
    for (const it of await cluster.list(resource, {})) {
      const subject = `${resource.kind} ${keyOf(it)}`
      entries.push([`${subject} status`, it['status']])
      for (const [key, value] of Object.entries(it.metadata.annotations ?? {}))
        entries.push([`${subject} ${key}`, value])
    }
  }
  entries.push(...(await cluster.list(kinds.EVENTS, {})).flatMap(toWarning))
  return new Map(
    entries.map(([subject, value]) => [subject, JSON.stringify(value ?? null, normalize)]),
  )
}

/** Events stay, so a fresh start differs only if it warns of something new. */
function toWarning(event: KubeObject): Entry[] {
  const { type, reason, involvedObject } = event as KubeObject & {
    readonly type: string
    readonly reason: string
    readonly involvedObject: { readonly kind: string; readonly name: string }
  }
  const subject = `${involvedObject.kind} ${involvedObject.name} Warning ${reason}`
  return type === 'Warning' ? [[subject, true]] : []
}

async function readSpeaker({ node, routes, candidates, bgp }: WatchedSpeaker): Promise<Entry[]> {
  const { body } = await routes['/debug/view']()
  const { value: view } = parseSpeakerView(JSON.parse(String(body)))
  if (!view) throw new Error(`${node.name} has no view`)
  const { table, own } = node.dataPath
  const entries: Entry[] = [
    ...[...candidates.addresses.values()]
      .flatMap(({ services }) => services)
      .map((it): Entry => [`candidates ${it.service} ${it.ip}`, { ...it, nodes: [...it.nodes] }]),
    ...view.owners.map((it): Entry => [`owner ${it.service} ${it.ip}`, it]),
    ...Object.entries(view.unannounced).map(([key, it]): Entry => [`unannounced ${key}`, it]),
    ...view.problems.map((it): Entry => [`problem ${it.reason}`, it]),
    ...view.serviceWarnings.map((it): Entry => [`warning ${it.reason} ${it.message}`, it]),
    ['not ready', view.notReady],
    ...bgp.peers.map((it): Entry => [`peer ${it.name}`, it]),
    ...[...bgp.routers].flatMap(([{ open, routes }, { name }]): Entry[] => [
      [`session ${name}`, open],
      ...[...routes].map(([prefix, it]): Entry => [`route ${prefix} to ${name}`, it]),
    ]),
    ...(table ? readTable(table) : []),
    ...Object.entries(own ?? {}).flatMap(([key, list]) =>
      list.map((it): Entry => [`own ${key} ${JSON.stringify(it)}`, true]),
    ),
  ]
  return entries.map(([subject, value]) => [`${node.name} ${subject}`, value])
}

const readTable = ({ routes, allNodes, ...others }: ForwardingTable): Entry[] => [
  ['forwarding', others],
  ...routes.flatMap(({ ip, isSearched }): Entry[] =>
    isSearched ? [[`searches ${ip}`, true]] : [],
  ),
  ...allNodes.map(({ ip, byClient, nodes, current }): Entry => {
    const buckets = Map.groupBy(current, (it) => nodes[it - 1] ?? 'here')
    const shares = Object.fromEntries([...buckets].map(([node, { length }]) => [node, length]))
    return [`buckets ${ip}`, { byClient, shares }]
  }),
]

function normalize(key: string, value: unknown): unknown {
  if (HISTORY.has(key)) return undefined
  if (typeof value === 'bigint') return value.toString(16)
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** Returns the part of `a` in which `b` differs. */
export const subtract = (a: Behavior, b: Behavior): Record<string, string> =>
  Object.fromEntries([...a].filter(([subject, value]) => value !== b.get(subject)))

/** `name`: of the expected behavior. */
export const describeDifferences = (actual: Behavior, expected: Behavior, name: string): string[] =>
  Object.keys({ ...subtract(actual, expected), ...subtract(expected, actual) }).map(
    (it) => `${it}: ${actual.get(it) ?? 'none'}; ${name}: ${expected.get(it) ?? 'none'}`,
  )

const isReadLate = ([subject]: readonly [string, string]) =>
  /^\w+ (buckets|searches) | Warning /.test(subject)

/**
 * Reads the behavior after SETTLE_MS. Buckets outlast their request by KEPT_MS, for open connections. So if other addresses have
 * buckets than in `first`, these are read after that time, with the searches and the events.
 */
export async function settle(programs: Programs, first?: Behavior): Promise<Behavior> {
  await programs.clock.advance(SETTLE_MS)
  const early = await readBehavior(programs)
  const hasOtherBuckets = Object.keys(subtract(early, first ?? early)).some((it) =>
    it.includes(' buckets '),
  )
  if (!hasOtherBuckets && !lacksOwner(early)) return early
  await programs.wait(KEPT_MS + SETTLE_MS)
  const late = await readBehavior(programs)
  return new Map([...[...early].filter((it) => !isReadLate(it)), ...[...late].filter(isReadLate)])
}

/** Returns whether an address has buckets, and no node answers for it. */
const lacksOwner = (behavior: Behavior): boolean =>
  [...behavior.keys()].some((subject) => {
    const [, kind, ip] = subject.split(' ')
    return kind === 'buckets' && !behavior.has(`answers for ${ip}`)
  })
