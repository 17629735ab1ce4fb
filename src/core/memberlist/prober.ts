/**
 * SWIM probes (hashicorp/memberlist state.go probeNode, net.go handleIndirectPing): pings one
 * member after another, directly, then through other members and by TCP. Answers pings and relays
 * indirect ones.
 */
import type { Random } from '../random.ts'
import type { Timers } from '../timers.ts'
import { EMPTY } from '../wire/bytes.ts'
import { encodeMessage } from '../wire/memberlist/messages.ts'
import type { Ack, IndirectPing, Nack, Ping } from '../wire/memberlist/messages.ts'
import { MIN_PROTOCOL, supports } from '../wire/memberlist/version.ts'
import type { Awareness } from './awareness.ts'
import type { Sender, SocketAddress } from './effects.ts'
import type { MemberlistProfile } from './memberlist-profiles.ts'
import { addressOf, isUsable, suspectMessage } from './members.ts'
import type { Member, Members } from './members.ts'
import type { Outbox } from './outbox.ts'
import { PROBER_SEQ, PendingPings } from './pings.ts'
import type { Ticks } from './ticks.ts'

export interface ProberOptions {
  readonly self: string
  readonly address: SocketAddress
  readonly profile: MemberlistProfile
  readonly random: Random
}

export interface ProberDeps {
  readonly members: Members
  readonly timers: Timers
  readonly ticks: Ticks
  readonly awareness: Awareness
  readonly outbox: Pick<Outbox, 'request' | 'sendTo' | 'sendWithBroadcasts'>
  /** The member answered neither directly nor through others nor by TCP. */
  readonly onFailure: (member: Member, now: number) => void
  /** The member answered by TCP but not by UDP. */
  readonly onUdpBlocked: (member: Member, now: number) => void
}

/** Relays send a nack after this share of the probe timeout, so that it arrives in time. */
const NACK_SHARE = 0.8
/** Limit of own and relayed pings; real members need a handful. */
const MAX_PENDING_PINGS = 1024

export interface AckHandler {
  ack(now: number): void
  /** A relay got no ack. */
  nack?(now: number): void
}

export class Prober {
  readonly #options: ProberOptions
  readonly #deps: ProberDeps
  readonly #pings: PendingPings<AckHandler>
  /** Members still to be probed in this round. */
  #order: string[] = []
  /** The same, for fast lookups: another host can publish thousands of members at once. */
  #queued = new Set<string>()

  constructor(options: ProberOptions, deps: ProberDeps) {
    this.#options = options
    this.#deps = deps
    this.#pings = new PendingPings(PROBER_SEQ, MAX_PENDING_PINGS, options.random)
  }

  /** Number of pending acks and of members to be probed. */
  get load(): number {
    return this.#pings.size + this.#order.length
  }

  start(now: number): void {
    this.#scheduleProbe(now, now)
  }

  /** Inserts a new member at a random position of the current round. */
  addMember(name: string): void {
    // It may still be in the round from before it left.
    if (this.#queued.has(name)) return
    this.#queued.add(name)
    const at = Math.floor(this.#options.random() * (this.#order.length + 1))
    this.#order.splice(at, 0, name)
  }

  receive(message: Ping | IndirectPing | Ack | Nack, from: Sender, now: number): void {
    switch (message.kind) {
      case 'ping':
        if (message.node !== '' && message.node !== this.#options.self) return
        return this.#sendAck(replyAddress(message, from), message.seqNo)
      case 'indirectPing':
        return this.#relay(message, from, now)
      case 'ackResp':
        return this.#pings.take(message.seqNo)?.ack(now)
      case 'nackResp':
        return this.#pings.get(message.seqNo)?.nack?.(now)
    }
  }

  /**
   * Pings a suspect outside of the rounds; if it does not answer, once more through another member.
   */
  probeSuspect(member: Member, now: number, handler: AckHandler): void {
    const { timers } = this.#deps
    const { probeIntervalMs, probeTimeoutMs } = this.#options.profile
    const seqNo = this.#pings.add({
      ack: (at) => {
        cancelIndirect()
        cancelTimeout()
        handler.ack(at)
      },
      nack: (at) => handler.nack?.(at),
    })
    // One relay is enough: all other members probe the suspect, too.
    const cancelIndirect = timers.set(now + probeTimeoutMs, () =>
      this.#sendIndirectPings(member, seqNo, 1),
    )
    const cancelTimeout = timers.set(now + probeTimeoutMs + probeIntervalMs, () =>
      this.#pings.take(seqNo),
    )
    this.#pingSuspect(member, this.#createPing(member.name, seqNo))
  }

  /** Probes one member, then the next, at most one per probe interval. */
  #probeNext(now: number): void {
    const member = this.#nextMember(now)
    if (member) this.#probe(member, now, (at) => this.#scheduleProbe(now, at))
    else this.#scheduleProbe(now, now)
  }

