/** An edit of a BGPPeer after which the first node gets no session. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BGP_PEERS, SERVICE_L2_STATUSES } from '../../../../src/ports/resources.ts'
import { ROUTER } from '../world/administrator.ts'
import { perform } from '../world/perform.ts'
import type { World } from '../world/world.ts'
import {
  PEER,
  editPeer,
  messagesOf,
  nextHopsOf,
  sessionsOf,
  updateSpeakers,
  watchNextHops,
  withBgpCluster,
} from './bgp-cluster.ts'

const WRONG = { peerASN: ROUTER.asn + 1 }
const LONG_MS = 300_000

const listNotReady = ({ speakers }: World) =>
  speakers.flatMap(({ isReady, node }) => (isReady ? [] : node.name))

/** The router has a route by each node but w1. */
const withStoppedEdit = (nodes: number, work: (world: World) => Promise<void>) =>
  withBgpCluster(nodes, async (world) => {
    const pods = world.nodes.map(({ name }) => name)
    await perform(world, { do: 'scale', name: 'red/a', pods })
    await world.clock.advance(5000)
    await editPeer(world, WRONG)
    assert.equal(await watchNextHops(world, 30_000), nodes - 1)
    await work(world)
  })

async function takeBack(world: World): Promise<void> {
  const before = nextHopsOf(world).length
  await editPeer(world, { peerASN: ROUTER.asn })
  assert.ok((await watchNextHops(world, 30_000)) >= before)
}

for (const nodes of [1, 2, 3]) {
  test(`sim/wrong-peer-edit: stays at the first of ${nodes} nodes, which says so, until it is taken back`, () =>
    withStoppedEdit(nodes, async (world) => {
      assert.equal(await watchNextHops(world, LONG_MS), nodes - 1)
      assert.match(messagesOf(world, 'BGPSessionsLost').join(), /w1 .*BGPPeer router.*take it back/)
      assert.deepEqual(listNotReady(world), ['w1'])
      assert.equal(world.objects(SERVICE_L2_STATUSES).size, 1, 'layer 2 goes on')
      await takeBack(world)
      assert.deepEqual([nextHopsOf(world).length, world.router.withdrawn.length], [nodes, 1])
      assert.deepEqual(listNotReady(world), [])
    }))
}

const EVENTS: Record<string, (world: World) => unknown> = {
  'the pod of that node is deleted': ({ speakers }) => speakers[0]?.replace(),
  'that node reboots': (world) => perform(world, { do: 'reboot', node: 'w1', ms: 70_000 }),
  'that node stays off': (world) => perform(world, { do: 'fail', node: 'w1', part: 'power' }),
  'that node is deleted': async (world) => {
    await perform(world, { do: 'fail', node: 'w1', part: 'power' })
    await perform(world, { do: 'deleteNode' })
  },
  'the controllers are replaced': ({ controllers }) => controllers.map((it) => it.replace()),
  'an update begins at the other node': (world) => updateSpeakers(world, ['w2', 'w1']),
}

for (const [what, happen] of Object.entries(EVENTS)) {
  test(`sim/wrong-peer-edit: goes no further when ${what}`, () =>
    withStoppedEdit(2, async (world) => {
      void happen(world)
      assert.equal(await watchNextHops(world, LONG_MS), 1)
      await takeBack(world)
    }))
}

for (const order of [
  ['w1', 'w2'],
  ['w2', 'w1'],
]) {
  test(`sim/wrong-peer-edit: together with an update that begins at ${order[0]}, it costs only that node`, () =>
    withBgpCluster(2, async (world) => {
      world.router.fault = 'silent'
      await editPeer(world, { password: 'wrong' })
      updateSpeakers(world, order)
      assert.equal(await watchNextHops(world, LONG_MS), 1)
      assert.deepEqual(listNotReady(world), order.slice(0, 1))
    }))
}

test('sim/wrong-peer-edit: an update waits before the first attempt to connect has failed', () =>
  withBgpCluster(2, async (world) => {
    world.router.fault = 'silent'
    await editPeer(world, { password: 'wrong' })
    await world.clock.advance(8000)
    updateSpeakers(world, ['w2', 'w1'])
    assert.equal(await watchNextHops(world, LONG_MS), 1)
    assert.deepEqual(listNotReady(world), ['w1'])
  }))

/** Negative: the update is under way when the edit comes. */
const UPDATE_DELAYS_MS = [-9000, -4000, -3500, 1500, 3000, 5000, 7000]

