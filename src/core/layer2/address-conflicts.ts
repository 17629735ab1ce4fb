/**
 * Tracks address conflicts (RFC 5227): MACs of others that use a VIP which this node announces. The other is
 * either a speaker, which the election normally resolves within moments, or a foreign host.
 *
 * A MAC belongs to a speaker if the kernel at the speaker's own address has it, too. To find out, the caller
 * sends a request to the speakers when `observe` returns 'unidentified', and passes the replies to
 * `setSpeakerMac`. A MAC that replies for several speakers is a device with proxy ARP. As a speaker, it takes no VIP away, but it is
 * not reported: no second node announces the VIP.
 */
import { TokenBucket } from '../token-bucket.ts'
import { SpeakerMacs } from './speaker-macs.ts'
import type { MacSource } from './speaker-macs.ts'

export type ConflictKind = 'foreignHost' | 'speaker'

export interface AddressConflict {
  readonly ip: string
  readonly mac: string
  /** Interface on which the MAC was last observed. */
  readonly interface: string
  readonly kind: ConflictKind
  /** The speaker's own address; undefined for a foreign host. */
  readonly speaker: string | undefined
  /** A foreign host replied to the probe before any node had announced the address: it stays with that host. */
  readonly isPrior?: true
}

export interface ConflictChanges {
  /** New, or of another kind than before. */
  readonly detected: readonly AddressConflict[]
  /** Users must be warned now; repeated while the conflict lasts. */
  readonly warnings: readonly AddressConflict[]
  readonly resolved: readonly AddressConflict[]
  /** VIPs that another MAC has stopped using: neighbors may still have that MAC. */
  readonly doubted: readonly string[]
  /** VIPs to probe, to see whether the conflict still exists. */
  readonly ipsToProbe: readonly string[]
}

/** Time for speakers to reply. Kernels on the same segment need a few ms. */
export const IDENTIFY_MS = 100
/** The requests may wait for the budget, but a stream of new MACs must not put the result off for ever. */
const MAX_QUERY_WAIT_MS = 15_000
/** A speaker that still uses the VIP after this time is reported, too. */
export const DUPLICATE_AFTER_MS = 5000
/** Until then, it is probed at this interval. */
const DUPLICATE_PROBE_INTERVAL_MS = 1000
/** A speaker that misses two of these probes has withdrawn. A later overlap, as in a rolling update, is a new one. */
const WITHDRAWN_AFTER_MS = 2.5 * DUPLICATE_PROBE_INTERVAL_MS
/** A speaker that leaves a probe unanswered for this time has stopped. Two that both answer must not provoke each other. */
export const STOPPED_AFTER_MS = 300
/** A reported speaker has withdrawn when this many probes in a row are unanswered, of which the last one is just sent. */
const WITHDRAWN_PROBES = 3
/** Time between two warnings about the same conflict. */
export const REMINDER_MS = 300_000
/** Time between warnings about any conflict: a flood of forged frames must not become a flood of events. */
export const WARNING_INTERVAL_MS = 6000
const WARNING_BURST = 10
export const CONFLICT_PROBE_INTERVAL_MS = 10_000
/** After three probes without reply the conflict is resolved. */
export const CONFLICT_TIMEOUT_MS = 3 * CONFLICT_PROBE_INTERVAL_MS + 5000
export const MAX_CONFLICTS = 256
const MAX_PER_ADDRESS = 4

interface TrackedConflict {
  readonly ip: string
  readonly mac: string
  firstAt: number
  interface: string
  lastAt: number
  probedAt: number
  /** Number of probes since the last frame of the other host. */
  unanswered: number
  /** `asked`: a speaker has not answered the last probe yet; `stopped`: not in time. */
  activity: 'active' | 'asked' | 'stopped'
  /** The kind is unknown until the speakers had time to reply. */
  kind?: ConflictKind | undefined
  speaker?: string | undefined
  isProxy?: boolean
  warnedAt: number
}

export class AddressConflicts {
  readonly #conflicts = new Map<string, TrackedConflict>()
  readonly #speakerMacs = new SpeakerMacs()
  readonly #warningBucket = new TokenBucket(1000 / WARNING_INTERVAL_MS, WARNING_BURST)
  readonly #getQueriedAt: () => number

