/** Random steps in the life of Services and pools, for the model test of the allocator. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type { Labels } from '../../src/core/config/label-selector.ts'
import type { Pool, Service } from '../../src/core/config/model.ts'
import { parseConfig } from '../../src/core/config/parse/config.ts'
import { ip } from './services.ts'

const KEYS = ['d/a', 'd/b', 'd/c', 'e/a', 'e/b', 'e/c']

/** Small pools fill up. Overlapping pools never exist at the same time. */
const POOLS = {
  one: { addresses: ['10.0.0.0/31'] },
  uno: { addresses: ['10.0.0.0/31'] },
  two: { addresses: ['10.0.1.0-10.0.1.2', 'fd00::-fd00::2'] },
  less: { addresses: ['10.0.1.0', 'fd00::1'].map((text) => `${text}-${text}`) },
  six: { addresses: ['fd00:6::/127'] },
  buggy: {
    addresses: ['10.0.2.254-10.0.3.1', 'fd00:2::/127'],
    avoidBuggyIPs: true,
    serviceAllocation: { priority: 5, namespaces: ['e'] },
  },
  chosen: {
    addresses: ['10.0.4.8/30', 'fd00:4::/127'],
    serviceAllocation: {
      priority: 1,
      namespaceSelectors: [{ matchLabels: { team: 'y' } }],
      serviceSelectors: [{ matchLabels: { tier: 'x' } }],
    },
  },
  manual: { addresses: ['10.0.5.0/31', 'fd00:5::/127'], autoAssign: false },
} as const
export type Name = keyof typeof POOLS
/** Pools with `share-within-namespace`. */
export const SEPARATED: readonly string[] = ['uno', 'less', 'manual']
export const RESERVED = '10.0.4.9,fd00:4::,10.0.1.0'

export type Step =
  | { readonly kind: 'service'; readonly key: string; readonly spec: Partial<Service> }
  /** Changes only what affects sharing. */
  | { readonly kind: 'tweak'; readonly key: string; readonly spec: Partial<Service> }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'pools'; readonly names: readonly Name[]; readonly retain: boolean }
  | { readonly kind: 'namespace'; readonly labels: Labels }
  /** Addresses that nodes and other objects of the cluster use. */
  | {
      readonly kind: 'uses'
      readonly nodes: readonly string[]
      readonly externalIps: readonly string[]
      readonly others: readonly string[]
    }
  | { readonly kind: 'time' }
  | { readonly kind: 'restart' }

