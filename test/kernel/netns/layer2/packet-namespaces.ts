/** Two connected network namespaces: a node that runs the packet thread, and a peer that sends requests. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { PacketCounters } from '../../../../src/speaker/messages/messages.ts'
import type { AnnouncedVip } from '../../../../src/core/layer2/vip-table.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import type { ProcessInput, ProcessOptions, ProcessOutput } from './packet-process.ts'
import { SPEAKER_NODE } from '../speaker/speaker-node.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

export const NODE = `bwp-node-${process.pid}`
export const PEER = `bwp-peer-${process.pid}`
export const NODE_MAC = '02:00:00:00:77:01'

export const inNamespace = (namespace: string, ...argv: string[]): string[] => [
  'nsenter',
  `--net=/var/run/netns/${namespace}`,
  ...argv,
]

/** Returns the path of a program of test/kernel/netns, such as `layer2/packet-flood`. */
export const script = (name: string): string =>
  fileURLToPath(new URL(`../${name}.ts`, import.meta.url))

export async function removeNamespaces(): Promise<void> {
  for (const name of [NODE, PEER]) await run(['ip', 'netns', 'del', name])
}

/** Connects the namespaces by eth0. The node is 10.77.0.1 and fd77::1, the peer 10.77.0.2 and fd77::2. */
export async function createNamespaces(): Promise<void> {
  await removeNamespaces()
  for (const name of [NODE, PEER]) await addNetworkNamespace(name)
  await addCable('eth0', NODE_MAC)
  for (const [name, last] of [
    [NODE, 1],
    [PEER, 2],
  ] as const) {
    await must(['ip', '-n', name, 'addr', 'add', `10.77.0.${last}/24`, 'dev', 'eth0'])
    await must(['ip', '-n', name, 'addr', 'add', `fd77::${last}/64`, 'dev', 'eth0', 'nodad'])
  }
}

/** Adds an interface of this name to both namespaces, with link-local addresses that are usable at once. */
export async function addCable(name: string, nodeMac: string): Promise<void> {
  const peer = ['peer', 'name', name, 'netns', PEER]
  await must(['ip', '-n', NODE, 'link', 'add', name, 'type', 'veth', ...peer])
  for (const namespace of [NODE, PEER]) {
    await must(inNamespace(namespace, 'sysctl', '-qw', `net.ipv6.conf.${name}.accept_dad=0`))
  }
  await must(['ip', '-n', NODE, 'link', 'set', name, 'address', nodeMac])
  for (const namespace of [NODE, PEER])
    await must(['ip', '-n', namespace, 'link', 'set', name, 'up'])
}

export async function readPeerMac(): Promise<string> {
  const show = await must(['ip', '-n', PEER, '-o', 'link', 'show', 'eth0'])
  return /link\/ether (\S+)/.exec(show)?.[1] ?? assert.fail(show)
}

export async function readPeerIfindex(): Promise<string> {
  const show = await must(['ip', '-n', PEER, '-o', 'link', 'show', 'eth0'])
  return /^(\d+):/.exec(show)?.[1] ?? assert.fail(show)
}

/** Sends frames from the peer without a pause. */
export async function sendFromPeer(...frames: readonly Uint8Array[]): Promise<void> {
  const hex = frames.map((frame) => Buffer.from(frame).toString('hex'))
  await must(
    inNamespace(
      PEER,
      process.execPath,
      script('layer2/send-frames'),
      await readPeerIfindex(),
      ...hex,
    ),
  )
}

/** Waits until the node has read all frames of a flood. A full queue would drop the next request. */
export const queuesEmpty = (): Promise<void> =>
  passes('empty queues of the packet sockets', async () => {
    const sockets = await must(inNamespace(NODE, 'cat', '/proc/net/packet'))
    // The seventh column has the queued bytes.
    assert.doesNotMatch(sockets, /^(\S+ +){6}[1-9]/m)
  })

/** Checks that the node answers one ARP request of the peer within 5 s. */
export async function assertAnswered(ip: string): Promise<void> {
  const argv = ['arping', '-c', '1', '-C', '1', '-W', '5', '-i', 'eth0', ip]
  const { stdout } = await run(inNamespace(PEER, ...argv))
  assert.ok(stdout.includes(`from ${NODE_MAC}`), stdout)
}

/** Runs tcpdump on the peer until it has `count` frames, and `action` meanwhile. Prints Unix times. */
export async function captureAtPeer(
  count: number,
  filter: string,
  action: () => Promise<unknown>,
): Promise<string> {
  const argv = ['tcpdump', '-i', 'eth0', '-l', '-n', '-e', '-v', '-tt', '-c', `${count}`, filter]
  const [file = '', ...args] = inNamespace(PEER, ...argv)
  const child = spawn(file, args)
  const timeout = setTimeout(() => child.kill(), 30_000)
  const output = text(child.stdout)
  const ended = once(child, 'exit')
  // Reads all output: tcpdump ends when the pipe is closed.
  const listening = new Promise<void>((resolve) => {
    child.stderr.on('data', (line) => String(line).includes('listening') && resolve())
  })
  await Promise.race([listening, ended])
  await action()
  const captured = await output
  await ended
  clearTimeout(timeout)
  return captured
}

