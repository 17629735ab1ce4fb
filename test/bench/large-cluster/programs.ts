/** A controller and a speaker on a BenchCluster, and the processor time that a change costs each. */
import { startClient } from './api-server.ts'
import { range } from './bench-cluster.ts'
import type { BenchCluster } from './bench-cluster.ts'
import { figures, median, repeat } from './figures.ts'
import { LIMITS } from './limits.ts'
import { MeteredLoop } from './metered-loop.ts'
import type { Thread, ThreadName, Usage } from './metered-loop.ts'
import { MeteredSpeaker } from './speaker.ts'

/** Has its own pool in each scenario. */
export const OTHER_TENANT = 'other'

const SPEAKER = ['speaker-main', 'speaker-gossip'] as const
/** A multiple of the periods of most timers, so that each window has the same idle load. */
const WINDOW_MS = 10_000
/** The period of the slowest regular work, the renewal of the forwarding table. */
const WINDOWS_IN_MINUTE = 6
/** A window with more processor time may have left work for the next one. */
const BUSY_MS = 250
/** Until a program has begun with a change. */
const HEAD_START_MS = 10

/** What a scenario gets. */
export interface Context {
  readonly size: number
  readonly cluster: BenchCluster
  readonly programs: Programs
}

/** Must change something for each count. */
type Change = (count: number) => unknown

interface Run {
  readonly usage: Record<ThreadName, Usage>
  readonly windows: number
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
const totalOf = (usage: Run['usage'], threads: readonly ThreadName[]): number =>
  sum(threads.map((it) => usage[it].totalMs))

export class Programs {
  readonly loop = new MeteredLoop()
  readonly #cluster: BenchCluster
  #running: { readonly controller: Thread; readonly speaker: MeteredSpeaker } | undefined
  /** The windows of a minute without a change. */
  #idle: readonly Run['usage'][] = []

  constructor(cluster: BenchCluster) {
    this.#cluster = cluster
  }

  get running(): { readonly controller: Thread; readonly speaker: MeteredSpeaker } {
    if (!this.#running) throw new Error('expected a call of start()')
    return this.#running
  }

  /** Starts both programs twice: with new Services, of which `expected` get an address, and again. */
  async start(expected: number): Promise<void> {
    const { assigned } = this.#cluster
    await this.#start('start, all Services new', LIMITS.leaderOfNewServices, () =>
      this.loop.until(`${expected} addresses`, () => assigned.size >= expected),
    )
    this.running.controller.stop()
    this.running.speaker.stop()
    await this.#start('restart', LIMITS.leader, () => this.#serveOtherTenant())
  }

  async measure(title: string, limitMs: number, change: Change, runs = 3): Promise<void> {
    const results = await repeat(runs, (count) => this.#run(() => change(count)))
    this.#report(title, 'controller', limitMs, results)
    this.#report(title, 'speaker', limitMs, results)
  }

  /** For a change of one Service. It is so short that regular work can hide it in some runs. */
  measureService(title: string, change: Change): Promise<void> {
    return this.measure(title, LIMITS.service, change, 5)
  }

  /**
   * Measures in virtual time how long another tenant waits, from `edit` on: for the address of
   * a new Service, and until the gossip thread has elected with the end of a pod.
   */
  async measureWaits(title: string, limitMs: number, edit: Change): Promise<void> {
    let service = ''
    const waits = {
      'a new Service': async () => (service = await this.#serveOtherTenant()),
      'an endpoint': async () => {
        await this.#cluster.setPod(service, false)
        await this.running.speaker.untilElected(service)
      },
    }
    for (const [count, [what, wait]] of Object.entries(waits).entries()) {
      await this.#run(async () => {
        const startedAt = this.loop.now()
        await edit(count)
        await this.loop.advance(HEAD_START_MS)
        await wait()
        figures.push({ title: `${title}: ${what} waits`, limitMs, ms: this.loop.now() - startedAt })
      })
    }
  }

  /** The figure of the controller ends when `untilServed` resolves. Reports follow later. */
  async #start(title: string, limitMs: number, untilServed: () => Promise<unknown>): Promise<void> {
    const [loop, { server, nodeCount }] = [this.loop, this.#cluster]
    const controller = await startClient(loop, 'controller', server)
    const speaker = await MeteredSpeaker.start(loop, server, range(nodeCount))
    this.#running = { controller, speaker }
    let ms = NaN
    const run = await this.#run(async () => {
      await untilServed()
      ms = loop.usage.controller.totalMs
    })
    this.#idle = await repeat(WINDOWS_IN_MINUTE, async () => {
      loop.resetUsage()
      await loop.advance(WINDOW_MS)
      return loop.usage
    })
    const mainTurnMs = run.usage.controller.longestMs
    figures.push({ title: `${title}: controller`, limitMs, ms, mainTurnMs })
    this.#report(title, 'speaker', undefined, [run])
  }

  async #serveOtherTenant(): Promise<string> {
    const key = await this.#cluster.addService(OTHER_TENANT)
    await this.loop.until(`the address of ${key}`, () => this.#cluster.assigned.has(key))
    return key
  }

  /** Makes the change, and runs until both programs are at rest. */
  async #run(change: () => unknown): Promise<Run> {
    const [loop, { server, objects }] = [this.loop, this.#cluster]
    const busyMs = () => totalOf(loop.usage, ['controller', ...SPEAKER])
    const startedAt = loop.now()
    loop.resetUsage()
    await change()
    for (let window = 0, isBusy = true; isBusy; window++) {
      const beforeMs = busyMs()
      await loop.advance(WINDOW_MS / 2)
      await objects.reportOwners(this.running.speaker.otherOwners)
      server.calls.length = 0
      await loop.advance(WINDOW_MS / 2)
      // Events and statuses have a rate limit.
      const isWriting = server.calls.some((it) => !/^(get|list) /.test(it))
      isBusy = isWriting || busyMs() - beforeMs > BUSY_MS * (1 + window / 10)
    }
    return { usage: loop.usage, windows: Math.round((loop.now() - startedAt) / WINDOW_MS) }
  }

  /** Reports the medians, less the load of the same time without a change. */
  #report(
    title: string,
    program: 'controller' | 'speaker',
    limitMs: number | undefined,
    runs: readonly Run[],
  ): void {
    const threads = program === 'speaker' ? SPEAKER : ([program] as const)
    const idle = this.#idle.map((it) => totalOf(it, threads))
    const idleMsOf = (windows: number) =>
      Math.floor(windows / idle.length) * sum(idle) + (windows % idle.length) * median(idle)
    const ms = median(runs.map((it) => totalOf(it.usage, threads) - idleMsOf(it.windows)))
    const turnOf = (thread: ThreadName) => median(runs.map((it) => it.usage[thread].longestMs))
    figures.push({
      title: `${title}: ${program}`,
      limitMs,
      ms: Math.max(0, ms),
      mainTurnMs: turnOf(threads[0]),
      ...(program === 'speaker' && { gossipTurnMs: turnOf('speaker-gossip') }),
    })
  }
}
