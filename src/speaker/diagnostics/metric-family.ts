/** Values that the metrics of a speaker are read from, and a helper to count them. */
import type { MetricFamily as Family } from '../../adapters/process/metric-family.ts'
import type { SessionReport } from '../../core/bgp/session-view.ts'
import type { ForwardingCounters } from '../../core/data-path/forwarding-state.ts'
import type { ServiceProblem } from '../../core/reasons/service-problems.ts'
import type { ConfigHealthView } from '../kubernetes/config-health.ts'
import type { GossipThreadView, PacketCounters } from '../messages/messages.ts'
import type { FilterView } from '../node-failure/filter-client.ts'

export interface MetricsInput {
  readonly node: string
  /** Undefined: the thread did not respond, or memberlist is disabled. */
  readonly gossip: GossipThreadView | undefined
  /** Undefined: the thread did not respond. */
  readonly packet: PacketCounters | undefined
  /** Undefined: no BGPPeer applies to this node, or the thread did not respond. */
  readonly bgp: readonly SessionReport[] | undefined
  /** Addresses that this node announces, by protocol. */
  readonly announced: Readonly<
    Record<'layer2' | 'bgp', readonly { readonly service: string; readonly ip: string }[]>
  >
  /** One for each Service that no node can announce. */
  readonly unannouncedReasons: readonly string[]
  readonly serviceProblems: readonly ServiceProblem[]
  readonly problemReasons: readonly string[]
  readonly config: ConfigHealthView
  /** Tickle ACKs and notices that were sent. */
  readonly acks?: Readonly<Record<'client' | 'node', number>>
  /** Undefined: it does not run. */
  readonly connectionFilter?: FilterView | undefined
  /** Undefined: connection forwarding is off, or has no rules yet. */
  readonly forwarding?: ForwardingCounters | undefined
  /** By thread. `bgp` is absent if the thread does not run. */
  readonly responding: Readonly<Partial<Record<'gossip' | 'packet' | 'bgp', boolean>>>
}

export type MetricFamily = Family<MetricsInput>

/** Counts equal keys. `always`: keys with a count even if it is 0. */
export function countKeys(
  keys: readonly string[],
  always: readonly string[] = [],
): Readonly<Record<string, number>> {
  const counts: Record<string, number> = Object.fromEntries(always.map((key) => [key, 0]))
  for (const key of keys) counts[key] = (counts[key] ?? 0) + 1
  return counts
}
