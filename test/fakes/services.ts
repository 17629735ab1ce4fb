/** Services and pools for tests of the allocator. */
import assert from 'node:assert/strict'
import type { Labels } from '../../src/core/config/label-selector.ts'
import type { Endpoint, Pool, Service } from '../../src/core/config/model.ts'
import { parseConfig } from '../../src/core/config/parse/config.ts'
import { parseIp, parseIps } from '../../src/core/net/ip.ts'
import type { Ip } from '../../src/core/net/ip.ts'
import { Allocator } from '../../src/core/ipam/allocator.ts'
import { converge } from '../../src/core/ipam/decision/converge.ts'
import type { ConvergeResult } from '../../src/core/ipam/decision/converge.ts'

export const ip = (text: string): Ip => {
  const parsed = parseIp(text)
  assert.ok(parsed, text)
  return parsed
}

/** Lets Services of a pool have as many addresses as they request. */
export const ANY_COUNT = { 'bellwether.io/max-address-count': '16' } as const

/** Parses `{ name: [addresses, spec?] }`. `labels`: by name of the pool. */
export function pools(
  specs: Readonly<Record<string, readonly [readonly string[], object?]>>,
  labels: Readonly<Record<string, Labels>> = {},
): ReadonlyMap<string, Pool> {
  const objects = Object.entries(specs).map(([name, [addresses, spec]]) => ({
    metadata: { name, labels: labels[name], annotations: ANY_COUNT },
    spec: { addresses, ...spec },
  }))
  const parsed = parseConfig({ pools: objects, l2Advertisements: [] })
  assert.ok(parsed.ok, JSON.stringify(parsed))
  return parsed.config.pools
}

export const service = (name: string, over: Partial<Service> = {}): Service => ({
  key: `default/${name}`,
  namespace: 'default',
  name,
  labels: {},
  annotations: {},
  type: 'LoadBalancer',
  clusterIPs: [ip('10.96.0.7')],
  externalIPs: [],
  ipFamilies: [4],
  ipFamilyPolicy: 'SingleStack',
  externalTrafficPolicy: 'Cluster',
  selector: {},
  ports: [{ protocol: 'TCP', port: 80 }],
  ...withAddresses(over.ingress ?? []),
  ...over,
})

/** Fields of a Service that has these addresses in its status. */
export const withAddresses = (ingress: readonly string[]) => ({ ingress, ips: parseIps(ingress) })

export const DUAL = { clusterIPs: [ip('10.96.0.7'), ip('fd00:96::7')], ipFamilies: [4, 6] } as const
/** A ready endpoint of each family. */
export const PODS = DUAL.ipFamilies.map((family): Endpoint => ({
  nodeName: 'w2',
  family,
  ready: true,
  serving: true,
  terminating: false,
}))
export const preferDualStack = { ...DUAL, ipFamilyPolicy: 'PreferDualStack' } as const
export const requireDualStack = { ...DUAL, ipFamilyPolicy: 'RequireDualStack' } as const
export const requestPool = (pool: string) => ({ annotations: { 'metallb.io/address-pool': pool } })
export const requestIps = (ips: string) => ({ annotations: { 'metallb.io/loadBalancerIPs': ips } })
export const sharing = (key: string, port: number) => ({
  annotations: { 'metallb.io/allow-shared-ip': key },
  ports: [{ protocol: 'TCP', port }],
})

export function createAllocator(...specs: Parameters<typeof pools>) {
  const namespaces = new Map<string, Labels>()
  const allocator = new Allocator(namespaces)
  allocator.setPools(pools(...specs))
  /** `now`: ms since 1970. */
  const run = (it: Service, labels = {}, now = 0): ConvergeResult & { freed: boolean } => {
    allocator.pools.takeFreed()
    namespaces.set(it.namespace, labels)
    return { ...converge(allocator, it, now), freed: allocator.pools.takeFreed() !== undefined }
  }
  return { allocator, run }
}

/** Sets how long pools retain the addresses of deleted Services, in ms. */
export const retain = (
  allocator: Allocator,
  retainMs: Readonly<Record<string, number>>,
  all: ReadonlyMap<string, Pool> = allocator.pools.byName,
): unknown =>
  allocator.setPools(
    all,
    new Map(Object.entries(retainMs).map(([name, ms]) => [name, { retainMs: ms }])),
  )

export const onePool = { p: [['10.0.0.0/30']] } as const
export const twoPools = { b: [['10.0.2.0/24']], a: [['10.0.1.0/24']] } as const
export const dualStackPool = { p: [['10.0.0.0/30', 'fd00::/126']] } as const
