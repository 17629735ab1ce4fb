/**
 * The frames of one VIP on one interface, and their times. A VIP is announced at once and then every 1.1 s for 5 s, as by
 * MetalLB (internal/layer2/announcer.go, spamLoop). Refreshes follow for as long as this node owns it.
 *
 *   [aloneProbe →] [firstProbe → secondProbe →] [held →] first → second → third → fourth → last → refresh → refresh …
 *   after a doubt: again → last
 */
import type { Priority } from './frame-budget.ts'

export const ANNOUNCE_INTERVAL_MS = 1100
/**
 * A new VIP is probed twice, PROBE_INTERVAL_MS apart, and announced PROBE_DURATION_MS after the first probe.
 * A host that replies to either is identified by then (IDENTIFY_MS), and a thread that runs late still
 * announces within 200 ms.
 */
export const PROBE_INTERVAL_MS = 40
export const PROBE_DURATION_MS = 150
/**
 * A node that has lost all other members probes for longer when its link returns: gossip looks for them twice in this
 * time, and the owner of the VIP may run on a busy machine.
 */
const ALONE_PROBE_MS = 1000
/** From an announcement to the probe that looks for other owners: all hosts have received it by then. */
export const VERIFY_DELAY_MS = 500
/** Lead of the VIPs whose turn it is in a repetition: the time of about 100 frames. */
const ROTATION_MS = 10
/** The multiples of the golden ratio spread evenly, however many there are. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2

/** `reply`: the second frame of gratuitous ARP (announcement-frames.ts). */
export type FrameKind = 'announcement' | 'reply' | 'probe'

const FIRST = { kind: 'announcement', priority: 'urgent', first: true } as const
const REPEATED = { kind: 'announcement', priority: 'routine', first: false } as const
const PROBE = { ...REPEATED, kind: 'probe' } as const
const REPLY = { ...REPEATED, kind: 'reply' } as const

/**
 * In the order in which they get the budget: takeovers, then new VIPs, then repetitions. New VIPs whose probing has begun
 * come before those whose probing has not. A step without `next` is one frame beside the sequence.
 */
const TABLE = {
  /** `first`, for a VIP that a neighbor requests. */
  requested: { ...FIRST, next: 'second' },
  first: { ...FIRST, next: 'second' },
  firstAfterProbes: { ...FIRST, next: 'second' },
  /** Never due. */
  held: { ...FIRST, next: 'second' },
  again: { ...FIRST, priority: 'corrective', next: 'last' },
  earlySecond: { ...FIRST, priority: 'corrective', next: 'third' },
  firstReply: { ...REPLY, first: true },
  /** Among many new VIPs, it would delay the announcements. */
  secondProbe: { ...PROBE, priority: 'optional', next: 'firstAfterProbes' },
  firstProbe: { ...PROBE, priority: 'urgent', next: 'secondProbe' },
  aloneProbe: { ...PROBE, next: 'firstProbe' },
  defense: { ...FIRST, priority: 'routine' },
  conflictProbe: PROBE,
  second: { ...REPEATED, next: 'third' },
  third: { ...REPEATED, next: 'fourth' },
  fourth: { ...REPEATED, next: 'last' },
  last: { ...REPEATED, next: 'refresh' },
  verify: PROBE,
  reply: REPLY,
  refresh: { ...REPEATED, next: 'refresh' },
} as const

export type StepName = keyof typeof TABLE
export type SingleStep = 'firstReply' | 'reply' | 'defense' | 'conflictProbe'

export interface Step {
  readonly kind: FrameKind
  readonly priority: Priority
  /** Neighbors may have another MAC: this node has become the owner, or has a doubt. */
  readonly first: boolean
  readonly next?: StepName
}

export const STEPS: Readonly<Record<StepName, Step>> = TABLE
export const STEP_NAMES = Object.keys(TABLE) as readonly StepName[]
export const REPETITIONS: readonly (StepName | undefined)[] = ['second', 'third', 'fourth', 'last']

/** Returns the time from a step to the next one. `serial`: counts the VIPs of this node. */
export function delayAfter(name: StepName, serial: number, refreshMs: number): number {
  if (name === 'aloneProbe') return ALONE_PROBE_MS
  if (name === 'firstProbe') return PROBE_INTERVAL_MS
  if (name === 'secondProbe') return PROBE_DURATION_MS - PROBE_INTERVAL_MS
  if (name === 'refresh') return refreshMs
  // VIPs that have moved together must not be refreshed together.
  if (name === 'last') return refreshMs * (1 - ((serial * GOLDEN_RATIO) % 1))
  // Some switches drop the end of a burst. So in each repetition, another quarter of the VIPs overtakes all others.
  const turn = REPETITIONS.indexOf(STEPS[name].next)
  const leadMs = serial % REPETITIONS.length === turn ? (turn + 1) * ROTATION_MS : 0
  return ANNOUNCE_INTERVAL_MS - leadMs
}
