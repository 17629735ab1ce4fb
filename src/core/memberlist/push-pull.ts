/**
 * Push/pull: two members exchange their full member lists by TCP (hashicorp/memberlist state.go
 * pushPull, mergeState). This is how a node joins, and how members receive what gossip missed.
 */
import type { Random } from '../random.ts'
import { EMPTY } from '../wire/bytes.ts'
import { checkAliveLimits } from '../wire/memberlist/messages.ts'
import { STATE } from '../wire/memberlist/stream.ts'
import type { PushNodeState, PushPull } from '../wire/memberlist/stream.ts'
import { areCompatible } from '../wire/memberlist/version.ts'
import type { SocketAddress } from './effects.ts'
import type { GossipStats } from './gossip-stats.ts'
import { addressOf } from './members.ts'
import type { Members } from './members.ts'
import type { MembershipState } from './membership-state.ts'
import { isBellwether, isInHoldDownAgain, isStable } from './node-metadata.ts'
import type { Outbox } from './outbox.ts'
import type { Quorum } from './quorum.ts'

export interface PushPullDeps {
  readonly members: Members
  readonly outbox: Outbox
  readonly stats: GossipStats
  readonly quorum: Quorum
  readonly membership: MembershipState
}

export class PushPullSync {
  readonly #timeoutMs: number
  readonly #random: Random
  readonly #deps: PushPullDeps

  constructor(timeoutMs: number, random: Random, deps: PushPullDeps) {
    this.#timeoutMs = timeoutMs
    this.#random = random
    this.#deps = deps
  }

  /** Exchanges states with a node that may not be a member yet. `isCounted`: in the metric of joins. */
  join(
    to: SocketAddress,
    requestedAt: number,
    onEnd: (ok: boolean, now: number) => void,
    isCounted = true,
  ): void {
    const { outbox, stats } = this.#deps
    outbox.request(to, this.#localState(true), this.#timeoutMs, (reply, now) => {
      const ok = reply?.kind === 'pushPull' && this.#merge(reply, now, requestedAt)
      if (isCounted) stats.counters.joins[ok ? 'ok' : 'failed']++
      onEnd(ok, now)
    })
  }

  /** Requests the state of a node in exchange for an empty one. */
  pull(to: SocketAddress, requestedAt: number, onEnd: (ok: boolean) => void): void {
    const request: PushPull = { kind: 'pushPull', join: false, nodes: [], userState: EMPTY }
    this.#deps.outbox.request(to, request, this.#timeoutMs, (reply, now) => {
      onEnd(reply?.kind === 'pushPull' && this.#merge(reply, now, requestedAt))
    })
  }

  syncWithRandomMember(requestedAt: number): void {
    const { members, outbox } = this.#deps
    const [member] = members.chooseRandom(1, this.#random, ({ state, name }) => {
      return state === 'alive' && name !== members.self
    })
    if (!member) return
    const request = this.#localState(false)
    outbox.request(addressOf(member), request, this.#timeoutMs, (reply, now) => {
      if (reply?.kind === 'pushPull') this.#merge(reply, now, requestedAt)
      else outbox.log('debug', 'gossip-push-pull-failed', { member: member.name })
    })
  }

  /**
   * As in memberlist, the reply is the state before the merge, even if the merge is then rejected.
   */
  handleRequest(request: PushPull, now: number): PushPull {
    const reply = this.#localState(request.join)
    this.#merge(request, now)
    // That speaker would be the only stable one, and take all addresses. It has reached the API server, so the others are the lost ones.
    if (isFirstJoinWithoutStableMember(request)) this.#deps.quorum.reset(now)
    // The own requests may have failed, and the next periodic one can take minutes.
    if (this.#deps.membership.holdDown.needsState) this.syncWithRandomMember(now)
    return reply
  }

  #localState(join: boolean): PushPull {
    const nodes = this.#deps.members
      .all()
      .map(({ name, addr, port, meta, vsn, incarnation, state }): PushNodeState => ({
        name,
        addr,
        port,
        meta,
        vsn,
        incarnation,
        state: STATE[state],
      }))
    return { kind: 'pushPull', join, nodes, userState: EMPTY }
  }

  /**
   * Returns false if protocol versions are incompatible. `requestedAt` is undefined for a request
   * of another node.
   */
  #merge({ nodes }: PushPull, now: number, requestedAt?: number): boolean {
    const { members, outbox, membership } = this.#deps
    if (!areCompatible([...nodes, ...this.#localState(false).nodes])) {
      outbox.log('warn', 'gossip-versions-incompatible', { nodes: nodes.length })
      return false
    }
    if (this.#isDeadForStableSender(nodes, now)) membership.holdDown.start(now)
    for (const { name: node, state, incarnation, ...rest } of nodes) {
      const reason = checkAliveLimits({ node, incarnation, ...rest })
      if (reason) {
        outbox.log('debug', 'gossip-packet-dropped', { reason })
        continue
      }
      if (state === STATE.alive) {
        membership.handleAlive({ kind: 'alive', node, incarnation, ...rest }, now)
      } else if (state === STATE.left) {
        membership.handleDead({ kind: 'dead', node, from: node, incarnation }, now)
      } else {
        // As in memberlist, a dead member becomes a suspect, so that it can refute.
        const suspect = { kind: 'suspect', node, from: members.self, incarnation } as const
        membership.handleSuspect(suspect, now, true)
      }
    }
    membership.holdDown.stateReceived(now, requestedAt)
    return true
  }

  /**
   * The sender may have taken over this node's addresses. Bellwether's speakers list themselves
   * first.
   */
  #isDeadForStableSender(nodes: readonly PushNodeState[], now: number): boolean {
    const { members, membership, quorum } = this.#deps
    const own = nodes.find(({ name }) => name === members.self)
    if (own?.state !== STATE.dead && own?.state !== STATE.left) return false
    // Refuted already: a host without the gossip key can replay a recorded push/pull.
    if (own.incarnation < membership.incarnation) return false
    const [sender] = nodes
    if (!sender || quorum.isInOtherHalf(sender.name, now)) return false
    return isBellwether(sender.meta) && isStable(sender.meta)
  }
}

function isFirstJoinWithoutStableMember({ join, nodes }: PushPull): boolean {
  const [sender] = nodes
  if (!join || !sender || isInHoldDownAgain(sender.meta)) return false
  return !nodes.some(({ meta }) => isStable(meta))
}
