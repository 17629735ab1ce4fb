/** What can be seen from outside of the programs when the cluster is quiet: the API, the wire, and the kernels. */
import { HOME_NODE, PREVIOUS_ADDRESSES } from '../../src/core/config/annotations.ts'
import { SERVICES, SERVICE_L2_STATUSES } from '../../src/ports/resources.ts'
import { ALL_ADDRESSES } from './objects.ts'
import type { Pools } from './objects.ts'
import type { Step } from './steps.ts'
import type { UserService } from './users.ts'
import type { JournalEntry, World } from './world.ts'

/** Time in which nothing may happen. */
const REST_MS = 12_000
const ANSWER_MS = 300

export interface ObservedService extends UserService {
  readonly ips: readonly string[]
  readonly homes: readonly string[]
  /** It has just lost addresses, and gets them back if a pool contains them again. */
  readonly mayReturn: boolean
  /** Nodes with a ServiceL2Status. */
  readonly reported: readonly string[]
}

export interface Observation {
  readonly at: number
  /** Since the previous observation. */
  readonly steps: readonly Step[]
  readonly services: readonly ObservedService[]
  readonly pools: Pools
  readonly retains: boolean
  /** Nodes that answer ARP or neighbor discovery, by address. */
  readonly answering: ReadonlyMap<string, readonly string[]>
  /** The node in the neighbor table of the client before it asked, by address. */
  readonly cached: ReadonlyMap<string, string | undefined>
  /** What the programs have done at rest. */
  readonly activity: readonly JournalEntry[]
}

export interface Evidence {
  readonly world: World
  readonly now: Observation
  /** Oldest first. */
  readonly earlier: readonly Observation[]
}

/** Yields a text for each violation. */
export type Invariant = (evidence: Evidence) => Iterable<string>

export async function observe(world: World, steps: readonly Step[]): Promise<Observation> {
  const { clock, client, journal, users } = world
  const quietFrom = journal.length
  await clock.advance(REST_MS)
  const nameOf = (mac: string | undefined) => world.nodeWithMac(mac)?.name
  const cached = new Map(ALL_ADDRESSES.map((ip) => [ip, nameOf(client.neighbors.get(ip))]))
  // All that a node has ever announced, or should.
  const isUsed = (ip: string) => client.neighbors.has(ip) || world.holdersOf(ip).length > 0
  for (const ip of ALL_ADDRESSES.filter(isUsed)) client.request(ip)
  await clock.advance(ANSWER_MS)
  const findAnswering = (ip: string) =>
    [...(client.answers.get(ip) ?? [])].flatMap((mac) => nameOf(mac) ?? [])
  return {
    at: clock.now(),
    steps,
    services: [...users.services.values()].map((it) => observeService(world, it)),
    pools: users.pools,
    retains: users.retains,
    answering: new Map(ALL_ADDRESSES.map((ip) => [ip, findAnswering(ip)])),
    cached,
    activity: journal.slice(quietFrom),
  }
}

function observeService(world: World, service: UserService): ObservedService {
  const { annotations } = world.objects(SERVICES).get(service.name)?.metadata ?? {}
  const reported = [...world.objects(SERVICE_L2_STATUSES).values()].flatMap(({ status }) => {
    const { node, serviceNamespace, serviceName } = (status ?? {}) as Record<string, string>
    return `${serviceNamespace}/${serviceName}` === service.name ? (node ?? []) : []
  })
  const homes = annotations?.[HOME_NODE]?.split(',') ?? []
  const mayReturn = annotations?.[PREVIOUS_ADDRESSES] !== undefined
  return { ...service, ips: world.addressesOf(service.name), homes, mayReturn, reported }
}

export const holdersOf = ({ services }: Observation, ip: string): ObservedService[] =>
  services.filter(({ ips }) => ips.includes(ip))

export const ownersOf = ({ answering }: Observation, { ips }: ObservedService): string[] =>
  ips.flatMap((ip) => answering.get(ip) ?? [])

export const poolOf = ({ pools }: Observation, ip: string): string | undefined =>
  Object.keys(pools).find((name) => pools[name]?.includes(ip))

export const hasStep = ({ steps }: Observation, ...kinds: Step['do'][]): boolean =>
  steps.some((step) => kinds.includes(step.do))

/** Returns whether a user has changed or deleted the Service since the previous observation. */
export const wasEdited = ({ steps }: Observation, name: string): boolean =>
  steps.some((step) => (step.do === 'apply' || step.do === 'delete') && step.name === name)

/** Returns the distinct items in order, as text. */
export const listOf = (items: Iterable<string>): string => `[${[...new Set(items)].sort().join()}]`