  /** `getQueriedAt`: returns when the last request to a speaker was sent; Infinity while some wait. */
  constructor(getQueriedAt = () => -Infinity) {
    this.#getQueriedAt = getQueriedAt
  }

  /**
   * Records that `mac` uses `ip`. Returns 'unidentified' if the speakers must be asked for their MACs, and
   * 'limitReached' if too many conflicts are tracked already.
   */
  observe(
    ip: string,
    mac: string,
    interfaceName: string,
    now: number,
  ): 'known' | 'unidentified' | 'limitReached' {
    const key = conflictKey(ip, mac)
    const known = this.#conflicts.get(key)
    if (known) {
      if (!isConfirmed(known) && now - known.lastAt > WITHDRAWN_AFTER_MS) known.firstAt = now
      known.unanswered = 0
      known.lastAt = now
      known.activity = 'active'
      known.interface = interfaceName
      return 'known'
    }
    const sameIp = [...this.#conflicts.values()].filter((other) => other.ip === ip)
    if (this.#conflicts.size >= MAX_CONFLICTS || sameIp.length >= MAX_PER_ADDRESS) {
      return 'limitReached'
    }
    this.#conflicts.set(key, {
      ip,
      mac,
      firstAt: now,
      interface: interfaceName,
      lastAt: now,
      probedAt: now,
      unanswered: 0,
      activity: 'active',
      warnedAt: -Infinity,
    })
    return this.#speakerMacs.find(mac, now) ? 'known' : 'unidentified'
  }

  isUnidentified(ip: string): boolean {
    return [...this.#conflicts.values()].some((it) => it.ip === ip && it.kind === undefined)
  }

  hasForeignHost(ip: string): boolean {
    return [...this.#conflicts.values()].some(
      (conflict) => conflict.ip === ip && conflict.kind === 'foreignHost',
    )
  }

  /** Returns the MACs that no speaker is known to have. */
  listUnknownMacs(): ReadonlySet<string> {
    const all = [...this.#conflicts.values()]
    return new Set(all.filter(({ kind }) => kind !== 'speaker').map(({ mac }) => mac))
  }

  /** Returns the VIPs that another speaker has used. */
  findUsedBySpeakers(now: number): ReadonlySet<string> {
    const all = [...this.#conflicts.values()]
    return new Set(all.filter((it) => this.#identify(it, now) === 'speaker').map(({ ip }) => ip))
  }

  /** Records a MAC that a speaker has published, or with which the kernel at its own address replies. */
  setSpeakerMac(address: string, mac: string, now: number, source: MacSource = 'published'): void {
    this.#speakerMacs.set(address, mac, now, source)
    // A speaker that replied late was taken for a foreign host. `update` classifies its MAC address again.
    for (const conflict of this.#conflicts.values()) {
      if (conflict.mac === mac && conflict.kind === 'foreignHost') conflict.kind = undefined
    }
  }

  /** Removes the conflicts of VIPs that this node no longer announces, without reporting them as resolved. */
  retain(isAnnounced: (ip: string) => boolean): void {
    for (const [key, { ip }] of this.#conflicts) if (!isAnnounced(ip)) this.#conflicts.delete(key)
  }

  /** Returns what has changed or is due by `now`. */
  update(now: number): ConflictChanges {
    const detected: AddressConflict[] = []
    const warnings: AddressConflict[] = []
    const resolved: AddressConflict[] = []
    const doubted: string[] = []
    const ipsToProbe = new Set<string>()
    for (const [key, conflict] of this.#conflicts) {
      if (now >= stopsAt(conflict)) {
        conflict.activity = 'stopped'
        doubted.push(conflict.ip)
      }
      if (now >= conflict.lastAt + CONFLICT_TIMEOUT_MS) {
        this.#conflicts.delete(key)
        resolved.push(...toAddressConflicts(conflict))
        continue
      }
      const kind = this.#identify(conflict, now)
      if (!kind) continue
      const speaker = this.#speakerMacs.find(conflict.mac, now)
      if (speaker) conflict.isProxy = speaker.isProxy
      if (conflict.kind !== kind) {
        conflict.kind = kind
        conflict.speaker = speaker?.address
        conflict.warnedAt = -Infinity
        detected.push(...toAddressConflicts(conflict))
      }
      if (now >= this.#nextWarningAt(conflict)) {
        conflict.warnedAt = now
        this.#warningBucket.take(now)
        warnings.push(...toAddressConflicts(conflict))
      }
      if (now >= nextProbeAt(conflict)) {
        conflict.probedAt = now
        conflict.unanswered++
        if (kind === 'speaker' && conflict.activity === 'active') conflict.activity = 'asked'
        ipsToProbe.add(conflict.ip)
      }
    }
    return { detected, warnings, resolved, doubted, ipsToProbe: [...ipsToProbe] }
  }

  /** When to call `update` next; Infinity: not before the next `observe`. */
  get nextDeadline(): number {
    // Read in each turn of the packet thread: usually there are no conflicts, and nothing is allocated.
    if (this.#conflicts.size === 0) return Infinity
    let earliest = Infinity
    for (const conflict of this.#conflicts.values()) {
      const { kind, firstAt, lastAt } = conflict
      const at = kind
        ? Math.min(
            lastAt + CONFLICT_TIMEOUT_MS,
            stopsAt(conflict),
            nextProbeAt(conflict),
            this.#nextWarningAt(conflict),
          )
        : this.#identifiedAt(firstAt)
      earliest = Math.min(earliest, at)
    }
    return earliest
  }

  /** Conflicts that users must know of: with foreign hosts, and with speakers that do not withdraw. */
  get confirmed(): readonly AddressConflict[] {
    return [...this.#conflicts.values()].filter(isReported).flatMap(toAddressConflicts)
  }

  #identify({ kind, mac, firstAt }: TrackedConflict, now: number): ConflictKind | undefined {
    // A foreign host may turn out to be a speaker, but not the other way round.
    if (kind === 'speaker' || this.#speakerMacs.find(mac, now)) return 'speaker'
    return now >= this.#identifiedAt(firstAt) ? 'foreignHost' : kind
  }

  #identifiedAt(firstAt: number): number {
    const queriedAt = Math.min(this.#getQueriedAt(), firstAt + MAX_QUERY_WAIT_MS)
    return Math.max(firstAt, queriedAt) + IDENTIFY_MS
  }

  #nextWarningAt(conflict: TrackedConflict): number {
    if (!isReported(conflict)) return Infinity
    return Math.max(conflict.warnedAt + REMINDER_MS, this.#warningBucket.readyAt)
  }
}

const conflictKey = (ip: string, mac: string): string => `${ip} ${mac}`

const isConfirmed = ({ kind, firstAt, lastAt, unanswered }: TrackedConflict): boolean =>
  kind !== 'speaker' || (lastAt - firstAt >= DUPLICATE_AFTER_MS && unanswered < WITHDRAWN_PROBES)

const isReported = (conflict: TrackedConflict): boolean =>
  isConfirmed(conflict) && !conflict.isProxy

/** A foreign host may ignore probes, so it counts as stopped only after the timeout. To announce earlier would be the policy `defend`. */
function stopsAt({ activity, probedAt, lastAt }: TrackedConflict): number {
  if (activity === 'stopped') return Infinity
  return activity === 'asked' ? probedAt + STOPPED_AFTER_MS : lastAt + CONFLICT_TIMEOUT_MS
}

function nextProbeAt(conflict: TrackedConflict): number {
  const soon = conflict.probedAt + DUPLICATE_PROBE_INTERVAL_MS
  const isUndecided = isConfirmed(conflict)
    ? conflict.kind === 'speaker' && conflict.unanswered > 0
    : soon - conflict.lastAt <= WITHDRAWN_AFTER_MS
  return isUndecided ? soon : conflict.probedAt + CONFLICT_PROBE_INTERVAL_MS
}

/** Returns an empty list while the kind is unknown. */
const toAddressConflicts = (conflict: TrackedConflict): AddressConflict[] => {
  const { ip, mac, interface: interfaceName, kind, speaker } = conflict
  return kind ? [{ ip, mac, interface: interfaceName, kind, speaker }] : []
}