export const FOUR = ip('10.96.0.7')
const SIX = ip('fd00:96::7')
const families = fc.constantFrom<Partial<Service>>(
  { clusterIPs: [FOUR], ipFamilies: [4] },
  { clusterIPs: [SIX], ipFamilies: [6] },
  { clusterIPs: [FOUR, SIX], ipFamilies: [4, 6], ipFamilyPolicy: 'PreferDualStack' },
  { clusterIPs: [SIX, FOUR], ipFamilies: [6, 4], ipFamilyPolicy: 'PreferDualStack' },
  { clusterIPs: [FOUR, SIX], ipFamilies: [4, 6], ipFamilyPolicy: 'RequireDualStack' },
  { clusterIPs: [FOUR], ipFamilies: [4], ipFamilyPolicy: 'PreferDualStack' },
  { clusterIPs: [FOUR], ipFamilies: [4], ipFamilyPolicy: 'RequireDualStack' },
  { clusterIPs: [FOUR], ipFamilies: [4], type: 'ClusterIP' },
)
const annotated = (annotations: Labels): Partial<Service> => ({ annotations })
const shared = { 'metallb.io/allow-shared-ip': 'k' }
const requests = fc.constantFrom<Partial<Service>>(
  {},
  {},
  { labels: { tier: 'x' } },
  { loadBalancerIP: '10.0.1.0' },
  annotated({ 'metallb.io/loadBalancerIPs': '10.0.4.9' }),
  annotated({ 'metallb.universe.tf/loadBalancerIPs': 'fd00::1,10.0.1.0' }),
  annotated({ 'metallb.io/address-pool': 'two' }),
  annotated({ 'metallb.io/address-pool': 'manual' }),
  annotated(shared),
  annotated({ 'metallb.io/allow-shared-ip': 'other' }),
  { ...annotated(shared), externalTrafficPolicy: 'Local', selector: { app: 'x' } },
  { ...annotated(shared), loadBalancerIP: '10.0.0.1' },
)
const ports = fc.constantFrom(80, 443).map((port) => ({ ports: [{ protocol: 'TCP', port }] }))
export const keys = fc.constantFrom(...KEYS)

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.tuple(keys, families, requests, ports).map(([key, ...parts]) => ({
      kind: 'service' as const,
      key,
      spec: Object.assign({}, ...parts),
    })),
  },
  {
    weight: 3,
    arbitrary: fc
      .tuple(keys, fc.oneof(ports, fc.constantFrom(annotated({}), annotated(shared))))
      .map(([key, spec]) => ({ kind: 'tweak' as const, key, spec })),
  },
  { weight: 4, arbitrary: keys.map((key) => ({ kind: 'delete' as const, key })) },
  {
    weight: 2,
    arbitrary: fc
      .tuple(
        fc.constantFrom<Name>('one', 'uno'),
        fc.constantFrom<Name>('two', 'less'),
        fc.subarray<Name>(['six', 'buggy', 'chosen', 'manual']),
        fc.integer({ min: 0, max: 2 }),
        fc.boolean(),
      )
      .map(([one, two, others, drop, retain]) => ({
        kind: 'pools' as const,
        names: [one, two, ...others].slice(drop),
        retain,
      })),
  },
  {
    weight: 1,
    arbitrary: fc
      .constantFrom<Labels>({}, { team: 'y' })
      .map((labels) => ({ kind: 'namespace' as const, labels })),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(
        fc.subarray(['10.0.0.0', '10.0.1.1', 'fd00::1', '10.0.2.255', '10.0.4.9']),
        fc.subarray(['10.0.0.0', '10.0.1.0', '10.0.1.2', 'fd00::']),
        fc.subarray(['10.0.0.1', 'fd00::2', '10.9.9.9']),
      )
      .map(([nodes, externalIps, others]) => ({
        kind: 'uses' as const,
        nodes,
        externalIps,
        others,
      })),
  },
  { weight: 2, arbitrary: fc.constant({ kind: 'time' as const }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'restart' as const }) },
)

/** Long histories, so that pools fill up and retained addresses expire. */
export const history = (maxLength: number) => fc.array(step, { maxLength, size: 'max' })

/** Histories of Services that share few addresses, which are often retained. */
export const sharingHistory = fc.array(
  fc.oneof(
    fc
      .tuple(keys, ports, fc.constantFrom('Cluster', 'Local'))
      .map(([key, { ports }, externalTrafficPolicy]) => ({
        kind: 'service' as const,
        key,
        spec: { ...annotated(shared), ports, externalTrafficPolicy, selector: { app: 'x' } },
      })),
    keys.map((key) => ({ kind: 'delete' as const, key })),
    fc
      .constantFrom<Name>('one', 'uno')
      .map((name) => ({ kind: 'pools' as const, names: [name], retain: true })),
    fc.constant({ kind: 'restart' as const }),
  ),
  { maxLength: 30, size: 'max' },
)

export function poolsOf(names: readonly Name[]): ReadonlyMap<string, Pool> {
  const objects = names.map((name) => ({ metadata: { name }, spec: POOLS[name] }))
  const parsed = parseConfig({ pools: objects, l2Advertisements: [] })
  assert.ok(parsed.ok, JSON.stringify(parsed))
  return parsed.config.pools
}
