/**
 * Whether this node reaches most members. A node cannot tell a dead member from one that it is cut off from, and declares both
 * dead. So at the first sign of a failure it pings the members. The result is there before the failure detector's.
 *
 *   state    | next     | when
 *   ---------|----------|-----------------------------------------------------------------------------------
 *   held     | missing  | fewer than half of the voters answer in one round
 *            | isolated | this node has had no carrier for so long that others may have declared it dead
 *   missing  | isolated | a voter is dead. Until then, the whole network may only have stalled
 *   both     | held     | more than half of the voters answer; or `reset`
 *
 * The voters are the members at that first sign. Without a quorum they stay the same, also when the member list forgets the dead
 * ones: nodes that return together must not count each other as a majority.
 *
 * Such nodes enter `held` one after the other, and the last one can still declare a healthy member dead. So a node restarts its
 * timeouts when a silent member answers again, and broadcasts no death in its first round of `held`.
 */
import type { Random } from '../random.ts'
import { Deadline } from '../timers.ts'
import type { Timers } from '../timers.ts'
import { sameBytes } from '../wire/bytes.ts'
import { encodeMessage } from '../wire/memberlist/messages.ts'
import { addressOf, isUsable } from './members.ts'
import type { Member, Members } from './members.ts'
import type { Outbox } from './outbox.ts'
import { PendingPings, QUORUM_SEQ, pingWithoutSource } from './pings.ts'

/** Pings to a silent member in one round: some may be lost. */
const ATTEMPTS = 4
/**
 * Size of the random sample with which a round begins in a large cluster. One lost ping starts a round, and the kernel may send an ARP
 * request for each member that is pinged. Switches with ARP inspection allow 15 a second.
 */
const SAMPLE = 8
/** So many answers end the round. A third of the members has them in one sample of 400, and each suspicion draws another one. */
const MIN_SAMPLE_ANSWERS = 7
/** Bounds the pings of a node without a quorum to 500 a second. */
const MS_PER_PING = 2
/** Members that reach each other again have exchanged their states within this time. */
const REUNION_MS = 3000
const MAX_PENDING_PINGS = 4096

export type QuorumState = 'held' | 'missing' | 'isolated'

export interface QuorumDeps {
  readonly members: Members
  readonly timers: Timers
  readonly random: Random
  readonly outbox: Pick<Outbox, 'emit' | 'sendTo'>
  readonly onChange: (state: QuorumState, now: number) => void
  /** A member that was silent for a whole round has answered. The quorum may be back only with later answers. */
  readonly onReconnect: (now: number) => void
}

export class Quorum {
  readonly #intervalMs: number
  readonly #deps: QuorumDeps
  readonly #nextAttempt: Deadline
  readonly #pings: PendingPings<string>
  #state: QuorumState = 'held'
  #stateSince = -Infinity
  /** Without this node. Empty while nothing is in doubt. */
  #voters = new Set<string>()
  /** Members that have answered in this round. */
  #answered = new Set<string>()
  /** Members that have not answered in the last round, nor since. */
  #silent = new Set<string>()
  /** The last round in which exactly half of the voters answered. */
  #tie = { at: -Infinity, otherHalf: new Set<string>() }
  #attempts = 0
  /** The members that this round has pinged so far. Undefined: all. */
  #sample: readonly Member[] | undefined
  #hasCarrier = true

