/** Checks the address of a Service: allowed pools, and the allocation. The remedy for a Service that waits is that of its Warning. */
import type { Pool, Service } from '../../core/config/model.ts'
import { addressKey, indexNodes } from '../../core/election/candidates/node-index.ts'
import { addressesOf, poolsOf } from '../../core/election/candidates/service-addresses.ts'
import { quote } from '../../core/event-message.ts'
import { formatList } from '../../core/format-list.ts'
import type { AddressRequest } from '../../core/ipam/address-request.ts'
import { candidatePools } from '../../core/ipam/pools/candidate-pools.ts'
import type { ConvergeResult } from '../../core/ipam/decision/converge.ts'
import { findFix } from '../../core/ipam/messages/waiting-remedies.ts'
import type { Obstacle } from '../../core/ipam/messages/waiting-remedies.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { NOT_ANNOUNCED } from '../../core/reasons/not-announced.ts'
import { parseAdvice } from '../../core/reasons/advice.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { error, ok, unknown, warning } from '../findings.ts'
import type { Checks, Finding, Fix } from '../findings.ts'
import { simulateAllocation } from '../snapshot/allocator.ts'
import type { ServiceObject } from '../snapshot/service-object.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { checkDisplaced } from './displaced-check.ts'
import { checkSharing } from './sharing-check.ts'

export function checkAddress(
  index: SnapshotIndex,
  service: Service,
  onlyProblems: boolean,
): Checks {
  const missing = index.snapshot.unavailable.pools
  if (missing !== undefined) {
    const ips = service.ingress.join(', ')
    const address = ips === '' ? explainPending(index, service, missing) : ok(ips)
    return { pools: unknown(missing), sharing: unknown(missing), address }
  }
  const { allocator, snapshot } = index
  const result = simulateAllocation(allocator, snapshot, service)
  const address =
    service.ingress.length > 0
      ? checkAssignedAddress(index, service, result)
      : checkMissingAddress(index, service, result)
  const parsed = allocator.parseRequest(service)
  const decided = findFailure(result)?.fix
  const waiting = {
    service,
    requestedPool: parsed.ok ? parsed.request.pool : undefined,
    ips: service.ips,
  }
  const fix: FindFix = (obstacle) => decided ?? findFix(allocator.ledger, waiting, [obstacle])
  const displaced = checkDisplaced(index, service, result)
  if (!parsed.ok) return { pools: error(parsed.problem, fix(parsed)), address, displaced }
  const { request } = parsed
  const sharing = checkSharing(index, service, request, decided, onlyProblems)
  if (onlyProblems && address.status === 'ok') return { sharing, address, displaced }
  const check = request.ips.length > 0 ? checkRequestedIps : checkPools
  const pools = check(snapshot, service, request, fix, onlyProblems)
  // Only a Service that needs another address needs a pool: it keeps that of a pool that is taken out of use.
  const isKept = pools.status === 'error' && address.status === 'ok'
  return {
    pools: isKept ? ok(`${pools.text}, but it keeps its address`, pools.details) : pools,
    sharing,
    address,
    displaced,
  }
}

/** Returns the remedy of the Warning. The obstacle counts only if the controller records none. */
type FindFix = (obstacle: Obstacle) => Fix

/** Returns the Warning that says why the Service does not get what it requests. */
function findFailure({ events }: ConvergeResult) {
  // The remedy of `AddressLost` is for afterwards.
  const event = events.find((it) => it.type === 'Warning' && it.fix && it.reason !== 'AddressLost')
  return event?.fix && { ...event, fix: event.fix }
}

/** The controller repeats the event at least this often. */
export const MAX_OVERWRITTEN_AGE_MS = 600_000

/** Users of one namespace cannot read the pools, but the events of their Service. */
function explainPending(index: SnapshotIndex, service: Service, missing: string): Finding {
  const event = index.lastEvent(service.key, ['AllocationFailed'])
  if (!event) return unknown(missing)
  const remedy: Remedy = `correct the request of Service ${service.key}, or ask an administrator to change the pools`
  const advice = parseAdvice(event.message, remedy)
  return error(`none: ${advice.text}`, advice.remedy)
}

const formatNames = (pools: readonly Pool[]): string => pools.map(({ name }) => name).join(' and ')

const formatIps = (ips: readonly Ip[]): string => formatList(ips.map(formatIp))