interface AnnounceFlags {
  readonly doubted?: readonly string[]
  readonly releasing?: readonly string[]
  readonly probeFirst?: readonly string[]
  readonly othersMayAnswer?: boolean
}

/** Runs the packet thread in the node's namespace. */
export class PacketProcess {
  readonly #messages: ProcessOutput[] = []
  readonly #counters: PacketCounters[] = []
  #announced: readonly string[] = []
  readonly #child

  constructor(options: ProcessOptions = {}) {
    const argv = [...SPEAKER_NODE, script('layer2/packet-process'), JSON.stringify(options)]
    const [file = '', ...args] = inNamespace(NODE, ...argv)
    this.#child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    let rest = ''
    this.#child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const message of lines.map((line) => JSON.parse(line) as ProcessOutput)) {
        if (message.kind === 'counters') this.#counters.push(message.counters)
        else this.#messages.push(message)
      }
    })
  }

  /** All but the counters, oldest first. */
  get messages(): readonly ProcessOutput[] {
    return reading('messages of the packet thread', this.#messages)
  }

  /** Returns the last message of this kind that `matches`. */
  waitFor<K extends ProcessOutput['kind']>(
    kind: K,
    matches: (message: Extract<ProcessOutput, { kind: K }>) => boolean = () => true,
    timeoutMs = 60_000,
  ): Promise<Extract<ProcessOutput, { kind: K }>> {
    type Wanted = Extract<ProcessOutput, { kind: K }>
    const isWanted = (message: ProcessOutput): message is Wanted =>
      message.kind === kind && matches(message as Wanted)
    return until(`message ${kind}`, () => this.messages.findLast(isWanted), {
      timeoutMs,
      everyMs: 5,
    })
  }

  get pid(): number {
    return this.#child.pid ?? assert.fail('not started')
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  send(message: ProcessInput): void {
    this.#child.stdin.write(`${JSON.stringify(message)}\n`)
  }

  /** Answers for these VIPs only. Returns when the thread has applied it. */
  async announce(
    vips: readonly (string | AnnouncedVip)[],
    { doubted = [], releasing = [], probeFirst = [], othersMayAnswer = false }: AnnounceFlags = {},
  ): Promise<void> {
    const changed = vips
      .map((vip) => (typeof vip === 'string' ? { ip: vip, interfaces: 'all' as const } : vip))
      .map((vip) => ({
        ...vip,
        releasing: releasing.includes(vip.ip),
        probeFirst: probeFirst.includes(vip.ip),
      }))
    const ips = changed.map(({ ip }) => ip)
    const removed = this.#announced.filter((ip) => !ips.includes(ip))
    this.#announced = ips
    this.send({ kind: 'announce', changed, removed, othersMayAnswer, doubted })
    await this.counters()
  }

  /** As `announce`, but waits for the first announcement of each VIP. No earlier request gets a reply. */
  async takeOver(vips: readonly (string | AnnouncedVip)[]): Promise<void> {
    const before = this.messages.length
    await this.announce(vips)
    for (const ip of this.#announced) {
      await this.waitFor(
        'announced',
        (it) => it.ips.includes(ip) && this.messages.includes(it, before),
      )
    }
  }

  /** Waits until exactly these interfaces announce. */
  async announcesOn(...names: string[]): Promise<void> {
    const isWanted = async () => {
      const { interfaces } = await this.counters()
      return interfaces.map(({ name }) => name).join() === names.join()
    }
    await until(`the interfaces [${names.join()}]`, isWanted, { everyMs: 20 })
  }

  async counters(): Promise<PacketCounters> {
    const before = this.#counters.length
    this.send({ kind: 'counters' })
    const counters = await until('the counters', () => this.#counters[before], { everyMs: 5 })
    return reading('counters of the packet thread', counters)
  }

  /** Stops the thread and returns the exit code, after its last message. */
  async stop(): Promise<number | null> {
    if (this.#child.exitCode !== null) return this.#child.exitCode
    const exit = once(this.#child, 'close') as Promise<[number | null]>
    this.send({ kind: 'stop' })
    const timeout = setTimeout(() => this.#child.kill('SIGKILL'), 60_000)
    const [code] = await exit
    clearTimeout(timeout)
    assert.notEqual(code, null, `the packet thread did not stop: ${JSON.stringify(this.messages)}`)
    return code
  }
}
