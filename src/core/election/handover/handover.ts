/**
 * Handover of addresses between two live speakers: the old owner answers until the new one has announced the
 * address, so there is neither a gap nor a time with two answers.
 *
 *   new owner ──request──▶ old owner ──release──▶ new owner: announces ──taken──▶ old owner: stops answering
 *
 * `request` is only sent if the new owner learns of the change first; an old owner that learns of it first
 * sends `release` unasked. While `releasing`, the packet thread of the old owner stops answering as soon as it
 * receives the announcement (GARP or unsolicited NA) of the new owner. `taken` is for networks where this
 * announcement does not arrive. The new owner sends it to the previously elected owner and to the node that sent
 * `release`. An owner that receives `taken` before it learns of the change stops answering.
 *
 * An owner that releases the address within 5 s after it sent `taken` stops only at the `taken` of the new owner, not at its
 * announcement: the old message may still be on its way, and would silence the new owner. Its `taken` proves that it has
 * received `release`, after which it ignores older messages.
 *
 * A node that elects the old owner again cancels its `request` with `release`. A releasing node sends no announcement, so a
 * new address would otherwise wait for RELEASE_TIMEOUT_MS.
 *
 * Addresses of dead members, and those from or to members that are not Bellwether, are taken over at once, as
 * MetalLB does.
 *
 * Each message counts once: a host without the gossip key could replay an old `taken` to silence the owner.
 */
import { Deadlines } from '../../deadlines.ts'
import { LruMap } from '../../lru-map.ts'
import type { TaggedHandoverMessage } from '../../wire/handover.ts'
import { AddressHandover } from './address-handover.ts'
import type { HandoverState } from './address-handover.ts'
import { HandoverContext } from './handover-context.ts'
import type { HandoverCount, HandoverEffects, PeerKind } from './handover-context.ts'

/** Far more than speakers send about all addresses in a rolling update of a large cluster. */
const MAX_SEQS = 50_000

export class Handover {
  readonly #context: HandoverContext
  readonly #addresses = new Map<string, AddressHandover>()
  readonly #deadlines = new Deadlines()
  /**
   * Last sequence number by start of the sender and by address. Kept when either is gone, because both can
   * return.
   */
  readonly #lastSeqs = new LruMap<string, number>(MAX_SEQS)

  /** `seq`: higher than any this node has sent before, such as the start time in ms. `isInVain`: as in the context. */
  constructor(
    self: string,
    peerKind: (name: string) => PeerKind,
    seq: number,
    isInVain = (_ip: string) => false,
  ) {
    this.#context = new HandoverContext(self, peerKind, seq, isInVain)
  }

  get counts(): Readonly<Record<HandoverCount, number>> {
    return this.#context.counts
  }

  /** Addresses that this node must answer for. */
  get answered(): string[] {
    return [...this.#addresses].flatMap(([ip, address]) => (address.isAnswered ? [ip] : []))
  }

  /** Addresses that wait for another node. */
  get pending(): string[] {
    return [...this.#addresses.keys()].filter((ip) => this.#deadlines.has(ip))
  }

  state(ip: string): HandoverState {
    return this.#addresses.get(ip)?.state ?? 'none'
  }

  isAnswered(ip: string): boolean {
    return this.#addresses.get(ip)?.isAnswered ?? false
  }

  isReleasing(ip: string): boolean {
    return this.#addresses.get(ip)?.isReleasing ?? false
  }

  /** Returns the node that released an address to this one; undefined if none did. */
  releasedBy(ip: string): string | undefined {
    return this.#addresses.get(ip)?.releasedBy
  }

  /** Takes elected owners by address. */
  update(owners: ReadonlyMap<string, string | undefined>, now: number): void {
    for (const [ip, owner] of owners) {
      if (!this.#addresses.has(ip)) this.#addresses.set(ip, new AddressHandover(ip, this.#context))
      this.#change(ip, (address) => address.update(owner, now))
    }
  }

  /** The address does not exist any more. */
  remove(ip: string): void {
    this.#change(ip, (address) => address.reset())
    this.#addresses.delete(ip)
  }

  /** Starts the shutdown: from now on this node releases what it has and takes nothing. */
  leave(): void {
    this.#context.leaving = true
  }

  setReclaiming(isReclaiming: boolean): void {
    this.#context.isReclaiming = isReclaiming
  }

  /** Gives up all addresses: after a process pause other nodes may have taken them. */
  reset(): void {
    for (const ip of this.#addresses.keys()) this.#change(ip, (address) => address.reset())
  }

  /** Gives up an address that another node has owned all the time. */
  giveUp(ip: string, owner: string, now: number): void {
    this.#change(ip, (address) => {
      address.reset()
      address.update(owner, now)
    })
  }

  /** This node has announced the addresses (GARP or unsolicited NA). */
  onAnnounced(ips: readonly string[], now: number): void {
    for (const ip of ips) this.#change(ip, (address) => address.onAnnounced(now))
  }

  /** Another node has announced the addresses, and the packet thread has stopped answering for them. */
  onClaimed(ips: readonly string[], now: number): void {
    for (const ip of ips) this.#change(ip, (address) => address.onClaimed(now))
  }

  /** Ignores outdated and replayed messages, and addresses that are not known from the API. */
  receive({ kind, from, seq, tags, ips }: TaggedHandoverMessage, now: number): void {
    for (const ip of ips) {
      const key = `${from} ${tags?.sender} ${ip}`
      if (seq <= (this.#lastSeqs.get(key) ?? -1)) continue
      this.#lastSeqs.set(key, seq)
      this.#change(ip, (address) => address.receive(kind, from, now))
    }
  }

  /** Time of the next `tick`. */
  get nextDeadline(): number {
    return this.#deadlines.nextDeadline
  }

  tick(now: number): void {
    for (const ip of this.#deadlines.takeDue(now)) this.#change(ip, (address) => address.tick(now))
  }

  takeEffects(): HandoverEffects {
    return this.#context.take()
  }

  #change(ip: string, change: (address: AddressHandover) => void): void {
    const address = this.#addresses.get(ip)
    if (!address) return
    change(address)
    this.#deadlines.set(ip, address.nextDeadline)
  }
}
