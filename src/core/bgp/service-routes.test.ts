/** Which routes a node advertises for a Service, and MetalLB's reasons in its order. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { service } from '../../../test/fakes/services.ts'
import type { Endpoint, Node, Service } from '../config/model.ts'
import { parseBgp } from '../config/parse/bgp.ts'
import { parseConfig } from '../config/parse/config.ts'
import { EXCLUDE_LABEL } from '../election/candidates/eligibility.ts'
import { formatIp } from '../net/ip.ts'
import { findServiceRoutes } from './service-routes.ts'
import type { ServiceRoutesInput } from './service-routes.ts'

const named = (name: string, spec: object = {}) => ({ metadata: { name }, spec })
const parsed = parseConfig({
  pools: [
    named('a', { addresses: ['10.0.0.0/24', 'fd00::/64'] }),
    named('b', { addresses: ['10.1.0.0/24'] }),
  ],
  l2Advertisements: [],
})
assert.ok(parsed.ok)
const { config } = parsed

const advertisements = (...specs: object[]) =>
  parseBgp(
    { bgpAdvertisements: specs.map((spec, index) => named(`ad${index}`, spec)) },
    [...config.pools.values()],
    [],
  ).advertisements

/** `rack`: label of the nodes that the peer selects. */
const peers = (...list: readonly { name: string; rack?: string }[]) =>
  parseBgp(
    {
      bgpPeers: list.map(({ name, rack }, index) =>
        named(name, {
          myASN: 1,
          peerASN: 2,
          peerAddress: `10.9.0.${index + 1}`,
          ...(rack !== undefined && { nodeSelectors: [{ matchLabels: { rack } }] }),
        }),
      ),
    },
    [],
    [],
  ).peers

const node = (name: string, over: Partial<Node> = {}): readonly [string, Node] => [
  name,
  { name, labels: {}, addresses: [], networkUnavailable: false, ...over },
]

const endpoint = (nodeName: string, over: Partial<Endpoint> = {}): Endpoint => ({
  nodeName,
  family: 4,
  ready: true,
  serving: true,
  terminating: false,
  ...over,
})
const TERMINATING = { ready: false, terminating: true }

const web = (over: Partial<Service> = {}) => service('web', { ingress: ['10.0.0.1'], ...over })
const local = web({ externalTrafficPolicy: 'Local' })

/** Returns the routes as `prefix/length localPref +asPathPrepend peers`, with `!` before those excepted, or the reason. */
function routes(over: Partial<ServiceRoutesInput> = {}): readonly string[] | string {
  const result = findServiceRoutes({
    service: web(),
    endpoints: [endpoint('w1')],
    config,
    advertisements: advertisements({}),
    allAdvertisements: over.advertisements ?? advertisements({}),
    allPeers: peers({ name: 'p' }),
    speakers: new Set(['w1', 'w2']),
    nodes: new Map([node('w1'), node('w2')]),
    self: 'w1',
    ignoreExcludeLabel: false,
    ...over,
  })
  return (
    result.reason ??
    result.routes.map(({ route, peers, except = [] }) => {
      const prefix = `${formatIp(route.prefix)}/${route.length}`
      const prepend = route.asPathPrepend === undefined ? [] : [`+${route.asPathPrepend}`]
      return [
        prefix,
        route.localPref,
        ...prepend,
        ...peers,
        ...except.map((name) => `!${name}`),
      ].join(' ')
    })
  )
}

