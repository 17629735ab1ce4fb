/** A child process that runs until it is stopped, such as a prober or a packet capture. */
import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { environmentFor } from '../../../../tools/host/environment.ts'
import { reading } from '../timing/readings.ts'

export class Running {
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>
  readonly #ended: Promise<void>
  readonly #command: string
  #stdout = ''
  #stderr = ''

  constructor(argv: readonly string[]) {
    const [file = '', ...args] = argv
    this.#command = argv.join(' ')
    this.#child = spawn(file, args, { stdio: 'pipe', env: environmentFor([file, ...args]) })
    this.#child.stdin.on('error', () => undefined)
    this.#child.stdout.setEncoding('utf8').on('data', (text: string) => (this.#stdout += text))
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => (this.#stderr += text))
    this.#ended = new Promise((resolve) => {
      this.#child.on('error', () => resolve()).on('close', () => resolve())
    })
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  /** Output so far. */
  get stdout(): string {
    this.#record()
    return this.#stdout
  }

  get stderr(): string {
    this.#record()
    return this.#stderr
  }

  /** Records both outputs and the end, because a crash also fails a wait for one output. */
  #record(): void {
    const end = this.#child.signalCode ?? this.#child.exitCode
    const state = end === null ? 'running' : `ended with ${end}`
    reading(`$ ${this.#command} (${state})`, this.#stdout + this.#stderr)
  }

  /** Sends `signal`, and SIGKILL after the time limit; returns the standard output. */
  async stop(signal: NodeJS.Signals = 'SIGTERM', limitMs = 5000): Promise<string> {
    const killTimer = setTimeout(() => this.#child.kill('SIGKILL'), limitMs)
    this.#child.kill(signal)
    await this.#ended
    clearTimeout(killTimer)
    return this.#stdout
  }
}
