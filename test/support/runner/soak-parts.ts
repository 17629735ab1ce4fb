/** The parts of `make soak`. Each is meant to take at most an hour on two cores, with a full cache. */
import { spawnSync } from 'node:child_process'

export interface SoakPart {
  readonly name: string
  readonly summary: string
  /** Arguments of Node.js. */
  readonly argv: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

const { BFD_MINUTES, COUNT, FUZZ_RUNS } = process.env

const suite = (name: string, summary: string): SoakPart => ({
  name,
  summary,
  argv: ['test/run.ts', name],
})

/** Returns a part whose tests run at their full length, and draw new seeds. */
const longSuite = (name: string, summary: string): SoakPart => ({
  ...suite(name, summary),
  env: { BELLWETHER_SOAK: '1', FUZZ_RUNS: FUZZ_RUNS || '100000' },
})

const falseFailovers = (members: number): SoakPart => ({
  ...longSuite(`false-failovers-${members}`, `simulated loss and pauses with ${members} members`),
  argv: ['test/run.ts', 'false-failovers', '--only', `: ${members} members`],
})

export const SOAK_PARTS: readonly SoakPart[] = [
  suite('upgrade', 'a cluster upgrades from the last release, and back'),
  suite('faults', 'faults of forwarding and of the API server, BGP and frr-k8s on a cluster'),
  suite('node-faults', 'long failures and maintenance of nodes'),
  suite('ipvs', 'the tutorial with kube-proxy in mode ipvs'),
  suite('floods', 'floods of packets and connections'),
  {
    ...suite('bfd-load', 'false alarms of BFD with busy processors'),
    env: { BFD_MINUTES: BFD_MINUTES || '50' },
  },
  longSuite('netns-soak', 'long kernel tests, frr-k8s and VRFs'),
  longSuite('kernel-soak', 'all modes and networks of the data path on Linux 6.1'),
  longSuite('other-kernels', 'the same on the oldest and the newest kernel'),
  longSuite('gossip', 'the simulations of gossip'),
  ...[3, 5, 20, 100].map(falseFailovers),
  longSuite('fuzzing', 'unit tests with long fuzzing'),
  {
    name: 'search',
    summary: 'the simulation of the whole product',
    argv: ['test/simulation/product/search.ts', COUNT ? `--count=${COUNT}` : '--minutes=50'],
  },
]

/** Runs the parts one after another, also after a failure, and prints their results. Returns whether all have passed. */
export function runParts(parts: readonly SoakPart[], print: (line: string) => void): boolean {
  const results = parts.map(({ name, summary, argv, env }) => {
    print(`\n${name}: ${summary}`)
    const startedAt = performance.now()
    const { status } = spawnSync(process.execPath, argv, {
      stdio: 'inherit',
      env: { ...process.env, ...env },
    })
    return { name, hasPassed: status === 0, ms: performance.now() - startedAt }
  })
  print('')
  for (const { name, hasPassed, ms } of results) {
    const minutes = `${Math.round(ms / 60_000)} min`.padStart(7)
    print(`${hasPassed ? 'passed' : 'FAILED'} ${minutes}  make soak PARTS=${name}`)
  }
  return results.every(({ hasPassed }) => hasPassed)
}
