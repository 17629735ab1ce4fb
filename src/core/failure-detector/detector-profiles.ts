/** Timings of the fast failure detector (failure-detector.ts) and their presets, in ms. */
import { GONE_MS } from '../node-failure/dead-nodes.ts'

export type DetectorProfile = Readonly<typeof STEADY>

/** `memberlist`: no detector beside memberlist's own probes. */
export type DetectionMode = 'steady' | 'fast' | 'patient' | 'memberlist'

/** Detects an unplugged cable in 0.6 to 0.8 s. */
export const STEADY = {
  /** Number of members that monitor each member; all others in smaller clusters. */
  monitors: 3,
  pingIntervalMs: 200,
  /** After this long without an answer the monitor starts fast probes: pings and host probes. */
  fastProbeAfterMs: 120,
  fastProbeIntervalMs: 60,
  /** Neither the member nor its kernel answers for this long: the node or its link is down. */
  nodeTimeoutMs: 600,
  /** The same for a host that has lost its speaker before. */
  hostTimeoutMs: 600,
  /** A node that is silent for this long is gone (node-failure/dead-nodes.ts). */
  goneAfterMs: GONE_MS,
  /** The kernel answers but the member does not for this long: the speaker hangs. */
  speakerTimeoutMs: 2000,
  /** A timer that fires this late means that this process was paused. */
  pauseThresholdMs: 100,
  /**
   * Lifetime of the ownership lease: after a pause this long a node answers no ARP request before
   * it has resynced. Shorter than the timeouts after which others take over.
   */
  ownershipLeaseMs: 500,
}

/** Detects an unplugged cable in 0.2 to 0.25 s, with four times the datagrams. */
export const FAST: DetectorProfile = {
  monitors: 3,
  pingIntervalMs: 50,
  fastProbeAfterMs: 35,
  fastProbeIntervalMs: 20,
  nodeTimeoutMs: 200,
  hostTimeoutMs: 200,
  goneAfterMs: 0,
  speakerTimeoutMs: 1500,
  pauseThresholdMs: 40,
  ownershipLeaseMs: 180,
}

/** Moves no address of a node that is silent or frozen for up to 4 s. A speaker that crashes or leaves is still noticed at once. */
export const PATIENT: DetectorProfile = {
  ...STEADY,
  fastProbeIntervalMs: 200,
  nodeTimeoutMs: 5000,
  speakerTimeoutMs: 5000,
  ownershipLeaseMs: 4500,
}

export const DETECTOR_PROFILES: Readonly<Record<DetectionMode, DetectorProfile | undefined>> = {
  steady: STEADY,
  fast: FAST,
  patient: PATIENT,
  memberlist: undefined,
}

/**
 * Returns the mode of a speaker without `--failure-detection`. Without connection forwarding, each move of an address
 * resets its connections, so a short stall must move none.
 */
export function chooseDefaultDetection(flags: {
  readonly isWan?: boolean | undefined
  readonly forwards: boolean | undefined
}): DetectionMode {
  if (flags.isWan) return 'memberlist'
  return flags.forwards ? 'steady' : 'patient'
}

export interface DetectionOptions {
  /** Of memberlist; 'off': there is no gossip. */
  readonly profile: object | 'off'
  readonly detection: DetectionMode
}

/** Only the monitors can tell a dead node from a stopped speaker. */
export const findsDeadNodes = ({ profile, detection }: DetectionOptions): boolean =>
  profile !== 'off' && DETECTOR_PROFILES[detection] !== undefined

/** The same for users. */
export const DEAD_NODES_NEED = 'memberlist, and --failure-detection=steady, fast or patient'
