/**
 * Addresses that Services got a moment ago. kube-proxy may not know them yet, and a connection that arrives now would
 * hang for minutes (docs/design.md#new-addresses).
 */
import type { Endpoint, Service } from '../../config/model.ts'
import { findProxiedPort } from '../../config/proxied-ports.ts'
import { Deadlines } from '../../deadlines.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'

/** kube-proxy usually takes up to 1 s, and the time for its rules. */
export const NEW_ADDRESS_MS = 1500
/** An address that gets its first owner within this time is checked (core/layer2/proxy-rule-checks.ts): pods start later. */
export const CHECKED_ADDRESS_MS = 60_000

export class NewAddresses {
  /** By Service and address, for NEW_ADDRESS_MS. */
  readonly #new = new Deadlines()
  /** The same, for CHECKED_ADDRESS_MS. Addresses that were in `#released` are added when they leave `#new`. */
  readonly #checked = new Deadlines()
  /**
   * Addresses that a Service lost, for NEW_ADDRESS_MS: nodes may still have their old rules, so a check
   * proves nothing yet.
   */
  readonly #released = new Deadlines()

  /** Takes the addresses of a Service before and after a change. */
  update(service: string, before: readonly Ip[], after: readonly Ip[], now: number): void {
    const [old, current] = [new Set(before.map(formatIp)), new Set(after.map(formatIp))]
    this.#released.takeDue(now)
    for (const ip of old.difference(current)) {
      this.#released.set(ip, now + NEW_ADDRESS_MS)
      // It may get the same address again.
      for (const keys of [this.#new, this.#checked]) keys.cancel(`${service} ${ip}`)
    }
    for (const ip of current.difference(old)) {
      this.#new.set(`${service} ${ip}`, now + NEW_ADDRESS_MS)
      if (!this.#released.has(ip)) this.#checked.set(`${service} ${ip}`, now + CHECKED_ADDRESS_MS)
    }
  }

  /** `has` is false for all addresses. */
  get isEmpty(): boolean {
    return this.#new.nextDeadline === Infinity
  }

  has(service: string, ip: string): boolean {
    return this.#new.has(`${service} ${ip}`)
  }

  /** Returns the new addresses of a Service, each with the port at which its owner can check it. */
  of(service: Service, endpoints: readonly Endpoint[]): ReadonlyMap<string, number | undefined> {
    const { key, ips } = service
    const found = new Map<string, number | undefined>()
    if (this.nextDeadline === Infinity) return found
    for (const ip of ips) {
      const text = formatIp(ip)
      const first = this.#checked.has(`${key} ${text}`)
        ? findProxiedPort(service, endpoints, ip)
        : undefined
      if (first || this.has(key, text)) found.set(text, first?.port)
    }
    return found
  }

  /** Removes what is no longer new. Returns the Services concerned. */
  expire(now: number): string[] {
    const waited = this.#new.takeDue(now)
    for (const key of waited) {
      if (!this.#checked.has(key)) this.#checked.set(key, now + CHECKED_ADDRESS_MS)
    }
    return [...waited, ...this.#checked.takeDue(now)].map((key) => key.slice(0, key.indexOf(' ')))
  }

  /** Time at which `expire` returns something next; Infinity: never. */
  get nextDeadline(): number {
    return Math.min(this.#new.nextDeadline, this.#checked.nextDeadline)
  }
}
