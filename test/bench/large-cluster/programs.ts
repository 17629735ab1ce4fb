/** A controller and a speaker on a GrowingCluster, and the processor time that a change costs each. */
import { DELAY_MS, startClient } from './api-server.ts'
import { median, repeat, report, reportMedian } from './figures.ts'
import type { Goal } from './figures.ts'
import { range } from './growing-cluster.ts'
import type { GrowingCluster } from './growing-cluster.ts'
import { MeteredLoop } from './metered-loop.ts'
import type { ThreadName, Usage } from './metered-loop.ts'
import { MeteredSpeaker } from './speaker.ts'

/** Has its own pool in each dimension. */
export const OTHER_TENANT = 'other'

const PROGRAMS = {
  controller: ['controller'],
  speaker: ['speaker-main', 'speaker-gossip'],
} as const
/** A multiple of the periods of most timers, so that each window has the same idle load. */
const WINDOW_MS = 10_000
/** A window with more processor time may have left work for the next one. */
const BUSY_MS = 250
const MAX_WINDOWS = 200
/** Two periods of the slowest regular work, the renewal of the forwarding table. */
const REST_WINDOWS = 12
/** Until a program has begun with a change. */
const HEAD_START_MS = 10

type Change = (count: number) => Promise<unknown>

interface Run {
  readonly usage: Record<ThreadName, Usage>
  readonly durationMs: number
}

const totalOf = ({ usage }: Pick<Run, 'usage'>, threads: readonly ThreadName[]): number =>
  threads.reduce((sum, it) => sum + usage[it].totalMs, 0)
const busyMsOf = (run: Pick<Run, 'usage'>) => totalOf(run, Object.values(PROGRAMS).flat())

/**
 * Returns the usual load of this time, from that of consecutive windows without a change. A longer time has more of the work
 * that only some windows have, so it is no multiple of the usual window.
 */
function idleLoadOf(windows: readonly number[], durationMs: number): number {
  // Most longer sums would contain work that happens once, such as a full garbage collection.
  const count = Math.min(Math.round(durationMs / WINDOW_MS), windows.length / 2 - 1)
  const sumFrom = (start: number) =>
    range(count).reduce((sum, i) => sum + (windows[(start + i) % windows.length] ?? 0), 0)
  return (median(range(windows.length).map(sumFrom)) * durationMs) / (count * WINDOW_MS)
}

export class Programs {
  readonly loop = new MeteredLoop()
  readonly #cluster: GrowingCluster
  #speaker: MeteredSpeaker | undefined

  constructor(cluster: GrowingCluster) {
    this.#cluster = cluster
  }

  /** Runs once and without a warm-up, as in a pod. `expected`: Services that must get an address. */
  async start(expected: number): Promise<void> {
    const [loop, { server, assigned, nodeCount }] = [this.loop, this.#cluster]
    const run = await this.#run(async () => {
      const controller = await startClient(loop, 'controller', server)
      // Without a Lease: its renewals would count as work that is left.
      const options = { leaderElect: false, deadNodes: 'protect' } as const
      controller.send('startController', { identity: 'only', options })
      this.#speaker = await MeteredSpeaker.start(loop, server, range(nodeCount))
      await this.loop.until('the first address', () => assigned.size > 0)
      const title = 'wait of another tenant, during the start'
      report({ title, goal: 'short', ms: await this.#serveOtherTenant() })
      await this.loop.until(`${expected} addresses`, () => assigned.size > expected)
    })
    await this.#report('start', 'linear', [run])
  }

  /** `change` must change something each time. */
  async measure(title: string, change: Change, goal: Goal = 'constant'): Promise<void> {
    const runs = await repeat((count) => this.#run(() => change(count)), busyMsOf)
    await this.#report(title, goal, runs)
  }

  /** For a change that concerns all objects. `prepare` undoes it, which is not measured. */
  async measureFrom(title: string, prepare: Change, change: Change): Promise<void> {
    const runs = await repeat(async (count) => {
      await this.#run(() => prepare(count))
      return this.#run(() => change(count))
    }, busyMsOf)
    await this.#report(title, 'linear', runs)
  }

  /** Measures the time of the controller for a Service that is created right after `change`. */
  measureWait(title: string, change: Change): Promise<void> {
    return reportMedian(`wait of another tenant, ${title}`, 'short', async (count) => {
      let ms = NaN
      await this.#run(async () => {
        await change(count)
        await this.loop.advance(HEAD_START_MS)
        ms = await this.#serveOtherTenant()
      })
      return ms
    })
  }

