/**
 * The event loop of a measured thread, which takes a turn when ../metered-loop.ts says so. A turn is
 * a timer or a message, with its microtasks. It is charged all processor time of the thread since
 * the turn before, so that no garbage collection escapes. That includes the hand-over, which costs
 * about as much as a read from a socket.
 */
import { setImmediate as nextRealTurn } from 'node:timers/promises'
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { Timers } from '../../../../src/core/timers.ts'
import type { Clock } from '../../../../src/ports/clock.ts'
import { Endpoint } from '../messages.ts'
import type { Kind, Message, Messages, ThreadData, Turn, TurnEnd } from '../messages.ts'
import { processorMs } from '../processor-time.ts'

/** Sliced work reads the clock at each step, and the processor time costs two system calls. */
const CLOCK_RESOLUTION_MS = 0.2
const realNow = performance.now.bind(performance)

class MeteredThread extends Endpoint {
  /** As in Node.js, a timer takes at least 1 ms. */
  readonly clock: Clock = {
    now: () => this.now(),
    after: (ms, fire) => this.after(Math.max(1, ms), fire),
  }
  readonly #timers = new Timers()
  /** Timers with the same deadline: each has its own turn. */
  readonly #due: (() => void)[] = []
  #turnStartedAt = 0
  #processorAtStart = 0
  #now = 0
  /** Real time at which `#now` was computed. */
  #nowAt = -Infinity

  now(): number {
    if (realNow() - this.#nowAt < CLOCK_RESOLUTION_MS) return this.#now
    this.#now = this.#turnStartedAt + processorMs() - this.#processorAtStart
    this.#nowAt = realNow()
    return this.#now
  }

  after(ms: number, fire: () => void): { cancel(): void } {
    let isCancelled = false
    const turn = () => isCancelled || fire()
    const cancel = this.#timers.set(this.now() + ms, () => this.#due.push(turn))
    return {
      cancel() {
        isCancelled = true
        cancel()
      },
    }
  }

  send<K extends Kind>(kind: K, body: Messages[K]): void {
    parentPort?.postMessage({ kind, body, at: this.now() } satisfies Message)
  }

  /** Takes the place of the event loop, for ever. `start` is the first turn. */
  async run(start: () => void = () => undefined): Promise<never> {
    if (!parentPort) throw new Error('expected to run in a Worker')
    const { turns, epochMs } = workerData as ThreadData
    Object.assign(globalThis, { setImmediate: (work: () => void) => void this.after(0, work) })
    performance.now = () => this.now()
    // Otherwise the controller sees steps of the date, and decides about all Services again.
    Date.now = () => Math.round(epochMs + this.now())
    this.#due.push(start)
    this.#processorAtStart = processorMs()
    for (let count = 0; ; count++) {
      const ms = processorMs() - this.#processorAtStart
      this.#processorAtStart += ms
      const nextDeadline = this.#due.length > 0 ? -Infinity : this.#timers.nextDeadline
      parentPort.postMessage({ ms, nextDeadline } satisfies TurnEnd)
      // Blocks, because the garbage collector of an idle thread would work in real time.
      while (Atomics.load(turns, 0) === count) Atomics.wait(turns, 0, count)
      this.#take(receiveMessageOnPort(parentPort)?.message as Turn)
      // Runs the microtasks, and the tasks of the garbage collector.
      await nextRealTurn()
    }
  }

  #take({ at, message }: Turn): void {
    this.#turnStartedAt = at
    this.#nowAt = -Infinity
    if (message) return this.receive(message)
    if (this.#due.length === 0) this.#timers.run(this.#timers.nextDeadline)
    this.#due.shift()?.()
  }
}

export const thread = new MeteredThread()
