/**
 * Runs the packet and gossip threads of several speakers, each in its own network namespace, on one switch.
 */
import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import type { MemberlistProfile } from '../../../../src/core/memberlist/memberlist-profiles.ts'
import type {
  GossipThreadView,
  GossipToMain,
  MainToGossip,
} from '../../../../src/speaker/messages/messages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { stopped } from '../../../support/lab/faults/stopped.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

const SWITCH = `bws-switch-${process.pid}`
const PROGRAM = fileURLToPath(new URL('threads-process.ts', import.meta.url))
const PORT = 7946
/** Drops new connections; established ones continue. */
const DROP_TCP = `
  add table inet firewall
  add chain inet firewall input { type filter hook input priority 0; }
  add rule inet firewall input tcp dport ${PORT} tcp flags & (syn | ack) == syn drop`

export interface SpeakerOptions {
  readonly family: 4 | 6
  /** A firewall drops new TCP connections to the speaker. */
  readonly firewall: boolean
  /** Default: 0. */
  readonly preemptDelayMs?: number
  /** 32 bytes in hexadecimal; undefined: gossip is not encrypted. */
  readonly key?: string
  /** Replaces parts of the LAN profile. */
  readonly profile?: Partial<MemberlistProfile>
}

/** `at`: time by `performance.now()`. */
type TimedMessage = GossipToMain & { readonly at: number }

export class Speaker {
  readonly name: string
  readonly netns: string
  readonly address: string
  readonly #messages: TimedMessage[] = []
  readonly #child: ChildProcessByStdio<Writable, Readable, null>

