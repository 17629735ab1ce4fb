/**
 * One event loop for the threads of several programs. A turn is a callback with its microtasks. Time passes by the
 * processor time of this thread, and jumps to the next timer: other work on the machine changes little.
 */
import { deserialize, getHeapSpaceStatistics, serialize } from 'node:v8'
import { Timers } from '../../../src/core/timers.ts'
import type { Clock } from '../../../src/ports/clock.ts'

export const MEASURED = ['controller', 'main', 'gossip'] as const

/** `other`: the API server and the threads that are not measured. Their work takes no time. */
export type Thread = (typeof MEASURED)[number] | 'other'

export interface Usage {
  totalMs: number
  longestMs: number
  /** Of the turns without a full garbage collection. That takes longer than in a pod: all programs and the API server share one heap. */
  longestOwnMs: number
}

/** It only shrinks in a full garbage collection. */
const oldSpaceBytes = (): number =>
  getHeapSpaceStatistics().find((it) => it.space_name === 'old_space')?.space_used_size ?? 0

export function processorMs(): number {
  // Linux then brings the time of this thread up to date. Otherwise it grows in ticks of several ms.
  process.cpuUsage()
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

const unused = (): Record<Thread, Usage> => ({
  controller: { totalMs: 0, longestMs: 0, longestOwnMs: 0 },
  main: { totalMs: 0, longestMs: 0, longestOwnMs: 0 },
  gossip: { totalMs: 0, longestMs: 0, longestOwnMs: 0 },
  other: { totalMs: 0, longestMs: 0, longestOwnMs: 0 },
})

/** Node.js runs the next tick after the last microtask. */
const flushMicrotasks = (): Promise<void> =>
  new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)))

export class MeteredLoop {
  usage = unused()
  readonly #timers = new Timers()
  readonly #due: (readonly [Thread, () => void])[] = []
  #thread: Thread = 'other'
  #turnStartedAt = 0
  #processorAtStart = 0

  /** Takes the place of the event loop of this process, for ever. */
  constructor() {
    const setImmediate = (work: () => void) => void this.after(this.#thread, 0, work)
    Object.assign(globalThis, { setImmediate })
    performance.now = () => this.now()
  }

  now(): number {
    if (this.#thread === 'other') return this.#turnStartedAt
    return this.#turnStartedAt + processorMs() - this.#processorAtStart
  }

  after(thread: Thread, ms: number, fire: () => void): { cancel(): void } {
    let isCancelled = false
    const turn = () => isCancelled || fire()
    const cancel = this.#timers.set(this.now() + ms, () => this.#due.push([thread, turn]))
    return {
      cancel() {
        isCancelled = true
        cancel()
      },
    }
  }

  /** As in Node.js, a timer takes at least 1 ms. */
  clockOf(thread: Thread): Clock {
    return { now: () => this.now(), after: (ms, fire) => this.after(thread, Math.max(1, ms), fire) }
  }

  /** Copies a message as between threads: each side pays for its part. */
  post<T>(to: Thread, message: T, receive: (message: T) => void): void {
    const bytes = serialize(message)
    this.after(to, 0, () => receive(deserialize(bytes) as T))
  }

  resetUsage(): void {
    this.usage = unused()
  }

  /** Runs for `ms`, or until `isDone` returns true. */
  async advance(ms: number, isDone = () => false): Promise<void> {
    const end = this.now() + ms
    await flushMicrotasks()
    for (let at = this.#timers.nextDeadline; at <= end; at = this.#timers.nextDeadline) {
      this.#turnStartedAt = Math.max(this.#turnStartedAt, at)
      this.#timers.run(at)
      for (const [thread, work] of this.#due.splice(0)) await this.#turn(thread, work)
      if (isDone()) return
    }
    this.#turnStartedAt = Math.max(this.#turnStartedAt, end)
  }

  async #turn(thread: Thread, work: () => void): Promise<void> {
    this.#thread = thread
    const bytesBefore = thread === 'other' ? 0 : oldSpaceBytes()
    this.#processorAtStart = processorMs()
    work()
    await flushMicrotasks()
    const ms = processorMs() - this.#processorAtStart
    const usage = this.usage[thread]
    usage.totalMs += ms
    usage.longestMs = Math.max(usage.longestMs, ms)
    if (ms > usage.longestOwnMs && oldSpaceBytes() >= bytesBefore) usage.longestOwnMs = ms
    if (thread !== 'other') this.#turnStartedAt += ms
    this.#thread = 'other'
  }
}
