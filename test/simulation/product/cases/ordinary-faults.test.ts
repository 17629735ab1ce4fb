/** Ordinary faults that must cost the clients no more than they do with MetalLB. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BUCKETS } from '../../../../src/core/data-path/forwarding-table.ts'
import { EVENTS, NODES, SERVICES } from '../../../../src/ports/resources.ts'
import { SETTLE_MS } from './home-cluster.ts'
import type { Node } from '../world/node.ts'
import { addressesOf } from '../invariants/observation.ts'
import { CLIENT_BUCKETS, PacketWays } from '../world/packet-ways.ts'
import { perform } from '../world/perform.ts'
import { runReports } from '../world/reports.ts'
import type { Installation, ServiceOptions } from '../world/steps.ts'
import { withSimulatedTime } from '../world/time.ts'
import { UdpFlows } from '../world/udp-flows.ts'
import { World } from '../world/world.ts'

interface Scene {
  readonly world: World
  readonly ways: PacketWays
  readonly ip: string
  /** The first owner of the address. */
  readonly owner: Node
  readonly other: Node
}

const withService = (
  nodes: number,
  options: ServiceOptions,
  work: (scene: Scene) => Promise<void>,
  installation: Installation = {},
) =>
  withSimulatedTime(async (clock) => {
    const world = new World(clock, { seed: 1, nodes, steps: [], ...installation })
    await world.start()
    await clock.advance(10_000)
    const pods = world.nodes.map(({ name }) => name)
    await perform(world, { do: 'apply', name: 'red/a', pods, options })
    await clock.advance(SETTLE_MS)
    const [ip = ''] = addressesOf(world.objects(SERVICES).get('red/a'))
    const ways = new PacketWays(world)
    const owner = ways.findOwner(ip)
    const other = world.nodes.findLast((it) => it !== owner)
    assert.ok(owner && other)
    await work({ world, ways, ip, owner, other })
  })

/** Returns the number of gratuitous frames that the client gets in this time. */
async function countAnnouncements({ client, clock }: World, ms: number): Promise<number> {
  let count = 0
  client.onAnnouncement = () => count++
  await clock.advance(ms)
  return count
}

for (const nodes of [2, 3]) {
  test(`after a failover among ${nodes} nodes, the new owner repeats and refreshes its announcement`, () =>
    withService(nodes, {}, async ({ world, owner }) => {
      owner.cut(true)
      assert.ok((await countAnnouncements(world, 6000)) >= 10)
      await world.clock.advance(SETTLE_MS)
      assert.ok((await countAnnouncements(world, 150_000)) >= 2)
    }))
}

test('without connection forwarding, the last of two nodes repeats only when a stall would be over', () =>
  withService(
    2,
    {},
    async ({ world, owner, other }) => {
      const { client, clock } = world
      // A new home node would cause one more announcement. A node that stalls learns of none.
      other.apiCuts++
      const cutAt = clock.now()
      const times: number[] = []
      client.onAnnouncement = () => times.push(clock.now() - cutAt)
      owner.cut(true)
      await clock.advance(6000)
      assert.deepEqual(
        times.filter((ms) => ms > 1000 && ms < 4400),
        [],
      )
      assert.ok(times.some((ms) => ms >= 4400))
      other.apiCuts--
      await clock.advance(SETTLE_MS)
      assert.ok((await countAnnouncements(world, 150_000)) >= 2)
    },
    { plain: true, detection: 'steady' },
  ))

test('a node that receives nothing does not repeat its announcement of the address of another node', () =>
  withService(3, {}, async ({ world, other }) => {
    const senders: string[] = []
    world.client.onAnnouncement = (_ip, mac) => senders.push(mac)
    world.segment.partition([...world.nodes, world.client], [other])
    await world.clock.advance(20_000)
    // With repetitions, it would send ten frames or more.
    assert.ok(senders.filter((mac) => mac === other.macText).length <= 4)
  }))

test('two nodes without gossip do not take an address from each other by refreshes', () =>
  withService(2, {}, async ({ world }) => {
    const { segment, client, clock } = world
    // Only announcements still arrive.
    segment.carry = () => undefined
    await clock.advance(SETTLE_MS)
    const senders = new Set<string>()
    client.onAnnouncement = (_ip, mac) => senders.add(mac)
    await clock.advance(150_000)
    assert.ok(senders.size <= 1)
  }))

