/** Edits of a BGPPeer that need new sessions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { perform } from '../world/perform.ts'
import type { World } from '../world/world.ts'
import { editPeer, nextHopsOf, sessionsOf, withBgpCluster } from './bgp-cluster.ts'

const TIMERS = { holdTime: '3s', keepaliveTime: '1s' }

/** Returns the smallest number of next hops in this time. */
async function watchNextHops(world: World, ms: number): Promise<number> {
  let least = Infinity
  for (let passed = 0; passed < ms; passed += 100) {
    await world.clock.advance(100)
    least = Math.min(least, nextHopsOf(world).length)
  }
  return least
}

const changedNodes = (world: World): string[] =>
  sessionsOf(world).flatMap((it) => (it.holdTimeSeconds === 3 && !it.outdated ? it.node : []))

for (const [what, spec] of [
  ['a hold time', TIMERS],
  ['a password', { password: 'new' }],
] as const) {
  test(`sim/peer-edits: ${what} restarts the sessions one after the other`, () =>
    withBgpCluster(3, async (world) => {
      await editPeer(world, spec)
      assert.equal(await watchNextHops(world, 30_000), 2)
      assert.deepEqual(
        world.router.withdrawn.map(({ node }) => node),
        ['w1', 'w2', 'w3'],
      )
      assert.deepEqual(nextHopsOf(world), ['w1', 'w2', 'w3'])
      assert.ok(sessionsOf(world).every(({ outdated }) => !outdated))
    }))
}

test('sim/peer-edits: a wrong edit that is taken back in time costs one node', () =>
  withBgpCluster(3, async (world) => {
    world.router.fault = 'silent'
    await editPeer(world, { password: 'wrong' })
    assert.equal(await watchNextHops(world, 100_000), 2)
    world.router.fault = undefined
    await editPeer(world, { password: null })
    assert.equal(await watchNextHops(world, 30_000), 2)
    assert.deepEqual([nextHopsOf(world).length, world.router.withdrawn.length], [3, 1])
  }))

for (const delayMs of [0, 400, 800, 1200, 1600]) {
  test(`sim/peer-edits: a second edit, ${delayMs} ms after the last new session, waits for new turns`, () =>
    withBgpCluster(3, async (world) => {
      await editPeer(world, TIMERS)
      while (world.router.withdrawn.length < 3 || nextHopsOf(world).length < 3) {
        assert.ok(world.clock.now() < 100_000, 'the first edit is not in force')
        await world.clock.advance(100)
      }
      await world.clock.advance(delayMs)
      world.router.fault = 'silent'
      await editPeer(world, { password: 'wrong' })
      assert.equal(await watchNextHops(world, 30_000), 2)
    }))
}

test('sim/peer-edits: sessions that are down need no turn', () =>
  withBgpCluster(3, async (world) => {
    await editPeer(world, TIMERS)
    await world.clock.advance(500)
    world.router.clear()
    await world.clock.advance(4000)
    assert.deepEqual(changedNodes(world), ['w1', 'w2', 'w3'])
  }))

for (const part of ['power', 'api'] as const) {
  test(`sim/peer-edits: a node that loses its ${part} before its turn does not block the next`, () =>
    withBgpCluster(4, async (world) => {
      await editPeer(world, TIMERS)
      await world.clock.advance(2500)
      void perform(world, { do: 'fail', node: 'w3', part })
      assert.ok((await watchNextHops(world, 150_000)) >= 2)
      assert.deepEqual(changedNodes(world), ['w1', 'w2', 'w4'])
    }))
}
