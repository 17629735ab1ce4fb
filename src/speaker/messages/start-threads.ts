/** Starts the two worker threads of a speaker and connects them. */
import { MessageChannel } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import { OwnershipLease, newOwnershipLease } from '../../adapters/process/ownership-lease.ts'
import { lowerPriority } from '../../adapters/process/thread-scheduling.ts'
import { WorkerThread } from '../../adapters/process/worker-thread.ts'
import type { DetectionMode } from '../../core/failure-detector/detector-profiles.ts'
import type { MemberlistProfile } from '../../core/memberlist/memberlist-profiles.ts'
import type { Keyring, SecurityOptions } from '../../core/wire/memberlist/security.ts'
import { CandidateEncoder } from './candidate-delta.ts'
import type {
  AnnounceOptions,
  CandidateChanges,
  GossipToMain,
  MainToGossip,
  MainToPacket,
  PacketToMain,
} from './messages.ts'
import { wakeThread } from './wake.ts'

/**
 * Services in one message. The main thread ranks all nodes for each of them, and thousands would keep the gossip thread from
 * its sockets and from the ownership lease.
 */
const MAX_SERVICES = 25

export interface GossipThreadOptions extends Keyring {
  readonly node: string
  readonly bindAddress: string
  readonly bindPort: number
  /** 'off' without bind address or labels: there is no gossip, and all nodes count as alive. */
  readonly profile: MemberlistProfile | 'off'
  readonly securityOptions: SecurityOptions
  readonly detection: DetectionMode
  /** Hold-down of members and interfaces that are back (core/memberlist/hold-down.ts). */
  readonly preemptDelayMs: number
  /** Longest time to wait for the message `prepared` if `preemptDelayMs` is 0. */
  readonly startDelayMs: number
  /** Addresses also return after a failover or a drain (core/home-nodes/home-wait.ts). */
  readonly failback: boolean
  /** Identifies the pod template (core/election/members/eligible-members.ts); 0: unknown. */
  readonly revision: number
}

export interface PacketThreadOptions {
  /** Regular expressions of interface names. */
  readonly excludeInterfaces: readonly string[]
  readonly announce: AnnounceOptions
}

/** `workerData` of the gossip thread. */
export interface GossipThreadData extends GossipThreadOptions {
  readonly packetPort: MessagePort
  /** eventfd that wakes the packet thread (wake.ts). */
  readonly wakeFd: number
  readonly lease: SharedArrayBuffer
}

/** `workerData` of the packet thread. */
export interface PacketThreadData extends PacketThreadOptions {
  readonly gossipPort: MessagePort
  readonly lease: SharedArrayBuffer
}

export type ThreadOptions = GossipThreadOptions & PacketThreadOptions

export interface Threads {
  toGossip(message: MainToGossip): void
  toPacket(message: MainToPacket): void
  /** Sends `candidates`; resolves when they have been applied. */
  applyCandidates(changes: CandidateChanges): Promise<void>
  /** A returned promise delays the next `owners` until the receiver has applied these. */
  onGossip(
    receive: (message: Exclude<GossipToMain, { kind: 'candidatesApplied' }>) => unknown,
  ): void
  onPacket(receive: (message: PacketToMain) => void): void
  /** Expires while the gossip thread hangs. */
  readonly ownershipLease: Pick<OwnershipLease, 'holds'>
  /** Rejects when a thread exits. */
  readonly exited: Promise<never>
  terminate(): Promise<void>
}

type PacketThread = WorkerThread<MainToPacket, PacketToMain>
type GossipThread = WorkerThread<MainToGossip, GossipToMain>

/**
 * Starts the packet thread, waits until its sockets are open, and then starts the gossip thread. They are connected
 * directly, so that a failover does not wait for the main thread.
 */
export async function startThreads(options: ThreadOptions): Promise<Threads> {
  const { excludeInterfaces, announce, ...gossipOptions } = options
  const { port1: gossipPort, port2: packetPort } = new MessageChannel()
  const lease = newOwnershipLease()
  const packet: PacketThread = new WorkerThread('packet-thread', import.meta.url, {
    workerData: { excludeInterfaces, announce, gossipPort, lease } satisfies PacketThreadData,
    transferList: [gossipPort],
  })
  const wakeFd = await readWakeFd(packet)
  const gossip: GossipThread = new WorkerThread('gossip-thread', import.meta.url, {
    workerData: { ...gossipOptions, packetPort, wakeFd, lease } satisfies GossipThreadData,
    transferList: [packetPort],
  })
  lowerPriority()

  const exited = Promise.race([packet.exited, gossip.exited])
  exited.catch(() => undefined)
  return {
    ...connectGossip(gossip),
    toPacket(message) {
      packet.send(message)
      wakeThread(wakeFd)
    },
    onPacket: (receive) => packet.onMessage(receive),
    ownershipLease: new OwnershipLease(lease),
    exited,
    async terminate() {
      await Promise.all([gossip.terminate(), packet.terminate()])
    },
  }
}

/** Matches the acknowledgements of changes. */
export function connectGossip(
  gossip: Pick<GossipThread, 'send' | 'onMessage'>,
): Pick<Threads, 'toGossip' | 'applyCandidates' | 'onGossip'> {
  /** Resolvers of the `candidates` that have not been acknowledged, oldest first. */
  const unacknowledged: (() => void)[] = []
  const encoder = new CandidateEncoder()
  return {
    toGossip: (message) => gossip.send(message),
    async applyCandidates({ changed, ...others }) {
      for (let at = 0; at === 0 || at < changed.length; at += MAX_SERVICES) {
        const part = changed.slice(at, at + MAX_SERVICES)
        const changes = encoder.encode({ ...(at === 0 ? others : { removed: [] }), changed: part })
        gossip.send({ kind: 'candidates', changes, isPart: at + MAX_SERVICES < changed.length })
        await new Promise<void>((resolve) => void unacknowledged.push(resolve))
      }
    },
    onGossip(receive) {
      gossip.onMessage((message) => {
        if (message.kind === 'candidatesApplied') return unacknowledged.shift()?.()
        const done = receive(message)
        if (message.kind !== 'owners') return
        void Promise.resolve(done).then(() => gossip.send({ kind: 'ownersApplied' }))
      })
    },
  }
}

async function readWakeFd(packet: PacketThread): Promise<number> {
  const message = await packet.next()
  if (message.kind !== 'ready')
    throw new Error(`packet thread: expected ready, got ${message.kind}`)
  return message.wakeFd
}
