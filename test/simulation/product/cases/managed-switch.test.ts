/** Nodes behind a switch that counts their ARP frames. frame-invariant.ts has the limits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseIps } from '../../../../src/core/net/ip.ts'
import { encodeArpProbe } from '../../../../src/core/wire/arp.ts'
import { findPeak } from '../../../fakes/frame-rate.ts'
import { wait } from '../search/draw-steps.ts'
import { perform } from '../world/perform.ts'
import { LARGE } from '../world/pools.ts'
import { run } from '../run.ts'
import type { Case } from '../run.ts'
import { stall } from '../world/steps.ts'
import type { Installation, Step } from '../world/steps.ts'
import { withSimulatedTime } from '../world/time.ts'
import { World } from '../world/world.ts'

const PODS = ['w1', 'w2', 'w3']
/** Longer than a hold-down. */
const RECOVERY = wait(45_000)
const SIX = [...'abcdef'].map((it): Step => {
  return { do: 'apply', name: `red/${it}`, pods: PODS, options: {} }
})
const EVENTS: readonly Step[] = [
  { do: 'pause', target: 'w3', ms: 3000 },
  stall('w2', 2000),
  { do: 'cut', node: 'w1', ms: 20_000, keepsCarrier: true },
  { do: 'replaceSpeakers', atOnce: false },
]

const CASES: Record<string, Partial<Case>> = {
  'with six addresses': {},
  'with BGP only': { nodes: 5, steps: [{ do: 'announce', by: 'bgp' }, wait(5000)] },
  'if firewalls drop the TCP probes': { dropsTcpProbes: true },
}

for (const [name, { steps: first = [], ...others }] of Object.entries(CASES)) {
  test(`a hang, a stall, a failover and an update stay within the limits ${name}`, async () => {
    const steps = [...first, ...SIX, ...EVENTS.flatMap((it) => [RECOVERY, it, wait(20_000)])]
    assert.deepEqual((await run({ seed: 1, nodes: 3, ...others, steps })).violations, [])
  })
}

/** Runs `work` when the client knows all addresses of these numbers of Services, which have ten each. */
const withAddresses = (
  services: { readonly ipv4: number; readonly ipv6: number },
  installation: Installation,
  work: (world: World, countOn: (node: string) => number) => Promise<void>,
) =>
  withSimulatedTime(async (clock) => {
    // The fast failure detection sends more probes.
    const steady = { plain: true, detection: 'steady' } as const
    const world = new World(clock, { seed: 1, nodes: 3, steps: [], ...steady, ...installation })
    await world.start()
    await clock.advance(10_000)
    for (let i = 0; i < services.ipv4 + services.ipv6; i++) {
      const options = {
        pool: 'large',
        count: 10,
        ...(i >= services.ipv4 && { families: 'IPv6' as const }),
      }
      await perform(world, { do: 'apply', name: `red/s${i}`, pods: PODS, options })
    }
    await clock.advance(45_000)
    const countOn = (node: string) =>
      LARGE.filter((ip) => world.nodeWithMac(world.client.neighbors.get(ip))?.name === node).length
    const known = PODS.reduce((sum, node) => sum + countOn(node), 0)
    assert.equal(known, 10 * (services.ipv4 + services.ipv6))
    await work(world, countOn)
  })

const findPeakOf = ({ nodes, segment }: World): number =>
  Math.max(...nodes.map((it) => findPeak(segment.counters.framesOf(it).map(({ at }) => at))))

test('with --announce-rate=10, a client that only listens follows a failover of 100 addresses', () =>
  withAddresses({ ipv4: 6, ipv6: 4 }, { announceRate: 10 }, async (world, countOn) => {
    world.segment.counters.dropsAbove = 15
    world.nodes[2]?.cut(false)
    await world.clock.advance(5000)
    assert.equal(countOn('w3'), 0)
    world.nodes[1]?.cut(false)
    await world.clock.advance(15_000)
    assert.equal(countOn('w1'), 100)
    assert.ok(findPeakOf(world) <= 10, `${findPeakOf(world)} frames in a second`)
  }))

test('if the switch drops the end of each burst, the repetitions reach the client with all addresses', () =>
  withAddresses({ ipv4: 6, ipv6: 0 }, {}, async (world, countOn) => {
    world.segment.counters.dropsAbove = 6
    world.nodes[2]?.cut(false)
    await world.clock.advance(1500)
    assert.ok(countOn('w3') > 0, 'the switch has dropped nothing')
    await world.clock.advance(5000)
    assert.equal(countOn('w3'), 0)
  }))

test('the announcements after the return of a node leave room for the replies to probes', () =>
  withAddresses({ ipv4: 1, ipv6: 0 }, {}, async (world, countOn) => {
    const { nodes, clock, client, segment } = world
    const ips = parseIps([...client.neighbors.keys()])
    void perform(world, { do: 'cut', node: 'w3', ms: 2000, keepsCarrier: false })
    await clock.advance(1000)
    assert.equal(countOn('w3'), 0)
    const from = clock.now()
    for (let i = 0; i < 50; i++) {
      for (const ip of ips) segment.send(client, encodeArpProbe(ip, client.mac))
      await clock.advance(100)
    }
    const peaks = nodes.slice(0, 2).map((node) => {
      const times = segment.counters.framesOf(node).map(({ at }) => at)
      return findPeak(times.filter((at) => at > from))
    })
    // The replies count as four of the twelve frames.
    assert.equal(Math.max(...peaks), 8)
  }))

test('with `patient`, the node of a speaker that hangs behind a firewall is not dead', () =>
  withAddresses(
    { ipv4: 1, ipv6: 0 },
    { dropsTcpProbes: true, detection: 'patient', protects: true },
    async (world) => {
      void perform(world, { do: 'pause', target: 'w3', ms: 20_000 })
      await world.clock.advance(15_000)
      const log = world.journal.map(({ text }) => text).join('\n')
      assert.match(log, /^member-dead .*speakerSilent/m)
      assert.doesNotMatch(log, /^dead-nodes-changed .*"w3"/m)
    },
  ))

test('a speaker behind a firewall that hangs for 1.5 s keeps its addresses, also while the budget is used up', () =>
  withAddresses({ ipv4: 1, ipv6: 0 }, { dropsTcpProbes: true, announceRate: 1 }, async (world) => {
    void perform(world, { do: 'pause', target: 'w3', ms: 1500 })
    await world.clock.advance(5000)
    assert.deepEqual(
      world.journal.filter(({ text }) => text.startsWith('member-dead')),
      [],
    )
  }))
