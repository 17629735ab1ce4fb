/**
 * The fast failure detector in simulated clusters: detection times, and faults that are no death.
 */
import assert from 'node:assert/strict'
import { FAST, STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import { assignMonitors } from '../../../src/core/failure-detector/ring.ts'
import {
  IS_SOAK,
  SEEDS,
  allAlive,
  cluster,
  describeDisagreement,
  othersSee,
  simulate,
} from './cluster.ts'

const PROFILES = [
  ['steady', STEADY],
  ['fast', FAST],
] as const

const deathsIn = (journal: readonly string[]): string[] =>
  journal.filter((line) => line.includes('"to":"dead"'))

/** States of members as seen by a host, in order: `w2 dead`. */
const statesSeenBy = (name: string, journal: readonly string[]): string[] =>
  journal
    .filter((line) => line.includes(` ${name} member-state-changed `))
    .map((line) => line.replace(/.*"name":"(\w+)".*"to":"(\w+)".*/, '$1 $2'))

/**
 * Maximum detection times in ms: the timeout, a ping interval, and up to one fast probe interval.
 */
const MAX_MS = {
  steady: { crash: 260, powerOff: 880, unplug: 880, pause: 2400 },
  fast: { crash: 90, powerOff: 320, unplug: 320, pause: 1650 },
}
const FAULTS = ['crash', 'powerOff', 'unplug', 'pause'] as const

for (const [name, profile] of PROFILES) {
  for (const count of [2, 3, 4, 20]) {
    for (const fault of FAULTS) {
      simulate(`${name} detector: ${fault} is detected by all of ${count}`, (seed) => {
        const network = cluster(seed, count, profile)
        network.run(5000)
        network[fault]('w2')
        const took = network.run(MAX_MS[name][fault], () => othersSee(network, 'dead', 'w2'))
        assert.notEqual(took, undefined, describeDisagreement(network))
        // The other members declare no one else dead.
        const others = deathsIn(network.journal).filter(
          (line) => !line.includes('"name":"w2"') && !line.includes(' w2 '),
        )
        assert.deepEqual(others, [])
      })
    }
  }
}

for (const [name, profile] of PROFILES) {
  simulate(`${name} detector: a member that answers gets one ping per interval`, (seed) => {
    const network = cluster(seed, 2, profile)
    network.run(5000)
    const { node } = network.host('w1')
    const takeEffects = node.takeEffects.bind(node)
    let pings = 0
    node.takeEffects = () => {
      const effects = takeEffects()
      pings += effects.filter((it) => it.kind === 'send' && it.connected).length
      return effects
    }
    network.run(10_000)
    const expected = 10_000 / profile.pingIntervalMs
    assert.ok(Math.abs(pings - expected) <= 1, `${pings} pings`)
  })
}

simulate('steady detector: an unplugged member declares no other dead', (seed) => {
  const network = cluster(seed, 4, STEADY)
  network.run(5000)
  network.unplug('w2')
  network.run(2000)
  assert.deepEqual(
    network.journal.filter((line) => line.includes(' w2 member-dead ')),
    [],
  )
})

for (const count of [2, 3, 4, 10]) {
  simulate(
    `steady detector: a long process pause in a cluster of ${count} is one death`,
    (seed) => {
      const network = cluster(seed, count, STEADY)
      network.run(5000)
      const before = network.journal.length
      network.pause('w2')
      network.run(STEADY.speakerTimeoutMs + 1500)
      network.resume('w2')
      network.run(60_000)
      const journal = network.journal.slice(before)
      for (const { name } of network.hosts) {
        // Some members receive the dead message before the suspect message.
        const states = statesSeenBy(name, journal).filter((state) => state !== 'w2 suspect')
        assert.deepEqual(states, name === 'w2' ? [] : ['w2 dead', 'w2 alive'], name)
      }
      assert.equal(journal.filter((line) => line.includes(' w2 suspicion-refuted ')).length, 1)
      assert.ok(allAlive(network), describeDisagreement(network))
    },
  )

  simulate(`steady detector: after a process pause a member of ${count} suspects none`, (seed) => {
    const network = cluster(seed, count, STEADY)
    const before = network.journal.length
    for (const ms of [90, 300, 1900, 5000, 60_000]) {
      network.run(5000)
      network.pause('w1')
      network.run(ms)
      network.resume('w1')
    }
    network.run(5000)
    const states = statesSeenBy('w1', network.journal.slice(before))
    assert.deepEqual(
      states.filter((state) => /dead|suspect/.test(state)),
      [],
    )
  })
}

const BLOCKED_MS = IS_SOAK ? 600_000 : 60_000
for (const [name, profile] of PROFILES) {
  for (const count of [3, 4, 10]) {
    simulate(`${name} detector: a blocked path to one of ${count} monitors is no death`, (seed) => {
      const network = cluster(seed, count, profile)
      const ring = network.hosts.map(({ name }) => ({ name, canMonitor: true }))
      const monitors = assignMonitors(ring, profile.monitors).get('w2')
      const monitor = ring.find(({ name }) => monitors?.includes(name))
      assert.ok(monitor)
      network.block(['w2'], [monitor.name])
      network.run(BLOCKED_MS)
      assert.deepEqual(deathsIn(network.journal), [])
      // The monitor does not repeat a refuted suspicion at once.
      const refuted = network.journal.filter((line) => line.includes(' w2 suspicion-refuted '))
      const max = 2 * (BLOCKED_MS / profile.speakerTimeoutMs)
      assert.ok(refuted.length < max, `${refuted.length} times`)
    })
  }
}

simulate('steady detector: a new firewall that rejects UDP is one death', (seed) => {
  const network = cluster(seed, 3, STEADY)
  network.startJoiners()
  network.run(5000)
  network.rejectUdp('w2')
  network.run(300_000)
  const deaths = statesSeenBy('w1', network.journal).filter((state) => state.endsWith('dead'))
  assert.deepEqual(deaths, ['w2 dead'])
  assert.ok(othersSee(network, 'alive', 'w2'), describeDisagreement(network))
})

/** The other members are plain memberlist, as MetalLB's speakers. */
const mixed = (name: string) => (name === 'w1' || name === 'w2' ? STEADY : undefined)

for (const fault of FAULTS) {
  for (const victim of ['w2', 'w4']) {
    simulate(`steady detector: ${fault} of ${victim} is detected in a mixed cluster`, (seed) => {
      const network = cluster(seed, 5, mixed)
      network.run(5000)
      network[fault](victim)
      const took = network.run(MAX_MS.steady[fault], () => othersSee(network, 'dead', victim))
      assert.notEqual(took, undefined, describeDisagreement(network))
    })
  }
}

simulate(
  'steady detector: pauses of up to 1 s and 5 % loss for 10 min are no death',
  (seed) => {
    const network = cluster(seed, 5, STEADY)
    network.links.quality = { ...network.links.quality, loss: 0.05 }
    for (let second = 0; second < 600; second += 4) {
      const name = `w${1 + ((seed + second / 4) % 5)}`
      network.pause(name)
      network.run(100 + ((seed * 7 + second * 13) % 900))
      network.resume(name)
      network.run(3000)
    }
    assert.deepEqual(deathsIn(network.journal), [])
  },
  SEEDS.slice(-2),
)

simulate('steady detector: at rest, pings, probes and gossip share their timers', (seed) => {
  const network = cluster(seed, 4, STEADY)
  network.run(10_000)
  const { node } = network.host('w1')
  const tick = node.tick.bind(node)
  const wakeUps = new Set<number>()
  node.tick = (now) => {
    if (now >= node.nextDeadline) wakeUps.add(now)
    tick(now)
  }
  network.run(10_000)
  // Five pings a second, and a check of the MTU every two seconds.
  assert.ok(wakeUps.size >= 50 && wakeUps.size <= 56, `${wakeUps.size} in 10 s`)
})
