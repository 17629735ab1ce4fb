/** Addresses that several pools contain, as while a pool is renamed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { service } from '../../../../test/fakes/services.ts'
import { findNodeReasons, findRoutesOfNode, shareEvaluations } from '../../bgp/node-reasons.ts'
import type { Endpoint, Node } from '../../config/model.ts'
import { parseBgp } from '../../config/parse/bgp.ts'
import { parseConfig } from '../../config/parse/config.ts'
import { findCandidates } from './eligibility.ts'

const named = (name: string, spec: object) => ({ metadata: { name }, spec })
const advertise = (pool: string, spec: object = {}) =>
  named(pool, { ipAddressPools: [pool], ...spec })
const on = (name: string) => ({ nodeSelectors: [{ matchLabels: { name } }] })
const [COMMON, ONLY_OLD] = ['10.0.0.1', '10.0.0.200']
const pools = [
  named('new', { addresses: ['10.0.0.0/25'] }),
  named('old', { addresses: ['10.0.0.0/24'] }),
]
const nodes: readonly Node[] = ['w1', 'w2'].map((name) => {
  return { name, labels: { name }, addresses: [], networkUnavailable: false }
})
const endpoints: readonly Endpoint[] = [
  { family: 4, ready: true, serving: true, terminating: false },
]
const bgpPeers = [named('router', { myASN: 1, peerASN: 2, peerAddress: '10.9.0.1' })]
const serviceWith = (ingress: readonly string[]) =>
  service('web', { ingress, annotations: { 'metallb.io/ip-allocated-from-pool': 'old' } })

function prepare(
  l2Advertisements: readonly object[],
  bgpAdvertisements: readonly object[],
  ips = [COMMON],
) {
  const parsed = parseConfig({ pools, l2Advertisements })
  assert.ok(parsed.ok)
  const { config } = parsed
  const bgp = parseBgp({ bgpPeers, bgpAdvertisements }, [...config.pools.values()], [])
  return {
    service: serviceWith(ips),
    endpoints,
    config,
    allAdvertisements: bgp.advertisements,
    allPeers: bgp.peers,
    speakers: undefined,
    nodes: new Map(nodes.map((it) => [it.name, it])),
    ignoreExcludeLabel: false,
  }
}

type Input = ReturnType<typeof prepare>

const listCandidates = (input: Input): string[] =>
  findCandidates({ ...input, nodes, self: 'w1' }).candidates.flatMap(({ ip, nodes }) =>
    [...nodes].map((node) => `${ip} ${node}`),
  )
const listRoutes = (input: Input): string[] =>
  nodes.flatMap((node) => findRoutesOfNode(input, node).ips.map((ip) => `${ip} ${node.name}`))

for (const [protocol, list] of [
  ['layer 2', (ads: object[], ips?: string[]) => listCandidates(prepare(ads, [], ips))],
  ['BGP', (ads: object[], ips?: string[]) => listRoutes(prepare([], ads, ips))],
] as const) {
  test(`election/overlapping-pools: by ${protocol}, an advertisement of either pool announces the address`, () => {
    for (const pool of ['old', 'new'])
      assert.deepEqual(list([advertise(pool, on('w1'))]), [`${COMMON} w1`])
    assert.deepEqual(list([]), [])
  })

  // Speakers of the last release know only this pool, and must elect alike.
  test(`election/overlapping-pools: by ${protocol}, the recorded pool decides alone if it has an advertisement`, () => {
    assert.deepEqual(list([advertise('new', on('w1')), advertise('old', on('w2'))]), [
      `${COMMON} w2`,
    ])
  })

  test(`election/overlapping-pools: by ${protocol}, a pool announces only the addresses that it contains`, () => {
    for (const ips of [
      [COMMON, ONLY_OLD],
      [ONLY_OLD, COMMON],
    ]) {
      assert.deepEqual(list([advertise('new', on('w1'))], ips), [`${COMMON} w1`])
    }
  })
}

test('election/overlapping-pools: each protocol can follow another pool', () => {
  for (const [l2, bgp] of [
    ['old', 'new'],
    ['new', 'old'],
  ] as const) {
    const input = prepare([advertise(l2, on('w1'))], [advertise(bgp, on('w2'))])
    assert.deepEqual(
      [listCandidates(input), listRoutes(input)],
      [[`${COMMON} w1`], [`${COMMON} w2`]],
    )
  }
})

test('election/overlapping-pools: a Service outside of the overlap shares no evaluation with one inside', () => {
  const input = { ...prepare([], [advertise('new')]), shared: shareEvaluations() }
  const reasons = [COMMON, ONLY_OLD].map((ip) =>
    findNodeReasons({ ...input, service: serviceWith([ip]) })('w1'),
  )
  assert.deepEqual(reasons, [undefined, 'notOwner'])
})
