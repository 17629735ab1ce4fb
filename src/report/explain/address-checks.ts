/** Checks the address of a Service: allowed pools, sharing, and the allocation. */
import type { Pool, Service } from '../../core/config/model.ts'
import { addressesOf, poolsOf } from '../../core/election/candidates/service-addresses.ts'
import { formatList } from '../../core/format-list.ts'
import type { AddressRequest } from '../../core/ipam/address-request.ts'
import { candidatePools } from '../../core/ipam/candidate-pools.ts'
import type { SkippedPool } from '../../core/ipam/candidate-pools.ts'
import { fixMissingPools } from '../../core/ipam/failure-text.ts'
import {
  backendOf,
  commonPorts,
  portsOf,
  searchSharingOf,
  sharingConflict,
  sharingOf,
} from '../../core/ipam/sharing.ts'
import { formatIp, sameIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { NOT_ANNOUNCED } from '../../core/reasons/not-announced.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { error, ok, unknown, warning } from '../findings.ts'
import type { Checks, Finding, Fix } from '../findings.ts'
import { simulateAllocation } from '../snapshot/allocator.ts'
import type { ServiceObject } from '../snapshot/service-object.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'

export function checkAddress(index: SnapshotIndex, service: Service): Checks {
  const missing = index.snapshot.unavailable.pools
  if (missing !== undefined) {
    const ips = service.ingress.join(', ')
    const address = ips === '' ? explainPending(index, service, missing) : ok(ips)
    return { pools: unknown(missing), sharing: unknown(missing), address }
  }
  const parsed = index.allocator.parseRequest(service)
  if (!parsed.ok) {
    const pools = error(parsed.problem, correctRequest(service))
    return { pools, address: checkAssignedAddress(index, service) }
  }
  const { request } = parsed
  const pools =
    request.ips.length > 0
      ? checkRequestedIps(index.snapshot, service, request)
      : checkPools(index.snapshot, service, request)
  const address =
    service.ingress.length > 0
      ? checkAssignedAddress(index, service)
      : checkMissingAddress(index, service, request)
  // Only a Service that needs another address needs a pool: it keeps that of a pool that is taken out of use.
  const isKept = pools.status === 'error' && address.status === 'ok'
  return {
    pools: isKept ? ok(`${pools.text}, but it keeps its address`, pools.details) : pools,
    sharing: checkSharing(index, service, request),
    address,
  }
}

/** The controller restores a status at least this often. */
const MAX_OVERWRITTEN_AGE_MS = 600_000

/** Users of one namespace cannot read the pools, but the events of their Service. */
function explainPending(index: SnapshotIndex, service: Service, missing: string): Finding {
  const event = index.lastEvent(service.key, ['AllocationFailed'])
  if (!event) return unknown(missing)
  const remedy: Remedy = `correct the request of Service ${service.key}, or ask an administrator to change the pools`
  return error(`none: ${event.message}`, remedy)
}

const correctRequest = ({ key }: Service): Remedy =>
  `correct the requested address of Service ${key}`

const formatNames = (pools: readonly Pool[]): string => pools.map(({ name }) => name).join(' and ')

const formatIps = (ips: readonly Ip[]): string => formatList(ips.map(formatIp))

function checkPools(
  { config, namespaces }: Snapshot,
  service: Service,
  request: AddressRequest,
): Finding {
  if (config.pools.size === 0) {
    const remedy = fixMissingPools(service)
    return error('there is no IPAddressPool', { object: 'IPAddressPool', remedy })
  }
  const labels = namespaces.get(service.namespace) ?? {}
  const { pools, skipped } = candidatePools(config.pools, service, request.pool, labels)
  const reasons = skipped.map(({ pool, reason }) => `${pool}: ${reason}`)
  if (pools.length > 0) {
    const origin = request.pool === undefined ? 'allowed' : 'requested by the Service'
    return ok(`${formatList(pools.map((pool) => pool.name))} (${origin})`, reasons)
  }
  const text =
    request.pool === undefined
      ? 'no pool is allowed for this Service'
      : config.pools.has(request.pool)
        ? `the requested pool ${request.pool} is not allowed for this Service`
        : `the requested pool ${request.pool} does not exist`
  const fix: Fix | Remedy = skipped[0]
    ? skippedPoolFix(service, skipped[0], [...config.pools.keys()])
    : { object: 'IPAddressPool', remedy: 'create an IPAddressPool' }
  return error(text, fix, reasons)
}

/** Returns what makes the pool available to the Service. */
function skippedPoolFix(
  service: Service,
  { pool, cause }: SkippedPool,
  pools: readonly string[],
): Fix | Remedy {
  const object = `IPAddressPool/${pool}`
  const allocation = 'spec.serviceAllocation'
  switch (cause) {
    case 'unknown':
      return `create IPAddressPool ${pool}, or change metallb.io/address-pool of Service ${service.key} to an existing pool: ${formatList(pools)}`
    case 'autoAssign':
      return `annotate Service ${service.key} with metallb.io/address-pool: ${pool}, or set spec.autoAssign of IPAddressPool ${pool} to true`
    case 'namespace': {
      const remedy: Remedy = `add ${service.namespace} to ${allocation}.namespaces of IPAddressPool ${pool}`
      return { object, remedy }
    }
    case 'service':
    // A full pool is reported by `checkMissingAddress`.
    case 'noAddress': {
      const remedy: Remedy = `change ${allocation}.serviceSelectors of IPAddressPool ${pool} to select Service ${service.key}`
      return { object, remedy }
    }
  }
}

function checkRequestedIps(
  { config }: Snapshot,
  service: Service,
  { ips, pool: requestedPool }: AddressRequest,
): Finding {
  const requested = formatIps(ips)
  const pools = poolsOf(addressesOf(service, config, ips))
  if (!pools) {
    const remedy: Remedy = `request an address of an IPAddressPool for Service ${service.key}, or add ${requested} to a pool`
    return error(`the requested ${requested} is not in a pool`, remedy)
  }
  const pool = pools.find((it) => it.name !== requestedPool)
  if (requestedPool !== undefined && pool) {
    const text = `the requested ${requested} is in pool ${pool.name}, not in the requested pool ${requestedPool}`
    const remedy: Remedy = `change metallb.io/address-pool of Service ${service.key} to ${pool.name}, or remove it`
    return error(text, remedy)
  }
  return ok(`${formatNames(pools)}, which contains the requested ${requested}`)
}

function checkSharing(index: SnapshotIndex, service: Service, request: AddressRequest): Finding {
  const sharing = sharingOf(service)
  if (sharing.key === '') return ok('not shared (no metallb.io/allow-shared-ip)')
  const hasKey = searchSharingOf(sharing) === sharing
  const assigned = service.ips
  const ips = (assigned.length > 0 ? assigned : request.ips).map(formatIp)
  const holders = ips.flatMap((ip) =>
    index
      .holders(ip)
      .filter(({ key }) => key !== service.key)
      .map((holder) => ({ ip, holder })),
  )
  const conflicts = holders.flatMap(({ ip, holder }) => {
    const conflict = sharingConflict(sharingOf(holder), sharing)
    if (conflict === undefined) return []
    const text = `cannot share ${ip} with ${holder.key}: ${conflict}`
    const remedy: Remedy = `give Services ${service.key} and ${holder.key} the same key in metallb.io/allow-shared-ip, different ports, and with externalTrafficPolicy Local the same selector; or request another address for ${service.key}`
    const isError = assigned.length === 0 || (hasKey && losesConnections(service, holder))
    return isError ? error(text, remedy) : warning(text, remedy)
  })
  const worst = conflicts.find(({ status }) => status === 'error') ?? conflicts[0]
  if (worst) return worst
  const names = [...new Set(holders.map(({ holder }) => holder.key))]
  const partners = names.length > 0 ? `with ${formatList(names)}` : 'with no other Service now'
  return ok(`${hasKey ? 'by its sharing key' : 'without a key, as in OpenELB'}, ${partners}`)
}

/** With policy Local, the other Service can draw the address to a node without a pod of this one. */
const losesConnections = (service: Service, other: Service): boolean =>
  commonPorts(portsOf(service), portsOf(other)).length > 0 ||
  (backendOf(service) !== '' && backendOf(service) !== backendOf(other))

function checkAssignedAddress(index: SnapshotIndex, service: ServiceObject): Finding {
  const { ips } = service
  if (service.ingress.length === 0) return error('none', correctRequest(service))
  const texts = formatIps(ips)
  const nodeIps = index.snapshot.nodes.flatMap(({ addresses }) => addresses)
  const isForeign = ips.every((ip) => nodeIps.some((it) => sameIp(it, ip)))
  const pools = poolsOf(addressesOf(service, index.snapshot.config, ips)) ?? []
  const [pool] = pools
  if (!pool && isForeign) return overwritten(service, service.ingress.join(', '))
  if (!pool) {
    const text = `${texts}: ${NOT_ANNOUNCED.noPool.text}`
    const remedy: Remedy = `add ${texts} to spec.addresses of an IPAddressPool, or clear status.loadBalancer of Service ${service.key} to get another address`
    return error(text, remedy)
  }
  if (index.lastEvent(service.key, ['StatusOverwritten'], MAX_OVERWRITTEN_AGE_MS)) {
    return overwritten(service, texts)
  }
  const result = simulateAllocation(index.allocator, index.snapshot, service)
  const hasOneFamily = ips.every(({ family }) => family === ips[0]?.family)
  if (result.waiting && service.ipFamilyPolicy === 'RequireDualStack' && hasOneFamily) {
    const [reason = ''] = result.events.map(({ message }) => message)
    const remedy: Remedy = `add addresses of both families to IPAddressPool ${pool.name}`
    return warning(`only ${texts}: ${reason}`, remedy)
  }
  // It may only keep the addresses until it gets others.
  const isMoving = result.events.some((event) => event.reason === 'AllocationFailed')
  if (!isMoving && ips.every((ip) => result.ips.includes(formatIp(ip)))) {
    return ok(`${texts} from pool ${formatNames(pools)}`)
  }
  const [reason = '', ...details] = result.events.map(({ message }) => message)
  const text = `${texts} from pool ${formatNames(pools)} is not allowed any more: ${reason}`
  const remedy: Remedy = `compare the request of Service ${service.key} with IPAddressPool ${pool.name}`
  return warning(text, remedy, details)
}

/** Another program writes the status of the Service, too. */
function overwritten(service: ServiceObject, addresses: string): Finding {
  const { namespace, name, statusManager } = service
  const program = statusManager === undefined ? '' : ` (${statusManager})`
  const text = `${addresses}: another load balancer${program} writes the status, too`
  const remedy: Remedy = `stop the other program, or separate the load balancers by spec.loadBalancerClass; its name: kubectl -n ${namespace} get service ${name} --show-managed-fields -o yaml, at the manager of the subresource status`
  const details = [
    'or an operator removes the annotations of metallb.io and bellwether.io: let it ignore them',
  ]
  return error(text, remedy, details)
}

function checkMissingAddress(
  index: SnapshotIndex,
  service: Service,
  request: AddressRequest,
): Finding {
  const result = simulateAllocation(index.allocator, index.snapshot, service)
  if (result.ips.length > 0) {
    const text = `none yet, but ${formatList(result.ips)} is available`
    const { namespace, controllers } = index.snapshot
    const logs = controllers.map(({ name }) => `kubectl -n ${namespace} logs ${name}`)
    const remedy: Remedy = `wait a moment; if there is still no address, see ${logs.join(' and ') || 'the log of the controller'}; if a permission is missing there, apply the whole manifest again`
    return error(text, remedy)
  }
  const warnings = result.events
    .filter(({ type }) => type === 'Warning')
    .map(({ message }) => message.replace(/^Failed to allocate IP for "[^"]*": /, ''))
  const text = `none: ${warnings.at(-1) ?? 'no address is available'}`
  return error(text, missingAddressFix(index, service, request))
}

function missingAddressFix(
  index: SnapshotIndex,
  service: Service,
  request: AddressRequest,
): Fix | Remedy {
  for (const ip of request.ips.map(formatIp)) {
    const holder = index.holders(ip).find(({ key }) => key !== service.key)
    if (!holder) continue
    const keys = `${service.key} and ${holder.key}`
    const canShare = commonPorts(portsOf(service), portsOf(holder)).length === 0
    return canShare
      ? `give Services ${keys} the same value of metallb.io/allow-shared-ip to share ${ip}; otherwise request another address`
      : `request another address than ${ip} for Service ${service.key}, or remove it from Service ${holder.key}`
  }
  if (request.ips.length > 0) return `request another address for Service ${service.key}, or none`
  const { config, namespaces } = index.snapshot
  const labels = namespaces.get(service.namespace) ?? {}
  const [pool] = candidatePools(config.pools, service, request.pool, labels).pools
  if (!pool) return `allow an IPAddressPool for Service ${service.key}`
  const missing = request.families.filter(
    (family) => !pool.ranges.some((range) => range.family === family),
  )
  const prefix = missing.includes(6) ? fixPrefix(index.snapshot, pool) : undefined
  if (prefix) return { object: `IPAddressPool/${pool.name}`, remedy: prefix }
  const addresses = `spec.addresses of IPAddressPool ${pool.name}`
  const remedy: Remedy =
    missing.length > 0
      ? `add IPv${missing.join(' and IPv')} addresses to ${addresses}`
      : `add addresses to ${addresses}, or delete unused Services`
  return { object: `IPAddressPool/${pool.name}`, remedy }
}

/** Returns undefined unless the pool waits for the IPv6 prefix of the nodes. */
function fixPrefix({ configurationStates }: Snapshot, { name, prefix }: Pool): Remedy | undefined {
  if (!prefix || prefix.network) return undefined
  const hasPrefix = configurationStates.some(({ prefixes }) =>
    prefixes.some((it) => it.interface === prefix.interface),
  )
  return hasPrefix
    ? `check the router advertisements: the nodes must agree on the IPv6 prefix of ${prefix.interface}`
    : `correct bellwether.io/prefix-from of IPAddressPool ${name}, or set net.ipv6.conf.${prefix.interface}.accept_ra to 2 on the nodes: none has a global IPv6 prefix on ${prefix.interface}`
}