  /** `intervalMs`: between two pings to a silent member. */
  constructor(intervalMs: number, deps: QuorumDeps) {
    this.#intervalMs = intervalMs
    this.#deps = deps
    this.#pings = new PendingPings(QUORUM_SEQ, MAX_PENDING_PINGS, deps.random)
    this.#nextAttempt = new Deadline(deps.timers, (now, lateMs) => {
      // After a process pause, the answers may not have been read yet.
      if (lateMs > intervalMs) this.#attempts = 0
      this.#attempt(now)
    })
  }

  get state(): QuorumState {
    return this.#state
  }

  /** Returns whether the quorum has been held for a whole round. Nodes that return together with this one mostly have it by then. */
  hasHeldForOneRound(now: number): boolean {
    return this.#state === 'held' && now - this.#stateSince >= ATTEMPTS * this.#intervalMs
  }

  /** Returns whether this node lacks a quorum, and that member is on the other side. */
  isCutOffFrom(name: string): boolean {
    return this.#silent.has(name)
  }

  /** Returns whether the member was in the other half of a tie, and is not back yet or has just returned. */
  isInOtherHalf(name: string, now: number): boolean {
    if (!this.#tie.otherHalf.has(name)) return false
    const changedAt = this.#deps.members.get(name)?.changedAt ?? now
    return !this.#isUsable(name) || now - Math.max(this.#tie.at, changedAt) < REUNION_MS
  }

  /** Starts a round, unless one is running. `died`: a member that has just been declared dead. */
  check(now: number, died?: string): void {
    if (this.#nextAttempt.isSet) return
    if (this.#state === 'held') {
      this.#voters = new Set(this.#others().map(({ name }) => name))
      if (died !== undefined) this.#voters.add(died)
    }
    this.#startRound(now)
  }

  /** Returns whether the ack was for a ping of this class. */
  handleAck(seqNo: number, now: number): boolean {
    const name = this.#pings.take(seqNo)
    if (name !== undefined) this.#recordAnswer(name, now)
    return name !== undefined
  }

  /** The kernel of a member also answers while its process is paused. */
  hostAlive(ip: Uint8Array, now: number): void {
    if (!this.#nextAttempt.isSet) return
    const member = this.#others().find(({ addr }) => sameBytes(addr, ip))
    if (member) this.#recordAnswer(member.name, now)
  }

  /** A member joined or returned. */
  memberAlive(now: number): void {
    if (this.#state !== 'held') this.check(now)
  }

  memberDied(now: number): void {
    if (this.#state === 'missing') this.#enter('isolated', now)
  }

  memberLeft(name: string, now: number): void {
    if (this.#voters.delete(name) && this.#state !== 'held') this.check(now)
  }

  /** The carrier has been down for so long that others may have declared this node dead. */
  carrierLost(now: number): void {
    this.#hasCarrier = false
    this.check(now)
    this.#enter('isolated', now)
  }

  carrierUp(now: number): void {
    if (this.#hasCarrier) return
    this.#hasCarrier = true
    this.#startRound(now)
  }

  /** The present members are the cluster from now on. */
  reset(now: number): void {
    this.#nextAttempt.cancel()
    this.#voters.clear()
    this.#silent.clear()
    this.#enter('held', now)
  }

  #startRound(now: number): void {
    this.#answered = new Set()
    this.#attempts = 0
    const isLarge = this.#state === 'held' && this.#others().length > SAMPLE
    this.#sample = isLarge ? this.#chooseSample() : undefined
    this.#attempt(now)
  }

  #attempt(now: number): void {
    const unanswered = this.#others().filter(({ name }) => !this.#answered.has(name))
    if (this.#margin() > 0 && this.#hasCarrier) return this.reset(now)
    if (this.#attempts++ === ATTEMPTS) return this.#endRound(unanswered, now)
    const { outbox } = this.#deps
    const probesHosts = this.#state === 'held' && this.#attempts === 2
    // A sample that has mostly answered gets a second attempt: a link that loses some frames must not cause pings to all members.
    const sampleAttempts = this.#answered.size > SAMPLE / 2 ? 2 : 1
    if (this.#attempts > sampleAttempts) this.#sample = undefined
    for (const member of this.#sample ?? unanswered) {
      if (this.#answered.has(member.name)) continue
      const ping = pingWithoutSource(member.name, this.#pings.add(member.name))
      outbox.sendTo(member, [encodeMessage(ping)])
      if (probesHosts) outbox.emit({ kind: 'probeHost', to: addressOf(member) })
    }
    const minMs = this.#state === 'held' ? 0 : MS_PER_PING * unanswered.length
    this.#nextAttempt.set(now + Math.max(this.#intervalMs, minMs))
  }

  #chooseSample(): Member[] {
    const { members, random } = this.#deps
    return members.chooseRandom(
      SAMPLE,
      random,
      (it) => it.name !== members.self && isUsable(it.state),
    )
  }

  #endRound(unanswered: readonly Member[], now: number): void {
    // Of two halves, neither can tell which one is cut off.
    if (this.#state !== 'isolated' && this.#margin() === 0) {
      this.#tie = { at: now, otherHalf: this.#voters.difference(this.#answered) }
      return this.reset(now)
    }
    this.#silent = new Set(unanswered.map(({ name }) => name))
    // Dead members are sought by others (failure-detector/reconnector.ts).
    if (unanswered.length > 0) this.#startRound(now)
    if (this.#state === 'isolated') return
    const isDead = (name: string) => !this.#isUsable(name)
    this.#enter([...this.#voters].some(isDead) ? 'isolated' : 'missing', now)
  }

  #recordAnswer(name: string, now: number): void {
    if (!this.#nextAttempt.isSet || !this.#isUsable(name)) return
    this.#answered.add(name)
    if (this.#silent.delete(name)) this.#deps.onReconnect(now)
    const isSampleEnough = this.#sample !== undefined && this.#answered.size >= MIN_SAMPLE_ANSWERS
    if ((isSampleEnough || this.#margin() > 0) && this.#hasCarrier) this.reset(now)
  }

  /** Returns the number of voters that have answered, with this node, less that of the others. */
  #margin(): number {
    return 2 * this.#answered.intersection(this.#voters).size + 1 - this.#voters.size
  }

  #enter(state: QuorumState, now: number): void {
    if (state === this.#state) return
    this.#state = state
    this.#stateSince = now
    this.#deps.onChange(state, now)
  }

  #isUsable(name: string): boolean {
    return isUsable(this.#deps.members.get(name)?.state ?? 'dead')
  }

  #others(): Member[] {
    const { members } = this.#deps
    return members.usable().filter(({ name }) => name !== members.self)
  }
}