async function editAndUpdate(world: World, spec: object, delayMs: number): Promise<void> {
  const order = world.nodes.map(({ name }) => name).toReversed()
  if (delayMs < 0) updateSpeakers(world, order)
  await world.clock.advance(Math.max(0, -delayMs))
  await editPeer(world, spec)
  await world.clock.advance(Math.max(0, delayMs))
  if (delayMs >= 0) updateSpeakers(world, order)
}

for (const delayMs of UPDATE_DELAYS_MS) {
  for (const nodes of [2, 3]) {
    test(`sim/wrong-peer-edit: with an update at ${delayMs} ms, only one of ${nodes} nodes stays without a session`, () =>
      withBgpCluster(nodes, async (world) => {
        await editAndUpdate(world, WRONG, delayMs)
        await world.clock.advance(10_000)
        assert.equal(await watchNextHops(world, 60_000), nodes - 1)
        assert.equal(listNotReady(world).length, 1)
        await editPeer(world, { peerASN: ROUTER.asn })
        await world.clock.advance(60_000)
        assert.deepEqual([nextHopsOf(world).length, listNotReady(world)], [nodes, []])
      }))
  }

  test(`sim/wrong-peer-edit: a good edit with an update at ${delayMs} ms reaches all nodes`, () =>
    withBgpCluster(3, async (world) => {
      await editAndUpdate(world, { holdTime: '3s', keepaliveTime: '1s' }, delayMs)
      assert.ok((await watchNextHops(world, 60_000)) >= 1)
      const states = sessionsOf(world).map((it) => [it.established, it.holdTimeSeconds])
      assert.deepEqual(states, Array(3).fill([true, 3]))
    }))
}

test('sim/wrong-peer-edit: the first node also returns after two wrong edits, and without a controller', () =>
  withBgpCluster(3, async (world) => {
    await editPeer(world, WRONG)
    await world.clock.advance(2000)
    await editPeer(world, { peerASN: ROUTER.asn + 2 })
    await world.clock.advance(2000)
    assert.deepEqual(nextHopsOf(world), ['w2', 'w3'])
    for (const it of world.controllers) it.powerOff()
    updateSpeakers(world, ['w3', 'w2', 'w1'])
    await world.clock.advance(60_000)
    assert.deepEqual([nextHopsOf(world), listNotReady(world)], [['w1', 'w2'], ['w3']])
  }))

test('sim/wrong-peer-edit: a node whose return fails gets the new settings, although the update has stopped', () =>
  withBgpCluster(3, async (world) => {
    world.router.fault = 'silent'
    await editPeer(world, { password: 'new' })
    await world.clock.advance(4000)
    const findFirst = () => sessionsOf(world).map((it) => [it.established, it.outdated])[0]
    updateSpeakers(world, ['w3', 'w2', 'w1'])
    await world.clock.advance(5000)
    assert.deepEqual(findFirst(), [false, true])
    await world.clock.advance(10_000)
    assert.deepEqual(findFirst(), [false, undefined])
  }))

test('sim/wrong-peer-edit: a planned change ends when the router follows', () =>
  withBgpCluster(3, async (world) => {
    world.router.fault = 'silent'
    await editPeer(world, { password: 'new' })
    assert.equal(await watchNextHops(world, LONG_MS), 2)
    world.router.fault = undefined
    assert.equal(await watchNextHops(world, 30_000), 2)
    assert.deepEqual([nextHopsOf(world).length, world.router.withdrawn.length], [3, 3])
    assert.deepEqual(listNotReady(world), [])
  }))

test('sim/wrong-peer-edit: while that node is off, a corrected edit goes on when another node has a session with it', () =>
  withStoppedEdit(3, async (world) => {
    await perform(world, { do: 'fail', node: 'w1', part: 'power' })
    await editPeer(world, { peerASN: ROUTER.asn, password: 'new' })
    assert.equal(await watchNextHops(world, 90_000), 2)
    void world.speakers[2]?.replace()
    assert.equal(await watchNextHops(world, 30_000), 1)
    assert.deepEqual(
      world.router.withdrawn.map(({ node }) => node),
      ['w1', 'w3', 'w2'],
    )
  }))

test('sim/wrong-peer-edit: reaches one more node when the records are cleared', () =>
  withStoppedEdit(3, async (world) => {
    const status = { lastSessions: null, turn: null }
    await world.cluster.patch(BGP_PEERS, PEER, { status }, { subresource: 'status' })
    assert.equal(await watchNextHops(world, 60_000), 1)
    assert.deepEqual(listNotReady(world), ['w2'])
  }))
