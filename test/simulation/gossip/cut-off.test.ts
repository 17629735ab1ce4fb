/** A node that loses the others by a fault of the network, while its own link stays up. */
import assert from 'node:assert/strict'
import { DETECTOR_PROFILES } from '../../../src/core/failure-detector/detector-profiles.ts'
import { isCutOff } from '../../../src/core/memberlist/cut-off.ts'
import { allAlive, cluster, simulate } from './cluster.ts'
import type { Network } from './network.ts'

/** Runs until w1 has declared all of these members dead. Returns for each whether w1 considers itself cut off. */
function loseMembers(network: Network, names: readonly string[]): boolean[] {
  const { node } = network.host('w1')
  const results = new Map<string, boolean>()
  network.run(120_000, () => {
    for (const member of node.members) {
      if (member.state !== 'dead' || results.has(member.name)) continue
      results.set(member.name, isCutOff(node, member, network.now))
    }
    return results.size === names.length
  })
  assert.deepEqual([...results.keys()].sort(), [...names].sort())
  return [...results.values()]
}

for (const detection of ['steady', 'fast', 'memberlist'] as const) {
  simulate(`${detection}: a node knows that it was cut off, and not the others`, (seed) => {
    for (const others of [
      ['w2', 'w3'],
      ['w2', 'w3', 'w4', 'w5'],
    ]) {
      const network = cluster(seed, others.length + 1, DETECTOR_PROFILES[detection])
      network.run(10_000)
      network.partition(['w1'], others)
      assert.ok(loseMembers(network, others).every((it) => it))
    }
  })

  simulate(`${detection}: a node that fails is not taken for a fault of the network`, (seed) => {
    for (const count of [2, 3, 5]) {
      const network = cluster(seed, count, DETECTOR_PROFILES[detection])
      network.run(10_000)
      network.powerOff('w2')
      assert.deepEqual(loseMembers(network, ['w2']), [false], `${count} nodes`)
    }
  })
}

simulate('steady: a node that was cut off harms no other one when it is back', (seed) => {
  // It declares the others dead one after another, from 5 s on.
  for (const cutMs of [...Array.from({ length: 25 }, (_, i) => 5000 + 100 * i), 60_000]) {
    const network = cluster(seed, 3, DETECTOR_PROFILES.steady)
    network.run(10_000)
    network.partition(['w1'], ['w2', 'w3'])
    network.run(cutMs)
    // Their kernels still know open connections.
    assert.ok(
      network
        .host('w1')
        .node.deadNodes(network.now)
        .every((it) => it.isDoubtful),
    )
    network.heal()
    const isLost = () => network.view('w2')['w3'] === 'dead' || network.view('w3')['w2'] === 'dead'
    assert.equal(network.run(5000, isLost), undefined, `after ${cutMs} ms`)
    assert.ok(allAlive(network))
  }
})