  /**
   * Measures the virtual time from the watch event of a Service that loses or gets its pod right
   * after `change`, until the gossip thread has elected with it.
   */
  async measureSpeakerWait(title: string, change: Change): Promise<void> {
    let service = ''
    await this.#run(async () => (service = await this.#cluster.addService(OTHER_TENANT)))
    await reportMedian(`wait of another tenant in a speaker, ${title}`, 'short', async (count) => {
      let ms = NaN
      await this.#run(async () => {
        await change(count)
        await this.loop.advance(HEAD_START_MS)
        await this.#cluster.setPod(service, count % 2 === 1)
        const eventAt = this.loop.now() + DELAY_MS
        await this.#speaker?.untilElected(service)
        ms = this.loop.now() - eventAt
      })
      return ms
    })
  }

  /** Measures the load that the other figures leave out. */
  async measureRest(): Promise<void> {
    const windows = await this.#rest()
    for (const [name, threads] of Object.entries(PROGRAMS)) {
      const ms = median(windows.map((it) => totalOf(it, threads)))
      report({ title: `${WINDOW_MS / 1000} s without a change: ${name}`, goal: undefined, ms })
    }
  }

  async #serveOtherTenant(): Promise<number> {
    const { controller } = this.loop.usage
    const beforeMs = controller.totalMs
    const key = await this.#cluster.addService(OTHER_TENANT)
    await this.loop.until(`the address of ${key}`, () => this.#cluster.assigned.has(key))
    return controller.totalMs - beforeMs
  }

  /** Makes the change, and runs until both programs are at rest. */
  async #run(change: () => Promise<unknown>): Promise<Run> {
    const [loop, { server, objects }] = [this.loop, this.#cluster]
    const startedAt = loop.now()
    loop.resetUsage()
    await change()
    for (const window of range(MAX_WINDOWS)) {
      const beforeMs = busyMsOf(loop)
      await loop.advance(WINDOW_MS / 2)
      server.calls.length = 0
      if (this.#speaker) await objects.reportOwners(this.#speaker.otherOwners)
      const ownCalls = server.calls.length
      await loop.advance(WINDOW_MS / 2)
      // Events and statuses have a rate limit.
      const isWriting = server.calls.slice(ownCalls).some((it) => !/^(get|list) /.test(it))
      if (!isWriting && busyMsOf(loop) - beforeMs < BUSY_MS * (1 + window / 10)) break
    }
    return { usage: loop.usage, durationMs: loop.now() - startedAt }
  }

  async #rest(): Promise<readonly Run[]> {
    const windows: Run[] = []
    while (windows.length < REST_WINDOWS) {
      this.loop.resetUsage()
      await this.loop.advance(WINDOW_MS)
      windows.push({ usage: this.loop.usage, durationMs: WINDOW_MS })
    }
    return windows
  }

  /** Reports the medians, less the load of the same time without a change. */
  async #report(title: string, goal: Goal, runs: readonly Run[]): Promise<void> {
    const windows = await this.#rest()
    for (const [name, threads] of Object.entries(PROGRAMS)) {
      const idle = windows.map((it) => totalOf(it, threads))
      const ms = median(runs.map((it) => totalOf(it, threads) - idleLoadOf(idle, it.durationMs)))
      const longest = runs.map(({ usage }) => Math.max(...threads.map((it) => usage[it].longestMs)))
      const longestTurnMs = median(longest)
      report({ title: `${title}: ${name}`, goal, ms: Math.max(0, ms), longestTurnMs })
    }
  }
}