  #scheduleProbe(lastAt: number, now: number): void {
    const { timers, ticks } = this.#deps
    const tick = ticks.after(lastAt, this.#options.profile.probeIntervalMs)
    timers.set(Math.max(now, tick), (at) => this.#probeNext(at))
  }

  /**
   * Returns the next member of a shuffled list of all. Before each round, removes long-dead
   * members.
   */
  #nextMember(now: number): Member | undefined {
    const { members } = this.#deps
    const { profile, random, self } = this.#options
    for (let rounds = 0; rounds < 2;) {
      const name = this.#order.pop()
      if (name === undefined) {
        rounds++
        members.reap(now, profile.gossipToTheDeadMs)
        this.#order = members.chooseRandom(members.size, random, () => true).map((it) => it.name)
        this.#queued = new Set(this.#order)
        continue
      }
      this.#queued.delete(name)
      const member = members.get(name)
      if (member && isUsable(member.state) && name !== self) return member
    }
    return undefined
  }

  #probe(member: Member, startedAt: number, onEnd: (now: number) => void): void {
    const { awareness, outbox, timers } = this.#deps
    const { profile } = this.#options
    const deadline = startedAt + profile.probeIntervalMs * (awareness.score + 1)
    let nacks = 0
    let expectedNacks = 0
    let answeredByTcp = false
    const end = (now: number) => {
      this.#pings.take(seqNo)
      cancelIndirect()
      cancelDeadline()
      onEnd(now)
    }
    const seqNo = this.#pings.add({
      ack: (now) => {
        awareness.applyDelta(-1)
        end(now)
      },
      nack: () => nacks++,
    })
    const cancelIndirect = timers.set(startedAt + profile.probeTimeoutMs, (now) => {
      expectedNacks = this.#sendIndirectPings(member, seqNo, profile.indirectChecks)
      if (profile.disableTcpPings || !supports(member.vsn, MIN_PROTOCOL.tcpPing)) return
      const ping = this.#createPing(member.name, seqNo)
      outbox.request(addressOf(member), ping, deadline - now, (reply) => {
        answeredByTcp = reply?.kind === 'ackResp' && reply.seqNo === seqNo
      })
    })
    const cancelDeadline = timers.set(deadline, (now) => {
      if (answeredByTcp) this.#deps.onUdpBlocked(member, now)
      else {
        // Missing nacks mean that this node itself has problems.
        awareness.applyDelta(expectedNacks > 0 ? Math.max(0, expectedNacks - nacks) : 1)
        this.#deps.onFailure(member, now)
      }
      end(now)
    })
    const ping = this.#createPing(member.name, seqNo)
    if (member.state === 'suspect') this.#pingSuspect(member, ping)
    else outbox.sendWithBroadcasts(addressOf(member), ping)
  }

  /** Sends the suspicion with the ping, so that the member can refute it at once. */
  #pingSuspect(member: Member, ping: Ping): void {
    const suspect = suspectMessage(member, this.#options.self)
    this.#deps.outbox.sendTo(member, [encodeMessage(ping), encodeMessage(suspect)])
  }

  /** Asks `count` random members to ping the member. Returns how many of them support nacks. */
  #sendIndirectPings(member: Member, seqNo: number, count: number): number {
    const { members, outbox } = this.#deps
    const { random, self } = this.#options
    const relays = members.chooseRandom(count, random, ({ name, state }) => {
      return name !== self && name !== member.name && state === 'alive'
    })
    for (const relay of relays) {
      outbox.sendWithBroadcasts(addressOf(relay), {
        ...this.#createPing(member.name, seqNo),
        kind: 'indirectPing',
        target: member.addr,
        port: member.port,
        nack: supports(relay.vsn, MIN_PROTOCOL.nack),
      })
    }
    return relays.filter((relay) => supports(relay.vsn, MIN_PROTOCOL.nack)).length
  }

  #relay(request: IndirectPing, from: Sender, now: number): void {
    const { outbox, timers } = this.#deps
    const { address, profile } = this.#options
    if (this.#pings.size >= MAX_PENDING_PINGS) return
    const requester = replyAddress(request, from)
    const port = request.port === 0 ? address.port : request.port
    const cancelNack = timers.set(now + profile.probeTimeoutMs * NACK_SHARE, () => {
      if (!request.nack) return
      outbox.sendWithBroadcasts(requester, { kind: 'nackResp', seqNo: request.seqNo })
    })
    const cancelTimeout = timers.set(now + profile.probeTimeoutMs, () => this.#pings.take(seqNo))
    const seqNo = this.#pings.add({
      ack: () => {
        cancelNack()
        cancelTimeout()
        this.#sendAck(requester, request.seqNo)
      },
    })
    const ping = this.#createPing(request.node, seqNo)
    outbox.sendWithBroadcasts({ ip: request.target, port }, ping)
  }

  #sendAck(to: Sender, seqNo: number): void {
    this.#deps.outbox.sendWithBroadcasts(to, { kind: 'ackResp', seqNo, payload: EMPTY })
  }

  #createPing(node: string, seqNo: number): Ping {
    const { self, address } = this.#options
    return {
      kind: 'ping',
      node,
      seqNo,
      sourceAddr: address.ip,
      sourceNode: self,
      sourcePort: address.port,
    }
  }
}

/** Returns the source address given in the message, else the sender of the datagram. */
function replyAddress(message: Ping | IndirectPing, from: Sender): Sender {
  const { sourceAddr, sourcePort } = message
  return sourceAddr && sourceAddr.length > 0 && sourcePort
    ? { ...from, ip: sourceAddr, port: sourcePort }
    : from
}
