/**
 * `make bench-sim`: failure detection time, from a fault until all other members consider the host dead, in
 * simulated time. Each round uses a random host and a random time in the same cluster.
 */
import { FAST, STEADY } from '../../src/core/failure-detector/detector-profiles.ts'
import type { DetectorProfile } from '../../src/core/failure-detector/detector-profiles.ts'
import { allAlive, cluster, othersSee } from '../simulation/gossip/cluster.ts'
import type { Network } from '../simulation/gossip/network.ts'
import { seeded } from '../simulation/gossip/seeded.ts'

const FAULTS = ['crash', 'unplug', 'pause'] as const
type Fault = (typeof FAULTS)[number]

const REPAIR: Readonly<Record<Fault, (network: Network, name: string) => void>> = {
  crash: (network, name) => network.restart(name),
  unplug: (network, name) => network.plugIn(name),
  pause: (network, name) => network.resume(name),
}

/** Returns the detection times of all rounds in ms, sorted. */
function detectionTimes(
  count: number,
  rounds: number,
  fault: Fault,
  detection?: DetectorProfile,
): number[] {
  const network = cluster(1, count, detection)
  const random = seeded(1)
  const times: number[] = []
  while (times.length < rounds) {
    network.run(2000 + 1000 * random())
    const name = `w${1 + Math.floor(random() * count)}`
    network[fault](name)
    const ms = network.run(60_000, () => othersSee(network, 'dead', name))
    if (ms === undefined) throw new Error(`${fault} of ${name} was not detected`)
    times.push(ms)
    REPAIR[fault](network, name)
    network.join(name, name === 'w1' ? 'w2' : 'w1')
    while (!allAlive(network)) network.run(500)
  }
  return times.sort((a, b) => a - b)
}

for (const [profile, detection, sizes] of [
  ['steady', STEADY, { 3: 200, 10: 200, 100: 100 }],
  ['fast', FAST, { 3: 200, 10: 200, 100: 40 }],
  ['memberlist only', undefined, { 3: 200, 10: 200, 100: 100 }],
] as const) {
  for (const fault of FAULTS) {
    for (const [count, rounds] of Object.entries(sizes)) {
      const times = detectionTimes(Number(count), rounds, fault, detection)
      const quantile = (q: number) => times[Math.floor(q * (times.length - 1))]?.toFixed(0)
      const figures = `p50 ${quantile(0.5)} ms, p99 ${quantile(0.99)} ms, max ${quantile(1)} ms (${rounds} rounds)`
      console.log(`${profile}, ${fault}, ${count} members: ${figures}`)
    }
  }
}
