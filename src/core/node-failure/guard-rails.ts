/**
 * Guard rails: reasons not to remove the endpoints of a node that speakers report dead. Kubernetes removes them
 * after 40 to 60 s in any case, so doubt costs little. A false alarm costs the capacity of a node until it answers.
 */
import { GONE_MS } from './dead-nodes.ts'
import type { Removal } from './removal.ts'
import type { DeadNodeReport } from './report.ts'

const MIN_MONITORS = 2
/** Share of all nodes that may be dead at a time; at least one. */
const MAX_DEAD_SHARE = 0.2
/** Deaths within this time count together. */
export const RECENT_DEATH_MS = 60_000
const MIN_READY_MS = 60_000

export const maxDeadNodes = (allNodes: number): number =>
  Math.max(1, Math.floor(MAX_DEAD_SHARE * allNodes))

/** Facts for the decision about a node. */
export interface Situation {
  /** Current reports of the node. */
  readonly reports: readonly DeadNodeReport[]
  /** Nodes that died less than a minute before or after this one, which is included. */
  readonly deadNodes: number
  readonly allNodes: number
  /** Time for which the Node has been ready, by Kubernetes; undefined if it is not ready. */
  readonly readyMs: number | undefined
  /** Whether most kubelets renew their Leases; undefined if not checked yet. */
  readonly kubeletsAlive: boolean | undefined
  /** Time since the last sign of life of the node. */
  readonly silentMs: number
  /** There were two false alarms within an hour, the second one less than an hour ago. */
  readonly waitsForGone: boolean
  /** Within the last ten minutes, the kubelet of this node worked while speakers reported the node. */
  readonly hadLiveKubelet: boolean
  readonly removal: Removal
}

const seesMajority = ({ aliveSpeakers, allSpeakers }: DeadNodeReport): boolean =>
  2 * aliveSpeakers > allSpeakers

const GUARD_RAILS = {
  /** Two false alarms within an hour: nodes of this cluster stall, so a node must be gone, not only silent. */
  falseAlarms: ({ waitsForGone, silentMs }) => waitsForGone && silentMs < GONE_MS,
  /** Fewer than two speakers report the node, or they stopped doing so. */
  notConfirmed: ({ reports }) => reports.length < MIN_MONITORS,
  /** The speakers that report it see half of all speakers or fewer: they may be cut off themselves. */
  noMajority: ({ reports }) => reports.filter(seesMajority).length < MIN_MONITORS,
  /** Several nodes died within a minute: more likely a fault of the network or of the power supply. */
  tooManyNodes: ({ deadNodes, allNodes }) => deadNodes > maxDeadNodes(allNodes),
  /** The Node does not exist, is not ready by Kubernetes, or has been for less than a minute. */
  nodeNotReady: ({ readyMs }) => readyMs === undefined || readyMs < MIN_READY_MS,
  /** Only the speakers were cut off from the node a short time ago. Its kubelet would restore the pods again. */
  restoredByKubelet: ({ hadLiveKubelet }) => hadLiveKubelet,
  /** Every Service on the node would lose its last ready endpoint. */
  lastEndpoints: ({ removal }) => removal.pods.length === 0 && removal.protectedServices.length > 0,
  /** Most kubelets did not renew their Leases: the control plane is at fault. */
  leasesExpired: ({ kubeletsAlive }) => kubeletsAlive === false,
} as const satisfies Readonly<Record<string, (situation: Situation) => boolean>>

export type GuardRail = keyof typeof GUARD_RAILS
export const SUPPRESSION_REASONS = Object.keys(GUARD_RAILS) as readonly GuardRail[]

/** Returns the first reason not to act; undefined if there is none. */
export const suppressionReason = (situation: Situation): GuardRail | undefined =>
  SUPPRESSION_REASONS.find((reason) => GUARD_RAILS[reason](situation))
