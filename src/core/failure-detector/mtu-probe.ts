/**
 * Detects a path MTU smaller than the datagrams of gossip: now and then a ping to each monitored
 * member is padded to the maximum size. If these are lost while small pings are answered,
 * broadcasts and handover messages are lost, too, though all members seem alive.
 */
import { formatIpBytes } from '../net/ip.ts'
import { Deadline } from '../timers.ts'
import type { Timers } from '../timers.ts'
import type { SocketAddress } from '../memberlist/effects.ts'
import type { GossipFault } from '../memberlist/gossip-faults.ts'
import { MTU_SEQ, SEQ_RANGE } from '../memberlist/pings.ts'

const INTERVAL_MS = 10_000
/** Timeout of an ack, and interval of pings after a loss. */
const ROUND_MS = 2000
/**
 * Consecutive losses that are a fault: with 5 % loss each way this happens by chance once in years.
 */
const FAULT_LOSSES = 6

export type MtuFault = Extract<GossipFault, { kind: 'mtuTooSmall' }>

export interface MtuPeer {
  readonly member: { readonly name: string }
  readonly address: SocketAddress
  /** Time of its last ack to a small ping. */
  readonly lastAckAt: number | undefined
}

export interface MtuProbeActions {
  peers(): readonly MtuPeer[]
  sendPadded(peer: MtuPeer, seqNo: number): void
}

interface ProbeState {
  readonly address: SocketAddress
  sentAt: number
  /** Sequence number of the ping without an ack yet. */
  pending?: number | undefined
  /** Consecutive. */
  losses: number
  hasPassed?: true
}

export class MtuProbe {
  readonly #bytes: number
  readonly #actions: MtuProbeActions
  readonly #byName = new Map<string, ProbeState>()
  readonly #nextRound: Deadline
  #seqNo = 0

  /** `bytes`: size of the padded datagrams. */
  constructor(bytes: number, timers: Timers, actions: MtuProbeActions) {
    this.#bytes = bytes
    this.#actions = actions
    this.#nextRound = new Deadline(timers, (now) => this.#round(now))
  }

  start(now: number): void {
    if (!this.#nextRound.isSet) this.#nextRound.set(now + ROUND_MS)
  }

  /** Returns whether the ack was for a ping of this class. */
  handleAck(seqNo: number): boolean {
    if (seqNo < MTU_SEQ) return false
    for (const state of this.#byName.values()) {
      if (state.pending !== seqNo) continue
      state.pending = undefined
      state.losses = 0
      state.hasPassed = true
    }
    return true
  }

  faults(): MtuFault[] {
    return [...this.#byName.values()]
      .filter(({ losses }) => losses >= FAULT_LOSSES)
      .map(({ address: { ip }, hasPassed }) => {
        return {
          kind: 'mtuTooSmall',
          address: formatIpBytes(ip),
          bytes: this.#bytes,
          ...(hasPassed && { hasPassed }),
        } as const
      })
  }

  #round(now: number): void {
    const peers = this.#actions.peers()
    const names = new Set(peers.map(({ member }) => member.name))
    for (const name of this.#byName.keys()) if (!names.has(name)) this.#byName.delete(name)
    for (const peer of peers) this.#probe(peer, now)
    this.#nextRound.set(now + ROUND_MS)
  }

  #probe(peer: MtuPeer, now: number): void {
    const { address, lastAckAt, member } = peer
    const first: ProbeState = { address, sentAt: -Infinity, losses: 0 }
    const state = this.#byName.get(member.name) ?? first
    this.#byName.set(member.name, state)
    if (state.pending !== undefined) {
      state.pending = undefined
      // A loss only counts if a small ping was answered since.
      if (lastAckAt !== undefined && lastAckAt > state.sentAt) state.losses++
    } else if (state.losses === 0 && now - state.sentAt < INTERVAL_MS) return
    this.#seqNo = (this.#seqNo + 1) % SEQ_RANGE
    state.pending = MTU_SEQ + this.#seqNo
    state.sentAt = now
    this.#actions.sendPadded(peer, state.pending)
  }
}
