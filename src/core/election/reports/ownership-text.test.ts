import assert from 'node:assert/strict'
import { test } from 'node:test'
import { currentMembers } from '../../../../test/fakes/address-candidates.ts'
import { electOwners } from '../choice/common-rule.ts'
import { describeTakeover, explainOwner } from './ownership-text.ts'
import { groupByAddress } from '../candidates/shared-address.ts'
import type { Takeover } from './takeover.ts'

for (const [what, nodes, usable, stable, owner, why] of [
  ['all stable', ['a', 'b'], ['a', 'b'], ['a', 'b'], 'a', 'first of 2 candidates'],
  ['one candidate', ['a'], ['a', 'b'], ['a', 'b'], 'a', 'only candidate'],
  [
    'first in hold-down',
    ['a', 'b'],
    ['a', 'b'],
    ['b'],
    'b',
    '2nd of 2 candidates, after a (in hold-down)',
  ],
  [
    'first gone',
    ['a', 'b', 'c'],
    ['b', 'c'],
    ['b', 'c'],
    'b',
    '2nd of 3 candidates, after a (gone)',
  ],
  [
    'one gone, one in hold-down',
    ['a', 'b', 'c'],
    ['b', 'c'],
    ['c'],
    'c',
    '3rd of 3 candidates, after a (gone), b (in hold-down)',
  ],
  ['all in hold-down', ['a', 'b'], ['a', 'b'], [], 'a', 'first of 2 candidates'],
  ['stable, but gone', ['a', 'b'], ['b'], ['a'], 'b', '2nd of 2 candidates, after a (gone)'],
  ['a foreign member', ['a', 'b'], ['a', 'b'], undefined, 'a', 'first of 2 candidates'],
  [
    'all gone',
    ['a', 'b'],
    ['c'],
    ['c'],
    undefined,
    'no eligible node has a live speaker: a (gone), b (gone)',
  ],
  ['no endpoint', [], ['c'], ['c'], undefined, 'no eligible node has an endpoint for 10.0.0.1'],
] as const) {
  test(`election/ownership-text: ${what}: ${why}`, () => {
    const members = { usable: new Set<string>(usable), stable: stable && new Set<string>(stable) }
    const candidates = { service: 's', ip: '10.0.0.1', nodes, interfaces: 'all' as const }
    const addresses = groupByAddress([candidates])
    const [address] = addresses.values()
    const [ownership] = electOwners(addresses, members)
    assert.ok(address && ownership)
    assert.equal(ownership.owner, owner)
    assert.equal(
      explainOwner(address, ownership, members, () => 'gone'),
      why,
    )
  })
}

for (const [usable, why] of [
  [['a', 'b', 'c'], 'home node, 3rd of 3 candidates'],
  [['b', 'c'], '3rd of 3 candidates, after a (gone)'],
] as const) {
  test(`election/ownership-text: a stored home node: ${why}`, () => {
    const members = { usable: new Set<string>(usable), stable: new Set<string>(usable) }
    const nodes = ['a', 'b', 'c']
    const addresses = groupByAddress([
      { service: 's', ip: '10.0.0.1', nodes, interfaces: 'all', storedHome: 'c' },
    ])
    const [address] = addresses.values()
    const [ownership] = electOwners(addresses, members)
    assert.ok(address && ownership)
    assert.equal(
      explainOwner(address, ownership, members, () => 'gone'),
      why,
    )
  })
}

for (const [what, fields, newest, why] of [
  ['node affinity', { nodesWithPods: ['b'] }, [], '2nd of 3 candidates, after a (no ready pod)'],
  ['a rolling update', {}, ['b'], '2nd of 3 candidates, after a (speaker not updated yet)'],
  [
    'both',
    { nodesWithPods: ['a', 'c'] },
    ['b', 'c'],
    '3rd of 3 candidates, after a (speaker not updated yet), b (no ready pod)',
  ],
  [
    'several addresses',
    { storedHome: 'a,gone', spread: { homes: ['a', 'gone'], index: 1 } },
    [],
    '3rd of 3 candidates, after a (left for other addresses of the Service), b (left for other addresses of the Service)',
  ],
  ['a computed home node', { home: 'b' }, [], '2nd of 3 candidates, after a (at its load limit)'],
  ['the last owner', { lastOwner: 'b' }, [], 'home node, 2nd of 3 candidates'],
] as const) {
  test(`election/ownership-text: names the rule that chose the owner: ${what}`, () => {
    const nodes = ['a', 'b', 'c']
    const members = { ...currentMembers(nodes), newest: new Set<string>(newest) }
    const addresses = groupByAddress([
      { service: 's', ip: '10.0.0.1', nodes, interfaces: 'all', ...fields },
    ])
    const [address] = addresses.values()
    const [ownership] = electOwners(addresses, members)
    assert.ok(address && ownership)
    assert.equal(
      explainOwner(address, ownership, members, () => 'gone'),
      why,
    )
  })
}

test('election/ownership-text: a Service without an endpoint on the owner of its shared address', () => {
  const on = (service: string, node: string) => ({
    service,
    ip: '10.0.0.1',
    nodes: [node],
    interfaces: 'all' as const,
  })
  const addresses = groupByAddress([on('s1', 'a'), on('s2', 'b'), on('s3', 'b')])
  const [address] = addresses.values()
  const [ownership] = electOwners(addresses, undefined)
  assert.ok(address && ownership)
  assert.match(
    explainOwner(address, ownership, undefined, () => ''),
    /^its address is shared, .*: b can serve 2 of 3 Services on 10\.0\.0\.1; run a ready pod of this Service on b, /,
  )
})

for (const [takeover, text] of [
  [{ cause: 'first' }, 'first announcement'],
  [{ cause: 'handover', from: 'w1', outageMs: 0 }, 'handed over by w1'],
  [
    { cause: 'nodeGone', from: 'w1', outageMs: 730 },
    'taken over from w1 (node or its link down), outage at most 730 ms',
  ],
  [{ cause: 'left', from: 'w1', outageMs: 0 }, 'taken over from w1 (speaker stopped)'],
] as const satisfies readonly (readonly [Takeover, string])[]) {
  test(`election/ownership-text: ${text}`, () => {
    assert.equal(describeTakeover(takeover), text)
  })
}
