/**
 * Dead nodes, as one speaker knows them from gossip: neither the speaker of the node nor its kernel answers. Nodes stall more often
 * than they die, so nothing that cannot be undone happens to a silent one. failure-detector/node-states.ts keeps the records.
 *
 *   state  | since                                         | new connections   | its open connections
 *   -------|-----------------------------------------------|-------------------|---------------------------------------
 *   alive  | its speaker answers; no record                | reach it          | are forwarded to it
 *   silent | `nodeTimeoutMs` without a sign of life        | go to other nodes | wait: no node resets them
 *   gone   | `goneAfterMs` without one, or its shutdown    | go to other nodes | are reset
 *
 *   gossip thread ──deadNodes──▶ main thread ──▶ connection filter of this node (optional container)
 *                                     │
 *                                     └─ report.ts ──▶ annotation of the speaker's ConfigurationState
 *                                                          │
 *                     controller, both replicas: guard-rails.ts, removal.ts ──▶ pods/status, EndpointSlices
 *                                                          │
 *                                                          └─ action.ts ──▶ event on the Node, metrics
 *
 * Only a speaker that failed or stopped (upgrade, crash, process pause) is no dead node: its kernel answers.
 */

/**
 * `nodeGone`: the speaker and the kernel stopped answering together: power, cable, kernel panic. This published name says nothing about
 * the state: the node can still be only silent.
 * `shutdown`: the speaker left or stopped first, and the kernel later: a reboot without a drain.
 */
export const NODE_FAILURE_CAUSES = ['nodeGone', 'shutdown'] as const
export type NodeFailureCause = (typeof NODE_FAILURE_CAUSES)[number]

/** About the time after which MetalLB declares a node dead. */
export const GONE_MS = 6000

export interface DeadNode {
  /** Name of the Node object. */
  readonly node: string
  readonly state: 'silent' | 'gone'
  readonly cause: NodeFailureCause
  /** Last sign of life: Unix time in ms by the clock of this node; in the gossip thread, time of its `Clock`. */
  readonly silentSince: number
  /**
   * Whether this speaker monitored the node itself. About three speakers do, and report it to the controller. All
   * others learn of it from them.
   */
  readonly monitored: boolean
  /** This speaker reaches no other one, so its own node may be the one that is cut off. It reports and forgets nothing. */
  readonly mayBeCutOff?: true
}

/** All nodes that are dead now. A node is removed when its speaker answers again, or has been deleted. */
export interface DeadNodes {
  /** Sorted by name. */
  readonly nodes: readonly DeadNode[]
  /** Speakers that answer, this one included. */
  readonly aliveSpeakers: number
  /** All speakers, dead ones included. */
  readonly allSpeakers: number
}
