/**
 * Takeovers of this node: from which node it took an address over, why, and how long the address can have been
 * unreachable. For status, events and metrics only: it runs after the announcement is on its way.
 */
import type { Member } from '../../memberlist/members.ts'
import { isBellwether } from '../../memberlist/node-metadata.ts'
import type { TakeoverCause } from '../../reasons/takeover-causes.ts'
import type { HandoverState } from '../handover/address-handover.ts'
import { toFailureCause } from './member-info.ts'

export interface Takeover {
  readonly cause: TakeoverCause
  /** The previous owner, if known. */
  readonly from?: string | undefined
  /**
   * Upper bound of the outage in ms: from the last message of the previous owner, or the report that its
   * interface is down, to the first announcement. 0 if it answered until then; undefined if unknown.
   */
  readonly outageMs?: number | undefined
  /** Why the previous owner has handed the address over, if it is still a candidate. */
  readonly why?: string
  /** This node was cut off, so the previous owner has probably kept the clients. */
  readonly wasCutOff?: true
}

const WHILE_CUT_OFF: Takeover = { cause: 'unknown', wasCutOff: true }

export interface CompletedTakeover extends Takeover {
  /** Unix time in ms. */
  readonly since: number
}

/** State of the previous owner at the time of a takeover. */
export interface PreviousOwner extends Pick<Member, 'state' | 'meta' | 'deathCause'> {
  /** Time of its last message. */
  readonly lastSeenAt?: number | undefined
  /** Returns why it is no longer the owner. */
  readonly explain?: () => string | undefined
  /** It cannot announce the address. */
  readonly isInterfaceDown?: boolean
  /** This node was cut off when it lost the previous owner, which probably goes on. */
  readonly wasCutOff?: boolean | undefined
}

/** Returns undefined unless the node is a member. */
type FindPreviousOwner = (name: string, ip: string) => PreviousOwner | undefined

/** The part of Handover that is read here. */
export interface HandoverView {
  state(ip: string): HandoverState
  releasedBy(ip: string): string | undefined
}

/**
 * The first announcement is due at once. One that is later than this could not be sent: this node was cut off, and not
 * the previous owner.
 */
const MAX_ANNOUNCEMENT_DELAY_MS = 10_000

interface TakeoverRecord {
  /** Elected owner. */
  owner: string | undefined
  /** Time of its election. */
  since: number
  previousOwner?: string | undefined
  /** Another node took the address although this node is its elected owner. */
  contested: boolean
  /** Set while this node answers for the address. */
  takeover?: CompletedTakeover | undefined
  /** Time of the takeover. */
  takenAt: number
  /** Start of an outage that the first announcement will end. */
  outageSince?: number | undefined
}

export class TakeoverTracker {
  readonly #self: string
  readonly #findPreviousOwner: FindPreviousOwner
  readonly #records = new Map<string, TakeoverRecord>()
  #completed: Takeover[] = []

  constructor(self: string, findPreviousOwner: FindPreviousOwner) {
    this.#self = self
    this.#findPreviousOwner = findPreviousOwner
  }

  /** Takes addresses whose elected owner or handover state may have changed. `unixMs`: the same moment as `now`. */
  update(
    owners: ReadonlyMap<string, string | undefined>,
    handover: HandoverView,
    now: number,
    unixMs: number,
  ): void {
    for (const [ip, owner] of owners) {
      const record = this.#updateRecord(ip, owner, now)
      const state = handover.state(ip)
      const answers = state === 'owned' || state === 'releasing'
      if (state === 'yielded') record.contested = true
      if (owner !== this.#self ? !answers : state === 'yielded') record.takeover = undefined
      if (owner === this.#self && answers && !record.takeover) {
        record.takenAt = now
        this.#start(ip, record, handover.releasedBy(ip), unixMs)
      }
    }
  }

  /** The address does not exist any more. */
  remove(ip: string): void {
    this.#records.delete(ip)
  }

  /** Takes addresses that this node has just announced: their outage is over. */
  onAnnounced(ips: readonly string[], now: number): void {
    for (const ip of ips) {
      const record = this.#records.get(ip)
      if (!record?.takeover || record.outageSince === undefined) continue
      const outageMs = Math.max(0, Math.round(now - record.outageSince))
      record.takeover =
        now - record.takenAt > MAX_ANNOUNCEMENT_DELAY_MS
          ? { ...WHILE_CUT_OFF, since: record.takeover.since }
          : { ...record.takeover, outageMs }
      record.outageSince = undefined
      this.#completed.push(record.takeover)
    }
  }

  /** Returns the takeover of an address that this node owns; undefined while it is in progress. */
  get(ip: string): CompletedTakeover | undefined {
    const record = this.#records.get(ip)
    return record?.outageSince === undefined ? record?.takeover : undefined
  }

  /** Returns for how many ms the elected owner has been the same. */
  ownedMs(ip: string, now: number): number | undefined {
    const record = this.#records.get(ip)
    return record && Math.round(now - record.since)
  }

  /** Returns the takeovers completed since the last call. */
  takeCompleted(): readonly Takeover[] {
    const completed = this.#completed
    this.#completed = []
    return completed
  }

  #updateRecord(ip: string, owner: string | undefined, now: number): TakeoverRecord {
    const first: TakeoverRecord = { owner, since: now, contested: false, takenAt: now }
    const record = this.#records.get(ip) ?? first
    this.#records.set(ip, record)
    if (owner !== record.owner) {
      Object.assign(record, { owner, since: now, previousOwner: record.owner, contested: false })
    }
    return record
  }

  #start(ip: string, record: TakeoverRecord, releasedBy: string | undefined, unixMs: number): void {
    const from = releasedBy ?? record.previousOwner
    const { outageSince, ...takeover } = this.#explain(ip, record, from, releasedBy !== undefined)
    record.takeover = { ...takeover, since: Math.round(unixMs) }
    record.outageSince = outageSince
    if (outageSince === undefined) this.#completed.push(record.takeover)
  }

  #explain(
    ip: string,
    { since, contested }: TakeoverRecord,
    from: string | undefined,
    released: boolean,
  ): Takeover & { readonly outageSince?: number | undefined } {
    // The node that took the address in between is not known.
    if (contested && !released) return { cause: 'unknown' }
    if (from === undefined) return { cause: 'first' }
    const previous = this.#findPreviousOwner(from, ip)
    if (!previous) return { cause: 'unknown', from }
    const { state, meta, deathCause, lastSeenAt } = previous
    if (state === 'dead') {
      if (previous.wasCutOff) return WHILE_CUT_OFF
      return { cause: toFailureCause(deathCause) ?? 'dead', from, outageSince: lastSeenAt }
    }
    if (state === 'left') {
      // It answers until the new owner has announced the address.
      if (isBellwether(meta)) return { cause: 'left', from, outageMs: 0 }
      return { cause: 'left', from, outageSince: lastSeenAt }
    }
    if (previous.isInterfaceDown) return { cause: 'interfaceDown', from, outageSince: since }
    if (!released) return { cause: 'unknown', from }
    const why = previous.explain?.()
    return { cause: 'handover', from, outageMs: 0, ...(why !== undefined && { why }) }
  }
}
