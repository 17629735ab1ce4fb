/** Pools that are full or fill up, with their series, and the alerts that must fire. */
import { controller, series, poolSeries, constant } from './cluster-series.ts'
import type { Fault } from './faults.ts'
import { exhausted, familyFull, soonFull, usage } from './pool-alerts.ts'

export const POOL_FAULTS: readonly Fault[] = [
  {
    name: 'a pool is full',
    changes: poolSeries('ipv4', [20, 0], [20, 0]),
    at: '2m',
    firing: exhausted('ipv4'),
  },
  {
    name: 'a pool is full while the leader changes: two controllers export it',
    changes: {
      ...poolSeries('ipv4', [20, 0], [20, 0]),
      [series('metallb_allocator_addresses_total', { ...controller(2), pool: 'ipv4' })]:
        constant(20),
      [series('metallb_allocator_addresses_in_use_total', { ...controller(2), pool: 'ipv4' })]:
        constant(20),
    },
    at: '2m',
    firing: exhausted('ipv4'),
  },
  {
    name: '80% of a pool are used',
    changes: poolSeries('ipv4', [16, 0], [20, 0]),
    at: '1m',
    firing: [usage('ipv4', 75, 80)],
  },
  {
    name: '90%',
    changes: poolSeries('ipv4', [18, 0], [20, 0]),
    at: '1m',
    firing: [usage('ipv4', 75, 90), usage('ipv4', 85, 90)],
  },
  {
    name: '96%',
    changes: poolSeries('ipv4', [96, 0], [100, 0]),
    at: '1m',
    firing: [75, 85, 95].map((percent) => usage('ipv4', percent, 96)),
  },
  {
    name: 'a dual-stack pool has no free IPv4 address',
    changes: poolSeries('both', [4, 1], [4, 1e18]),
    at: '2m',
    firing: [familyFull('both', 'ipv4')],
  },
  {
    name: 'the last free address of a pool is reserved',
    changes: poolSeries('ipv4', [9, 0], [10, 0], 1),
    at: '2m',
    firing: [familyFull('ipv4', 'ipv4'), usage('ipv4', 75, 90), usage('ipv4', 85, 90)],
  },
  {
    name: 'a dual-stack pool has no free IPv6 address',
    changes: poolSeries('both', [1, 4], [100, 4]),
    at: '2m',
    firing: [familyFull('both', 'ipv6')],
  },
  {
    name: 'usage of a pool grows every hour',
    changes: poolSeries('ipv4', ['20+0.02x600', 0], [40, 0]),
    at: '5h',
    firing: [soonFull('ipv4', 'ipv4')],
  },
  {
    name: 'usage of an IPv6 pool grows every hour',
    changes: poolSeries('six', [0, '20+0.02x600'], [0, 40]),
    at: '5h',
    firing: [soonFull('six', 'ipv6')],
  },
  {
    name: 'usage of a nearly empty pool grows',
    changes: poolSeries('ipv4', ['2+0.02x600', 0], [40, 0]),
    at: '5h',
    firing: [],
  },
]
