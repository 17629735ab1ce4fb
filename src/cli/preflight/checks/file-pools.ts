/** Compares the pools of files with the requests of Services, and with the addresses of peers. */
import * as z from 'zod'
import type { Service } from '../../../core/config/model.ts'
import { parsePool } from '../../../core/config/parse/pool.ts'
import { parseAddressRequest } from '../../../core/ipam/address-request.ts'
import { memoize } from '../../../core/memoize.ts'
import { rangeContains } from '../../../core/net/ip-range.ts'
import { parseIp } from '../../../core/net/ip.ts'
import type { Ip } from '../../../core/net/ip.ts'
import { indexRanges } from '../../../core/net/sorted-ranges.ts'
import {
  rebuildAllocator,
  simulateAllAllocations,
  simulateAllocation,
} from '../../../report/snapshot/allocator.ts'
import { buildSnapshot } from '../../../report/snapshot/snapshot.ts'
import { findConfigProblems, idOf } from './config-problems.ts'
import { isResolved, namespaceOf, toFindings } from './file-findings.ts'
import type { FileFinding, Groups, Skipped, WrittenObject } from './file-findings.ts'
import { isService } from './request-keys.ts'

export interface FilePools {
  /** The pools of each cluster that the files may describe. Empty: see `obstacle`. */
  readonly clusters: Groups
  /** Why no request can be compared with the pools. */
  readonly obstacle?: string
  /** With an obstacle: two pools have the same name, so the files describe several clusters. */
  readonly hasVariants?: boolean
  readonly skipped?: readonly Skipped[]
}

const isPool = ({ object }: WrittenObject) => object.kind === 'IPAddressPool'
export const poolOf = memoize(({ object }: WrittenObject) => parsePool(object, []))

/** Finds pools by an address, by their name, and by a namespace that they list. */
function indexPools(pools: readonly WrittenObject[]) {
  const positions = new Map(pools.map((it, i) => [it, i]))
  const positionOf = (it: WrittenObject) => positions.get(it) ?? 0
  const find = indexRanges(pools, (it) => poolOf(it)?.ranges ?? [])
  const namespaces = pools.flatMap((pool) =>
    (poolOf(pool)?.serviceAllocation?.namespaces ?? []).map((name) => ({ name, pool })),
  )
  return {
    at: (ip: Ip) => find(ip).sort((a, b) => positionOf(a) - positionOf(b)),
    byName: Map.groupBy(pools, (it) => poolOf(it)?.name ?? ''),
    byNamespace: Map.groupBy(namespaces, ({ name }) => name),
  }
}

export const indexClusters = memoize((clusters: Groups) => indexPools(clusters.flat()))

export function findPools(groups: Groups, skippedKinds: ReadonlySet<string>): FilePools {
  const poolGroups = groups.map((it) => it.filter(isPool)).filter((it) => it.length > 0)
  const all = [...new Set(poolGroups.flat())]
  const without = (cause: string) => ({
    clusters: [],
    hasVariants: new Set(all.map(({ object }) => idOf(object))).size < all.length,
    obstacle: `not compared with the pools, since ${cause}`,
  })
  // The prefix of the nodes is known only in the cluster.
  const isKnown = (it: WrittenObject) =>
    isResolved(it, 'spec', 'metadata.name', 'metadata.annotations') && !poolOf(it)?.prefix
  if (skippedKinds.has('IPAddressPool') || !all.every(isKnown))
    return without('some of them are not known completely')
  if (all.length === 0) return without('these files have none')
  const clusters = canBeOneCluster(all) ? [all] : poolGroups
  const isValid = clusters.every((it) => toSnapshot(it, []).configProblems.length === 0)
  return isValid ? dropUnknownNamespaces(clusters, groups) : without('they have errors')
}

const withAllocation = z.object({
  spec: z.looseObject({ serviceAllocation: z.record(z.string(), z.unknown()) }),
})

