/**
 * Membership state of this node (hashicorp/memberlist state.go). `Members` applies alive, suspect
 * and dead messages; this class broadcasts them, runs suspicions and hold-down, and refutes wrong
 * messages about this node with a higher incarnation.
 */
import type { Timers } from '../timers.ts'
import { encodeMessage } from '../wire/memberlist/messages.ts'
import type { Alive, Dead, Suspect } from '../wire/memberlist/messages.ts'
import type { Awareness } from './awareness.ts'
import type { FailureCause } from './counters.ts'
import { isCutOff } from './cut-off.ts'
import type { Sender } from './effects.ts'
import type { GossipStats } from './gossip-stats.ts'
import { HoldDown } from './hold-down.ts'
import type { HoldDownTimings } from './hold-down.ts'
import type { MemberlistProfile } from './memberlist-profiles.ts'
import { isUsable, suspectMessage } from './members.ts'
import type { Member, MemberState, Members } from './members.ts'
import type { MembershipObserver } from './membership-observer.ts'
import { isBellwether, isStable } from './node-metadata.ts'
import type { NodeState } from './node-metadata.ts'
import type { Outbox } from './outbox.ts'
import { OwnState } from './own-state.ts'
import type { OwnStateOptions } from './own-state.ts'
import type { PeerKeys } from './peer-keys.ts'
import type { Prober } from './prober.ts'
import { Suspicions } from './suspicions.ts'

export interface MembershipOptions extends OwnStateOptions {
  readonly profile: MemberlistProfile
  /** Undefined for plain memberlist: neither hold-down nor metadata. */
  readonly holdDown: HoldDownTimings | undefined
}

const NO_HOLD_DOWN: HoldDownTimings = {
  preemptDelayMs: 0,
  startDelayMs: 0,
  nodeTimeoutMs: undefined,
  maxPauseMs: undefined,
}

export interface MembershipStateDeps {
  readonly members: Members
  readonly timers: Timers
  readonly outbox: Outbox
  readonly peerKeys: PeerKeys
  readonly stats: GossipStats
  readonly awareness: Awareness
  readonly prober: Prober
  readonly observer: MembershipObserver | undefined
}

export class MembershipState {
  readonly holdDown: HoldDown
  readonly #options: MembershipOptions
  readonly #deps: MembershipStateDeps
  readonly #suspicions: Suspicions
  readonly #own: OwnState
  /** Suspects that could not answer, because this node was cut off. It may be back just before their timeout. */
  readonly #suspectedInCutOff = new WeakSet<Member>()
  /** Incarnation at the last end of hold-down: dead messages about earlier ones are outdated. */
  #stableSince = 0
  #isLeaving = false

