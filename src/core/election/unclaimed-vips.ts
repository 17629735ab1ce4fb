/** VIPs that no node has announced, as far as this one knows: it probes for conflicts before it announces them. */

/** An owner that changes this soon, as when the pods of a new Service start, may not have finished its probe. */
const FIRST_PROBE_MS = 1000

export class UnclaimedVips {
  readonly #self: string
  /** Addresses that have had an owner, with the time since when. */
  readonly #known = new Map<string, number>()
  readonly #new = new Set<string>()
  readonly #announced = new Set<string>()
  #updatedAt = 0
  /** Addresses that are known since then are older than this process. */
  #startedAt: number | undefined

  constructor(self: string) {
    this.#self = self
  }

  has(ip: string): boolean {
    return this.#new.has(ip)
  }

  /** Returns for how many ms the address had had an owner at the last update. */
  ageMs(ip: string): number {
    return this.#updatedAt - (this.#known.get(ip) ?? this.#updatedAt)
  }

  /** The address does not exist any more. */
  remove(ip: string): void {
    this.#known.delete(ip)
    this.#announced.delete(ip)
    this.#new.delete(ip)
  }

  /** Takes elected owners by address. The first call must have the addresses that are older than this process. */
  update(owners: ReadonlyMap<string, string | undefined>, now: number): void {
    this.#updatedAt = now
    this.#startedAt ??= now
    for (const [ip, owner] of owners) {
      if (owner !== this.#self) this.#new.delete(ip)
      else if (this.#mayBeUnprobed(ip)) this.#new.add(ip)
      if (owner !== undefined && !this.#known.has(ip)) this.#known.set(ip, now)
    }
  }

  onAnnounced(ips: readonly string[]): void {
    for (const ip of ips) if (this.#new.delete(ip)) this.#announced.add(ip)
  }

  #mayBeUnprobed(ip: string): boolean {
    const since = this.#known.get(ip)
    if (since === undefined) return true
    return since !== this.#startedAt && this.ageMs(ip) < FIRST_PROBE_MS && !this.#announced.has(ip)
  }
}
