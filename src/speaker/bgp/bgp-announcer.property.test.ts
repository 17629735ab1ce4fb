/** After each change, a running speaker has the same routes, explanations and forwarded addresses as one that evaluates everything. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { followChanges, namespace, setUp } from '../../../test/fakes/bgp-announcer.ts'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { write } from '../../../test/simulation/product/world/api-writes.ts'
import { STABLE_MS } from '../../core/bgp/endpoint-counts.ts'
import { EXCLUDE_LABEL } from '../../core/election/candidates/eligibility.ts'
import type { Resource } from '../../ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  ENDPOINT_SLICES,
  IP_ADDRESS_POOLS,
  NODES,
  SERVICES,
} from '../../ports/resources.ts'
import { BgpForwarding } from '../data-path/bgp-forwarding.ts'
import type { PeerNodes } from '../data-path/peer-nodes.ts'
import { BgpAnnouncer } from './bgp-announcer.ts'

type World = Awaited<ReturnType<typeof setUp>>

const NODE_NAMES = ['w1', 'w2', 'w3']
const SERVICE_NAMES = ['web', 'api', 'dns']
const KEYS = SERVICE_NAMES.map((name) => `default/${name}`)
const SINCE = '2026-01-01T00:00:00Z'

const zone = fc.constantFrom({ zone: 'a' }, { zone: 'b' })
const selectors = fc.oneof(fc.constant([]), fc.tuple(fc.record({ matchLabels: zone })))
const rarely = <T, U>(usual: T, rare: U) => fc.constantFrom<(T | U)[]>(usual, usual, usual, rare)

/** No `patch`: deletes the object. */
interface ObjectChange {
  readonly kind: Resource
  readonly ref: { readonly namespace?: string; readonly name: string }
  readonly patch: object | undefined
}

const changeOf = (kind: Resource, inNamespace: string, name: string, patch: fc.Arbitrary<object>) =>
  fc.record<ObjectChange>({
    kind: fc.constant(kind),
    ref: fc.constant({ ...(inNamespace && { namespace: inNamespace }), name }),
    patch: name === 'w1' ? patch : fc.option(patch, { nil: undefined, freq: 8 }),
  })

const node = fc
  .tuple(zone, rarely(null, ''), fc.constantFrom('1', '2'), rarely('False', 'True'))
  .map(([own, exclude, other, status]) => ({
    metadata: { labels: { ...own, [EXCLUDE_LABEL]: exclude, other } },
    status: { conditions: [{ type: 'NetworkUnavailable', status }] },
  }))
const pool = (i: number) =>
  zone.map((labels) => ({ metadata: { labels }, spec: { addresses: [`10.0.${i}.0/24`] } }))
const peer = (i: number) =>
  fc
    .tuple(selectors, rarely(null, 'red'), fc.subarray(NODE_NAMES))
    .map(([nodeSelectors, vrf, down]) => ({
      spec: { myASN: 1, peerASN: 2, peerAddress: `10.9.0.${i + 1}`, nodeSelectors, vrf },
      status: {
        nodes: 3,
        establishedNodes: 3 - down.length,
        failingNodes: down.map((name) => ({ node: name, since: SINCE, error: `lost ${name}` })),
      },
    }))
/** Always valid: a running speaker would keep the previous version of any other. */
const advertisement = fc
  .tuple(
    fc.record({
      ipAddressPools: fc.subarray(['a', 'b']),
      ipAddressPoolSelectors: selectors,
      nodeSelectors: selectors,
      peers: rarely([], ['q']),
      communities: fc.subarray(['1:2']),
    }),
    selectors,
    fc.boolean(),
  )
  .map(([spec, serviceSelectors, isSpecial]) => ({
    spec: {
      ...spec,
      serviceSelectors,
      aggregationLength: isSpecial && serviceSelectors.length === 0 ? 24 : 32,
      localPref: isSpecial && serviceSelectors.length > 0 ? 7 : 0,
    },
  }))
const service = (i: number) =>
  fc
    .tuple(zone, fc.constantFrom('Local', 'Local', 'Cluster'), fc.nat(1), rarely(i + 1, 1))
    .map(([labels, externalTrafficPolicy, third, fourth]) => ({
      metadata: { labels },
      spec: { type: 'LoadBalancer', clusterIP: '10.96.0.1', externalTrafficPolicy },
      status: { loadBalancer: { ingress: [{ ip: `10.0.${third}.${fourth}` }] } },
    }))
