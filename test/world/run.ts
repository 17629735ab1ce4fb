/** Runs steps in a new world, and returns the violations of invariants. The same case gives the same run. */
import { ADDRESS_INVARIANTS } from './address-invariants.ts'
import { Connections } from './connections.ts'
import { NODE_INVARIANTS, findUndisturbed } from './node-invariants.ts'
import { hasStep, observe } from './observation.ts'
import type { Evidence, Invariant, Observation } from './observation.ts'
import { perform } from './perform.ts'
import type { Step } from './steps.ts'
import { withSimulatedTime } from './time.ts'
import { World } from './world.ts'
import type { JournalEntry } from './world.ts'

/** After the last fault: for restarts, the hold-down of 30 s, and the reports that follow it. */
const SETTLE_MS = 75_000
/** Without faults, only reports that wait for 30 s are late. */
const SETTLE_WITHOUT_FAULTS_MS = 40_000
/** Until all programs are ready. */
const START_MS = 10_000
/** Between two steps: no user is faster. */
const STEP_MS = 20

export interface Case {
  /** Of delays, and of the random numbers of the programs. */
  readonly seed: number
  readonly nodes: number
  readonly steps: readonly Step[]
}

export interface Violation {
  readonly invariant: string
  readonly text: string
}

export interface Result {
  /** Of the first check that has any. */
  readonly violations: readonly Violation[]
  /** Steps up to that check. */
  readonly stepCount: number
  readonly journal: readonly JournalEntry[]
  readonly simulatedMs: number
}

function listInvariants(connections: Connections): Record<string, Invariant> {
  return {
    ...ADDRESS_INVARIANTS,
    ...NODE_INVARIANTS,

    *'no open connection breaks without a failure of a node'(evidence) {
      if (hasStep(evidence.now, 'cut', 'reboot', 'pauseFilter')) return
      const undisturbed = new Set(findUndisturbed(evidence).map(({ name }) => name))
      for (const { service, text } of connections.broken) if (undisturbed.has(service)) yield text
    },

    *'at rest, only the Lease causes requests, and no program warns'({ now }) {
      for (const { source, kind, text } of now.activity) {
        const isRequest = kind === 'request' && !text.endsWith(' leases')
        if (isRequest || kind === 'warn') yield `${source}: ${text}`
      }
    },

    *'no program logs an error'({ world }) {
      for (const { source, kind, text } of world.journal) {
        // As in MetalLB, while no pool contains an address that is in use.
        if (kind === 'error' && !text.startsWith('config-rejected')) yield `${source}: ${text}`
      }
    },
  }
}

/** `ignored`: invariants that do not end the run. */
export function run(
  { seed, nodes, steps }: Case,
  ignored: readonly string[] = [],
): Promise<Result> {
  return withSimulatedTime(async (clock) => {
    const world = new World(clock, seed, nodes)
    await world.start()
    await clock.advance(START_MS)
    const connections = new Connections(world)
    const invariants = Object.entries(listInvariants(connections))
    const earlier: Observation[] = []
    let recent: Step[] = []
    let faultCount = 0

    const check = async (): Promise<Violation[]> => {
      while (faultCount > 0) await clock.advance(1000)
      const hadFaults = recent.some((it) => 'ms' in it || it.do === 'kill' || 'atOnce' in it)
      await clock.advance(hadFaults ? SETTLE_MS : SETTLE_WITHOUT_FAULTS_MS)
      const now = await observe(world, recent)
      const evidence: Evidence = { world, now, earlier }
      const violations = invariants.flatMap(([invariant, find]) =>
        ignored.includes(invariant)
          ? []
          : Array.from(new Set(find(evidence)), (text) => ({ invariant, text })),
      )
      earlier.push(now)
      recent = []
      const served = now.services.flatMap(({ name, ips }) =>
        ips.map((ip) => ({ service: name, ip })),
      )
      connections.open(served.filter(({ ip }) => now.answering.get(ip)?.length === 1))
      return violations
    }

    let violations: Violation[] = []
    let stepCount = 0
    for (const step of [...steps, { do: 'check' } as const]) {
      world.record('test', 'step', JSON.stringify(step))
      if (step.do === 'check') violations = await check()
      else if (step.do === 'wait') await clock.advance(step.ms)
      else {
        recent.push(step)
        faultCount++
        void perform(world, step).then(() => faultCount--)
        await clock.advance(STEP_MS)
      }
      if (violations.length > 0) break
      stepCount++
    }
    return { violations, stepCount, journal: world.journal, simulatedMs: clock.now() }
  })
}
