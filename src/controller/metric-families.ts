/** Metrics of a controller that are read at each scrape: MetalLB's under their names, and ours. */
import { CONFIG_FAMILIES } from '../adapters/process/config-metrics.ts'
import type { ConfigCounts } from '../adapters/process/config-metrics.ts'
import { familiesOf } from '../adapters/process/metric-family.ts'
import type { MetricFamily, Sample } from '../adapters/process/metric-family.ts'
import { SERVICE_PROBLEM_FAMILY } from '../adapters/process/problem-metrics.ts'
import type { PoolUsage } from '../core/ipam/usage.ts'
import type { ServiceProblem } from '../core/reasons/service-problems.ts'

export interface MetricsInput {
  /** By pool. */
  readonly usage: ReadonlyMap<string, PoolUsage>
  readonly serviceProblems: readonly ServiceProblem[]
  readonly config: ConfigCounts
  readonly isLeader: boolean
  readonly queued: { readonly services: number; readonly events: number }
  /** Count by reason since the start. */
  readonly droppedEvents: Readonly<Record<string, number>>
}

const poolMetric = (
  name: string,
  help: string,
  read: (usage: PoolUsage) => number,
): MetricFamily<MetricsInput> => ({
  name,
  type: 'gauge',
  labels: ['pool'],
  help,
  read: ({ usage }) => [...usage].map(([pool, ofPool]) => [{ pool }, read(ofPool)]),
})

export const CONTROLLER_FAMILIES: readonly MetricFamily<MetricsInput>[] = [
  poolMetric(
    'metallb_allocator_addresses_total',
    'Number of usable IP addresses, per pool',
    ({ total }) => Number(total[4]) + Number(total[6]),
  ),
  poolMetric(
    'metallb_allocator_ipv4_addresses_total',
    'Number of usable IPV4 addresses, per pool',
    ({ total }) => Number(total[4]),
  ),
  poolMetric(
    'metallb_allocator_ipv6_addresses_total',
    'Number of usable IPV6 addresses, per pool',
    ({ total }) => Number(total[6]),
  ),
  poolMetric(
    'metallb_allocator_addresses_in_use_total',
    'Number of IP addresses in use, per pool',
    ({ assigned }) => assigned[4] + assigned[6],
  ),
  poolMetric(
    'metallb_allocator_ipv4_addresses_in_use_total',
    'Number of IPV4 addresses in use, per pool',
    ({ assigned }) => assigned[4],
  ),
  poolMetric(
    'metallb_allocator_ipv6_addresses_in_use_total',
    'Number of IPV6 addresses in use, per pool',
    ({ assigned }) => assigned[6],
  ),
  poolMetric(
    'metallb_allocator_services_allocated_total',
    'Number of services allocated, per pool',
    ({ services }) => services,
  ),
  {
    name: 'bellwether_pool_exhausted',
    type: 'gauge',
    labels: ['pool', 'family'],
    help: '1 if no Service can get an address of the family without an exact request: all are assigned, reserved or retained',
    read: ({ usage }) =>
      [...usage].flatMap(([pool, { exhausted }]): Sample[] => [
        [{ pool, family: 'ipv4' }, Number(exhausted[4])],
        [{ pool, family: 'ipv6' }, Number(exhausted[6])],
      ]),
  },
  SERVICE_PROBLEM_FAMILY,
  ...CONFIG_FAMILIES,
  ...familiesOf<MetricsInput>('gauge', {
    bellwether_leader: ['', '1 in the leader', ({ isLeader }) => isLeader],
    bellwether_queue_depth: ['queue', 'Pending writes: services, events', ({ queued }) => queued],
  }),
  ...familiesOf<MetricsInput>('counter', {
    bellwether_events_dropped_total: [
      'reason',
      'Events that were not written: rateLimited, queueFull (1000 pending), writeFailed',
      ({ droppedEvents }) => droppedEvents,
    ],
  }),
]
