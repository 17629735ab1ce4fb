/** Clusters of two nodes, in which neither node has a majority. The ordinary days compare them with MetalLB's behavior. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressesOf } from '../invariants/observation.ts'
import { perform } from '../world/perform.ts'
import { stall } from '../world/steps.ts'
import type { Installation } from '../world/steps.ts'
import type { World } from '../world/world.ts'
import { SETTLE_MS, countMoves, inCluster, ownersOf, servicesOf } from './home-cluster.ts'
import { seedsOr } from './test-cases.ts'

async function onTwoNodes(
  work: (world: World) => Promise<void>,
  installation: Installation = { protects: true },
): Promise<void> {
  for (const seed of seedsOr(1)) await inCluster(work, { seed, nodes: 2, ...installation })
}

const listOwners = (world: World): string => [...new Set(ownersOf(world))].sort().join()

const countHoldDowns = ({ journal }: World, node: string): number =>
  journal.filter(
    ({ source, text }) => source.includes(node) && text === 'hold-down-changed {"stable":false}',
  ).length

function countResets({ clients }: World, node: string): number {
  const { interruptions, routedResets } = clients.history
  const resets = [...interruptions.filter(({ kind }) => kind === 'reset'), ...routedResets]
  return resets.filter((it) => it.node === node).length
}

for (const cutMs of [10_000, 40_000, 90_000]) {
  test(`world/two-nodes: a node that returns after ${cutMs / 1000} s with old objects takes no address`, () =>
    onTwoNodes(async (world) => {
      const before = ownersOf(world)
      const lateWatches = perform(world, { do: 'stopApi', node: 'w1', ms: cutMs + 40_000 })
      void perform(world, stall('w1', cutMs))
      await world.clock.advance(5000)
      await perform(world, { do: 'cordon', node: 'w1' })
      assert.equal(await countMoves(world, lateWatches, 5000), 0)
      assert.equal(listOwners(world), 'w2')
      await countMoves(world, perform(world, { do: 'uncordon', node: 'w1' }))
      assert.deepEqual(ownersOf(world), before)
      assert.equal(countResets(world, 'w2'), 0)
    }))
}

test('world/two-nodes: the node that has kept the API server keeps the addresses, also with some loss', () =>
  onTwoNodes(async (world) => {
    const before = ownersOf(world)
    void perform(world, { do: 'loseDatagrams', ms: 60_000 })
    void perform(world, { do: 'stopApi', node: 'w2', ms: 30_000 })
    void perform(world, { do: 'partition', node: 'w1', others: ['w2'], ms: 20_000 })
    await world.clock.advance(28_000)
    assert.equal(listOwners(world), 'w1')
    await world.clock.advance(SETTLE_MS)
    assert.deepEqual(ownersOf(world), before)
  }))

test('world/two-nodes: if both have lost the API server, neither begins a hold-down', () =>
  onTwoNodes(async (world) => {
    const before = ownersOf(world)
    for (const node of ['w1', 'w2']) void perform(world, { do: 'stopApi', node, ms: 60_000 })
    await countMoves(world, perform(world, stall('w1', 10_000)), 5000)
    assert.deepEqual(ownersOf(world), before)
    assert.deepEqual([countHoldDowns(world, 'w1'), countHoldDowns(world, 'w2')], [0, 0])
  }))

test('world/two-nodes: a fault of the cordoned node brings no address back to it', () =>
  onTwoNodes(async (world) => {
    await countMoves(world, perform(world, { do: 'cordon', node: 'w1' }), 20_000)
    const fault = perform(world, { do: 'swallow', node: 'w1', ms: 20_000 })
    assert.equal(await countMoves(world, fault), 0)
    assert.equal(listOwners(world), 'w2')
    assert.equal(countResets(world, 'w2'), 0)
  }))

test('world/two-nodes: a node that returns with the API server answers no client at once, before its kernel can forward', () =>
  onTwoNodes(async (world) => {
    const { segment, client, clock, nodes } = world
    const [cutOff, others] = [nodes.slice(0, 1), [...nodes.slice(1), client]]
    void perform(world, { do: 'stopApi', node: 'w2', ms: 20_000 })
    const ends = [segment.partition(cutOff, others), segment.partition(others, cutOff)]
    await clock.advance(20_000)
    for (const end of ends) end()
    while (countHoldDowns(world, 'w2') === 0) await clock.advance(10)
    const [returned = assert.fail()] = cutOff
    const [ip = ''] = addressesOf(servicesOf(world)[0])
    client.request(ip)
    await clock.advance(20)
    assert.equal(client.answers.get(ip)?.has(returned.macText) ?? false, false)
    await clock.advance(2000)
    assert.equal(listOwners(world), 'w1')
  }))

test('world/two-nodes: a node that returns with the API server resets no older connection of the other one, also if its kernel is 800 ms late', () =>
  onTwoNodes(async (world) => {
    const { clock, nodes, clients } = world
    await perform(world, { do: 'hostApi', node: 'w1' })
    const cutAt = clock.now()
    // The watches return later than the network.
    void perform(world, { do: 'stopApi', node: 'w2', ms: 17_000 })
    void perform(world, stall('w1', 12_000))
    await clock.advance(12_000)
    for (const { dataPath } of nodes) dataPath.pausedUntil = clock.now() + 800
    await clock.advance(SETTLE_MS)
    assert.equal(countHoldDowns(world, 'w2'), 1)
    const resets = clients.history.interruptions.filter(
      ({ kind, node, opened }) => kind === 'reset' && node === 'w2' && opened.at <= cutAt,
    )
    assert.deepEqual(resets, [])
  }))

for (const [what, stalled] of [
  ['the node with the API server', ['w1']],
  ['the switch', ['w1', 'w2']],
] as const) {
  test(`world/two-nodes: without forwarding, the other node does not yield after ${what} has stalled for 5 s`, () =>
    onTwoNodes(
      async (world) => {
        await perform(world, { do: 'hostApi', node: 'w1' })
        for (const node of stalled) void perform(world, stall(node, 5000))
        await world.clock.advance(5000 + SETTLE_MS)
        assert.equal(countHoldDowns(world, 'w2'), 0)
      },
      { plain: true, detection: 'steady' },
    ))
}
