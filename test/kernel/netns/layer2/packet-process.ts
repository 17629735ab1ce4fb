/**
 * Runs only the packet thread, for tests in a network namespace. Reads messages of the main and the gossip
 * thread from standard input and writes those of the packet thread to standard output, one per line, with
 * addresses as text.
 *
 *   node packet-process.ts '{"exclude": …}'   (ProcessOptions)
 */
import { writeSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { MessageChannel, Worker } from 'node:worker_threads'
import {
  OwnershipLease,
  newOwnershipLease,
} from '../../../../src/adapters/process/ownership-lease.ts'
import { lowerPriority } from '../../../../src/adapters/process/thread-scheduling.ts'
import { formatIp, ipFromBytes, ipToBytes, parseIp } from '../../../../src/core/net/ip.ts'
import type {
  AnnounceOptions,
  GossipToPacket,
  MainToPacket,
  PacketToGossip,
  PacketToMain,
} from '../../../../src/speaker/messages/messages.ts'

type WithText<T> = T extends { readonly ip: Uint8Array } ? Omit<T, 'ip'> & { ip: string } : T

export type ProcessInput = MainToPacket | WithText<GossipToPacket>
export type ProcessOutput = PacketToMain | WithText<PacketToGossip>

export interface ProcessOptions {
  /** Patterns of interface names. */
  readonly exclude?: readonly string[]
  readonly announce?: Partial<AnnounceOptions>
  /** Keeps the main thread busy with parsing JSON. */
  readonly busy?: boolean
}

const { exclude = [], announce, busy } = JSON.parse(process.argv[2] ?? '{}') as ProcessOptions
const defaults: AnnounceOptions = {
  refreshMs: undefined,
  packetsPerSecond: Infinity,
  conflict: 'report',
}
const shared = newOwnershipLease()
const lease = new OwnershipLease(shared)
lease.renew(Infinity)
const { port1: gossip, port2: gossipPort } = new MessageChannel()
const worker = new Worker(new URL('ordered-packet-thread.ts', import.meta.url), {
  workerData: {
    excludeInterfaces: exclude,
    announce: { ...defaults, ...announce },
    gossipPort,
    lease: shared,
  },
  transferList: [gossipPort],
})
let wakeFd: number | undefined
const write = (message: ProcessOutput) =>
  console.log(JSON.stringify(message, (_, it: unknown) => (typeof it === 'bigint' ? `${it}` : it)))
worker.on('message', (message: PacketToMain | PacketToGossip) => {
  if (message.kind === 'ready') {
    wakeFd = message.wakeFd
    // As the main thread of a speaker does.
    lowerPriority()
  }
  if (message.kind !== 'hostAlive' && message.kind !== 'hostProbeSkipped') return write(message)
  const ip = ipFromBytes(message.ip)
  write({ ...message, ip: ip ? formatIp(ip) : '?' })
})
const input = createInterface(process.stdin)
input.on('line', (line) => {
  const message = JSON.parse(line) as ProcessInput
  if (message.kind === 'probeHost' || message.kind === 'localAddress') {
    const ip = parseIp(message.ip)
    if (ip) gossip.postMessage({ ...message, ip: ipToBytes(ip) })
  } else if (message.kind === 'announce' || message.kind === 'speakerMacs') {
    gossip.postMessage(message)
  } else worker.postMessage(message)
  lease.signalMessage()
  if (wakeFd !== undefined) writeSync(wakeFd, new Uint8Array(new BigUint64Array([1n]).buffer))
})
let hasEnded = false
worker.on('exit', (code) => {
  hasEnded = true
  gossip.close()
  input.close()
  process.exitCode = code
  process.stdin.destroy()
})
if (busy) {
  const object = JSON.stringify(Array.from({ length: 200 }, (_, i) => ({ name: `svc-${i}`, i })))
  const work = () => {
    const until = performance.now() + 20
    while (performance.now() < until) JSON.parse(object)
    if (!hasEnded) setImmediate(work)
  }
  work()
}
