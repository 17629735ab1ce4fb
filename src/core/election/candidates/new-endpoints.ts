/**
 * Nodes that have only new endpoints of a Service. kube-proxy waits up to 1 s between two updates of its rules
 * (`minSyncPeriod`), and drops connections to a Service without known local endpoints. So with policy Local an address
 * must not move there at once if another node still serves it.
 */
import type { Endpoint } from '../../config/model.ts'
import { Deadlines } from '../../deadlines.ts'

/** Longer than kube-proxy usually takes, and shorter than pods usually serve after the start of their termination. */
export const NEW_ENDPOINT_MS = 2000

const NO_NODES: ReadonlySet<string> = new Set()

export class NewEndpoints {
  readonly #newMs: (node: string) => number
  /** By Service and node: time until which its endpoints are new; -Infinity if no other node served the Service. */
  readonly #newUntil = new Map<string, ReadonlyMap<string, number>>()
  /** By Service with new endpoints: time of the next change. */
  readonly #deadlines = new Deadlines()

  /** `newMs`: how long endpoints on this node are new. */
  constructor(newMs: (node: string) => number = () => NEW_ENDPOINT_MS) {
    this.#newMs = newMs
  }

  /** Takes the current endpoints of a Service, and returns the nodes that have only new ones. */
  update(service: string, endpoints: readonly Endpoint[], now: number): ReadonlySet<string> {
    if (endpoints.length === 0 && !this.#newUntil.has(service)) return NO_NODES
    const known = this.#newUntil.get(service) ?? new Map<string, number>()
    const nodes = new Set(endpoints.flatMap((it) => (it.serving && it.nodeName) || []))
    const hasAlternative = [...known.keys()].some((node) => nodes.has(node))
    const added = (node: string) => (hasAlternative ? now + this.#newMs(node) : -Infinity)
    const newUntil = new Map([...nodes].map((node) => [node, known.get(node) ?? added(node)]))
    const pending = [...newUntil].filter(([, until]) => until > now)
    if (nodes.size > 0) this.#newUntil.set(service, newUntil)
    else this.#newUntil.delete(service)
    this.#deadlines.set(service, Math.min(...pending.map(([, until]) => until)))
    return new Set(pending.map(([node]) => node))
  }

  /** As `update`, but forgets a Service without new endpoints. Before its next change, `update` must get the old ones again. */
  settle(service: string, endpoints: readonly Endpoint[], now: number): ReadonlySet<string> {
    if (!this.#newUntil.has(service)) return NO_NODES
    const nodes = this.update(service, endpoints, now)
    if (nodes.size === 0) this.#newUntil.delete(service)
    return nodes
  }

  /** Returns the Services that need an `update` although their endpoints have not changed. */
  due(now: number): readonly string[] {
    return this.#deadlines.takeDue(now)
  }

  /** Time at which a Service is due next; Infinity: none. */
  get nextDeadline(): number {
    return this.#deadlines.nextDeadline
  }
}
