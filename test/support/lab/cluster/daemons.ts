/** Background processes of a lab, identified by pid and start time. */
import { spawn } from 'node:child_process'
import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { checkInterrupted, killGroup } from '../../../../tools/host/processes.ts'
import { reading } from '../timing/readings.ts'
import { until } from '../timing/until.ts'
import { withoutProxies } from '../../../../tools/host/environment.ts'

/** Returns the start time of a process in ticks since boot. Pid and start time identify a process. */
export function startTime(pid: number): string | undefined {
  try {
    const stat = reading(`process ${pid}`, readFileSync(`/proc/${pid}/stat`, 'utf8'))
    // After the name in parentheses: field 3 is the state, 20 the number of threads, 22 the start time (proc_pid_stat(5)).
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    // The main thread may be a zombie while other threads still hold the sockets.
    return fields[0] === 'Z' && Number(fields[17]) <= 1 ? undefined : fields[19]
  } catch {
    return undefined
  }
}

export class Daemons {
  readonly #logs: string
  readonly #pids: string

  /** `state`: state folder of the lab. */
  constructor(state: string) {
    this.#logs = join(state, 'log')
    this.#pids = join(state, 'pids')
  }

  /** Starts a process in a new session. Its output is written to `log/NAME.log`. */
  start(name: string, argv: readonly string[], env: Readonly<Record<string, string>> = {}): void {
    checkInterrupted()
    mkdirSync(this.#logs, { recursive: true })
    mkdirSync(this.#pids, { recursive: true })
    const log = openSync(join(this.#logs, `${name}.log`), 'a')
    const [file = '', ...args] = argv
    const stdio: ['ignore', number, number] = ['ignore', log, log]
    const child = spawn(file, args, { detached: true, stdio, env: { ...withoutProxies(), ...env } })
    closeSync(log)
    this.record(name, child.pid)
    child.on('error', () => undefined).unref()
  }

  /** Registers a process that another module started. It must be the leader of its process group. */
  record(name: string, pid: number | undefined): void {
    if (pid === undefined) throw new Error(`${name} could not be started`)
    mkdirSync(this.#pids, { recursive: true })
    writeFileSync(join(this.#pids, name), `${pid} ${startTime(pid) ?? ''}`)
  }

  names(): string[] {
    try {
      return readdirSync(this.#pids)
    } catch {
      return []
    }
  }

  /** Returns the pid if the process still runs. */
  pid(name: string): number | undefined {
    try {
      const [pid = '', started] = readFileSync(join(this.#pids, name), 'utf8').split(' ')
      return startTime(Number(pid)) === started ? Number(pid) : undefined
    } catch {
      return undefined
    }
  }

  /** Returns whether SIGSTOP has stopped it. */
  isPaused(name: string): boolean {
    const pid = this.pid(name)
    return pid !== undefined && /^State:\tT/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  }

  signal(name: string, signal: NodeJS.Signals): void {
    const pid = this.pid(name)
    if (pid === undefined) {
      throw new Error(`${name} does not run; processes: ${this.names().join(', ')}`)
    }
    killGroup(pid, signal)
  }

  /** Kills a process and its children. */
  async stop(name: string): Promise<void> {
    const pid = this.pid(name)
    if (pid !== undefined) {
      killGroup(pid, 'SIGKILL')
      await until(`${name} to end`, () => this.pid(name) === undefined, { everyMs: 20 })
    }
    rmSync(join(this.#pids, name), { force: true })
  }

  /** Returns the last lines of the log, for error messages. */
  tail(name: string, lines = 15): string {
    const log = readFileSync(join(this.#logs, `${name}.log`), 'utf8')
    return log.trimEnd().split('\n').slice(-lines).join('\n')
  }
}
