import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EligibleMembers } from '../members/available-nodes.ts'
import { CandidateIndex } from '../choice/candidate-index.ts'
import type { AddressCandidates } from './eligibility.ts'
import { electOwners } from '../choice/common-rule.ts'
import { electionOrder } from './order.ts'
import { RankedGroup } from './ranked-nodes.ts'
import type { NodeGroup, RankedNodes } from './ranked-nodes.ts'
import { groupByAddress } from './shared-address.ts'

const IP = '10.0.0.1'
const ALL = ['w1', 'w2', 'w3']

/** Candidates of a Service; `gaps`: see EndpointGap. */
const on = (
  nodes: readonly string[],
  gaps?: AddressCandidates['endpointGaps'],
): Omit<AddressCandidates, 'service'> => ({
  ip: IP,
  nodes,
  interfaces: 'all',
  home: 'w1',
  ...(gaps && { endpointGaps: gaps }),
})

const group = (...services: readonly Omit<AddressCandidates, 'service'>[]) =>
  groupByAddress(services.map((it, i) => ({ ...it, service: `default/s${i}` })))

for (const [what, services, tiers] of [
  ['one Service: all its candidates are equal', [on(ALL)], [ALL]],
  [
    'a node with a ready endpoint comes before one where all are terminating',
    [on(ALL, { w1: 'terminating' })],
    [['w2', 'w3'], ['w1']],
  ],
  [
    'a terminating endpoint comes before one that kube-proxy may not know yet',
    [on(ALL, { w1: 'terminating', w2: 'new' })],
    [['w3'], ['w1'], ['w2']],
  ],
  [
    'a node with endpoints of the other IP family only is no candidate',
    [on(ALL, { w1: 'otherFamily' })],
    [['w2', 'w3']],
  ],
  ['no node has an endpoint of the IP family', [on(['w1'], { w1: 'otherFamily' })], []],
  ['a node for both Services comes first', [on(ALL), on(['w3'])], [['w3'], ['w1', 'w2']]],
  ['no node is for both', [on(['w2']), on(['w1'])], [['w2', 'w1']]],
  [
    'most Services count before ready endpoints',
    [on(ALL, { w1: 'terminating' }), on(['w1'], { w1: 'terminating' })],
    [['w1'], ['w2', 'w3']],
  ],
  [
    'of two nodes for both Services, the one with more ready endpoints comes first',
    [on(['w1', 'w2']), on(['w1', 'w2'], { w1: 'terminating' })],
    [['w2'], ['w1']],
  ],
  [
    'within a tier, the preferred node comes first',
    [on(['w1']), { ...on(['w2']), weights: { w2: 5 } }],
    [['w2', 'w1']],
  ],
] as const) {
  test(`election/shared-address: ${what}`, () => {
    assert.deepEqual(group(...services).get(IP)?.tiers, tiers)
  })
}

const stable = (...names: string[]): EligibleMembers => ({
  usable: new Set(names),
  stable: new Set(names),
})

for (const [what, services, members, expected] of [
  [
    'one owner for both, not the home node',
    [on(ALL), on(['w2'])],
    stable(...ALL),
    [{ owner: 'w2' }, { owner: 'w2' }],
  ],
  [
    'a Service that the owner cannot serve is marked',
    [on(ALL), on(['w2']), on(['w3']), on(['w3', 'w2'])],
    stable('w1', 'w3'),
    [{ owner: 'w3' }, { owner: 'w3', unserved: true }, { owner: 'w3' }, { owner: 'w3' }],
  ],
  [
    'a ready endpoint counts before the hold-down of its node, which will be the only candidate soon',
    [on(['w1', 'w2'], { w1: 'terminating' })],
    { ...stable('w1', 'w2'), stable: new Set(['w1']) },
    [{ owner: 'w2' }],
  ],
  [
    'a node without an interface serves nothing',
    [on(['w1', 'w2']), on(['w2'])],
    { ...stable('w1', 'w2'), interfaceStates: new Map([['w2', new Map([['*', 'down']])]]) },
    [{ owner: 'w1' }, { owner: 'w1', unserved: true }],
  ],
  [
    'beside MetalLB, each Service has its first candidate',
    [on(['w1', 'w2'], { w1: 'terminating' }), on(['w2'])],
    { usable: new Set(ALL), stable: undefined },
    [{ owner: 'w1' }, { owner: 'w2' }],
  ],
  [
    'without membership, the first of the best candidates',
    [on(ALL), on(['w3', 'w2'])],
    undefined,
    [{ owner: 'w2' }, { owner: 'w2' }],
  ],
] as const satisfies readonly (readonly [
  string,
  unknown,
  EligibleMembers | undefined,
  unknown,
])[]) {
  test(`election/shared-address: owner: ${what}`, () => {
    assert.deepEqual(
      electOwners(group(...services), members),
      expected.map((it, i) => ({ service: `default/s${i}`, ip: IP, ...it })),
    )
  })
}

test('election/shared-address: in a large cluster, the nodes are those that the Services have now', () => {
  const nodes = Array.from({ length: 10 }, (_, i) => ({ name: `w${i}`, weight: 0 }))
  const names = electionOrder(nodes, IP)
  const groupOf = (names: readonly string[]) => ({
    nodes: new Map(names.map((name) => [name, { name, weight: 0 }])),
  })
  const group = groupOf(names)
  const rank = (group: NodeGroup) => new RankedGroup(group, IP)
  const [all, some] = [rank(group), rank(groupOf(names.slice(1)))]
  const index = new CandidateIndex()
  const setNodes = (service: string, nodes: RankedNodes) => {
    const candidates = [{ ...on([]), nodes, service }]
    const changed = [{ service, age: service, ips: [IP], candidates, homeCandidates: nodes }]
    index.apply({ changed, removed: [] })
    return index.addresses.get(IP)?.tiers.map((tier) => [...tier])
  }
  assert.deepEqual(setNodes('a', all), [names])
  assert.deepEqual(setNodes('b', all), [names])
  assert.deepEqual(setNodes('b', some), [names.slice(1), names.slice(0, 1)])
  group.nodes = groupOf(names.slice(1)).nodes
  index.apply({ changed: [], removed: [], groups: [group] })
  assert.deepEqual([...(index.addresses.get(IP)?.nodes ?? [])], names.slice(1))
})
