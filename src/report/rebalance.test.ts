import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { healthy, pod, pool, service, slice } from '../../test/fakes/snapshot.ts'
import type { Obj } from '../../test/fakes/snapshot.ts'
import { findOverloadedNode, planRebalance } from './rebalance.ts'
import { formatStatus, reportStatus } from './status.ts'

const NODES = ['w1', 'w2', 'w3']
const range = (count: number) => Array.from({ length: count }, (_, i) => i)

/** One Service on each of the nodes, in this order. `local`: their endpoints are only on that node; for all, or for those of one node. */
function clusterWith(
  homes: readonly string[],
  local: boolean | string = false,
  parts: { pods?: Obj[] } = {},
) {
  const names = homes.map((_, i) => `s${i}`)
  return healthy({
    pools: [pool('first', ['10.0.0.0/24'])],
    services: homes.map((home, i) => {
      const spec = local === true || local === home ? { externalTrafficPolicy: 'Local' } : {}
      const annotations = { 'bellwether.io/home-node': home }
      return service(`s${i}`, spec, { ips: [`10.0.0.${i}`], annotations })
    }),
    endpointSlices: names.map((name, i) => slice(name, [{ node: homes[i] ?? '' }])),
    l2Statuses: [],
    ...parts,
  })
}

test('rebalance: moves as few addresses as possible for an even spread', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...NODES), { maxLength: 30 }), (homes) => {
      const { moves, nodes } = planRebalance(clusterWith(homes))
      const before = NODES.map((node) => homes.filter((home) => home === node).length)
      const mean = Math.floor(homes.length / 3)
      // The most loaded nodes keep the remainder.
      const targets = range(3).map((i) => mean + Number(i < homes.length % 3))
      const sorted = before.toSorted((a, b) => b - a)
      const fewest = sorted.reduce((sum, load, i) => sum + Math.max(0, load - (targets[i] ?? 0)), 0)
      assert.equal(moves.length, fewest)
      const after = nodes.map((it) => it.after)
      assert.ok(homes.length === 0 || Math.max(...after) - Math.min(...after) <= 1, after.join())
      for (const { services, from } of moves) {
        assert.equal(from, homes[Number(services[0]?.replace('default/s', ''))])
      }
    }),
    { numRuns: 30 },
  )
})

test('rebalance: only to nodes with a ready speaker and, if necessary, an endpoint', () => {
  const homes = range(9).map(() => 'w1')
  assert.deepEqual(planRebalance(clusterWith(homes, true)).moves, [])
  const pods = [pod('speaker', 'w1'), pod('speaker', 'w2', false), pod('speaker', 'w3')]
  const { moves } = planRebalance(clusterWith(homes, false, { pods }))
  assert.deepEqual(
    moves.map(({ to }) => to),
    ['w3', 'w3', 'w3', 'w3'],
  )
})

test('rebalance: Services that share an address move together', () => {
  const annotations = { 'bellwether.io/home-node': 'w1', 'metallb.io/allow-shared-ip': 'k' }
  const names = ['a', 'b', 'c', 'd']
  const snapshot = healthy({
    services: names.map((name, i) =>
      service(name, {}, { ips: [`10.0.0.${1 + (i >> 1)}`], annotations }),
    ),
    endpointSlices: names.map((name) => slice(name, [{ node: 'w1' }])),
    l2Statuses: [],
  })
  const { moves } = planRebalance(snapshot)
  assert.equal(moves.length, 1)
  assert.deepEqual(moves[0]?.services, ['default/a', 'default/b'])
})

test('rebalance: status suggests it only for an uneven spread that it can improve', () => {
  const isSuggested = (loads: readonly number[], local = false) => {
    const homes = NODES.flatMap((node, i) => range(loads[i] ?? 0).map(() => node))
    const text = JSON.stringify(formatStatus(reportStatus(clusterWith(homes, local))))
    return text.includes('kubectl bellwether rebalance')
  }
  assert.ok(isSuggested([11, 11, 0]))
  assert.ok(isSuggested([0, 0, 3]))
  assert.ok(!isSuggested([9, 8, 5]))
  assert.ok(!isSuggested([1, 0, 0]))
  assert.ok(!isSuggested([11, 11, 0], true), 'the pods decide')
})

test('rebalance: status also names a node beside a fuller one whose addresses cannot move', () => {
  const homes = [...range(10).map(() => 'w1'), ...range(9).map(() => 'w2')]
  assert.equal(findOverloadedNode(clusterWith(homes, 'w1')), 'w2')
})
