/** Dependencies of the main thread of a speaker. */
import type { Host } from '../adapters/host.ts'
import type { EventRecorder } from '../adapters/kubernetes/event-recorder.ts'
import type { Advice } from '../core/reasons/advice.ts'
import type { ClusterDeps, ProgramDeps } from '../ports/cluster-deps.ts'
import type { RequestClient } from '../ports/cluster.ts'
import type { SpeakerOptions } from './config/options.ts'
import type { startBgpThread } from './messages/bgp-thread.ts'
import type { GroupMembership } from './messages/messages.ts'
import type { Threads } from './messages/start-threads.ts'

export interface SpeakerDeps extends ProgramDeps {
  /** Returns a client whose requests fail after `ms`. */
  readonly clientWithTimeout: (ms: number) => RequestClient
  readonly host: Host
  readonly threads: Threads
  readonly startBgpThread: typeof startBgpThread
  readonly options: SpeakerOptions
  readonly recorder: EventRecorder
  /** Joins these solicited-node multicast groups and leaves all others. */
  readonly setMulticastGroups: (groups: readonly GroupMembership[]) => void
  /** Shuts the speaker down, and the kubelet starts it again. */
  readonly restart: (reason: Advice) => void
}

/** `signal` and `clock` end with the speaker. */
export type MainThreadDeps = SpeakerDeps & ClusterDeps
