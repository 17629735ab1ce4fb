/**
 * Numbers of endpoints on this node, as routes announce them. Each change makes routers move some connections to other
 * nodes, where most of them break. So a new number is announced only once it is stable, and an endpoint that comes
 * and goes changes nothing.
 */
import type { Endpoint } from '../config/model.ts'

/** Longer than a pod usually needs to replace another one. */
export const STABLE_MS = 10_000

/** Returns the number of endpoints that get new connections on this node, of the family that has more of them. */
export function countLocalEndpoints(endpoints: readonly Endpoint[], self: string): number {
  const local = endpoints.filter((it) => it.nodeName === self && it.serving && !it.terminating)
  const ipv4 = local.filter(({ family }) => family === 4).length
  return Math.max(ipv4, local.length - ipv4)
}

export class EndpointCounts {
  /** The number in the routes of each Service. */
  readonly #announced = new Map<string, number>()
  /** New numbers that are not stable yet, by Service. */
  readonly #changes = new Map<string, { readonly count: number; readonly dueAt: number }>()

  /** Takes the current number of a Service, and returns the one to announce. */
  update(service: string, count: number, now: number): number {
    const announced = this.#announced.get(service)
    const change = this.#changes.get(service)
    const isDue = change?.count === count && change.dueAt <= now
    if (count === 0) this.#announced.delete(service)
    else if (announced === undefined || isDue) this.#announced.set(service, count)
    const result = this.#announced.get(service) ?? 0
    if (result === count) this.#changes.delete(service)
    else if (change?.count !== count) this.#changes.set(service, { count, dueAt: now + STABLE_MS })
    return result
  }

  /** Returns the Services with endpoints. */
  keys(): Iterable<string> {
    return this.#announced.keys()
  }

  /** Returns the Services that need an `update` although their endpoints have not changed. */
  due(now: number): string[] {
    return [...this.#changes].flatMap(([service, { dueAt }]) => (dueAt <= now ? [service] : []))
  }

  /** Time at which a Service is due next; Infinity: none. */
  get nextDeadline(): number {
    return Math.min(...[...this.#changes.values()].map(({ dueAt }) => dueAt))
  }
}