for (const allNodes of [false, true]) {
  test(`a connection goes on at the very end of a stall${allNodes ? ', with all-nodes' : ''}`, () =>
    withService(3, { allNodes }, async ({ world, ways, ip, owner }) => {
      const bucket = CLIENT_BUCKETS.find((it) => ways.findServer(owner, ip, it) === owner)
      const endStall = owner.cut(true)
      await world.clock.advance(3000)
      endStall()
      const next = ways.findOwner(ip)
      assert.ok(next && next !== owner && bucket !== undefined)
      const end = ways.follow(next, { protocol: 'tcp', ip, bucket, knownBy: owner })
      assert.equal(end.is === 'delivered' && end.node.name, owner.name)
    }))
}

for (const [what, unschedulable, options, waits] of [
  ['wait for an owner whose speaker has stopped', false, {}, true],
  ['do not wait for it if its node is cordoned', true, {}, false],
  ['do not wait for it without UDP forwarding', false, { udpForwarding: false }, false],
] as const) {
  test(`new UDP flows ${what}`, () =>
    withService(3, options, async ({ world, ip, owner }) => {
      const { clock, cluster, speakers } = world
      await cluster.patch(NODES, { name: owner.name }, { spec: { unschedulable } })
      await clock.advance(2000)
      const speaker = speakers.find(({ node }) => node === owner)
      assert.ok(speaker)
      const { pod } = speaker
      void speaker.replace()
      while (speaker.pod === pod) await clock.advance(100)
      speaker.kill(20_000)
      await clock.advance(5000)
      owner.cut(true)
      assert.deepEqual(new UdpFlows(world).begin(ip).losingUdp, waits ? [owner.name] : [])
    }))
}

test('a flapping node gets its share of an all-nodes address back only when it is stable', () =>
  withService(3, { allNodes: true }, async ({ world: { clock }, ways, ip, owner, other }) => {
    const buckets = Array.from({ length: BUCKETS }, (_, i) => i)
    const hasShare = () => buckets.some((it) => ways.findServer(owner, ip, it) === other)
    for (const keepsCarrier of [false, true, false]) {
      const repair = other.cut(keepsCarrier)
      await clock.advance(2000)
      repair()
      await clock.advance(10_000)
      assert.equal(hasShare(), false)
    }
    await clock.advance(SETTLE_MS)
    assert.equal(hasShare(), true)
  }))

test('no Service gets an address that kube-vip has put on a node, also while it moves', () =>
  withService(3, {}, async ({ world, ip, other }) => {
    const { clock } = world
    const create = async (name: string, options: ServiceOptions = {}) => {
      await perform(world, { do: 'apply', name, pods: ['w1'], options })
      await clock.advance(3000)
      const ips = addressesOf(world.objects(SERVICES).get(name))
      assert.equal(ips.length, 1)
      return ips[0]
    }
    const next = ip.replace(/\d+$/, (it) => `${Number(it) + 1}`)
    const remove = other.addAddress(next, 32)
    await clock.advance(1000)
    assert.notEqual(await create('red/b'), next)
    remove()
    await clock.advance(15_000)
    assert.notEqual(await create('red/c'), next)
    assert.equal(await create('blue/a', { ip: next }), next)
    assert.match(
      JSON.stringify([...world.objects(EVENTS).values()]),
      new RegExp(`${next} is an address of node ${other.name}, on interface eth0`),
    )
  }))

for (const length of [32, 24] as const) {
  test(`a Service keeps an address that a node gets as /${length}, and its owner follows that address`, () =>
    withService(3, {}, async ({ world, ways, ip, owner, other }) => {
      for (const holder of [other, owner, other]) {
        const remove = holder.addAddress(ip, length)
        await world.clock.advance(3000)
        assert.equal(ways.findOwner(ip)?.name, holder.name)
        remove()
      }
      assert.deepEqual(addressesOf(world.objects(SERVICES).get('red/a')), [ip])
      assert.match(
        JSON.stringify(await runReports(world)),
        /is an address of node w\d, on interface eth0/,
      )
    }))
}

test('the liveness probe fails for a thread that hangs, but not for one that answers 20 s late', () =>
  withService(3, {}, async ({ world: { clock, speakers } }) => {
    const speaker = speakers[0] ?? assert.fail()
    const results = []
    for (const pauseMs of [20_000, 20_000, 50_000, 0, 0]) {
      if (pauseMs > 0) speaker.pause(pauseMs, true)
      results.push(speaker.probeLiveness().join())
      await clock.advance(30_000)
    }
    assert.deepEqual(results, ['', '', '', 'the gossip thread hangs', ''])
  }))
