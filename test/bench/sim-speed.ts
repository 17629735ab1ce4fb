/** `make bench-sim`: CPU time of the gossip simulation, and of a single member. */
import { FAST, STEADY } from '../../src/core/failure-detector/detector-profiles.ts'
import type { DetectorProfile } from '../../src/core/failure-detector/detector-profiles.ts'
import { cluster } from '../simulation/gossip/cluster.ts'
import { OneMember } from './one-member.ts'

const cpuSeconds = (): number => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

function measureSimulation(count: number, seconds: number, detection?: DetectorProfile): string {
  const network = cluster(1, count, detection)
  // By then the broadcasts of the joins are over.
  network.run(20_000)
  const before = cpuSeconds()
  network.run(seconds * 1000)
  const spent = cpuSeconds() - before
  const hour = ((3600 * spent) / seconds).toFixed(0)
  const each = ((1e6 * spent) / seconds / count).toFixed(0)
  return `${count} members: ${each} µs of CPU per member and second, with the simulated network; one hour takes ${hour} s`
}

for (const [count, plain, steady] of [
  [3, 6000, 3000],
  [100, 3600, 120],
  [500, 60, 15],
] as const) {
  console.log(`memberlist only, ${measureSimulation(count, plain)}`)
  console.log(`steady, ${measureSimulation(count, steady, STEADY)}`)
}

for (const [profile, detection] of [
  ['memberlist only', undefined],
  ['steady', STEADY],
  ['fast', FAST],
] as const) {
  for (const count of [3, 10, 100, 500]) {
    const member = new OneMember(count, detection)
    member.run(600)
    console.log(
      `${profile}, one of ${count} members: ${member.run(3600).toFixed(0)} µs of CPU per second`,
    )
  }
}
