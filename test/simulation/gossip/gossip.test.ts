/** Single faults in simulated clusters, each with the time in which all members must detect it. */
import assert from 'node:assert/strict'
import { FAST } from '../../../src/core/failure-detector/detector-profiles.ts'
import { suspicionMinMs } from '../../../src/core/memberlist/formulas.ts'
import { LAN } from '../../../src/core/memberlist/memberlist-profiles.ts'
import {
  SEEDS,
  IS_SOAK,
  allAlive,
  cluster,
  describeDisagreement,
  othersSee,
  convergenceMs,
  simulate,
} from './cluster.ts'
import type { Network } from './network.ts'
import { findOwnershipConflict } from './ownership.ts'

/** Time of up to three probes, the suspicion and the gossip. */
for (const [count, boundMs] of [
  [3, 8000],
  [10, 14_000],
  [50, 20_000],
] as const) {
  for (const fault of ['crash', 'powerOff', 'unplug', 'pause'] as const) {
    simulate(`${fault} is detected by all of ${count} within ${boundMs} ms`, (seed) => {
      const network = cluster(seed, count)
      network.run(5000)
      network[fault]('w2')
      const took = network.run(boundMs, () => othersSee(network, 'dead', 'w2'))
      assert.notEqual(took, undefined, describeDisagreement(network))
      // The minimum suspicion timeout.
      assert.ok((took ?? 0) >= 4000, `after ${took} ms`)
    })
  }
}

/** Most of the test's time is the join: a minute for 500. */
const MANY = IS_SOAK ? 500 : 100
simulate(
  `crash is detected by all of ${MANY} within 30000 ms`,
  (seed) => {
    const network = cluster(seed, MANY)
    network.crash('w2')
    const took = network.run(30_000, () => othersSee(network, 'dead', 'w2'))
    assert.notEqual(took, undefined)
    const { suspicionMult, probeIntervalMs } = LAN
    const minMs = suspicionMinMs(suspicionMult, MANY, probeIntervalMs)
    assert.ok((took ?? 0) >= minMs, `after ${took} ms`)
  },
  SEEDS.slice(-1),
)

simulate('leave is known to all within 100 ms', (seed) => {
  const network = cluster(seed, 5)
  network.host('w3').node.leave(network.now)
  const took = network.run(1000, () => othersSee(network, 'left', 'w3'))
  assert.ok(took !== undefined && took < 100, `after ${took} ms`)
})

simulate('a restarted member is alive again, with a higher incarnation', (seed) => {
  const network = cluster(seed, 4)
  network.crash('w4')
  assert.notEqual(
    network.run(20_000, () => othersSee(network, 'dead', 'w4')),
    undefined,
  )
  network.restart('w4')
  network.join('w4', 'w1')
  const took = network.run(10_000, () => allAlive(network))
  assert.notEqual(took, undefined, describeDisagreement(network))
  assert.ok((network.host('w1').node.members.get('w4')?.incarnation ?? 0) > 1)
})

for (const [what, isDetected] of [
  ['after its death', true],
  ['before its death is detected', false],
] as const) {
  simulate(`a member returns with another address ${what}`, (seed) => {
    const network = cluster(seed, 4, FAST)
    network.run(5000)
    network.powerOff('w4')
    if (isDetected) network.run(5000)
    network.restartElsewhere('w4')
    network.join('w4', 'w1')
    const took = network.run(60_000, () => allAlive(network))
    assert.ok(took !== undefined && took < 5000, `after ${took} ms`)
  })
}

simulate('a member that restarts before its death is detected is alive for all', (seed) => {
  const network = cluster(seed, 4)
  network.crash('w4')
  network.restart('w4')
  network.join('w4', 'w1')
  network.run(30_000)
  assert.ok(allAlive(network), describeDisagreement(network))
})

/** Faults during which no member may be declared dead. */
const HARMLESS: readonly [string, (network: Network) => void][] = [
  ['no fault', () => undefined],
  ['loss of 10 %', (network) => network.setLinkQuality({ loss: 0.1 })],
  ['duplication of every datagram', (network) => network.setLinkQuality({ duplication: 1 })],
  ['reordering by 150 ms', (network) => network.setLinkQuality({ jitterMs: 150 })],
  ['one blocked direction', (network) => network.block(['w2'], ['w3'])],
  ['a clock that jumps by 300 ms', (network) => jumpPeriodically(network, 300)],
]
for (const [what, fault] of HARMLESS) {
  simulate(`${what} for 10 min: no member is declared dead`, (seed) => {
    const network = cluster(seed, 6)
    fault(network)
    network.run(600_000)
    const deaths = network.journal.filter((line) => line.includes('"to":"dead"'))
    assert.deepEqual(deaths, [])
  })
}

function jumpPeriodically(network: Network, ms: number): void {
  network.jumpClock('w2', ms)
  network.after(10_000, () => jumpPeriodically(network, ms))
}

/** [title, duration in ms, fault]. The fault returns a function that ends it. */
const TEMPORARY: readonly [string, number, (network: Network) => () => void][] = [
  [
    'a host unplugged for 15 s',
    15_000,
    (network) => (network.unplug('w5'), () => network.plugIn('w5')),
  ],
  [
    'a process paused for 2 s',
    2000,
    (network) => (network.pause('w5'), () => network.resume('w5')),
  ],
  [
    'a process paused for 15 s',
    15_000,
    (network) => (network.pause('w5'), () => network.resume('w5')),
  ],
  [
    'a partition of 15 s',
    15_000,
    (network) => (network.partition(['w1', 'w2'], ['w3', 'w4', 'w5']), () => network.heal()),
  ],
  [
    'a member that can only receive for 15 s',
    15_000,
    (network) => (network.block(['w5'], ['w1', 'w2', 'w3', 'w4']), () => network.heal()),
  ],
  [
    'a member that can only send for 15 s',
    15_000,
    (network) => (network.block(['w1', 'w2', 'w3', 'w4'], ['w5']), () => network.heal()),
  ],
]
for (const [what, ms, fault] of TEMPORARY) {
  simulate(`after ${what} all agree, and each address has one owner`, (seed) => {
    const network = cluster(seed, 5)
    // Members that declared each other dead stop gossiping: joins reconnect them.
    network.startJoiners()
    const end = fault(network)
    network.run(ms)
    end()
    const took = network.run(convergenceMs(5), () => allAlive(network))
    assert.notEqual(took, undefined, describeDisagreement(network))
    assert.equal(findOwnershipConflict(network), undefined)
  })
}
