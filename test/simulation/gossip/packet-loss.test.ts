/** What the speakers report about a node that loses packets, and about faults that only look like it. */
import assert from 'node:assert/strict'
import { findSpeakerProblems } from '../../../src/core/diagnosis/speaker-problems.ts'
import { STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import { formatIpBytes } from '../../../src/core/net/ip.ts'
import { cluster, simulate } from './cluster.ts'
import type { Network } from './network.ts'

function start(seed: number, count: number): Network {
  const network = cluster(seed, count, STEADY)
  network.run(60_000)
  return network
}

/** Returns all problems that any speaker has at some time. */
function watch(network: Network, seconds: number): string[] {
  const speakers = network.hosts.map(({ name, address }) => {
    return { name, node: name, address: formatIpBytes(address.ip), ready: true }
  })
  const others = { speakers, tcpPorts: new Map(), lastMemberMs: () => 0, secretEmpty: false }
  const found = new Set<string>()
  for (let i = 0; i < seconds; i++) {
    network.run(1000)
    for (const { name, node } of network.hosts) {
      const problems = findSpeakerProblems({
        ...others,
        node: name,
        gossipFaults: node.faults(network.now),
      })
      for (const { reason, detail } of problems) found.add(`${reason} ${detail}`)
    }
  }
  return [...found].sort()
}

for (const [count, loss] of [
  [3, 0.1],
  [3, 0.3],
  [8, 0.1],
  [8, 0.3],
] as const) {
  simulate(
    `packet-loss: names only the one of ${count} nodes that loses ${100 * loss} %`,
    (seed) => {
      const network = start(seed, count)
      network.setLinkQuality({ loss, lossAt: 'w2' })
      const expected = ['NodePacketLoss w2', 'PathPacketLoss w2 and all nodes that it pings']
      assert.deepEqual(watch(network, 45), expected)
      assert.deepEqual(watch(network, 180), expected)
      network.setLinkQuality({})
      assert.deepEqual(watch(network, 70), expected)
      assert.deepEqual(watch(network, 10), [])
    },
  )
}

simulate('packet-loss: two nodes name their path, and measure both ways', (seed) => {
  const network = start(seed, 2)
  network.setLinkQuality({ loss: 0.1, lossAt: 'w2' })
  assert.deepEqual(watch(network, 60), ['PathPacketLoss w1 and w2'])
  const ratio = network.host('w1').node.view(network.now).members[1]?.packetLoss ?? 0
  assert.ok(Math.abs(ratio - 0.19) < 0.1, `${ratio}`)
})

simulate('packet-loss: no drain is advised if the whole network loses packets', (seed) => {
  const network = start(seed, 3)
  network.setLinkQuality({ loss: 0.05 })
  const reasons = watch(network, 180).map((it) => it.split(' ')[0])
  assert.deepEqual(new Set(reasons), new Set(['PathPacketLoss']))
})

for (const [fault, repair, seconds] of [
  ['pause', 'resume', 1],
  ['pause', 'resume', 3],
  ['unplug', 'plugIn', 4],
  ['crash', 'restart', 4],
] as const) {
  simulate(`packet-loss: none in a series of "${fault}" for ${seconds} s`, (seed) => {
    const network = start(seed, 3)
    network.startJoiners()
    for (let i = 0; i < 30; i++) {
      network[fault]('w2')
      assert.deepEqual(watch(network, seconds), [])
      network[repair]('w2')
      assert.deepEqual(watch(network, seconds), [])
    }
  })
}