  constructor(options: MembershipOptions, deps: MembershipStateDeps) {
    this.#options = options
    this.#deps = deps
    const { members, timers, prober } = deps
    this.#own = new OwnState(members.self, options)
    this.#suspicions = new Suspicions(options.profile, timers, (name, at) => {
      const member = members.get(name)
      if (!member) return
      if (isCutOff(deps, member, at)) this.#suspectedInCutOff.add(member)
      prober.probeSuspect(member, at, (ackAt) => this.#suspicions.recordAck(name, ackAt))
    })
    this.holdDown = new HoldDown(options.holdDown ?? NO_HOLD_DOWN, members, timers, (at) => {
      this.#publishHoldDown(at)
      this.#stableSince = this.#own.incarnation
    })
  }

  get incarnation(): number {
    return this.#own.incarnation
  }

  /** `bootstrap`: the message is this node's own. */
  handleAlive(received: Alive, now: number, bootstrap = false): void {
    const { members, outbox, peerKeys, prober, observer, stats } = this.#deps
    // Very old versions send port 0: they use the same port as this node.
    const { port } = this.#options.address
    const message = received.port === 0 ? { ...received, port } : received
    const outcome = members.applyAlive(message, now, this.#isLeaving, bootstrap)
    if (outcome.kind === 'refute') return this.#refute(outcome.incarnation, now)
    if (outcome.kind === 'outdated') {
      const { node } = message
      const { incarnation } = outcome
      const death: Dead = { kind: 'dead', node, from: members.self, incarnation }
      // The known key may be that of the program before it.
      if (!isBellwether(message.meta)) peerKeys.forget(message.addr)
      return outbox.sendTo(message, [encodeMessage(death)])
    }
    if (outcome.kind === 'conflict') {
      stats.recordNameConflict(message.node, [outcome.member.addr, message.addr], members.size, now)
      return outbox.log('warn', 'gossip-name-conflict', { name: message.node })
    }
    if (outcome.kind !== 'alive') return
    const { member, previous, metadataChanged } = outcome
    peerKeys.memberChanged(member)
    this.#suspicions.cancel(member.name)
    this.#suspectedInCutOff.delete(member)
    outbox.queueBroadcast(member.name, encodeMessage(message))
    const isBack = !isUsable(previous)
    if (isBack) {
      delete member.deathCause
      prober.addMember(member.name)
      observer?.memberReturned(member.name, now)
    }
    if (previous === 'suspect') observer?.memberRefuted(member.name, now)
    if (previous !== 'alive') this.#onStateChange(now, member.name, previous, 'alive')
    else if (metadataChanged) {
      observer?.memberChanged(member.name, now)
      outbox.emit({ kind: 'membersChanged' })
    } else if (!bootstrap && !isBellwether(member.meta)) {
      // Without metadata, only the incarnation shows a restart (election/doubts.ts).
      outbox.emit({ kind: 'membersChanged' })
    }
    if (isBack) this.holdDown.memberAlive(now)
    else if (metadataChanged) this.holdDown.metadataChanged(now)
  }

  /** `fromPushPull`: probes the suspect, but does not broadcast the suspicion. */
  handleSuspect(message: Suspect, now: number, fromPushPull = false): void {
    const { members, outbox, observer, stats } = this.#deps
    const { self } = members
    const { node, incarnation, from } = message
    const isCurrent = incarnation >= (members.get(node)?.incarnation ?? 0)
    if (from !== self && isCurrent) observer?.memberSuspected(node, from, now)
    const outcome = members.applySuspect(message, now)
    if (outcome.kind === 'refute') return this.#refute(outcome.incarnation, now)
    const isConfirmation =
      outcome.kind === 'confirm' && !fromPushPull && this.#suspicions.confirm(node, from, now)
    if (outcome.kind !== 'suspect' && !isConfirmation) return
    if (!fromPushPull) outbox.queueBroadcast(node, encodeMessage(message))
    if (isConfirmation) return
    stats.counters.suspicions[from === self ? 'self' : 'other']++
    this.#suspicions.start(node, from, members.size, now, (at) => {
      this.handleDead({ kind: 'dead', node, incarnation, from: self }, at)
    })
    this.#onStateChange(now, node, 'alive', 'suspect', from)
  }

  /** `cause`: as found by this node's failure detector. */
  handleDead(message: Dead, now: number, cause?: FailureCause): void {
    const { members, outbox, peerKeys, observer } = this.#deps
    const { node, from } = message
    const outcome = members.applyDead(message, now, this.#isLeaving)
    if (outcome.kind === 'refute') {
      if (this.#isStableMember(from)) this.holdDown.start(now)
      return this.#refute(outcome.incarnation, now)
    }
    if (node === members.self && outcome.kind === 'ignore') this.#handleLateDeath(message, now)
    if (outcome.kind !== 'dead') return
    const { member, previous } = outcome
    peerKeys.memberChanged(member)
    this.#suspicions.cancel(node)
    // When this node is back, the others would believe it, and take over the addresses of a healthy member.
    const isOwnMistake =
      from === members.self &&
      (this.#suspectedInCutOff.has(member) || isCutOff(this.#deps, member, now))
    if (!isOwnMistake) outbox.queueBroadcast(node, encodeMessage(message))
    if (member.state === 'dead') {
      member.deathCause = cause ?? observer?.likelyCause(node, now) ?? `reported by ${from}`
      observer?.memberDied(member, now)
    } else observer?.memberLeft(node)
    this.#onStateChange(now, node, previous, member.state, from)
    if (this.#isLeaving) return
    this.holdDown.memberGone(now)
    // In a push/pull, a stable node that lists a healthy member as dead would put that member into hold-down.
    if (isOwnMistake && this.holdDown.isStable) this.#startHoldDown(now)
  }

  suspectMember(member: Member, now: number): void {
    this.handleSuspect(suspectMessage(member, this.#deps.members.self), now)
  }

  /**
   * Sends the refutation directly to a node that still sends suspect or dead messages about this
   * one.
   */
  resendRefutation({ node }: Suspect | Dead, from: Sender): void {
    const { members, outbox } = this.#deps
    if (node === members.self && !this.#isLeaving) outbox.sendWithBroadcasts(from, this.#ownAlive())
  }

  broadcastAlive(now: number): void {
    if (!this.#isLeaving) this.handleAlive(this.#ownAlive(), now, true)
  }

  /** Publishes what has changed. */
  setNodeState(changes: NodeState, now: number): void {
    this.#own.nodeState = { ...this.#own.nodeState, ...changes }
    this.#publishMetadata(now)
  }

  /** Announces to all members that this node leaves; from then on it refutes nothing. */
  leave(now: number): void {
    if (this.#isLeaving) return
    const { members, timers, outbox } = this.#deps
    this.#isLeaving = true
    timers.clear()
    const { self } = members
    const { incarnation } = this.#own
    const message: Dead = { kind: 'dead', node: self, from: self, incarnation }
    this.handleDead(message, now)
    outbox.sendToAll(message)
  }

  /**
   * The death was refuted before this message arrived, but a stable member believed it and took
   * over.
   */
  #handleLateDeath({ from, incarnation }: Dead, now: number): void {
    if (!this.holdDown.isStable || incarnation < this.#stableSince) return
    if (this.#isStableMember(from)) this.#startHoldDown(now)
  }

  #startHoldDown(now: number): void {
    this.holdDown.start(now)
    if (!this.holdDown.isStable) this.#publishHoldDown(now)
  }

  #isStableMember(name: string): boolean {
    const member = this.#deps.members.get(name)
    if (!member || !isUsable(member.state)) return false
    return isBellwether(member.meta) && isStable(member.meta)
  }

  /** `incarnation`: that of the wrong message. */
  #refute(incarnation: number, now: number): void {
    const { awareness, outbox, stats } = this.#deps
    this.holdDown.refuting(now)
    this.#own.incarnation = Math.max(this.#own.incarnation, incarnation) + 1
    awareness.applyDelta(1)
    stats.counters.refutations++
    outbox.log('info', 'suspicion-refuted', { incarnation: this.#own.incarnation })
    this.broadcastAlive(now)
    outbox.emit({ kind: 'refuted' })
  }

  #publishHoldDown(now: number): void {
    this.#deps.outbox.log('info', 'hold-down-changed', { stable: this.holdDown.isStable })
    this.#publishMetadata(now)
  }

  /** Sends the new metadata directly to all members, in addition to the broadcast. */
  #publishMetadata(now: number): void {
    // Plain memberlist has no metadata.
    if (!this.#options.holdDown || this.#isLeaving) return
    this.#own.incarnation++
    this.broadcastAlive(now)
    this.#deps.outbox.sendToAll(this.#ownAlive())
  }

  #ownAlive(): Alive {
    return this.#own.toAlive(this.#options.holdDown && this.holdDown.isStable)
  }

  #onStateChange(now: number, name: string, from: MemberState, to: MemberState, by?: string): void {
    const { members, outbox, observer, stats } = this.#deps
    if (name !== members.self) stats.recordStateChange(from, to)
    // A suspect stays usable: the assignment of monitors does not change.
    const changesMonitors = !this.#isLeaving && isUsable(from) !== isUsable(to)
    if (changesMonitors) observer?.memberChanged(name, now)
    outbox.emit({ kind: 'membersChanged' })
    outbox.log('info', 'member-state-changed', { name, from, to, ...(by !== undefined && { by }) })
  }
}
