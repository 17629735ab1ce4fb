/** What can be seen from outside of the programs when the cluster is quiet, as plain data: in the simulation, and on the lab. */
import { HOME_NODE, PREVIOUS_ADDRESSES } from '../../../../src/core/config/annotations.ts'
import type { KubeObject, ObjectMeta } from '../../../../src/ports/cluster.ts'
import type { LogLevel } from '../../../../src/ports/log.ts'
import type { Explanation } from '../../../../src/report/explain/explain.ts'
import type { StatusReport } from '../../../../src/report/status.ts'
import { protocolsOf } from '../world/pools.ts'
import type { Failure, Step } from '../world/steps.ts'
import type { UserService, UserState } from '../world/users.ts'

/** Something that a program has done, or a step. */
export interface JournalEntry {
  readonly at: number
  readonly source: string
  readonly kind: LogLevel | 'request' | 'step'
  /** Of a log line: its event first. Of a request: such as `patch services`. */
  readonly text: string
}

export interface ObservedService extends UserService {
  readonly ips: readonly string[]
  readonly homes: readonly string[]
  /** It has just lost addresses, and gets them back if a pool contains them again. */
  readonly mayReturn: boolean
  /** Nodes with a ServiceL2Status. */
  readonly reported: readonly string[]
  /** Nodes with a ServiceBGPStatus. */
  readonly reportedByBgp: readonly string[]
  /** Reasons of its events of type Warning, once for each time. */
  readonly warnings: readonly string[]
}

/** The output of the plugin. */
export interface Reports {
  readonly status: StatusReport
  /** One for each Service. */
  readonly explanations: readonly Explanation[]
}

/** The elements of the connection filter on one node. */
export interface Kernel {
  /** Addresses for which it answers pings. */
  readonly own: readonly string[]
  /** Addresses of the pods that send from the address of their Service. */
  readonly egress: readonly string[]
  /** The sources of these pods. Only the simulation reads them. */
  readonly sources?: readonly string[]
  /** Nodes that have buckets, by all-nodes address. */
  readonly servers: ReadonlyMap<string, readonly string[]>
  /** Addresses that have previous owners. */
  readonly moved: readonly string[]
}

export interface Observation extends Omit<UserState, 'services'> {
  /** Since the previous observation. */
  readonly steps: readonly Step[]
  /** Since the last step that changed something. */
  readonly quietMs: number
  /** Those that have power. */
  readonly nodes: readonly string[]
  readonly failure?: Failure | undefined
  /** `--address-conflict=yield` */
  readonly yields?: boolean
  readonly services: readonly ObservedService[]
  /** Addresses of hosts outside of the cluster. */
  readonly foreign: readonly string[]
  /** Addresses of Services that such hosts have begun to use. */
  readonly conflicts: readonly string[]
  /** Number of assigned addresses in its status, by pool. */
  readonly assigned: ReadonlyMap<string, number>
  /** Nodes that answer ARP or neighbor discovery, by address. */
  readonly answering: ReadonlyMap<string, readonly string[]>
  /** The node in the neighbor table of the client before it asked, by address. */
  readonly cached: ReadonlyMap<string, string | undefined>
  /** Next hops in the router, by address. */
  readonly routes: ReadonlyMap<string, readonly string[]>

  readonly reports: Reports
  /** Connection forwarding is on. Egress and all-nodes need it. */
  readonly forwards: boolean
  /** `--failure-detection=memberlist`: home nodes have no effect. */
  readonly electsAsMetalLb?: boolean
  /** By node. Empty without the connection filter. */
  readonly kernels: ReadonlyMap<string, Kernel>

  /** What the programs have done at rest. */
  readonly activity: readonly JournalEntry[]
  /** Log lines since the previous observation. */
  readonly errors: readonly JournalEntry[]
}

export interface Evidence {
  readonly now: Observation
  /** Oldest first. */
  readonly earlier: readonly Observation[]
  /** Addresses without a Service that may not be free. Undefined: not known, as on the lab. */
  readonly blocked?: readonly string[]
}

/** Of one thing that an invariant has judged: the text of a violation, or false. */
export type Verdict = string | false

