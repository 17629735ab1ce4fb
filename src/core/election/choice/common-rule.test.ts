import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { InterfaceStates } from '../../layer2/interface-states.ts'
import type { EligibleMembers } from '../members/available-nodes.ts'
import type { AddressCandidates } from '../candidates/eligibility.ts'
import { electOwners, nextOwners } from './common-rule.ts'
import { ServingNodes } from '../members/serving-nodes.ts'
import { groupByAddress } from '../candidates/shared-address.ts'

const NODES = ['w1', 'w2', 'w3']
const ADDRESS: AddressCandidates = {
  service: 'default/nginx',
  ip: '10.0.0.1',
  nodes: NODES,
  interfaces: 'all',
}

test('election/common-rule: without bounded loads, a failure moves only the addresses of the failed node', async () => {
  const names = fc.uniqueArray(fc.string({ minLength: 1 }), { minLength: 2, maxLength: 12 })
  await fc.assert(
    fc.property(names, fc.nat(11), (nodes, index) => {
      const candidates = [{ ...ADDRESS, nodes }]
      const usable = new Set(nodes)
      const [before] = electOwners(groupByAddress(candidates), { usable, stable: undefined })
      const failed = nodes[index % nodes.length] ?? ''
      usable.delete(failed)
      const [after] = electOwners(groupByAddress(candidates), { usable, stable: undefined })
      assert.equal(after?.owner, before?.owner === failed ? nodes[1] : before?.owner)
    }),
  )
})

test('election/common-rule: no owner without a live candidate; without membership the first candidate', () => {
  const members = { usable: new Set(['w9']), stable: undefined }
  assert.equal(electOwners(groupByAddress([ADDRESS]), members)[0]?.owner, undefined)
  const owned = electOwners(groupByAddress([ADDRESS]), undefined)
  assert.equal(owned[0]?.owner, 'w1')
  assert.deepEqual(
    nextOwners(groupByAddress([ADDRESS]).get(ADDRESS.ip) ?? assert.fail(), undefined, 'w1'),
    ['w2'],
  )
})

const homed = { ...ADDRESS, home: 'w1' }
const listing = { ...homed, interfacesByNode: { w1: ['eth1', 'eth2'], w2: ['eth1'] } }
const down = (...names: string[]): InterfaceStates => new Map(names.map((name) => [name, 'down']))
const holdDown: InterfaceStates = new Map([['*', 'holdDown']])

for (const [what, address, states, stable, expected] of [
  ['the home node', homed, {}, NODES, 'w1'],
  ['the next node if the home node has no interface', homed, { w1: down('*') }, NODES, 'w2'],
  ['the next node if its interface is in hold-down', homed, { w1: holdDown }, NODES, 'w2'],
  ['the next node if the home node is in hold-down', homed, {}, ['w2', 'w3'], 'w2'],
  [
    'a node in hold-down rather than one without an interface',
    homed,
    { w1: down('*'), w2: holdDown, w3: down('*') },
    NODES,
    'w2',
  ],
  [
    'the first node if none has an interface',
    homed,
    { w1: down('*'), w2: down('*'), w3: down('*') },
    NODES,
    'w1',
  ],
  ['the home node if one listed interface is up', listing, { w1: down('eth1') }, NODES, 'w1'],
  [
    'the next node if all listed interfaces are down',
    listing,
    { w1: down('eth1', 'eth2') },
    NODES,
    'w2',
  ],
  [
    'a node without a list if the listed interfaces of the others are down',
    listing,
    { w1: down('eth1', 'eth2'), w2: down('eth1') },
    NODES,
    'w3',
  ],
  ['the home node if other interfaces are down', homed, { w1: down('eth1') }, NODES, 'w1'],
  [
    'the preferred node',
    {
      ...homed,
      weights: { w3: 10 },
      nodes: ['w3', 'w1', 'w2'],
      home: 'w3',
    },
    {},
    NODES,
    'w3',
  ],
  ['no node if none is alive', { ...homed, nodes: ['w9'] }, {}, NODES, undefined],
] as const) {
  test(`election/common-rule: with bounded loads, the owner is ${what}`, () => {
    const members = {
      usable: new Set(NODES),
      stable: new Set<string>(stable),
      interfaceStates: new Map(Object.entries(states as Record<string, InterfaceStates>)),
    }
    assert.equal(electOwners(groupByAddress([address]), members)[0]?.owner, expected)
  })
}

test('election/common-rule: preference has priority over the load limit', () => {
  const candidates = Array.from({ length: 10 }, (_, i) => ({
    ...ADDRESS,
    ip: `10.0.0.${i}`,
    nodes: ['w2', 'w1', 'w3'],
    weights: { w2: 1 },
    home: 'w1',
  }))
  const alive = new Set(['w2', 'w3'])
  const owned = electOwners(groupByAddress(candidates), {
    usable: alive,
    stable: alive,
  })
  assert.deepEqual(new Set(owned.map(({ owner }) => owner)), new Set(['w2']))
})

