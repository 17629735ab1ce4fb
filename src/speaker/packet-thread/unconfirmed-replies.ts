/**
 * Replies of a node that has lost all other members. When its network is back, the owner of an address answers again,
 * moments before gossip knows it. So each reply first waits for an answer to a probe of the address (RFC 5227), and
 * is sent only if there is none. It does not wait for a probe that the budget delays: one client could then silence the node.
 */
import type { Vip } from '../../core/layer2/vip-table.ts'

/** Speakers answer a probe within some ms; the rest is for busy machines. Clients repeat a request after 1 s. */
const CONFIRM_MS = 200
/** Time for gossip to find the other members (core/failure-detector/reconnector.ts). */
const LEFT_MS = 2000
/** A flood of requests must not take memory: neighbors repeat theirs. */
const MAX_PENDING = 256

interface PendingReply {
  readonly vip: Vip
  readonly send: () => void
  readonly at: number
}

export class UnconfirmedReplies {
  readonly #probe: (now: number, vip: Vip) => void
  #pending: PendingReply[] = []
  /** By VIP: another host has answered for it. */
  readonly #leftUntil = new Map<string, number>()

  constructor(probe: (now: number, vip: Vip) => void) {
    this.#probe = probe
  }

  /** When to call `sendDue` next; Infinity: not before the next `add`. */
  get nextDeadline(): number {
    return this.#pending[0]?.at ?? Infinity
  }

  /** Calls `send` later, or never. Returns false if it is already known that another host answers. */
  add(now: number, vip: Vip, send: () => void): boolean {
    if (this.isLeftToOther(now, vip)) return false
    if (this.#pending.length >= MAX_PENDING) return false
    if (!this.#pending.some((it) => it.vip.text === vip.text)) this.#probe(now, vip)
    this.#pending.push({ vip, send, at: now + CONFIRM_MS })
    return true
  }

  /** Another host uses the VIP. */
  usedByOther(now: number, { text }: Vip): void {
    this.#leftUntil.set(text, now + LEFT_MS)
    this.#pending = this.#pending.filter(({ vip }) => vip.text !== text)
  }

  /** Returns whether the VIP is left to another host for the moment. */
  isLeftToOther(now: number, { text }: Vip): boolean {
    return now < (this.#leftUntil.get(text) ?? -Infinity)
  }

  /** Returns whether another host has used the VIP at any time since the last `clear`. */
  wasUsedByOther({ text }: Vip): boolean {
    return this.#leftUntil.has(text)
  }

  sendDue(now: number): void {
    while (this.nextDeadline <= now) this.#pending.shift()?.send()
  }

  /** Other members are back: the election decides again. */
  clear(): void {
    this.#pending = []
    this.#leftUntil.clear()
  }
}
