/** Edits of a BGPPeer that need new sessions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SERVICES } from '../../../../src/ports/resources.ts'
import { ROUTER } from '../world/administrator.ts'
import { perform } from '../world/perform.ts'
import type { World } from '../world/world.ts'
import {
  editPeer,
  nextHopsOf,
  sessionsOf,
  updateSpeakers,
  watchNextHops,
  withBgpCluster,
} from './bgp-cluster.ts'

const TIMERS = { holdTime: '3s', keepaliveTime: '1s' }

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

test('sim/peer-edits: a node that loses its power before its turn does not block the next', () =>
  withBgpCluster(4, async (world) => {
    await editPeer(world, TIMERS)
    await world.clock.advance(2500)
    void perform(world, { do: 'fail', node: 'w3', part: 'power' })
    assert.ok((await watchNextHops(world, 60_000)) >= 2)
    assert.deepEqual(changedNodes(world), ['w1', 'w2', 'w4'])
  }))

test('sim/peer-edits: a ready node whose speaker has lost the API server takes its turn when that is back', () =>
  withBgpCluster(4, async (world) => {
    await editPeer(world, TIMERS)
    await world.clock.advance(2500)
    void perform(world, { do: 'fail', node: 'w3', part: 'api' })
    assert.ok((await watchNextHops(world, 150_000)) >= 2)
    assert.deepEqual(changedNodes(world), ['w1', 'w2'])
    void perform(world, { do: 'repair' })
    assert.ok((await watchNextHops(world, 90_000)) >= 2)
    assert.deepEqual(changedNodes(world), ['w1', 'w2', 'w3', 'w4'])
  }))

/** The session has only IPv4, and the edit would leave it only IPv6. */
const withDroppedFamily = (work: (world: World) => Promise<void>) =>
  withBgpCluster(3, async (world) => {
    await editPeer(world, { dualStackAddressFamily: false })
    assert.equal(await watchNextHops(world, 30_000), 2, 'IPv6 has no routes to lose')
    await editPeer(world, { peerAddress: 'fd00::254' })
    assert.equal(await watchNextHops(world, 120_000), 3)
    await work(world)
    await world.clock.advance(30_000)
    const states = sessionsOf(world).map((it) => [it.established, it.outdated, it.error])
    assert.deepEqual(states, Array(3).fill([true, undefined, undefined]))
  })

test('sim/peer-edits: an edit that drops an IP family with routes waits, and says so, until it is taken back', () =>
  withDroppedFamily(async (world) => {
    assert.match(sessionsOf(world)[0]?.error ?? '', /would withdraw the IPv4 routes.*take it back/)
    await editPeer(world, { peerAddress: ROUTER.address })
    assert.equal(await watchNextHops(world, 30_000), 3)
  }))

test('sim/peer-edits: that edit goes on when the family has no more routes', () =>
  withDroppedFamily((world) => world.cluster.delete(SERVICES, { namespace: 'red', name: 'a' })))

test('sim/peer-edits: a turn that begins during a good update leaves a route, and both end', () =>
  withBgpCluster(3, async (world) => {
    await editPeer(world, TIMERS)
    updateSpeakers(world, ['w3', 'w2', 'w1'])
    assert.ok((await watchNextHops(world, 90_000)) >= 1)
    assert.deepEqual(changedNodes(world), ['w1', 'w2', 'w3'])
    assert.ok(world.speakers.every((it) => it.isReady && it.revision === world.revision))
  }))

test('sim/peer-edits: new pods apply an edit at once, also without a controller', () =>
  withBgpCluster(3, async (world) => {
    for (const it of world.controllers) it.powerOff()
    await editPeer(world, TIMERS)
    void perform(world, { do: 'replaceSpeakers', atOnce: true })
    await world.clock.advance(15_000)
    assert.deepEqual([changedNodes(world), nextHopsOf(world).length], [['w1', 'w2', 'w3'], 3])
  }))
