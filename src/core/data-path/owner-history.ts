/**
 * The nodes that have owned one address, or one of its buckets. Each kernel still knows the connections of its time, so the owner
 * asks the others about a packet of an unknown connection (unknown-chain.ts).
 */

/** The rules ask at most this many other nodes. */
export const MAX_PREVIOUS = 4
/**
 * UDP has no flag for a new flow, so the other nodes are asked for each one, for a limited time. Old flows without a packet have
 * expired by then (`nf_conntrack_udp_timeout_stream`).
 */
export const UDP_MS = 120_000

/** A node that returns no packet would keep it from all later ones. It stays in the list, since it may only be cut off for a moment. */
export const putSilentLast = (asked: string[], silent: readonly string[]): string[] =>
  silent.length === 0
    ? asked
    : asked.toSorted((a, b) => Number(silent.includes(a)) - Number(silent.includes(b)))

export class OwnerHistory {
  readonly #self: string
  #owners: readonly string[] = []
  /** When this node took over from another one. */
  #takenAt = -Infinity

  constructor(self: string, owners: readonly string[] = []) {
    this.#self = self
    if (owners.length > 0) this.addEarlier(owners)
  }

  /** The latest owner comes first. */
  get owners(): readonly string[] {
    return this.#owners
  }

  copy(): OwnerHistory {
    const copy = new OwnerHistory(this.#self)
    copy.#owners = this.#owners
    copy.#takenAt = this.#takenAt
    return copy
  }

  add(owner: string, now: number): void {
    if (owner === this.#owners[0]) return
    if (owner === this.#self && this.#owners.length > 0) this.#takenAt = now
    this.#owners = [owner, ...this.#owners.filter((it) => it !== owner)].slice(0, MAX_PREVIOUS + 1)
  }

  /** Adds owners behind the known ones, as far as there is room. */
  addEarlier(owners: readonly string[]): void {
    this.#owners = [...new Set([...this.#owners, ...owners])].slice(0, MAX_PREVIOUS + 1)
  }

  /** The connections of a dead node are lost, also when it is back. */
  forget(dead: ReadonlySet<string>): void {
    if (this.#owners.some((it) => dead.has(it)))
      this.#owners = this.#owners.filter((it) => !dead.has(it))
  }

  /** Returns the other nodes to ask: the owners, and then `further` nodes as far as there is room. */
  findAsked(further: readonly string[]): string[] {
    const asked = this.#owners.filter((it) => it !== this.#self)
    for (const node of further) if (node !== this.#self && !asked.includes(node)) asked.push(node)
    return asked.slice(0, MAX_PREVIOUS)
  }

  /** Returns whether another owner may know a UDP flow that this node does not. */
  hasUdp(now: number): boolean {
    if (this.#owners.every((it) => it === this.#self)) return false
    return this.#owners[0] !== this.#self || now - this.#takenAt < UDP_MS
  }
}
