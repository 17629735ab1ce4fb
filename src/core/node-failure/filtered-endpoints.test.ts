import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DeadNodes } from './dead-nodes.ts'
import { filteredNodes, findFilteredAddresses, parseSliceAddresses } from './filtered-endpoints.ts'

const slice = (
  name: string,
  endpoints: readonly (readonly [address: string, node?: string, ready?: boolean])[],
  labels: Readonly<Record<string, string>> = {},
) => ({
  metadata: {
    name: `${name}-x1`,
    namespace: 'default',
    labels: { 'kubernetes.io/service-name': name, ...labels },
  },
  addressType: endpoints[0]?.[0].includes(':') ? 'IPv6' : 'IPv4',
  endpoints: endpoints.map(([address, nodeName, ready]) => ({
    addresses: [address],
    ...(nodeName && { nodeName }),
    conditions: ready === undefined ? {} : { ready, serving: ready },
  })),
})

const DEAD = new Map([
  ['w3', ['172.18.0.5']],
  ['w4', ['172.18.0.6']],
])

/** `slices`: as the API server returns them. */
const filtered = (slices: readonly object[], ...nodes: string[]): string[] =>
  findFilteredAddresses(
    slices.flatMap((it) => parseSliceAddresses(it) ?? []),
    nodes,
    DEAD,
  )

const WEB = slice('web', [
  ['10.244.1.2', 'w1'],
  ['10.244.2.2', 'w2', true],
  ['10.244.3.2', 'w3', true],
  ['10.244.3.3', 'w3', false],
])

test('node-failure/filtered-endpoints: all endpoints on the dead node, ready or not', () => {
  assert.deepEqual(filtered([WEB], 'w3'), ['10.244.3.2', '10.244.3.3'])
  assert.deepEqual(filtered([WEB]), [])
})

test('node-failure/filtered-endpoints: only ready endpoints of a node that is dead for minutes', () => {
  const slices = [parseSliceAddresses(WEB)].flatMap((it) => it ?? [])
  const addresses = findFilteredAddresses(slices, ['w3'], DEAD, new Set(['w3']))
  assert.deepEqual(addresses, ['10.244.3.2'])
})

for (const [reason, slices, expected] of [
  ['no endpoint elsewhere', [slice('db', [['10.244.3.2', 'w3']])], []],
  [
    'no ready endpoint elsewhere',
    [slice('db', [['10.244.3.2', 'w3', true]]), slice('db', [['10.244.1.9', 'w1', false]])],
    [],
  ],
  [
    'only another dead node has an endpoint',
    [
      slice('db', [
        ['10.244.3.2', 'w3'],
        ['10.244.4.2', 'w4'],
      ]),
    ],
    [],
  ],
  [
    'no endpoint of the same IP family elsewhere',
    [slice('db', [['fd00:3::2', 'w3']]), slice('db', [['10.244.1.9', 'w1']])],
    [],
  ],
  [
    'another Service that has only this endpoint',
    [WEB, slice('one', [['10.244.3.2', 'w3']])],
    ['10.244.3.3'],
  ],
  [
    'a headless Service does not count: kube-proxy does not forward to it',
    [WEB, slice('one', [['10.244.3.2', 'w3']], { 'service.kubernetes.io/headless': '' })],
    ['10.244.3.2', '10.244.3.3'],
  ],
  [
    'an API server is found by the address of its node',
    [slice('kubernetes', [['172.18.0.3'], ['172.18.0.5'], ['172.18.0.2']])],
    ['172.18.0.5'],
  ],
] as const) {
  test(`node-failure/filtered-endpoints: ${reason}`, () => {
    assert.deepEqual(filtered(slices, 'w3'), expected)
  })
}

test('tenants: an EndpointSlice cannot cut off endpoints of others by placing them on a dead node', () => {
  const attack = slice('attack', [
    ['10.244.1.9', 'w1'],
    ['10.244.1.2', 'w3'],
    ['172.18.0.3', 'w3'],
  ])
  const apiServers = slice('kubernetes', [['172.18.0.3'], ['172.18.0.2']])
  assert.deepEqual(filtered([attack, WEB, apiServers], 'w3'), ['10.244.3.2', '10.244.3.3'])
})

const dead = (allSpeakers: number, ...nodes: string[]): DeadNodes => ({
  nodes: nodes.map((node, i) => ({
    node,
    state: 'silent',
    cause: 'nodeGone',
    silentSince: -i,
    monitored: true,
  })),
  aliveSpeakers: allSpeakers - nodes.length,
  allSpeakers,
})

test('node-failure/filtered-endpoints: at most one node or 20 %, the first that failed', () => {
  assert.deepEqual(filteredNodes(dead(2, 'w1'), new Set()), ['w1'])
  assert.deepEqual(filteredNodes(dead(9, 'w1', 'w2'), new Set()), ['w2'])
  assert.deepEqual(filteredNodes(dead(10, 'w1', 'w2', 'w3'), new Set()), ['w3', 'w2'])
})

test('node-failure/filtered-endpoints: a node that is dead for long does not count', () => {
  const { nodes, ...counts } = dead(5, 'w1', 'w2', 'w3')
  const [w1, w2, w3] = nodes
  assert.ok(w1 && w2 && w3)
  const later = [w1, { ...w2, silentSince: 60_001 }, { ...w3, silentSince: 60_002 }]
  assert.deepEqual(filteredNodes({ ...counts, nodes: later }, new Set()), ['w1', 'w2'])
})

test('node-failure/filtered-endpoints: no node whose kernel answers', () => {
  assert.deepEqual(filteredNodes(dead(3, 'w1', 'w2'), new Set(['w2'])), ['w1'])
})

test('node-failure/filtered-endpoints: nodes that are gone are filtered, however many', () => {
  const node = { state: 'gone', cause: 'nodeGone', silentSince: 0, monitored: false } as const
  const nodes = ['w2', 'w3'].map((name) => ({ ...node, node: name }))
  assert.deepEqual(filteredNodes({ nodes, aliveSpeakers: 1, allSpeakers: 3 }, new Set()), [
    'w2',
    'w3',
  ])
})
