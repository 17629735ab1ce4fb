/** A Bellwether or hashicorp/memberlist member in its own process, controlled by commands. */
import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { goMemberlist } from '../../../support/lab/software/go-memberlist.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'

/** Flags beside name, bind and port; see go-memberlist/main.go. */
export type PeerFlags = Readonly<Record<string, string>>

export interface PeerOptions {
  readonly kind: 'bellwether' | 'memberlist'
  readonly name: string
  /** Loopback address. */
  readonly address: string
  readonly port: number
  readonly flags?: PeerFlags
  /** Network namespace to run in. */
  readonly netns?: string
}

interface OutputLine {
  readonly event?: string
  readonly name?: string
  readonly joined?: number
  readonly members?: string[]
}

/** Log lines written when a member refutes a suspicion, and when it suspects another one. */
const REFUTES = {
  memberlist: /Refuting a (suspect|dead) message/,
  bellwether: /^suspicion-refuted/m,
}
const SUSPECTS = {
  memberlist: (name: string) => new RegExp(`Suspect ${name} has failed`),
  bellwether: (name: string) => new RegExp(`"name":"${name}","from":"alive","to":"suspect"`),
}

export class Peer {
  readonly options: PeerOptions
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>
  readonly #lines: OutputLine[] = []
  #log = ''

  private constructor(options: PeerOptions, argv: readonly string[]) {
    this.options = options
    const [file = '', ...args] = argv
    this.#child = spawn(file, args, { stdio: 'pipe' })
    this.#child.stdin.on('error', () => undefined)
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => (this.#log += text))
    createInterface(this.#child.stdout).on('line', (line) => {
      this.#lines.push(JSON.parse(line) as OutputLine)
    })
  }

  /** Returns when the member listens. */
  static async start(options: PeerOptions): Promise<Peer> {
    const { kind, name, address, port, flags = {}, netns } = options
    const member = fileURLToPath(new URL('gossip-member.ts', import.meta.url))
    const program = kind === 'memberlist' ? [await goMemberlist()] : [process.execPath, member]
    const all = { name, bind: address, port: String(port), ...flags }
    const argv = [...program, ...Object.entries(all).map(([flag, value]) => `--${flag}=${value}`)]
    const peer = new Peer(options, netns === undefined ? argv : [...enter(netns), ...argv])
    await until(`${name} to listen`, () => {
      if (peer.ended) throw new Error(`${name} ended: ${peer.log}`)
      return peer.#output.some(({ event }) => event === 'ready')
    })
    return peer
  }

  get name(): string {
    return this.options.name
  }

  get log(): string {
    return reading(`log of ${this.name}`, this.#log)
  }

  /** Events and replies, oldest first. */
  get #output(): readonly OutputLine[] {
    reading(`log of ${this.name}`, this.#log)
    reading(
      `events of ${this.name}`,
      this.#lines.filter(({ event }) => event),
    )
    return this.#lines
  }

  get ended(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  /** Returns how many members answered. */
  async join(other: Peer): Promise<number> {
    const { address, port } = other.options
    return (await this.#request(`join ${address}:${port}`, 'joined')) ?? 0
  }

  /** Returns the names of the members that it considers alive, sorted. */
  async members(): Promise<string[]> {
    return ((await this.#request('members', 'members')) ?? []).toSorted()
  }

  /** Members that left or were considered dead, in order. */
  get left(): string[] {
    return this.#output.flatMap(({ event, name }) => (event === 'leave' && name ? [name] : []))
  }

  get hasRefuted(): boolean {
    return REFUTES[this.options.kind].test(this.log)
  }

  suspected(name: string): boolean {
    return SUSPECTS[this.options.kind](name).test(this.log)
  }

  leave(): void {
    this.send('leave')
  }

  /** Sends a command that is answered by an event or not at all. */
  send(command: string): void {
    this.#child.stdin.write(`${command}\n`)
  }

  hasReported(event: string, name: string): boolean {
    return this.#output.some((line) => line.event === event && line.name === name)
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  async stop(): Promise<void> {
    if (this.ended) return
    this.#child.kill('SIGKILL')
    await once(this.#child, 'exit')
  }

  /** Sends a command and returns the reply. Replies arrive in order. */
  async #request<K extends 'joined' | 'members'>(
    command: string,
    answer: K,
  ): Promise<OutputLine[K]> {
    const before = this.#lines.length
    this.#child.stdin.write(`${command}\n`)
    const reply = () => this.#output.slice(before).find((line) => line[answer] !== undefined)
    return (await until(`${this.name} to answer ${command}`, reply, { everyMs: 20 }))[answer]
  }
}

const enter = (netns: string): string[] => ['ip', 'netns', 'exec', netns]
