/** Runs steps in a new world, and returns the violations of invariants. The same case gives the same run. */
import { Connections } from './connections.ts'
import { findViolations } from './invariants.ts'
import type { Violation } from './invariants.ts'
import type { JournalEntry, Observation } from './observation.ts'
import { observe } from './observe.ts'
import { perform } from './perform.ts'
import type { Installation, Step } from './steps.ts'
import { withSimulatedTime } from './time.ts'
import { World } from './world.ts'

/** After the last fault: for restarts, the hold-down of 30 s, and the reports that follow it. */
const SETTLE_MS = 75_000
/** Without faults, only reports are late: 30 s for the event, and 10 s more for the ConfigurationState. */
const SETTLE_WITHOUT_FAULTS_MS = 50_000
/** The controller remembers the hosts that a replaced speaker has found (controller/home-nodes/speakers.ts). */
const FORMER_HOSTS_MS = 120_000
/** Until all programs are ready. */
const START_MS = 10_000
/** Between two steps: no user is faster. */
const STEP_MS = 20

export interface Case extends Installation {
  /** Of delays, and of the random numbers of the programs. */
  readonly seed: number
  readonly nodes: number
  readonly steps: readonly Step[]
}

export interface Result {
  /** Of the first check that has any. */
  readonly violations: readonly Violation[]
  /** Steps up to that check. */
  readonly stepCount: number
  readonly journal: readonly JournalEntry[]
  readonly simulatedMs: number
}

/** A fault, or a change after which a Service may wait a minute for its former address, or a status for its restoration. */
const takesLong = (step: Step): boolean =>
  'ms' in step ||
  ['kill', 'replaceSpeakers', 'pools', 'eip', 'prefix', 'deleteStatuses'].includes(step.do)

export function run(testCase: Case): Promise<Result> {
  return withSimulatedTime(async (clock) => {
    const world = new World(clock, testCase)
    await world.start()
    await clock.advance(START_MS)
    const connections = new Connections(world)
    const earlier: Observation[] = []
    let recent: Step[] = []
    let faultCount = 0

    const check = async (): Promise<Violation[]> => {
      while (faultCount > 0) await clock.advance(1000)
      const isReplaced = recent.some((it) => it.do === 'replaceSpeakers')
      if (isReplaced && world.foreign.size > 0) await clock.advance(FORMER_HOSTS_MS)
      await clock.advance(recent.some(takesLong) ? SETTLE_MS : SETTLE_WITHOUT_FAULTS_MS)
      const now = await observe(world, connections, recent)
      const violations = findViolations({ now, earlier })
      earlier.push(now)
      recent = []
      const served = now.services.flatMap(({ name, ips }) =>
        ips.map((ip) => ({ service: name, ip })),
      )
      // Without connection forwarding, each move resets them.
      if (now.forwards)
        connections.open(served.filter(({ ip }) => now.answering.get(ip)?.length === 1))
      return violations
    }

    let violations: Violation[] = []
    let stepCount = 0
    for (const step of [...testCase.steps, { do: 'check' } as const]) {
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
