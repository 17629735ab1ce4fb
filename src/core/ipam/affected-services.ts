/** Which Services a change concerns, so that it costs no decision about the thousands of others. */
import { ADDRESS_POOL, readAnnotation } from '../config/annotations.ts'
import type { Pool, Service } from '../config/model.ts'
import type { Ip } from '../net/ip.ts'
import type { IpRange } from '../net/ip-range.ts'
import { indexRanges } from '../net/sorted-ranges.ts'
import { precedenceOf } from './address-request.ts'
import type { AllocatorView } from './allocator.ts'
import { MAX_NAMED_POOLS, checkAccess } from './candidate-pools.ts'
import { listRecorded, withoutIps } from './former-addresses.ts'
import { describeEdit } from './pool-edit.ts'
import type { Freed } from './pool-table.ts'
import { fullSharingOf } from './sharing.ts'
import { recordOf } from './stored-addresses.ts'

/** With more, the test for each Service and pool would cost as much as a decision. */
const MAX_CHANGED_POOLS = 32

export interface PoolChange {
  /** Of the pools that are new, gone or changed, or have other options, and the aliases that have changed. */
  readonly names: ReadonlySet<string>
  readonly before: ReadonlyMap<string, Pool>
  /** Leaves out the Services of which only the text of a Warning would change: it can name all pools. */
  readonly keepsWarnings?: boolean
}

/** Sole pool of a Service that has, had and requests neither an address nor a pool. Thousands can wait for a full pool. */
const NO_POOL = ''

/**
 * Returns the pool of a settled Service if no other one concerns it, or `NO_POOL`. Another pool cannot come to contain its
 * addresses unless that changes this pool, too: by `overlaps`. `isSettled`: as for `affectedByPools`.
 */
export function findSolePool(
  view: AllocatorView,
  service: Service,
  isSettled: boolean,
): string | undefined {
  if (service.externalIPs.length > 0) return undefined
  const allocation = view.allocation(service.key)
  if (!allocation) return isBlank(view, service) ? NO_POOL : undefined
  if (!isSettled || service.openelb) return undefined
  const { pool, ips, holds } = allocation
  const isSole =
    view.poolOf(ips)?.name === pool &&
    allocation.pools.every((it) => it === pool) &&
    holds.every(({ state }) => state.name === 'valid') &&
    (readAnnotation(service.annotations, ADDRESS_POOL) ?? pool) === pool
  return isSole ? pool : undefined
}

function isBlank(view: AllocatorView, service: Service): boolean {
  if (service.type !== 'LoadBalancer' || precedenceOf(service) !== 2) return false
  if (readAnnotation(service.annotations, ADDRESS_POOL) !== undefined) return false
  const record = recordOf(view, service, 0)
  return record.pools.length + listRecorded(record).length === 0 && !view.deleted.has(service.key)
}

/**
 * Returns a test for the Services whose decision may differ now. `isSettled`: at its last decision, the Service had all
 * that it requests, and no deadline. `solePool`: of that decision, which spares most Services the rest of the test.
 */