  private constructor(
    name: string,
    netns: string,
    address: string,
    { preemptDelayMs = 0, key, profile }: SpeakerOptions,
  ) {
    this.name = name
    this.netns = netns
    this.address = address
    const options = {
      node: name,
      bindAddress: address,
      bindPort: PORT,
      detection: 'steady',
      preemptDelayMs,
      profile,
      keys: key === undefined ? [] : [key],
      excludeInterfaces: [],
      announce: { refreshMs: undefined, packetsPerSecond: 5000, conflict: 'report' },
    }
    const argv = ['netns', 'exec', netns, process.execPath, PROGRAM, JSON.stringify(options)]
    this.#child = spawn('ip', argv, { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#child.stdin.on('error', () => undefined)
    createInterface(this.#child.stdout).on('line', (line) => {
      this.#messages.push({ ...(JSON.parse(line) as GossipToMain), at: performance.now() })
    })
  }

  /** Returns when the speaker listens. */
  static async start(number: number, options: SpeakerOptions): Promise<Speaker> {
    const { family, firewall } = options
    const netns = netnsOf(number)
    const address = family === 4 ? `10.79.0.${number}` : `fd79::${number}`
    await connectNamespace(number, address)
    if (firewall) await must(['ip', 'netns', 'exec', netns, 'nft', '-f', '-'], { input: DROP_TCP })
    const speaker = new Speaker(`node-${number}`, netns, address, options)
    await until(
      `${speaker.name} to listen`,
      () => speaker.findLogged('gossip-listening').length > 0,
    )
    return speaker
  }

  /** Oldest first. */
  get messages(): readonly TimedMessage[] {
    const withoutViews = this.#messages.filter(({ kind }) => kind !== 'view')
    reading(`messages of ${this.name}`, withoutViews)
    return this.#messages
  }

  send(message: MainToGossip): void {
    this.#child.stdin.write(`${JSON.stringify(message)}\n`)
  }

  /** Names of the members that it considers alive. */
  get members(): string[] {
    const last = this.messages.findLast((message) => message.kind === 'members')
    return last?.kind === 'members' ? last.members.map(({ name }) => name) : []
  }

  /** Members that it considered dead at some time, and when. */
  get lost(): { readonly name: string; readonly at: number }[] {
    const lists = this.messages.flatMap((message) => (message.kind === 'members' ? [message] : []))
    return lists.flatMap(({ members, at }, i) => {
      const before = lists[i - 1]?.members ?? []
      const lost = before.filter(({ name }) => !members.some((it) => it.name === name))
      return lost.map(({ name }) => ({ name, at }))
    })
  }

  /** Returns the log lines with this event name. */
  findLogged(event: string): { readonly at: number; readonly fields: Record<string, unknown> }[] {
    return this.messages.flatMap((message) =>
      message.kind === 'log' && message.event === event
        ? [{ at: message.at, fields: { ...message.fields } }]
        : [],
    )
  }

  /** Returns the number of UDP datagrams received. */
  async countReceived(): Promise<number> {
    const argv = ['netns', 'exec', this.netns, 'cat', '/proc/net/snmp', '/proc/net/snmp6']
    const counts = await must(['ip', ...argv])
    const received = [/^Udp: (\d+)/m, /^Udp6InDatagrams\s+(\d+)/m].map(
      (pattern) => pattern.exec(counts)?.[1],
    )
    return received.reduce((sum, count) => sum + Number(count ?? 0), 0)
  }

  async view(): Promise<GossipThreadView> {
    const before = this.messages.length
    this.send({ kind: 'view' })
    return until(
      `the view of ${this.name}`,
      () => {
        const answer = this.messages.slice(before).find((message) => message.kind === 'view')
        return answer?.kind === 'view' && reading(`view of ${this.name}`, answer.view)
      },
      { everyMs: 5 },
    )
  }

  readPeakMemoryMiB(): number {
    const status = readFileSync(`/proc/${this.#child.pid}/status`, 'utf8')
    return Number(/^VmHWM:\s+(\d+) kB/m.exec(status)?.[1]) / 1024
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  /** Sends SIGSTOP; returns when all threads are stopped. */
  async pause(): Promise<void> {
    this.signal('SIGSTOP')
    await stopped(this.#child.pid ?? 0)
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    this.#child.kill('SIGKILL')
    await once(this.#child, 'exit')
  }
}

/** Formats all messages by time, to explain a failed assertion. */
export function formatMessages(speakers: readonly Speaker[]): string {
  const all = speakers.flatMap(({ name, messages }) =>
    messages
      .filter(({ kind }) => kind !== 'members' && kind !== 'view')
      .map((message) => ({ ...message, name })),
  )
  return all
    .sort((a, b) => a.at - b.at)
    .map(({ name, at, ...message }) => `${at.toFixed(1)} ${name} ${JSON.stringify(message)}`)
    .join('\n')
}

const netnsOf = (number: number): string => `bws-${number}-${process.pid}`

/** Creates a namespace with this address and connects it to the switch. */
async function connectNamespace(number: number, address: string): Promise<string> {
  const netns = netnsOf(number)
  const prefix = address.includes(':') ? [`${address}/64`, 'nodad'] : [`${address}/24`]
  await addNetworkNamespace(netns)
  const peer = ['peer', 'name', 'eth0', 'netns', netns]
  await must(['ip', '-n', SWITCH, 'link', 'add', `port${number}`, 'type', 'veth', ...peer])
  await must(['ip', '-n', SWITCH, 'link', 'set', `port${number}`, 'master', 'br0', 'up'])
  await must(['ip', '-n', netns, 'addr', 'add', ...prefix, 'dev', 'eth0'])
  await must(['ip', '-n', netns, 'link', 'set', 'eth0', 'up'])
  return netns
}

/** Runs `work` with another host on the switch. `number`: not that of a speaker. */
export async function withForeignHost(
  number: number,
  address: string,
  work: (netns: string) => Promise<void>,
): Promise<void> {
  try {
    await work(await connectNamespace(number, address))
  } finally {
    await run(['ip', 'netns', 'del', netnsOf(number)])
  }
}

/** Runs `work` with one more speaker. `number`: not that of another speaker. */
export async function withJoiningSpeaker(
  number: number,
  options: SpeakerOptions,
  work: (speaker: Speaker) => Promise<void>,
): Promise<void> {
  let speaker: Speaker | undefined
  try {
    speaker = await Speaker.start(number, options)
    await work(speaker)
  } finally {
    await speaker?.stop()
    await run(['ip', 'netns', 'del', netnsOf(number)])
  }
}

/** Disconnects a speaker from the switch, with ('down') or without ('nomaster') loss of its carrier. */
export const disconnect = (speaker: Speaker, how: 'down' | 'nomaster'): Promise<string> =>
  must(['ip', '-n', SWITCH, 'link', 'set', speaker.name.replace('node-', 'port'), how])

/** Waits until all speakers monitor each other, which takes ten datagrams per second and direction. */
async function awaitMonitoring(speakers: readonly Speaker[]): Promise<void> {
  const received = () => Promise.all(speakers.map((speaker) => speaker.countReceived()))
  const before = await received()
  await until('pings to be answered', async () => {
    return (await received()).every((count, i) => count - (before[i] ?? 0) >= 15 * speakers.length)
  })
}

/** Runs `work` with speakers that have joined each other. */
export async function withSpeakers(
  speakers: readonly SpeakerOptions[],
  work: (speakers: readonly Speaker[]) => Promise<void>,
): Promise<void> {
  const started: Speaker[] = []
  try {
    await addNetworkNamespace(SWITCH)
    await must(['ip', '-n', SWITCH, 'link', 'add', 'br0', 'type', 'bridge'])
    await must(['ip', '-n', SWITCH, 'link', 'set', 'br0', 'up'])
    for (const [i, options] of speakers.entries()) {
      started.push(await Speaker.start(i + 1, options))
    }
    const [first] = started
    // The first speaker has finished its search for members before the others join.
    first?.send({ kind: 'join', addresses: [] })
    await until('the first speaker to finish its join', () =>
      first?.messages.some(({ kind }) => kind === 'joined'),
    )
    for (const speaker of started.slice(1)) {
      speaker.send({ kind: 'join', addresses: first ? [first.address] : [] })
    }
    await until('all speakers to join', () =>
      started.every(({ members }) => members.length === started.length),
    )
    await awaitMonitoring(started)
    await work(started)
  } finally {
    await Promise.all(started.map((speaker) => speaker.stop()))
    const names = speakers.map((_, i) => netnsOf(i + 1))
    for (const name of [SWITCH, ...names]) await run(['ip', 'netns', 'del', name])
  }
}
