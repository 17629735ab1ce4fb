/**
 * Order of the writes when an address passes from one Service to another: the status of the former one loses it first.
 * Otherwise speakers, kube-proxy and a new leader would see both Services on the address.
 */
import type { Clock } from '../../ports/clock.ts'
import { hasStatus } from '../../ports/cluster.ts'

/** A Service whose status cannot be written must not keep another one without an address. */
const MAX_WAIT_MS = 15_000

interface Addresses {
  readonly stored: readonly string[]
  /** The status may have these, too: the API server has not refused their write. */
  readonly sent: readonly string[]
  readonly next: readonly string[]
}

interface Change extends Addresses {
  readonly gained: readonly string[]
  readonly lost: readonly string[]
  /** Time of the clock at which the write began to wait. */
  waitsSince: number | undefined
  /** Services that wait for this write. */
  readonly waiting: Set<string>
}

export class WriteOrder {
  readonly #clock: Clock
  readonly #wake: (service: string) => void
  /** Pending writes by Service. */
  readonly #changes = new Map<string, Change>()
  /** By address: the Services whose pending write removes it. */
  readonly #losers = new Map<string, Set<string>>()

  /** `wake`: called for a Service that may no longer have to wait. */
  constructor(clock: Clock, wake: (service: string) => void) {
    this.#clock = clock
    this.#wake = wake
  }

  /** Records that the addresses of the Service are going to change from `stored` to `next`. */
  set(service: string, stored: readonly string[], next: readonly string[]): void {
    this.#put(service, { sent: [], ...this.#changes.get(service), stored, next })
  }

  /**
   * Runs the request that writes `ips`. The addresses of a refused request delay no other Service: a user can make each write
   * of a Service fail, and request all free addresses in turn.
   */
  async send<T>(service: string, ips: readonly string[], request: () => Promise<T>): Promise<T> {
    const { sent = [] } = this.#changes.get(service) ?? {}
    this.#update(service, { sent: [...new Set([...sent, ...ips])] })
    try {
      const response = await request()
      this.#update(service, { stored: ips, sent: ips })
      return response
    } catch (error) {
      if (hasStatus(error, 400, 403, 409, 413, 422)) this.#update(service, { sent })
      throw error
    }
  }

  #update(service: string, addresses: Partial<Addresses>): void {
    const change = this.#changes.get(service)
    if (change) this.#put(service, { ...change, ...addresses })
  }

  #put(service: string, { stored, sent, next }: Addresses): void {
    const waitsSince = this.#changes.get(service)?.waitsSince
    this.delete(service)
    const lost = [...stored, ...sent].filter((ip) => !next.includes(ip))
    const gained = next.filter((ip) => !stored.includes(ip))
    this.#changes.set(service, { stored, sent, next, gained, lost, waitsSince, waiting: new Set() })
    for (const ip of lost) this.#losers.set(ip, (this.#losers.get(ip) ?? new Set()).add(service))
  }

  /** Call it when the Service is written or deleted. */
  delete(service: string): void {
    const { lost = [], waiting = [] } = this.#changes.get(service) ?? {}
    this.#changes.delete(service)
    for (const ip of lost) {
      this.#losers.get(ip)?.delete(service)
      if (this.#losers.get(ip)?.size === 0) this.#losers.delete(ip)
    }
    for (const other of waiting) this.#wake(other)
  }

  /** Returns how long the write must wait, unless `wake` comes first; 0: it can start. */
  waitMs(service: string): number {
    const change = this.#changes.get(service)
    const earlier = new Set(this.#findEarlier(service))
    const [first] = earlier
    if (!change || first === undefined) return 0
    for (const it of earlier) for (const other of this.#findEarlier(it)) earlier.add(other)
    // Services that exchange their addresses would wait for each other.
    if (earlier.has(service)) return 0
    this.#changes.get(first)?.waiting.add(service)
    change.waitsSince ??= this.#clock.now()
    return Math.max(0, change.waitsSince + MAX_WAIT_MS - this.#clock.now())
  }

  /** Returns one Service for each gained address that must lose it first. Thousands can leave a shared address. */
  #findEarlier(service: string): readonly string[] {
    const { gained = [] } = this.#changes.get(service) ?? {}
    return gained.flatMap((ip) => this.#losers.get(ip)?.values().next().value ?? [])
  }
}
