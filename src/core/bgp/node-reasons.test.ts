/** Compares the evaluations that Services share with one for each Service and node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseService } from '../config/kubernetes-objects.ts'
import type { Node } from '../config/model.ts'
import { parseBgp } from '../config/parse/bgp.ts'
import { parseConfig } from '../config/parse/config.ts'
import { EXCLUDE_LABEL } from '../election/candidates/eligibility.ts'
import { findNodeReason, findNodeReasons, groupByReason, shareEvaluations } from './node-reasons.ts'
import type { UnannouncedInput } from './node-reasons.ts'
import { explainUnannounced } from './unannounced-service.ts'

const NODES = ['w3', 'w1', 'w4', 'w2']
const labels = fc.constantFrom({ a: 'x' }, { a: 'y' })
const selectors = fc.oneof(fc.constant([]), fc.tuple(fc.record({ matchLabels: labels })))
const rarely = <T, U>(usual: T, rare: U) => fc.constantFrom<(T | U)[]>(usual, usual, usual, rare)
const named = (specs: readonly object[]) =>
  specs.map((spec, i) => ({ metadata: { name: `o${i}` }, spec }))

const parsed = parseConfig({
  pools: named([0, 1].map((i) => ({ addresses: [`10.0.${i}.0/${24 + i}`, `fd0${i}::/64`] }))),
  l2Advertisements: [],
})
const config = parsed.ok ? parsed.config : assert.fail()

const node = fc.record({
  labels: fc.oneof(labels, labels, fc.constant({ [EXCLUDE_LABEL]: '' })),
  networkUnavailable: rarely(false, true),
  hasProblem: rarely(false, true),
})
const peer = fc.record({ nodeSelectors: selectors, dualStackAddressFamily: fc.boolean() })
const advertisement = fc.record({
  ipAddressPools: fc.subarray(['o0', 'o1']),
  nodeSelectors: selectors,
  serviceSelectors: selectors,
  peers: rarely([], ['o1']),
  localPref: rarely(0, 5),
  asPathPrepend: rarely(undefined, 2),
  aggregationLength: rarely(32, 24),
})
const endpoint = fc.record({
  nodeName: fc.constantFrom(...NODES, 'gone'),
  family: rarely(4 as const, 6 as const),
  ready: fc.boolean(),
  serving: rarely(true, false),
  terminating: rarely(false, true),
})
const service = fc.record({
  labels,
  ips: fc.shuffledSubarray(['10.0.0.1', '10.0.1.1', 'fd00::1', '10.9.9.9'], { maxLength: 2 }),
  policy: fc.constantFrom('Cluster', 'Local'),
  endpoints: fc.array(endpoint, { maxLength: 3 }),
})

type Drawn<T> = T extends fc.Arbitrary<infer U> ? U : never

const toInput = ({ labels, ips, policy, endpoints }: Drawn<typeof service>) => ({
  endpoints,
  service:
    parseService({
      metadata: { name: 'web', namespace: 'default', labels },
      spec: { type: 'LoadBalancer', externalTrafficPolicy: policy },
      status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } },
    }) ?? assert.fail(),
})

function parse(peers: readonly object[], advertisements: readonly object[]) {
  const bgpPeers = named(
    peers.map((it, i) => ({ ...it, myASN: 1, peerASN: 2, peerAddress: `10.8.0.${i + 1}` })),
  )
  const objects = { bgpPeers, bgpAdvertisements: named(advertisements) }
  const bgp = parseBgp(objects, [...config.pools.values()], [])
  return { config, allPeers: bgp.peers, allAdvertisements: bgp.advertisements }
}

test('bgp/node-reasons: a Service gets the same reasons from a shared evaluation as from its own', async () => {
  const cluster = fc.record({
    nodes: fc.tuple(node, node, node, node),
    speakers: fc.subarray(NODES, { minLength: 3 }),
    down: fc.subarray(NODES),
    peers: fc.array(peer, { minLength: 1, maxLength: 2 }),
    advertisements: fc.array(advertisement, { minLength: 1, maxLength: 4 }),
  })
  await fc.assert(
    fc.property(cluster, fc.array(service, { minLength: 30, maxLength: 30 }), (drawn, services) => {
      const nodes = drawn.nodes.map(({ hasProblem, ...rest }, i): Node => {
        const name = NODES[i] ?? ''
        return { ...rest, name, addresses: [], ...(hasProblem && { problem: 'removal' }) }
      })
      const common = {
        ...parse(drawn.peers, drawn.advertisements),
        nodes: new Map(nodes.map((it) => [it.name, it])),
        speakers: new Set(drawn.speakers),
        sessionOf: (name: string) => ({ established: !drawn.down.includes(name) }),
        ignoreExcludeLabel: false,
      }
      const shared = shareEvaluations()
      for (const it of services) {
        const alone: UnannouncedInput = { ...common, ...toInput(it) }
        const input = { ...alone, shared }
        const reasons = new Map(nodes.map((node) => [node.name, findNodeReason(alone, node)]))
        assert.deepEqual(NODES.map(findNodeReasons(input)), [...reasons.values()])
        const groups = Map.groupBy(drawn.speakers, (name) => reasons.get(name))
        const found = groupByReason(input)
        assert.deepEqual(
          found && [...found.nodesByReason],
          groups.has(undefined) ? undefined : [...groups],
        )
        assert.deepEqual(
          [...new Set(found?.sessions.map((session) => session.node))],
          (found && groups.get('noSession')) ?? [],
        )
        assert.deepEqual(explainUnannounced(input), explainUnannounced(alone))
      }
    }),
    { numRuns: 300 },
  )
})

test('bgp/node-reasons: Services without a session ask for each session once, and name a few', () => {
  const names = Array.from({ length: 50 }, (_, i) => `w${i}`)
  const peers = names.map((name) => ({ nodeSelectors: [{ matchLabels: { name } }] }))
  let asked = 0
  const common = {
    ...parse(peers, [{ ipAddressPools: ['o0'] }, { ipAddressPools: ['o1'] }]),
    nodes: new Map(
      names.map((name) => [
        name,
        { name, labels: { name }, addresses: [], networkUnavailable: false },
      ]),
    ),
    speakers: undefined,
    sessionOf: () => (asked++, { established: false, error: 'refused' }),
    ignoreExcludeLabel: false,
    shared: shareEvaluations(),
  }
  const endpoints = [
    { nodeName: 'gone', family: 4 as const, ready: true, serving: true, terminating: false },
  ]
  for (const ip of ['10.0.0.1', '10.0.0.2', '10.0.1.1']) {
    const own = toInput({ labels: { a: 'x' }, ips: [ip], policy: 'Cluster', endpoints })
    const result = explainUnannounced({ ...common, ...own })
    assert.equal(result.state, 'unannounced')
    assert.match(result.message, /(?:; BGPPeer o\d: refused){5}; 45 more$/)
  }
  assert.equal(asked, names.length)
})
