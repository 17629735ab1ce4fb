/** Random faults: the invariants hold, and all members agree after the last fault. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import {
  IS_SOAK,
  allAlive,
  cluster,
  convergenceMs,
  describeDisagreement,
  simulate,
} from './cluster.ts'
import { FaultInjector } from './fault-injector.ts'
import type { DetectorChoice, Network } from './network.ts'
import { findOwnershipConflict } from './ownership.ts'

function runWithFaults(
  seed: number,
  count: number,
  ms: number,
  detector?: DetectorChoice,
): Network {
  const network = cluster(seed, count, detector)
  network.startJoiners()
  const faults = new FaultInjector(network, seed)
  network.run(ms)
  faults.end()
  return network
}

for (const [profile, detector, count, longest] of [
  ['memberlist', undefined, 3, 20],
  ['memberlist', undefined, 10, 20],
  ['memberlist', undefined, 50, 3],
  ['steady', STEADY, 3, 10],
  ['steady', STEADY, 10, 5],
] as const) {
  const minutes = IS_SOAK ? longest : longest / 5
  simulate(
    `${profile}: ${count} members agree on members and owners after ${minutes} min of random faults`,
    (seed) => {
      const network = runWithFaults(seed, count, minutes * 60_000, detector)
      const took = network.run(convergenceMs(count), () => allAlive(network))
      assert.notEqual(took, undefined, describeDisagreement(network))
      assert.equal(findOwnershipConflict(network), undefined)
    },
  )
}

test('gossip/determinism: the same seed gives the same journal, another seed another', () => {
  const digest = (seed: number) => runWithFaults(seed, 7, 60_000).digest()
  assert.equal(digest(5), digest(5))
  assert.notEqual(digest(5), digest(6))
})