/** The labels of namespaces are unknown, and a tool can set the namespace of a Service. Such a pool then serves all namespaces. */
function dropUnknownNamespaces(clusters: Groups, groups: Groups): FilePools {
  const services = groups.flat().filter(({ object }) => isService(object))
  const areKnown = services.every((it) => namespaceOf(it) && isResolved(it, 'metadata.namespace'))
  const isUnknown = (it: WrittenObject) => {
    const { namespaces = [], namespaceSelectors = [] } = poolOf(it)?.serviceAllocation ?? {}
    return (
      services.length > 0 && (namespaceSelectors.length > 0 || (namespaces.length > 0 && !areKnown))
    )
  }
  const drop = (written: WrittenObject): WrittenObject => {
    const { spec } = withAllocation.parse(written.object)
    const serviceAllocation = { ...spec.serviceAllocation, namespaces: [], namespaceSelectors: [] }
    const object = { ...written.object, spec: { ...spec, serviceAllocation } }
    return { ...written, object }
  }
  const reason = 'the namespaces that the pool selects are not compared with those of the Services'
  return {
    clusters: clusters.map((pools) => pools.map((it) => (isUnknown(it) ? drop(it) : it))),
    skipped: [...new Set(clusters.flat())]
      .filter(isUnknown)
      .map(({ placeOf }) => ({ ...placeOf('spec.serviceAllocation'), reason })),
  }
}

function canBeOneCluster(pools: readonly WrittenObject[]): boolean {
  const objects = pools.map(({ object }) => object)
  return (
    new Set(objects.map(idOf)).size === pools.length && findConfigProblems(objects).length === 0
  )
}

const toSnapshot = (pools: readonly WrittenObject[], services: readonly Service[]) =>
  buildSnapshot(
    { services: { value: services }, pools: { value: pools.map(({ object }) => object) } },
    { namespace: '', takenAt: 0, views: [] },
  )

/**
 * Returns a function that says why one of these Services gets no address. With several clusters, the pools of any
 * one may serve it, and the other Services may be elsewhere.
 */
export function simulateAllocations(
  { clusters }: FilePools,
  services: readonly Service[],
): (service: Service) => string | undefined {
  const allocators = clusters.map((pools) => {
    const snapshot = toSnapshot(pools, clusters.length === 1 ? services : [])
    const allocator = rebuildAllocator(snapshot)
    const results = simulateAllAllocations(allocator, snapshot)
    return (it: Service) => results.get(it.key) ?? simulateAllocation(allocator, snapshot, it)
  })
  const { at, byName, byNamespace } = indexClusters(clusters)
  const allocatorOf = new Map(
    clusters.flatMap((pools, i) => pools.map((it) => [it, allocators[i]])),
  )
  return (service) => {
    const parsed = parseAddressRequest(service)
    const { ips = [], pool = '' } = parsed.ok ? parsed.request : {}
    // With a folder for each tenant, there are thousands of clusters: try the likely ones first.
    const likely = [
      ips.flatMap(at)[0],
      byName.get(pool)?.[0],
      byNamespace.get(service.namespace)?.[0]?.pool,
    ]
    const serves = (allocate?: (typeof allocators)[number]) =>
      Boolean(allocate?.(service).ips.length)
    if (likely.some((it) => it && serves(allocatorOf.get(it))) || allocators.some(serves))
      return undefined
    return allocators[0]?.(service).events
      .map(({ message }) => message)
      .join('; ')
  }
}

const peer = z.object({ kind: z.literal('BGPPeer'), spec: z.object({ peerAddress: z.string() }) })

/** Warns of a router whose address a Service can get. A group without pools gets those of the only cluster. */
export function checkPeerAddresses(
  group: readonly WrittenObject[],
  { clusters }: FilePools,
): FileFinding[] {
  const { at } =
    group.some(isPool) || clusters.length > 1
      ? indexPools(group.filter(isPool))
      : indexClusters(clusters)
  return group.flatMap((written) => {
    const address = peer.safeParse(written.object).data?.spec.peerAddress ?? ''
    const ip = parseIp(address)
    const pool = ip && at(ip).find((it) => isResolved(it, 'spec') && assigns(it, ip))
    if (!pool) return []
    const message = `expected an address outside the pools, got ${address} of ${idOf(pool.object)}: remove it from the pool, or a Service can get the address of the router`
    return toFindings('warning', written, [{ path: 'spec.peerAddress', message }])
  })
}

/** Returns true if a Service can get this address of the pool without a request. */
function assigns(written: WrittenObject, ip: Ip): boolean {
  const pool = poolOf(written)
  if (!pool?.autoAssign) return false
  const reserved = toSnapshot([written], []).poolOptions.get(pool.name)?.options.reserved
  return !reserved?.some((it) => rangeContains(it, ip))
}
