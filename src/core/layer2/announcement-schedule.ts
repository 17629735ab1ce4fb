/**
 * Schedules announcements and probes of VIPs. A VIP is announced at once and then every 1.1 s for 5 s, as by
 * MetalLB (internal/layer2/announcer.go, spamLoop). In addition it is probed for conflicts, and announced
 * again every `refreshMs` for as long as this node owns it.
 *
 * A doubt (vip-states.ts) adds two announcements with a probe between them, unless two are still scheduled. So
 * however many doubts come, a VIP is not announced much more often than every 1.1 s. If another speaker has used the VIP,
 * as when two take it over at the same moment, a doubt brings the second announcement forward.
 */
import { interfaceKey } from './announcing-interfaces.ts'
import type { AnnouncingInterface } from './announcing-interfaces.ts'
import { allowsInterface } from './vip-table.ts'
import type { Vip } from './vip-table.ts'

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
const VERIFY_DELAY_MS = 500

/** One VIP on one interface. */
export interface Announcement {
  readonly vip: Vip
  readonly iface: AnnouncingInterface
}

export interface Transmission extends Announcement {
  readonly kind: 'announcement' | 'probe'
  /** First announcement after this node became the owner, or after a doubt. */
  readonly first: boolean
}

/**
 * Returns the steps by priority, for when not all can be sent at once: takeovers, then new VIPs, then repetitions. New
 * VIPs whose probing has begun come before those whose probing has not. `nextMs`: time until the next step.
 */
function createSteps(refreshMs: number | undefined) {
  const announcement = { kind: 'announcement', first: false } as const
  const first = { ...announcement, first: true, next: 'verify', nextMs: VERIFY_DELAY_MS } as const
  const repeated = { ...announcement, nextMs: ANNOUNCE_INTERVAL_MS } as const
  const probe = { kind: 'probe', first: false } as const
  const refresh = { next: refreshMs === undefined ? undefined : 'refresh' } as const
  const secondProbeMs = PROBE_DURATION_MS - PROBE_INTERVAL_MS
  return {
    first,
    firstAfterProbes: first,
    held: first,
    again: { ...first, next: 'verifyAgain' },
    earlySecond: { ...first, next: 'verifyEarly' },
    secondProbe: { ...probe, next: 'firstAfterProbes', nextMs: secondProbeMs },
    firstProbe: { ...probe, next: 'secondProbe', nextMs: PROBE_INTERVAL_MS },
    aloneProbe: { ...probe, next: 'firstProbe', nextMs: ALONE_PROBE_MS },
    verify: { ...probe, next: 'second', nextMs: ANNOUNCE_INTERVAL_MS - VERIFY_DELAY_MS },
    verifyAgain: { ...probe, next: 'last', nextMs: ANNOUNCE_INTERVAL_MS - VERIFY_DELAY_MS },
    verifyEarly: { ...probe, next: 'third', nextMs: ANNOUNCE_INTERVAL_MS - VERIFY_DELAY_MS },
    second: { ...repeated, next: 'third' },
    third: { ...repeated, next: 'fourth' },
    fourth: { ...repeated, next: 'last' },
    last: { ...repeated, ...refresh, nextMs: refreshMs ?? 0 },
    refresh: { ...repeated, next: 'verifyRefresh', nextMs: VERIFY_DELAY_MS },
    verifyRefresh: { ...probe, ...refresh, nextMs: (refreshMs ?? 0) - VERIFY_DELAY_MS },
  } as const
}
type Steps = ReturnType<typeof createSteps>
type StepName = keyof Steps
const STEPS = Object.keys(createSteps(undefined)) as StepName[]
/** The steps between the first announcement and the last repetition. */
const REPEATING: readonly StepName[] = [
  'verify',
  'verifyAgain',
  'verifyEarly',
  'second',
  'third',
  'fourth',
  'last',
]
const RESTING: readonly StepName[] = ['refresh', 'verifyRefresh']

interface QueuedAnnouncement {
  readonly announcement: Announcement
  readonly at: number
  /** A doubt is newer than the last announcement. */
  isDoubted?: boolean
}
type Queue = Map<string, QueuedAnnouncement>

export interface UpdateOptions {
  /** Returns whether a new VIP must be probed before its first announcement. */
  readonly needsProbe?: (vip: Vip) => boolean
  /** True if this node has lost all other members: another owner may be back. */
  readonly isAlone?: boolean
  /** Returns whether the first announcement of a VIP must wait for `releaseHeld`. */
  readonly isHeld?: (vip: Vip) => boolean
}

/**
 * Has one queue per step. All entries of a queue wait equally long, so the first one is the earliest. Exceptions: those in
 * `held` wait until they are released, and those in `refresh` are up to VERIFY_DELAY_MS late. Times are in ms, by any clock
 * that never runs backwards.
 */
export class AnnouncementSchedule {
  /** Keys of the announcements by VIP. */
  readonly #scheduled = new Map<string, ReadonlySet<string>>()
  readonly #steps: Steps
  readonly #queues: Readonly<Record<StepName, Queue>>
  #isHeld: (vip: Vip) => boolean = () => false

  /** `refreshMs` undefined: no announcements after the first five. */
  constructor(refreshMs?: number) {
    this.#steps = createSteps(refreshMs)
    const queues = STEPS.map((name) => [name, new Map<string, QueuedAnnouncement>()] as const)
    this.#queues = Object.fromEntries(queues) as Record<StepName, Queue>
  }

