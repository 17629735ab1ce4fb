/**
 * A complete speaker in a network namespace that is connected to a peer. Tests observe it by HTTP, by the
 * events and statuses that it writes, and from the peer. It runs as speaker-process.ts, which defines its
 * Services.
 */
import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { must, run } from '../../../../tools/host/processes.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { inNamespace, script } from '../layer2/packet-namespaces.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

export const ADDRESS = '10.89.0.1'
export const PEER_ADDRESS = '10.89.0.2'
/** Address of the Service `nginx`. */
export const VIP = '10.89.0.64'
/** Addresses of the Service `dual`. */
export const DUAL = ['10.89.0.65', 'fd89::41'] as const

export interface RecordedEvent {
  readonly reason: string
  readonly type: string
  readonly message: string
  readonly involvedObject: { readonly kind: string; readonly name: string; readonly uid: string }
}

/** `status` of a ServiceL2Status. */
export interface ServiceStatus {
  readonly serviceName: string
  readonly node: string
  readonly conditions?: readonly {
    readonly type: string
    readonly reason: string
    readonly message: string
  }[]
}

interface OutputLine {
  readonly ready?: true
  readonly event?: RecordedEvent
  /** All current ones. */
  readonly statuses?: readonly ServiceStatus[]
}

export class SpeakerUnderTest {
  readonly #netns: string
  readonly #peer: string
  readonly #lines: OutputLine[] = []
  #child: ChildProcessByStdio<null, Readable, null> | undefined

  private constructor(name: string) {
    this.#netns = `${name}-${process.pid}`
    this.#peer = `${this.#netns}-peer`
  }

  /** Creates and connects the namespaces, whose names begin with `name`. */
  static async create(name: string): Promise<SpeakerUnderTest> {
    const speaker = new SpeakerUnderTest(name)
    const netns = speaker.#netns
    for (const name of [netns, speaker.#peer]) await addNetworkNamespace(name)
    await must(['ip', '-n', netns, 'link', 'set', 'lo', 'up'])
    const link = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', speaker.#peer]
    await must(['ip', '-n', netns, 'link', 'add', 'eth0', ...link])
    for (const [name, address] of [
      [netns, ADDRESS],
      [speaker.#peer, PEER_ADDRESS],
    ] as const) {
      await must(['ip', '-n', name, 'addr', 'add', `${address}/24`, 'dev', 'eth0'])
      await must(['ip', '-n', name, 'link', 'set', 'eth0', 'up'])
    }
    return speaker
  }

  /** Starts the speaker with these flags; returns when it serves HTTP. */
  async start(...flags: readonly string[]): Promise<void> {
    const argv = [
      ...['netns', 'exec', this.#netns, process.execPath, script('speaker/speaker-process')],
      ...['--namespace=metallb-system', '--node-name=w1', '--pod-name=speaker-1'],
      ...[`--ml-bindaddr=${ADDRESS}`, '--ml-labels=component=speaker'],
      ...['--failure-detection=steady', ...flags],
    ]
    const child = spawn('ip', argv, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#child = child
    createInterface(child.stdout).on('line', (line) =>
      this.#lines.push(JSON.parse(line) as OutputLine),
    )
    await until(
      'the speaker to serve HTTP',
      () => reading('output', this.#lines).some(({ ready }) => ready),
      {
        everyMs: 50,
      },
    )
  }

  /** Recorded events, oldest first. */
  get events(): RecordedEvent[] {
    return reading(
      'events',
      this.#lines.flatMap(({ event }) => event ?? []),
    )
  }

  /** Waits for an event with this reason on the object with this name. */
  waitForEvent(reason: string, object: string, timeoutMs = 60_000): Promise<RecordedEvent> {
    return until(
      `the event ${reason} on ${object}`,
      () =>
        this.events.find(
          (event) => event.reason === reason && event.involvedObject.name === object,
        ),
      { timeoutMs },
    )
  }

  /** Returns the current ServiceL2Status of a Service. */
  status(service: string): ServiceStatus | undefined {
    const last = this.#lines.findLast(({ statuses }) => statuses)
    return reading('ServiceL2Statuses', last?.statuses)?.find(
      ({ serviceName }) => serviceName === service,
    )
  }

  /** `prefix`: a program that runs curl. */
  fetch(path: string, ...prefix: string[]): Promise<string> {
    return must(inNamespace(this.#netns, ...prefix, 'curl', '-sS', `http://127.0.0.1:17472${path}`))
  }

  runAtPeer(...argv: string[]): Promise<string> {
    return must(inNamespace(this.#peer, ...argv))
  }

  async readMac(host: 'speaker' | 'peer'): Promise<string> {
    const netns = host === 'speaker' ? this.#netns : this.#peer
    const link = await must(['ip', '-n', netns, '-o', 'link', 'show', 'eth0'])
    return /link\/ether (\S+)/.exec(link)?.[1] ?? `no MAC in ${link}`
  }

  /** Stops the speaker and removes the namespaces. */
  async remove(): Promise<void> {
    const child = this.#child
    if (child && child.exitCode === null && child.signalCode === null) {
      const timeout = setTimeout(() => child.kill('SIGKILL'), 5000)
      child.kill('SIGTERM')
      await once(child, 'exit')
      clearTimeout(timeout)
    }
    for (const name of [this.#netns, this.#peer]) await run(['ip', 'netns', 'del', name])
  }
}
