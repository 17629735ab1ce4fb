/** A rolling update after which the speakers get no BGP session. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BGP_PEERS, SERVICE_L2_STATUSES } from '../../../../src/ports/resources.ts'
import { perform } from '../world/perform.ts'
import type { World } from '../world/world.ts'
import {
  PEER,
  editPeer,
  messagesOf,
  nextHopsOf,
  updateSpeakers,
  withBgpCluster,
} from './bgp-cluster.ts'

const FAULTS: Record<string, readonly [(world: World) => void, RegExp]> = {
  'a wrong backend': [
    (world) => (world.installation = { plain: true, bgpBackend: 'frr-k8s' }),
    /frr-k8s reports no session/,
  ],
  'a wrong password': [(world) => (world.router.fault = 'silent'), /no answer to SYN/],
  'a closed port': [(world) => (world.router.fault = 'closed'), /connection refused/],
}

/** As the DaemonSet does it, for two minutes. Returns the number of new speakers that are ready. */
async function rollOut(world: World): Promise<() => number> {
  const revision = ++world.revision
  void (async () => {
    for (const speaker of world.speakers) if (world.revision === revision) await speaker.replace()
  })()
  await world.clock.advance(120_000)
  return () => world.speakers.filter((it) => it.revision === revision && it.isReady).length
}

const namesOf = ({ nodes }: World) => nodes.map(({ name }) => name)

for (const nodes of [1, 3]) {
  for (const [fault, [cause, error]] of Object.entries(FAULTS)) {
    test(`sim/bad-update: ${fault} stops at the first of ${nodes} nodes, and the next update mends it`, () =>
      withBgpCluster(nodes, async (world) => {
        assert.deepEqual(nextHopsOf(world), namesOf(world))
        cause(world)
        for (const attempt of ['first', 'second']) {
          const countReady = await rollOut(world)
          assert.deepEqual([countReady(), nextHopsOf(world)], [0, namesOf(world).slice(1)], attempt)
        }
        assert.match(messagesOf(world, 'BGPSessionsLost').join(), error)
        assert.equal(world.objects(SERVICE_L2_STATUSES).size, 1, 'layer 2 goes on')
        assert.deepEqual(messagesOf(world, 'notAnnounced'), [])

        world.installation = { plain: true }
        world.router.fault = undefined
        const countReady = await rollOut(world)
        assert.deepEqual([countReady(), nextHopsOf(world)], [nodes, namesOf(world)])
      }))
  }
}

for (const [node, others] of [
  ['w1', ['w2', 'w3']],
  ['w3', ['w2']],
] as const) {
  test(`sim/bad-update: after a reboot of ${node}, an update stays stopped`, () =>
    withBgpCluster(3, async (world) => {
      world.installation = { plain: true, bgpBackend: 'frr-k8s' }
      updateSpeakers(world)
      await world.clock.advance(60_000)
      void perform(world, { do: 'reboot', node, ms: 70_000 })
      await world.clock.advance(200_000)
      const ready = world.speakers.flatMap((it) => (it.isReady ? it.node.name : []))
      assert.deepEqual([nextHopsOf(world), ready], [others, others])
    }))
}

const stopRouter = ({ router }: World) => {
  router.fault = 'closed'
  router.clear()
}

const WAYS_ON: Record<string, (world: World) => Promise<unknown>> = {
  'the BGPPeer is deleted': (world) => world.cluster.delete(BGP_PEERS, PEER),
  'the BGPPeer selects no node': (world) =>
    editPeer(world, { nodeSelectors: [{ matchLabels: { rack: 'none' } }] }),
  'the record is cleared': ({ cluster }) =>
    cluster.patch(BGP_PEERS, PEER, { status: { lastSessions: null } }, { subresource: 'status' }),
}

for (const [what, goOn] of Object.entries(WAYS_ON)) {
  test(`sim/bad-update: without a router, an update goes on when ${what}`, () =>
    withBgpCluster(3, async (world) => {
      stopRouter(world)
      const countReady = await rollOut(world)
      assert.equal(countReady(), 0)
      await goOn(world)
      await world.clock.advance(90_000)
      assert.equal(countReady(), 3)
    }))
}

test('sim/bad-update: without a router, a rebooted node and a new one become ready', () =>
  withBgpCluster(3, async (world) => {
    stopRouter(world)
    void perform(world, { do: 'reboot', node: 'w3', ms: 5000 })
    void perform(world, { do: 'addNode' })
    await world.clock.advance(60_000)
    assert.deepEqual(
      world.speakers.map(({ isReady }) => isReady),
      [true, true, true, true],
    )
  }))

test('sim/bad-update: a BGPPeer that has never worked stops no update', () =>
  withBgpCluster(3, async (world) => {
    stopRouter(world)
    const { spec } = await world.cluster.get(BGP_PEERS, PEER)
    await world.cluster.delete(BGP_PEERS, PEER)
    await world.clock.advance(5000)
    await world.cluster.create(BGP_PEERS, { metadata: PEER, spec })
    assert.equal((await rollOut(world))(), 3)
  }))
