/** A second segment for the speakers of a test, with a client that requests the MAC of a VIP all the time. */
import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import type { AddressCandidates } from '../../../../src/core/election/candidates/eligibility.ts'
import { candidateChanges } from '../../../fakes/address-candidates.ts'
import { parseArpEvents } from '../../../support/lab/clients/arp-timeline.ts'
import type { ArpEvent } from '../../../support/lab/clients/arp-timeline.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import type { Speaker } from '../speaker/speakers.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

const SWITCH = `bwu-switch-${process.pid}`
const CLIENT = `bwu-client-${process.pid}`
const WATCH = fileURLToPath(new URL('../../../bench/arp-watch.ts', import.meta.url))

/** Returns the MAC of a speaker on this segment; numbers start at 1. */
export const macOf = (number: number) => `02:00:00:00:78:0${number}`

/**
 * Sends all speakers the candidates for an address on these interfaces; the first speaker is its home node.
 */
export function sendCandidates(
  speakers: readonly Speaker[],
  ip: string,
  interfaces: readonly string[],
): void {
  const nodes = speakers.map(({ name }) => name)
  const address: AddressCandidates = {
    service: 'default/nginx',
    ip,
    nodes,
    interfaces,
    interfacesByNode: Object.fromEntries(nodes.map((name) => [name, interfaces])),
  }
  const changes = candidateChanges([address])
  for (const speaker of speakers) speaker.send({ kind: 'candidates', changes })
}

/** Returns the Unix time as `ArpEvent.atMs` has it, with fractions. */
export const nowMs = () => performance.timeOrigin + performance.now()

export const setPort = (number: number, state: 'up' | 'down') =>
  must(['ip', '-n', SWITCH, 'link', 'set', `port${number}`, state])

export class SecondSegment {
  readonly #watch: ChildProcessByStdio<null, Readable, null>
  readonly #speakers: readonly Speaker[]
  #lines = ''

  private constructor(speakers: readonly Speaker[], ip: string) {
    this.#speakers = speakers
    const argv = ['netns', 'exec', CLIENT, process.execPath, WATCH, 'eth1', ip]
    this.#watch = spawn('ip', argv, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#watch.stdout.setEncoding('utf8').on('data', (text: string) => (this.#lines += text))
  }

  /** Connects eth1 of each speaker, requests `ip` while `work` runs, and removes the segment. */
  static async with(
    speakers: readonly Speaker[],
    ip: string,
    work: (segment: SecondSegment) => Promise<void>,
  ): Promise<void> {
    let segment: SecondSegment | undefined
    try {
      await createSegment(speakers)
      segment = new SecondSegment(speakers, ip)
      await work(segment)
    } finally {
      await segment?.stop()
      for (const name of [SWITCH, CLIENT]) await run(['ip', 'netns', 'del', name])
    }
  }

  async stop(): Promise<void> {
    if (this.#watch.kill()) await once(this.#watch, 'exit')
  }

  /** Returns the answers received after `sinceMs`. */
  answers(sinceMs: number): ArpEvent[] {
    for (const { name, members } of this.#speakers) reading(`members of ${name}`, members)
    return parseArpEvents(reading('ARP requests and answers', this.#lines)).filter(
      ({ mac, atMs }) => mac !== undefined && atMs > sinceMs,
    )
  }

  /** Returns the answers to requests that were sent after `sinceMs`. */
  answersTo(sinceMs: number): ArpEvent[] {
    const events = parseArpEvents(this.#lines)
    const requests = events.filter(({ mac, atMs }) => mac === undefined && atMs > sinceMs)
    const seqs = new Set(requests.map(({ seq }) => seq))
    return events.filter(({ mac, seq }) => mac !== undefined && seqs.has(seq))
  }

  /** Waits for the first answer of a speaker after `sinceMs`. */
  answer(number: number, sinceMs: number): Promise<ArpEvent> {
    return until(
      `speaker ${number} to answer`,
      () => this.answers(sinceMs).find(({ mac }) => mac === macOf(number)),
      { everyMs: 20 },
    )
  }
}

async function createSegment(speakers: readonly Speaker[]): Promise<void> {
  for (const name of [SWITCH, CLIENT]) await addNetworkNamespace(name)
  await must(['ip', '-n', SWITCH, 'link', 'add', 'br1', 'type', 'bridge'])
  await must(['ip', '-n', SWITCH, 'link', 'set', 'br1', 'up'])
  const hosts = [CLIENT, ...speakers.map(({ netns }) => netns)]
  for (const [i, netns] of hosts.entries()) {
    const end = ['peer', 'name', 'eth1', 'netns', netns]
    await must(['ip', '-n', SWITCH, 'link', 'add', `port${i}`, 'type', 'veth', ...end])
    await must(['ip', '-n', SWITCH, 'link', 'set', `port${i}`, 'master', 'br1', 'up'])
    await must(['ip', '-n', netns, 'link', 'set', 'eth1', 'address', macOf(i), 'up'])
  }
}