test('election/common-rule: a change of one Service never moves the address of another', async () => {
  const address = fc.record({
    home: fc.constantFrom(...NODES, 'w9', undefined),
    nodes: fc.shuffledSubarray(NODES),
  })
  const members = fc.record({
    usable: fc.subarray(NODES),
    inHoldDown: fc.subarray(NODES),
    newest: fc.subarray(NODES),
  })
  const toCandidates = (list: readonly { home: string | undefined; nodes: string[] }[]) =>
    list.map(({ home, nodes }, i) => {
      const ip = `10.0.0.${i}`
      return { ...ADDRESS, service: ip, ip, nodes, ...(home && { storedHome: home }) }
    })
  const ownersOf = (candidates: readonly AddressCandidates[], eligible: EligibleMembers) =>
    new Map(electOwners(groupByAddress(candidates), eligible).map(({ ip, owner }) => [ip, owner]))
  await fc.assert(
    fc.property(
      fc.array(address, { minLength: 1, maxLength: 12 }),
      address,
      fc.nat(11),
      members,
      (list, changed, at, { usable, inHoldDown, newest }) => {
        const eligible = {
          usable: new Set(usable),
          stable: new Set(usable.filter((node) => !inHoldDown.includes(node))),
          newest: new Set(newest),
        }
        const before = ownersOf(toCandidates(list), eligible)
        const index = at % list.length
        const after = ownersOf(toCandidates(list.with(index, changed)), eligible)
        before.delete(`10.0.0.${index}`)
        for (const [ip, owner] of before) assert.equal(after.get(ip), owner)
        const deleted = ownersOf(toCandidates(list).toSpliced(index, 1), eligible)
        assert.deepEqual(deleted, before)
      },
    ),
  )
})

for (const [what, usable, stable, newest, expected] of [
  ['the stored home node', ['w1', 'w2', 'w3'], ['w1', 'w2', 'w3'], [], 'w2'],
  ['the first other node while it is away', ['w1', 'w3'], ['w1', 'w3'], [], 'w1'],
  ['the first other node during its hold-down', ['w1', 'w2', 'w3'], ['w1', 'w3'], [], 'w1'],
  ['a node that a rolling update has replaced', ['w1', 'w3'], ['w1', 'w3'], ['w3'], 'w3'],
  ['the home node during a rolling update', NODES, NODES, ['w3'], 'w2'],
] as const) {
  test(`election/common-rule: the owner is ${what}`, () => {
    const candidates = groupByAddress([{ ...ADDRESS, storedHome: 'w2' }])
    const members = { usable: new Set(usable), stable: new Set(stable), newest: new Set(newest) }
    assert.equal(electOwners(candidates, members)[0]?.owner, expected)
  })
}

/** Members that all publish what they can serve. */
function publishing(...names: string[]): EligibleMembers {
  const state = { problem: undefined, networks: [], unforwarded: [] }
  const serving = ServingNodes.of(names.map((name) => [name, state]))
  return { usable: new Set(names), stable: new Set(names), serving }
}

test('election/common-rule: an address that moves goes to a node with a pod, but none moves because of a pod', () => {
  const ownerOf = (over: Partial<AddressCandidates>, ...names: string[]) => {
    const address = { ...ADDRESS, nodes: NODES, nodesWithPods: ['w3'], ...over }
    return electOwners(groupByAddress([address]), publishing(...names))[0]?.owner
  }
  assert.equal(ownerOf({}, ...NODES), 'w3')
  assert.equal(ownerOf({ storedHome: 'w1' }, ...NODES), 'w1')
  assert.equal(ownerOf({ storedHome: 'w1' }, 'w2', 'w3'), 'w3')
  assert.equal(ownerOf({ storedHome: 'w3' }, 'w1', 'w2'), 'w1')
  assert.equal(ownerOf({ nodesWithPods: [] }, ...NODES), 'w1')
})

test('election/common-rule: several addresses of a Service are on different nodes', () => {
  const nodes = ['w1', 'w2', 'w3', 'w4', 'w5']
  const homes = ['w3', 'w1', 'w5']
  const ownersWithout = (...failed: string[]) => {
    const members = publishing(...nodes.filter((node) => !failed.includes(node)))
    return homes.map((_, index) => {
      const address = { ...ADDRESS, nodes, storedHome: homes.join(), spread: { homes, index } }
      return electOwners(groupByAddress([address]), members)[0]?.owner
    })
  }
  assert.deepEqual(ownersWithout(), homes)
  assert.deepEqual(ownersWithout('w1'), ['w3', 'w4', 'w5'])
  assert.deepEqual(ownersWithout('w3', 'w5'), ['w2', 'w1', 'w4'])
  assert.deepEqual(new Set(ownersWithout('w2', 'w4', 'w5')), new Set(['w3', 'w1']))
  const bothAway = ownersWithout('w3', 'w1')
  assert.equal(ownersWithout('w3')[0], bothAway[0], 'does not move when another node is back')
  assert.equal(ownersWithout('w1')[1], bothAway[1])
})
