/** Measures wall and processor time of the suites. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { readFileSync } from 'node:fs'
import { cpus } from 'node:os'

interface Times {
  /** From the start of the first file to the end of the last. */
  wallMs: number
  /** Sum of the wall times of the files. */
  filesMs: number
  processorMs: number
  readonly startedAt: number
}

/** Returns the processor time of the child processes that have ended, with their children. 0 without Linux. */
function readChildrenMs(): number {
  if (process.platform !== 'linux') return 0
  const stat = readFileSync('/proc/self/stat', 'utf8')
  // After the name in parentheses: fields 16 and 17, in ticks of 10 ms (proc_pid_stat(5)).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[13]) + Number(fields[14])) * 10
}

/** Returns the time of all processors since boot. */
function readMachine(): { readonly busyMs: number; readonly idleMs: number } {
  const all = cpus().map(({ times }) => times)
  return {
    busyMs: all.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
    idleMs: all.reduce((sum, { idle }) => sum + idle, 0),
  }
}

const formatRow = (name: string, ...cells: readonly (string | number)[]): string =>
  name.padEnd(20) +
  cells
    .map((cell) => (typeof cell === 'string' ? cell : `${Math.round(cell / 1000)} s`).padStart(14))
    .join('')

export class SuiteTimes {
  readonly #suites = new Map<string, Times>()
  readonly #current = new AsyncLocalStorage<Times>()
  readonly #startedAt = performance.now()
  readonly #machine = readMachine()
  #childrenMs = readChildrenMs()

  constructor() {
    // `run` of node:test does not return its processes.
    subscribe('child_process', (message) => {
      const times = this.#current.getStore()
      const { process: child } = message as { process: ChildProcess }
      child.once('exit', () => {
        const before = this.#childrenMs
        this.#childrenMs = readChildrenMs()
        if (times) times.processorMs += this.#childrenMs - before
      })
    })
  }

  /** Runs `work`, and adds its duration and the processor time of the processes that it starts to a suite. */
  async measure(suite: string, work: () => Promise<void>): Promise<void> {
    const startedAt = performance.now()
    const times = this.#suites.get(suite) ?? { startedAt, wallMs: 0, filesMs: 0, processorMs: 0 }
    this.#suites.set(suite, times)
    await this.#current.run(times, work)
    times.wallMs = performance.now() - times.startedAt
    times.filesMs += performance.now() - startedAt
  }

  /** Returns a table. Servers that outlive the file that started them are no child processes: they count as the rest. */
  format(): string {
    const { busyMs, idleMs } = readMachine()
    const totalMs = busyMs - this.#machine.busyMs
    const suitesMs = [...this.#suites.values()].reduce((sum, it) => sum + it.processorMs, 0)
    return [
      formatRow('', 'wall', 'sum of files', 'processor'),
      ...[...this.#suites].map(([name, it]) =>
        formatRow(name, it.wallMs, it.filesMs, it.processorMs),
      ),
      `${formatRow('rest', '', '', Math.max(0, totalMs - suitesMs))}  clusters, shared API servers, other programs`,
      formatRow('total', performance.now() - this.#startedAt, '', totalMs),
      formatRow('idle', '', '', idleMs - this.#machine.idleMs),
    ].join('\n')
  }
}