const RACKS = new Map([
  node('w1', { labels: { rack: 'a' } }),
  node('w2', { labels: { rack: 'b' } }),
])
const OFFLINE = { networkUnavailable: true }
const excluded = new Map([node('w1', { labels: { [EXCLUDE_LABEL]: '' } }), node('w2')])
const tests: readonly [string, Partial<ServiceRoutesInput>, string | readonly string[]][] = [
  ['one route per address', {}, ['10.0.0.1/32 100']],
  ['not for a ClusterIP Service', { service: web({ type: 'ClusterIP' }) }, 'notLoadBalancer'],
  ['not without an address', { service: web({ ingress: [] }) }, 'noAddress'],
  ['not for an address of no pool', { service: web({ ingress: ['9.9.9.9'] }) }, 'noPool'],
  [
    'not without an advertisement of the pool',
    { advertisements: advertisements({ ipAddressPools: ['b'] }) },
    'notOwner',
  ],
  [
    'not if no advertisement selects the labels',
    { advertisements: advertisements({ serviceSelectors: [{ matchLabels: { app: 'x' } }] }) },
    'noMatchingAdvertisement',
  ],
  [
    'not with two preferences for one peer',
    {
      advertisements: advertisements(
        { localPref: 1, peers: ['p'], serviceSelectors: [{}] },
        { localPref: 2 },
      ),
    },
    'conflictingAdvertisements',
  ],
  [
    'two preferences for one peer if no selector is involved: the first one counts',
    { advertisements: advertisements({ localPref: 1, peers: ['p'] }, { localPref: 2 }) },
    ['10.0.0.1/32 1 p', '10.0.0.1/32 2'],
  ],
  [
    'a longer path for one of two peers',
    { advertisements: advertisements({ peers: ['p'] }, { asPathPrepend: 3, peers: ['q'] }) },
    ['10.0.0.1/32 100 p', '10.0.0.1/32 100 +3 q'],
  ],
  [
    'not with two paths for one peer',
    { advertisements: advertisements({ asPathPrepend: 3, serviceSelectors: [{}] }, {}) },
    'conflictingAdvertisements',
  ],
  [
    'two preferences for two peers',
    {
      advertisements: advertisements(
        { localPref: 1, peers: ['p'] },
        { localPref: 2, peers: ['q'] },
      ),
    },
    ['10.0.0.1/32 1 p', '10.0.0.1/32 2 q'],
  ],
  [
    'an aggregated prefix',
    { advertisements: advertisements({ aggregationLength: 24, localPref: 0 }) },
    ['10.0.0.0/24 100'],
  ],
  [
    'an aggregated prefix, and the address alone while a node without endpoints can announce it',
    { service: local, advertisements: advertisements({ aggregationLength: 24 }) },
    ['10.0.0.0/24 100', '10.0.0.1/32 100'],
  ],
  [
    'only the aggregated prefix of an address that all nodes serve',
    {
      service: local,
      advertisements: advertisements({ aggregationLength: 24 }),
      endpoints: [endpoint('w1'), endpoint('w2')],
    },
    ['10.0.0.0/24 100'],
  ],
  [
    'only the aggregated prefix if the other nodes have no peer',
    {
      service: local,
      advertisements: advertisements({ aggregationLength: 24 }),
      allPeers: peers({ name: 'p', rack: 'a' }),
      nodes: RACKS,
    },
    ['10.0.0.0/24 100'],
  ],
  [
    'the address alone only as another advertisement defines it',
    {
      service: local,
      advertisements: advertisements({ aggregationLength: 24 }, { localPref: 7 }),
    },
    ['10.0.0.0/24 100', '10.0.0.1/32 7'],
  ],
  [
    'the address alone also to peers for which no advertisement defines it',
    {
      service: local,
      advertisements: advertisements({ aggregationLength: 24 }, { localPref: 7, peers: ['q'] }),
    },
    ['10.0.0.0/24 100', '10.0.0.1/32 7 q', '10.0.0.1/32 100 !q'],
  ],
  [
    'the address alone while the speaker of a node without endpoints starts',
    {
      service: local,
      advertisements: advertisements({ aggregationLength: 24 }),
      speakers: new Set(['w1']),
    },
    ['10.0.0.0/24 100', '10.0.0.1/32 100'],
  ],
  [
    'no aggregated prefix for selected Services',
    { advertisements: advertisements({ aggregationLength: 24, serviceSelectors: [{}] }) },
    ['10.0.0.1/32 100'],
  ],
  [
    'a route for each address if the pool is smaller than the prefix',
    { advertisements: advertisements({ aggregationLength: 23 }) },
    ['10.0.0.1/32 100'],
  ],
  [
    'not while the network of the node is unavailable',
    { nodes: new Map([node('w1', OFFLINE), node('w2')]) },
    'nodeNetworkUnavailable',
  ],
  [
    'while the network of all nodes is unavailable',
    { nodes: new Map([node('w1', OFFLINE), node('w2', OFFLINE)]) },
    ['10.0.0.1/32 100'],
  ],
  [
    'while the network is unavailable on all nodes that can announce',
    { nodes: new Map([node('w1', OFFLINE), node('w2')]), speakers: new Set(['w1']) },
    ['10.0.0.1/32 100'],
  ],
  [
    'policy Local: while the network is unavailable on all nodes with an endpoint',
    { service: local, nodes: new Map([node('w1', OFFLINE), node('w2')]) },
    ['10.0.0.1/32 100'],
  ],
  [
    'the address alone while no node has a network, since others can announce the aggregated prefix',
    {
      service: local,
      advertisements: advertisements({ aggregationLength: 24 }),
      nodes: new Map([node('w1', OFFLINE), node('w2', OFFLINE)]),
    },
    ['10.0.0.0/24 100', '10.0.0.1/32 100'],
  ],
  [
    'not while the node cannot serve, but another one can',
    { nodes: new Map([node('w1', { problem: 'kubeProxy' }), node('w2')]) },
    'nodeCannotServe',
  ],
  [
    'while no node can serve well',
    { nodes: new Map([node('w1', { problem: 'kubeProxy' }), node('w2', { problem: 'removal' })]) },
    ['10.0.0.1/32 100'],
  ],
  ['not on a drained node', { nodes: excluded }, 'nodeLabeledExcludeBalancers'],
  [
    'not on a drained node, which matters more than a pool without an advertisement',
    {
      service: web({ ingress: ['10.0.0.1', '10.1.0.1'] }),
      advertisements: advertisements({ ipAddressPools: ['b'] }),
      nodes: excluded,
    },
    'nodeLabeledExcludeBalancers',
  ],
  [
    'on a drained node with --ignore-exclude-lb',
    { nodes: excluded, ignoreExcludeLabel: true },
    ['10.0.0.1/32 100'],
  ],
  ['policy Cluster: for endpoints elsewhere', { endpoints: [endpoint('w2')] }, ['10.0.0.1/32 100']],
  ['policy Cluster: not without endpoints', { endpoints: [] }, 'noEndpoints'],
  [
    'policy Cluster: while the last endpoint terminates but serves',
    { endpoints: [endpoint('w2', TERMINATING)] },
    ['10.0.0.1/32 100'],
  ],
  [
    'policy Local: not for endpoints elsewhere',
    { service: local, endpoints: [endpoint('w2')] },
    'noLocalEndpoints',
  ],
  [
    'policy Local: not while all local endpoints terminate and others are ready',
    { service: local, endpoints: [endpoint('w1', TERMINATING), endpoint('w2')] },
    'noLocalEndpoints',
  ],
  [
    'policy Local: while the last endpoint terminates',
    { service: local, endpoints: [endpoint('w1', TERMINATING)] },
    ['10.0.0.1/32 100'],
  ],
  [
    'policy Local: while the node of the ready endpoint cannot announce',
    {
      service: local,
      endpoints: [endpoint('w1', TERMINATING), endpoint('w2')],
      nodes: new Map([node('w1'), node('w2', OFFLINE)]),
    },
    ['10.0.0.1/32 100'],
  ],
  [
    'policy Local: while the node of the ready endpoint has no session',
    {
      service: local,
      endpoints: [endpoint('w1', TERMINATING), endpoint('w2')],
      speakers: new Set(['w1']),
    },
    ['10.0.0.1/32 100'],
  ],
  [
    'policy Local: while the node of the ready endpoint has sessions with other peers only',
    {
      service: local,
      endpoints: [endpoint('w1', TERMINATING), endpoint('w2')],
      advertisements: advertisements({ peers: ['p'] }),
      allPeers: peers({ name: 'p', rack: 'a' }, { name: 'q', rack: 'b' }),
      nodes: RACKS,
    },
    ['10.0.0.1/32 100 p'],
  ],
  [
    'policy Local: not while another node announces by its own advertisement',
    {
      service: local,
      endpoints: [endpoint('w1', TERMINATING), endpoint('w2')],
      advertisements: advertisements({ nodeSelectors: [{ matchLabels: { rack: 'a' } }] }),
      allAdvertisements: advertisements(
        { nodeSelectors: [{ matchLabels: { rack: 'a' } }] },
        { nodeSelectors: [{ matchLabels: { rack: 'b' } }] },
      ),
      nodes: RACKS,
    },
    'noLocalEndpoints',
  ],
  [
    'policy Local: not for a new endpoint while another node serves',
    {
      service: local,
      endpoints: [endpoint('w1'), endpoint('w2', TERMINATING)],
      newNodes: new Set(['w1']),
    },
    'noLocalEndpoints',
  ],
  [
    'policy Local: for a new endpoint if no other node serves',
    { service: local, endpoints: [endpoint('w1')], newNodes: new Set(['w1']) },
    ['10.0.0.1/32 100'],
  ],
  [
    'policy Local: while the last endpoint terminates and others are new',
    {
      service: local,
      endpoints: [endpoint('w1', TERMINATING), endpoint('w2')],
      newNodes: new Set(['w2']),
    },
    ['10.0.0.1/32 100'],
  ],
  [
    'dual stack: only the family with endpoints',
    {
      service: web({ ingress: ['10.0.0.1', 'fd00::1'] }),
      endpoints: [endpoint('w1', { family: 6 })],
    },
    ['fd00::1/128 100'],
  ],
]

for (const [what, input, expected] of tests) {
  test(`bgp/service-routes: ${what}`, () => assert.deepEqual(routes(input), expected))
}
