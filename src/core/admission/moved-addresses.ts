/** Asks the allocator which addresses the Services would leave, or return to, after a change of the pools. */
import { ADDRESS_POOL, PREVIOUS_ADDRESSES, readAnnotation } from '../config/annotations.ts'
import type { Config, Service } from '../config/model.ts'
import { Allocator } from '../ipam/allocator.ts'
import { checkAddresses } from '../ipam/decision/address-checks.ts'
import { giveBack } from '../ipam/decision/give-back.ts'
import { withoutIps } from '../ipam/history/former-addresses.ts'
import { restoreRecord } from '../ipam/stored/stored-addresses.ts'
import { formatIp } from '../net/ip.ts'
import type { ClusterObjects } from './cluster-objects.ts'
import type { ServiceIps } from './configuration.ts'

export interface Moved {
  readonly lost: readonly ServiceIps[]
  /** The Service keeps them until it gets others (ipam/ledger/holds.ts). */
  readonly tolerated: readonly ServiceIps[]
  /** The displaced Service gets them back. */
  readonly returned: readonly ServiceIps[]
}

/** Leaves out what also happens without the change. `holders`: the Services with an address of the changed pool. */
export function findMoved(
  before: Config,
  after: Config,
  holders: readonly Service[],
  existing: ClusterObjects,
): Moved {
  const labels = new Map(existing.namespaces?.map(({ name, labels }) => [name, labels]))
  const toAllocator = ({ pools }: Config) => {
    const allocator = new Allocator(labels)
    allocator.setPools(pools)
    return allocator
  }
  const [former, next] = [toAllocator(before), toAllocator(after)]
  const moved = { lost: [] as ServiceIps[], tolerated: [] as ServiceIps[] }
  for (const service of holders) {
    const changed = checkService(next, service)
    if (!changed.some(Boolean)) continue
    const unchanged = checkService(former, service)
    for (const fate of ['lost', 'tolerated'] as const) {
      const ips = service.ips.filter((_, i) => changed[i] === fate && unchanged[i] !== fate)
      if (ips.length > 0) moved[fate].push({ service, ips })
    }
  }
  const named = new Set([...moved.lost, ...moved.tolerated].map(({ service }) => service))
  const displaced = existing.services?.filter((it) => mayBeDisplaced(it) && !named.has(it)) ?? []
  return { ...moved, returned: findReturned(former, next, displaced, holders) }
}

/** Returns one result for each address; undefined: the Service may keep it. */
function checkService({ ledger }: Allocator, service: Service) {
  const pool = readAnnotation(service.annotations, ADDRESS_POOL)
  return checkAddresses(ledger, service, service.ips, pool).map(
    ({ problem }) => problem && (problem.severity === 'harmless' ? 'tolerated' : 'lost'),
  )
}

/** Far cheaper than parsing the record of each Service. */
const mayBeDisplaced = ({ annotations }: Service) =>
  annotations[PREVIOUS_ADDRESSES]?.includes('"until"')

function findReturned(
  former: Allocator,
  next: Allocator,
  displaced: readonly Service[],
  holders: readonly Service[],
): ServiceIps[] {
  if (displaced.length === 0) return []
  const taken = new Set(holders.flatMap(({ ingress }) => ingress))
  return displaced.flatMap((service) => {
    // The time does not matter: the controller rewrites the record when its day is over.
    const record = restoreRecord(next, service, 0)
    const regain = (allocator: Allocator) =>
      record.own.some((ip) => allocator.pools.isInPool(ip))
        ? (giveBack(allocator, service, record, undefined)?.ips ?? [])
        : []
    const free = regain(next).filter((ip) => !taken.has(formatIp(ip)))
    const ips = free.length > 0 ? withoutIps(free, regain(former)) : []
    return ips.length > 0 ? { service, ips } : []
  })
}