export function affectedByPools(
  view: AllocatorView,
  { names, before, keepsWarnings }: PoolChange,
): (service: Service, isSettled: boolean, solePool?: string) => boolean {
  const versions = [before, view.pools].map(
    (all) => new Map([...names].flatMap((name) => all.get(name) ?? []).map((it) => [it.name, it])),
  )
  const changed = versions.flatMap((it) => [...it.values()])
  // Any request can have only the last 64 bits of an address.
  if (names.size > MAX_CHANGED_POOLS || changed.some(({ prefix }) => prefix)) return () => true
  const isChanged = (name: string | undefined) => name !== undefined && names.has(name)
  const findChanged = indexRanges(changed, ({ ranges, overlaps = [] }) => [...ranges, ...overlaps])
  const isInChanged = (ip: Ip) => findChanged(ip).length > 0
  const concernsAll =
    Math.min(before.size, view.pools.size) <= (keepsWarnings ? 0 : MAX_NAMED_POOLS)
  const offered = keepsWarnings
    ? changed.filter(({ autoAssign, eip }) => autoAssign || eip)
    : changed
  const isOffered = (service: Service) => concernsAll || mayUseOne(view, service, offered)
  const edits = new Map(
    names.values().map((it) => [it, describeEdit(view, before.get(it), view.pools.get(it))]),
  )
  const allEdits = [...edits.values()]
  const withRoom = view.withRoom(changed)
  // For a Service that takes any free address, and shares none.
  const findsNoRoom = (service: Service) =>
    keepsWarnings === true &&
    !allEdits.some((it) => it.changesRules(service)) &&
    !mayUseOne(view, service, withRoom)
  return (service, isSettled, solePool) => {
    if (solePool === NO_POOL)
      return !(findsNoRoom(service) && fullSharingOf(service).key === '') && isOffered(service)
    if (solePool !== undefined) {
      const edit = edits.get(solePool)
      return edit !== undefined && (edit.changesRules(service) || edit.takesAddress(service))
    }
    if (service.type !== 'LoadBalancer') return false
    const allocation = view.allocation(service.key)
    if (allocation && (isChanged(allocation.pool) || allocation.pools.some(isChanged))) return true
    const hasAddress = allocation ?? service.ips[0] ?? service.externalIPs[0]
    if (!hasAddress && findsNoRoom(service) && view.acceptsAny(service)) return false
    const requestedPool = readAnnotation(service.annotations, ADDRESS_POOL)
    if (isChanged(requestedPool)) return true
    // The recorded pool may be gone: other pools overlap at the address, or the Service awaits a pool.
    if (allocation?.ips.some(isInChanged) || service.externalIPs.some(isInChanged)) return true
    if (isSettled && allocation?.holds.every(({ state }) => state.name === 'valid')) return false
    if (isOffered(service)) return true
    const record = recordOf(view, service, 0)
    if (record.pools.some(isChanged) || listRecorded(record).some(isInChanged)) return true
    if (view.deleted.get(service.key)?.ips.some(isInChanged)) return true
    // Most have neither a status nor a request, which is slow to parse.
    if (requestedPool === undefined && precedenceOf(service) === 2) return false
    const parsed = view.parseRequest(service)
    const { ips = [], pool } = parsed.ok ? parsed.request : {}
    return isChanged(pool) || [...ips, ...service.ips].some(isInChanged)
  }
}

/**
 * Returns a test for the waiting Services that may gain by what is `freed` (`Ledger.takeFreed`). `keepsWarnings`: leaves out those of
 * which only the text of a Warning would change: it names one holder of an address.
 */
export function affectedByFreed(
  view: AllocatorView,
  freed: readonly Freed[],
  keepsWarnings = false,
): (service: Service) => boolean {
  const { whole = [], shared = [] } = Object.groupBy(freed, ({ ports }) =>
    ports && keepsWarnings ? 'shared' : 'whole',
  )
  const freedPorts = new Set(shared.flatMap(({ ports = [] }) => ports))
  const [wantsWhole, wantsShared] = [mayWant(view, whole), mayWant(view, shared)]
  const mayGain = (service: Service) =>
    fullSharingOf(service).ports.some((port) => freedPorts.has(port)) || mayExchange(view, service)
  return (service) =>
    wantsWhole(service) || (shared.length > 0 && mayGain(service) && wantsShared(service))
}

/** An exchange also depends on the ports of the partner. */
function mayExchange(view: AllocatorView, { key }: Service): boolean {
  const { move, ips = [] } = view.allocation(key) ?? {}
  if (!move) return false
  return move.request.ips.length === 0 || withoutIps(move.request.ips, ips).length > 0
}

function mayWant(view: AllocatorView, freed: readonly IpRange[]): (service: Service) => boolean {
  if (freed.length === 0) return () => false
  const pools = view.addresses.poolsIn(freed)
  const findFreed = indexRanges(freed, (range) => [range])
  const isFreed = (ip: Ip) => findFreed(ip).length > 0
  return (service) => {
    const parsed = view.parseRequest(service)
    const { ips = [], families = [] } = parsed.ok ? parsed.request : {}
    const held = view.allocation(service.key)?.ips
    if (ips.some(isFreed) || held?.some(isFreed) || service.externalIPs.some(isFreed)) return true
    const takesNoOther = !held && ips.length > 0 && ips.length === families.length
    return !takesNoOther && mayUseOne(view, service, pools)
  }
}

export const mayUseOne = (view: AllocatorView, service: Service, pools: readonly Pool[]): boolean =>
  pools.some((pool) => !checkAccess(pool, service, view.labelsOf(service)))