function checkPools(
  { config, namespaces }: Snapshot,
  service: Service,
  request: AddressRequest,
  fix: FindFix,
  onlyProblems: boolean,
): Finding {
  const obstacle = { cause: 'noAddress', families: request.families, pools: [] } as const
  if (config.pools.size === 0) return error('there is no IPAddressPool', fix(obstacle))
  const labels = namespaces.get(service.namespace) ?? {}
  const { pools, skipped } = candidatePools(config.pools, service, request.pool, labels)
  const reasons = skipped.map(
    ({ pool, reason }) => `${config.pools.has(pool) ? pool : quote(pool)}: ${reason}`,
  )
  if (pools.length > 0) {
    const origin = request.pool === undefined ? 'allowed' : 'requested by the Service'
    return ok(`${formatList(pools.map((pool) => pool.name))} (${origin})`, reasons)
  }
  if (request.pool === undefined) {
    return error('no pool is allowed for this Service', fix(obstacle), reasons)
  }
  const text = `the requested pool ${quote(request.pool)}`
  if (config.pools.has(request.pool)) {
    return error(`${text} is not allowed for this Service`, fix(obstacle), reasons)
  }
  if (!onlyProblems) reasons.push(`existing pools: ${formatList([...config.pools.keys()])}`)
  return error(`${text} does not exist`, fix(obstacle), reasons)
}

function checkRequestedIps(
  { config }: Snapshot,
  service: Service,
  { ips, pool: requestedPool }: AddressRequest,
  fix: FindFix,
): Finding {
  const requested = formatIps(ips)
  const pools: Pool[] = []
  for (const ip of ips) {
    const [pool] = poolsOf(addressesOf(service, config, [ip])) ?? []
    const text = `the requested ${formatIp(ip)}`
    if (!pool) return error(`${text} is not in a pool`, fix({ cause: 'inNoPool', ip }))
    if (requestedPool !== undefined && pool.name !== requestedPool) {
      const where = `is in pool ${pool.name}, not in the requested pool ${quote(requestedPool)}`
      return error(`${text} ${where}`, fix({ cause: 'otherPool', ip, pool }))
    }
    if (!pools.includes(pool)) pools.push(pool)
  }
  return ok(`${formatNames(pools)}, which contains the requested ${requested}`)
}

function checkAssignedAddress(
  index: SnapshotIndex,
  service: ServiceObject,
  result: ConvergeResult,
): Finding {
  const { ips } = service
  const failure = findFailure(result)
  const texts = formatIps(ips)
  const isForeign = ips.every((ip) =>
    indexNodes(index.snapshot.nodes).byAddress.has(addressKey(ip)),
  )
  const pools = index.elections.of(service)?.pools ?? []
  const [pool] = pools
  if (!pool && isForeign) return overwritten(service, service.ingress.join(', '))
  if (!pool) {
    const text = `${texts}: ${NOT_ANNOUNCED.noPool.text}`
    const remedy: Remedy = `add ${texts} to spec.addresses of an IPAddressPool, or clear status.loadBalancer of Service ${service.key} to get another address`
    return error(text, failure?.fix ?? remedy)
  }
  if (isOverwritten(index, service)) return overwritten(service, texts)
  const text = `${texts} from pool ${formatNames(pools)}`
  // It may only keep the addresses until it gets others.
  const isMoving = failure?.reason === 'AllocationFailed'
  if (!isMoving && ips.every((ip) => result.ips.includes(formatIp(ip)))) return ok(text)
  const [reason = '', ...details] = result.events.map(({ message }) => message)
  const fix = failure?.fix ?? waitForController(index)
  const hasOneFamily = ips.every(({ family }) => family === ips[0]?.family)
  if (isMoving && service.ipFamilyPolicy === 'RequireDualStack' && hasOneFamily) {
    return warning(`only ${texts}: ${reason}`, fix, details)
  }
  const isCleared = result.events[0]?.reason === 'ClearAssignment'
  const state = isCleared ? 'is not allowed any more' : 'is not what it requests'
  return warning(`${text} ${state}: ${reason}`, fix, details)
}

const isOverwritten = (index: SnapshotIndex, { key }: Service): boolean =>
  index.lastEvent(key, ['StatusOverwritten'], MAX_OVERWRITTEN_AGE_MS) !== undefined

/** Another program writes the status of the Service, too. */
function overwritten(service: ServiceObject, addresses: string): Finding {
  const { namespace, name, statusManager } = service
  const program = statusManager === undefined ? '' : ` (${statusManager})`
  const text = `${addresses}: another load balancer${program} writes the status, too`
  const remedy: Remedy = `stop the other program, or separate the load balancers by spec.loadBalancerClass; its name: kubectl -n ${namespace} get service ${name} --show-managed-fields -o yaml, at the manager of the subresource status`
  return error(text, remedy)
}

function checkMissingAddress(
  index: SnapshotIndex,
  service: Service,
  result: ConvergeResult,
): Finding {
  const failure = findFailure(result)
  if (failure && result.ips.length === 0) {
    const reason = failure.message.replace(/^Failed to allocate IP for "[^"]*": /, '')
    return error(`none: ${reason}`, failure.fix)
  }
  if (isOverwritten(index, service)) return overwritten(service, 'none')
  return error(`none yet, but ${formatList(result.ips)} is available`, waitForController(index))
}

function waitForController({ snapshot: { namespace, controllers } }: SnapshotIndex): Remedy {
  const logs = controllers.map(({ name }) => `kubectl -n ${namespace} logs ${name}`)
  return `wait a moment; if nothing changes, see ${logs.join(' and ') || 'the log of the controller'}; if a permission is missing there, apply the whole manifest again`
}