const slice = (name: string) =>
  fc.tuple(fc.subarray(NODE_NAMES), fc.boolean()).map(([nodes, isEnding]) => ({
    metadata: { labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    endpoints: nodes.map((nodeName) => {
      const terminating = isEnding && nodeName === 'w1'
      return { nodeName, conditions: { ready: !terminating, serving: true, terminating } }
    }),
  }))

const objectChanges = [
  ...NODE_NAMES.map((name) => changeOf(NODES, '', name, node)),
  ...['a', 'b'].map((name, i) => changeOf(IP_ADDRESS_POOLS, namespace, name, pool(i))),
  ...['p', 'q'].map((name, i) => changeOf(BGP_PEERS, namespace, name, peer(i))),
  ...['x', 'y'].map((name) => changeOf(BGP_ADVERTISEMENTS, namespace, name, advertisement)),
  ...SERVICE_NAMES.flatMap((name, i) => [
    changeOf(SERVICES, 'default', name, service(i)),
    changeOf(ENDPOINT_SLICES, 'default', name, slice(name)),
  ]),
]
const change = fc.oneof(
  ...objectChanges,
  // Changes of only one kind show a missing dependency best.
  ...['w1', 'w2', 'w3'].map((name) =>
    changeOf(
      NODES,
      '',
      name,
      zone.map((labels) => ({ metadata: { labels } })),
    ),
  ),
  fc.record({ speakers: fc.subarray(NODE_NAMES) }),
  fc.record({ problems: fc.subarray(NODE_NAMES) }),
  fc.record({ isCutOff: fc.boolean() }),
)

const createForwarding = ({ clock, table }: World) =>
  new BgpForwarding({
    clock,
    table,
    self: 'w1',
    peers: {} as PeerNodes,
    readFile: () => '',
    isOn: () => true,
    onChange: () => undefined,
    onPrepared: () => undefined,
  })

function listForwarded(forwarding: BgpForwarding): string[] {
  const steps = forwarding.findAddresses()
  for (;;) {
    const step = steps.next()
    if (step.done) return [...step.value].sort()
  }
}

async function settle({ clock }: World): Promise<void> {
  for (const ms of [STABLE_MS, STABLE_MS]) {
    await flushPromises()
    await clock.advance(ms)
  }
}

/** Starts a second announcer on the same objects. */
async function evaluateAll(world: World, setFacts: (announcer: BgpAnnouncer) => void) {
  const { cluster, clock, table } = world
  const stop = new AbortController()
  const last: Pick<World['last'], 'routes' | 'announced'> = {}
  const forwarding = createForwarding(world)
  const ignore = () => undefined
  const announcer = new BgpAnnouncer(
    { cluster, clock, log: new MemoryLog(), signal: stop.signal },
    {
      namespace,
      self: 'w1',
      ignoreExcludeLabel: false,
      readsPasswords: true,
      startDelayMs: 0,
      table,
    },
    {
      ...followChanges(last),
      config: (config) => forwarding.setConfig(config),
      peers: ignore,
      statuses: ignore,
      configProblems: ignore,
      updated: ignore,
    },
  )
  setFacts(announcer)
  await settle(world)
  stop.abort()
  return describe(last, announcer, forwarding)
}

const describe = (
  { routes, announced }: World['last'],
  announcer: BgpAnnouncer,
  forwarding: BgpForwarding,
) => ({
  routes,
  announced,
  explanations: KEYS.map((key) => announcer.explainUnannounced(key)),
  forwarded: listForwarded(forwarding),
})

test('speaker/bgp-announcer: evaluating only the affected Services gives the same as evaluating all', async () => {
  const bursts = fc.array(fc.array(change, { minLength: 1, maxLength: 2 }), {
    minLength: 25,
    maxLength: 25,
  })
  await fc.assert(
    fc.property(fc.tuple(...objectChanges), bursts, async (first, later) => {
      const world = await setUp()
      const forwarding = createForwarding(world)
      world.followers.push(forwarding)
      forwarding.setConfig(world.last.config ?? assert.fail())
      const facts = { speakers: NODE_NAMES, problems: [] as string[], isCutOff: false }
      const setFacts = (announcer: BgpAnnouncer) => {
        announcer.setSpeakers(new Set(facts.speakers))
        announcer.setProblems(new Map(facts.problems.map((name) => [name, 'removal'])))
      }
      for (const key of KEYS) world.explanations.set(key, world.announcer.explainUnannounced(key))
      for (const burst of [first, ...later]) {
        for (const it of burst) {
          if ('kind' in it) await write(world.cluster, it.kind, it.ref, it.patch)
          else Object.assign(facts, it)
          if ('isCutOff' in it) world.announcer.setCutOff(it.isCutOff)
        }
        setFacts(world.announcer)
        await settle(world)
        const actual = describe(world.last, world.announcer, forwarding)
        assert.deepEqual([...world.explanations.values()], actual.explanations)
        assert.deepEqual(
          actual,
          await evaluateAll(world, (it) => {
            setFacts(it)
            it.setCutOff(facts.isCutOff)
          }),
        )
      }
    }),
    { numRuns: 60, endOnFailure: true },
  )
})

test('speaker/bgp-announcer: a label, a session or another tenant evaluates no other Service', async (t) => {
  const it = await setUp()
  await it.addPeer('p')
  await it.addAdvertisement('ad', { ipAddressPools: ['a'] })
  await settle(it)
  const find = t.mock.method(it.table, 'find')
  await it.patch(NODES, 'w1', { metadata: { labels: { other: 'x' } } })
  await it.patch(NODES, 'w2', { metadata: { labels: { other: 'x' } } })
  await it.setPeerStatus({ nodes: 2, establishedNodes: 1 })
  await it.create(IP_ADDRESS_POOLS, 'b', { addresses: ['10.0.1.0/24'] })
  await it.addAdvertisement('other', { ipAddressPools: ['b'] })
  await it.addService('api', '10.0.1.1')
  await settle(it)
  assert.deepEqual(it.routes(), { p: ['10.0.0.1', '10.0.1.1'] })
  assert.deepEqual([...new Set(find.mock.calls.map((call) => call.arguments[0]))], ['default/api'])
})