  /**
   * Takes all VIPs that may have changed, by address; undefined: no longer announced. Schedules new ones, and those on new
   * interfaces.
   */
  update(
    now: number,
    vips: Iterable<readonly [ip: string, vip: Vip | undefined]>,
    interfaces: readonly AnnouncingInterface[],
    options: UpdateOptions = {},
  ): void {
    this.#isHeld = options.isHeld ?? (() => false)
    for (const [ip, vip] of vips) {
      const before = this.#scheduled.get(ip) ?? new Set()
      const wanted = vip ? listAnnouncements(vip, interfaces) : new Map<string, Announcement>()
      for (const [key, announcement] of wanted) {
        if (!before.has(key)) this.#start(now, key, announcement, options)
      }
      for (const key of before) if (!wanted.has(key)) this.#remove(key)
      if (wanted.size > 0) this.#scheduled.set(ip, new Set(wanted.keys()))
      else this.#scheduled.delete(ip)
    }
    this.releaseHeld(now)
  }

  #start(
    now: number,
    key: string,
    announcement: Announcement,
    { needsProbe = () => false, isAlone = false }: UpdateOptions,
  ): void {
    const probeStep = isAlone ? 'aloneProbe' : 'firstProbe'
    const step = isAlone || needsProbe(announcement.vip) ? probeStep : 'held'
    this.#queues[step].set(key, { announcement, at: step === 'held' ? Infinity : now })
  }

  /** Makes sure that an announcement of a scheduled VIP follows. `isAlone`: after probes, since another owner may be back. */
  doubt(now: number, vip: Vip, interfaces: readonly AnnouncingInterface[], isAlone = false): void {
    for (const [key, announcement] of listAnnouncements(vip, interfaces)) {
      const step = STEPS.find((name) => this.#queues[name].has(key)) ?? 'refresh'
      const queued = this.#queues[step].get(key)
      // A node without other members sends no repetitions.
      if (RESTING.includes(step) || (isAlone && REPEATING.includes(step))) {
        this.#queues[step].delete(key)
        this.#queues[isAlone ? 'firstProbe' : 'again'].set(key, { announcement, at: now })
      } else if (queued) queued.isDoubted = true
    }
  }

  /** Makes the second announcement of a VIP due, if this node has sent only the first one. */
  advanceSecond(now: number, vip: Vip, interfaces: readonly AnnouncingInterface[]): void {
    for (const [key, announcement] of listAnnouncements(vip, interfaces)) {
      if (this.#queues.verify.delete(key) || this.#queues.second.delete(key))
        this.#queues.earlySecond.set(key, { announcement, at: now })
    }
  }

  /** Announces the held VIPs that need not wait any longer. */
  releaseHeld(now: number): void {
    for (const [key, { announcement }] of this.#queues.held) {
      if (this.#isHeld(announcement.vip)) continue
      this.#queues.held.delete(key)
      this.#queues.first.set(key, { announcement, at: now })
    }
  }

  /** When `takeDue` returns something next; Infinity: never. */
  get deadline(): number {
    let earliest = Infinity
    for (const name of STEPS) {
      for (const { at } of this.#queues[name].values()) {
        earliest = Math.min(earliest, at)
        break
      }
    }
    return earliest
  }

  /** Takes what is due, by priority, up to about `limit` packets. */
  takeDue(now: number, limit: number): Transmission[] {
    const taken: Transmission[] = []
    let packets = 0
    for (const name of STEPS) {
      for (const [key, { announcement, at }] of this.#queues[name]) {
        if (at > now || packets >= limit) break
        if (name === 'firstAfterProbes' && this.#isHeld(announcement.vip)) {
          this.#queues[name].delete(key)
          this.#queues.held.set(key, { announcement, at: Infinity })
          continue
        }
        const transmission = this.#advance(now, name, key, announcement)
        packets += countPackets(transmission)
        taken.push(transmission)
      }
    }
    return taken
  }

  /** Takes the first announcements of a VIP ahead of its turn; returns none if they were sent already. */
  expedite(now: number, vip: Vip, interfaces: readonly AnnouncingInterface[]): Transmission[] {
    return interfaces.flatMap((iface) => {
      const key = announcementKey(vip, iface)
      const queued = this.#queues.first.get(key)
      return queued ? [this.#advance(now, 'first', key, queued.announcement)] : []
    })
  }

  #advance(now: number, name: StepName, key: string, announcement: Announcement): Transmission {
    const { isDoubted = false } = this.#queues[name].get(key) ?? {}
    const { kind, first, next, nextMs } = this.#steps[isDoubted && name === 'last' ? 'again' : name]
    const isProbe = kind === 'probe'
    this.#queues[name].delete(key)
    const queued = { announcement, at: now + nextMs, isDoubted: isDoubted && isProbe }
    if (next) this.#queues[next].set(key, queued)
    return { ...announcement, kind, first: first || (isDoubted && !isProbe) }
  }

  #remove(key: string): void {
    for (const name of STEPS) this.#queues[name].delete(key)
  }
}

const announcementKey = (vip: Vip, iface: AnnouncingInterface): string =>
  `${vip.text} ${interfaceKey(iface)}`

const countPackets = ({ vip, kind }: Transmission): number =>
  kind === 'announcement' && vip.ip.family === 4 ? 2 : 1

function listAnnouncements(
  vip: Vip,
  interfaces: readonly AnnouncingInterface[],
): Map<string, Announcement> {
  const allowed = interfaces.filter((iface) => isAnnouncedOn(vip, iface))
  return new Map(allowed.map((iface) => [announcementKey(vip, iface), { vip, iface }]))
}

/** Returns whether the VIP may be announced on the interface and the interface speaks its address family. */
export const isAnnouncedOn = (vip: Vip, { name, arp, linkLocal }: AnnouncingInterface): boolean =>
  (vip.ip.family === 4 ? arp : linkLocal !== undefined) && allowsInterface(vip, name)