export type Invariant = (evidence: Evidence) => Iterable<Verdict>

/** Returns the addresses in the status of a Service. */
export function addressesOf(service: KubeObject | undefined): string[] {
  const status = service?.['status'] as
    | { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip: string }[] } }
    | undefined
  return status?.loadBalancer?.ingress?.map(({ ip }) => ip) ?? []
}

/** Of the whole cluster. */
export interface RelatedObjects {
  readonly l2Statuses: readonly KubeObject[]
  readonly bgpStatuses: readonly KubeObject[]
  readonly events: readonly KubeObject[]
}

export function observeService(
  service: UserService,
  object: KubeObject | undefined,
  { l2Statuses, bgpStatuses, events }: RelatedObjects,
): ObservedService {
  const { annotations, uid } = object?.metadata ?? {}
  const nodeOf = ({ status }: KubeObject) => {
    const { node, serviceNamespace, serviceName } = (status ?? {}) as Record<string, string>
    return `${serviceNamespace}/${serviceName}` === service.name ? (node ?? []) : []
  }
  const warnings = events.flatMap(({ type, reason, involvedObject, count = 1 }) =>
    type === 'Warning' && (involvedObject as ObjectMeta).uid === uid
      ? Array<string>(Number(count)).fill(String(reason))
      : [],
  )
  return {
    ...service,
    ips: addressesOf(object),
    homes: annotations?.[HOME_NODE]?.split(',') ?? [],
    mayReturn: annotations?.[PREVIOUS_ADDRESSES]?.includes('"until"') ?? false,
    reported: l2Statuses.flatMap(nodeOf),
    reportedByBgp: bgpStatuses.flatMap(nodeOf),
    warnings,
  }
}

/** Returns the number of assigned addresses in the status of a pool. */
export function countAssigned({ status }: KubeObject): number {
  const { assignedIPv4 = 0, assignedIPv6 = 0 } = (status ?? {}) as Record<string, number>
  return assignedIPv4 + assignedIPv6
}

export const holdersOf = <T extends { readonly ips: readonly string[] }>(
  { services }: { readonly services: readonly T[] },
  ip: string,
): T[] => services.filter(({ ips }) => ips.includes(ip))

export const ownersOf = ({ answering }: Observation, { ips }: ObservedService): string[] =>
  ips.flatMap((ip) => answering.get(ip) ?? [])

export const poolOf = ({ pools }: UserState, ip: string): string | undefined =>
  Object.keys(pools).find((name) => pools[name]?.includes(ip))

export const isAnnouncedBy = (now: UserState, ip: string, protocol: 'layer2' | 'bgp'): boolean =>
  [protocol, 'both'].includes(protocolsOf(now, poolOf(now, ip))) &&
  !(protocol === 'bgp' && now.announced.onlyIpv4 && ip.includes(':'))

export const hasOtherHost = (
  { foreign, conflicts }: Pick<Observation, 'foreign' | 'conflicts'>,
  ip: string,
): boolean => foreign.includes(ip) || conflicts.includes(ip)

/** Returns the nodes whose speakers can read and write the API. */
export const withApi = ({ failure }: Observation, nodes: Iterable<string>): string[] =>
  [...nodes].filter((it) => it !== failure?.node || failure.part === 'kubelet')

/** Returns whether only the node without the API server may announce the Service. The former owner answers until that one does. */
export const dependsOnOutdated = (now: Observation, { options, pods }: ObservedService): boolean =>
  now.failure?.part === 'api' &&
  !!options.local &&
  pods.filter((it) => it !== now.drained).join() === now.failure.node

export const hasStep = ({ steps }: Observation, ...kinds: Step['do'][]): boolean =>
  steps.some((step) => kinds.includes(step.do))

export const hasSpeakerFault = (now: Observation): boolean =>
  hasStep(now, 'replaceSpeakers', 'cut', 'partition', 'reboot', 'fail', 'repair', 'powerFailure') ||
  now.steps.some((it) => 'target' in it && it.target.startsWith('w'))

/** Returns the distinct items in order, as text. */
export const listOf = (items: Iterable<string>): string => `[${[...new Set(items)].sort().join()}]`
