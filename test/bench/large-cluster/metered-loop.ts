/**
 * Runs the threads of several programs in lock step on virtual time. Each is a Worker with its own
 * heap, as in a pod (threads/metered-thread.ts). A turn keeps its thread busy for its processor time,
 * and time jumps to the next turn: other work on the machine changes little. The work of the main
 * thread, with the API server and the scenario, takes no time.
 */
import { readFileSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { Worker } from 'node:worker_threads'
import { Timers } from '../../../src/core/timers.ts'
import { Endpoint } from './messages.ts'
import type { Kind, Message, Messages, ThreadData, Turn, TurnEnd } from './messages.ts'

const MAX_WAIT_MS = 2_000_000

/** Modules in threads/. */
export type ThreadName = 'controller' | 'speaker-main' | 'speaker-gossip' | 'dashboard'

export interface Usage {
  totalMs: number
  longestMs: number
}

const unused = (): Record<ThreadName, Usage> => ({
  controller: { totalMs: 0, longestMs: 0 },
  'speaker-main': { totalMs: 0, longestMs: 0 },
  'speaker-gossip': { totalMs: 0, longestMs: 0 },
  dashboard: { totalMs: 0, longestMs: 0 },
})

/** Returns the flag that says when V8 compiles a function. The programs differ in it. */
function readCompilerFlag(part: string): string {
  const manifest = readFileSync(
    new URL(`../../../manifests/parts/${part}`, import.meta.url),
    'utf8',
  )
  const [flag] = /--invocation-count-for-maglev=\d+/.exec(manifest) ?? []
  if (!flag) throw new Error(`expected --invocation-count-for-maglev in ${part}`)
  return flag
}

const CONTROLLER_FLAG = readCompilerFlag('20-controller.yaml')
const SPEAKER_FLAG = readCompilerFlag('30-speaker.yaml')
let currentFlag = SPEAKER_FLAG

/** Flags apply to the whole process, but only one thread runs at a time. */
function setCompilerFlag(thread: ThreadName): void {
  const flag = thread.startsWith('speaker') ? SPEAKER_FLAG : CONTROLLER_FLAG
  if (flag !== currentFlag) setFlagsFromString((currentFlag = flag))
}

/** Node.js runs the next tick after the last microtask. */
const flushMicrotasks = (): Promise<void> =>
  new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)))

/** A measured thread as the main thread sees it. An error in it ends the process. */
export class Thread extends Endpoint {
  readonly name: ThreadName
  /** Resolves when it has loaded its modules, which is not measured. */
  readonly loaded: Promise<unknown>
  readonly #loop: MeteredLoop
  readonly #worker: Worker
  readonly #turns = new Int32Array(new SharedArrayBuffer(4))
  readonly #stop = new AbortController()
  readonly #inbox: Message[] = []
  #nextDeadline = Infinity
  #busyUntil = 0
  #onTurnEnd: (ms: number) => void = () => undefined

  constructor(loop: MeteredLoop, name: ThreadName) {
    super()
    this.name = name
    this.#loop = loop
    const workerData: ThreadData = { turns: this.#turns, epochMs: loop.epochMs }
    this.#worker = new Worker(new URL(`threads/${name}.ts`, import.meta.url), { workerData })
    this.#worker.on('message', (it: Message | TurnEnd) => {
      if ('kind' in it) return loop.after(it.at - loop.now(), () => this.receive(it))
      this.#nextDeadline = it.nextDeadline
      this.#onTurnEnd(it.ms)
    })
    this.loaded = this.#turnEnd()
  }

  get stopped(): AbortSignal {
    return this.#stop.signal
  }

  get nextTurnAt(): number {
    const dueAt = Math.min(this.#nextDeadline, this.#inbox[0]?.at ?? Infinity)
    return Math.max(this.#busyUntil, dueAt)
  }

  send<K extends Kind>(kind: K, body: Messages[K]): void {
    this.#inbox.push({ kind, body, at: this.#loop.now() })
  }

  stop(): void {
    this.#stop.abort()
    void this.#worker.terminate()
  }

  /** Returns the processor time of the turn. */
  async takeTurn(at: number): Promise<number> {
    const isMessageFirst = (this.#inbox[0]?.at ?? Infinity) <= this.#nextDeadline
    const turn: Turn = { at, message: isMessageFirst ? this.#inbox.shift() : undefined }
    setCompilerFlag(this.name)
    this.#worker.postMessage(turn)
    Atomics.add(this.#turns, 0, 1)
    Atomics.notify(this.#turns, 0)
    const ms = await this.#turnEnd()
    this.#busyUntil = at + ms
    return ms
  }

  #turnEnd(): Promise<number> {
    return new Promise((resolve) => {
      this.#onTurnEnd = resolve
    })
  }
}

export class MeteredLoop {
  /** Unix time at the virtual time 0. */
  readonly epochMs = Date.now()
  usage = unused()
  readonly #timers = new Timers()
  readonly #threads = new Set<Thread>()
  #now = 0

  now(): number {
    return this.#now
  }

  /** Sets a timer of the main thread. */
  after(ms: number, fire: () => void): void {
    this.#timers.set(this.#now + ms, fire)
  }

  async start(name: ThreadName): Promise<Thread> {
    setCompilerFlag(name)
    const thread = new Thread(this, name)
    await thread.loaded
    this.#threads.add(thread)
    thread.stopped.addEventListener('abort', () => this.#threads.delete(thread))
    return thread
  }

  resetUsage(): void {
    this.usage = unused()
  }

  /** Runs for `ms`, or until `isDone` returns true. */
  async advance(ms: number, isDone = () => false): Promise<void> {
    const end = this.#now + ms
    for (await flushMicrotasks(); !isDone();) {
      let [at, next]: [number, Thread?] = [this.#timers.nextDeadline]
      for (const it of this.#threads) if (it.nextTurnAt < at) [at, next] = [it.nextTurnAt, it]
      this.#now = Math.max(this.#now, Math.min(at, end))
      if (at > end) return
      if (next) {
        const turnMs = await next.takeTurn(this.#now)
        const usage = this.usage[next.name]
        usage.totalMs += turnMs
        usage.longestMs = Math.max(usage.longestMs, turnMs)
      } else {
        this.#timers.run(at)
        await flushMicrotasks()
      }
    }
  }

  /** Runs until `isDone` returns true, and rejects if that takes too long. */
  async until(what: string, isDone: () => boolean): Promise<void> {
    await this.advance(MAX_WAIT_MS, isDone)
    if (!isDone()) throw new Error(`waited in vain for ${what}`)
  }

  /** Runs until the thread sends a message of this kind, and returns its body. */
  async next<K extends Kind>(thread: Thread, kind: K): Promise<Messages[K]> {
    const bodies: Messages[K][] = []
    thread.on(kind, (body) => bodies.push(body))
    await this.until(`"${kind}" of ${thread.name}`, () => bodies.length > 0)
    return bodies[0] as Messages[K]
  }
}
