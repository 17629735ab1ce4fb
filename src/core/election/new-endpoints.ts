/**
 * Nodes that have only new endpoints of a Service. kube-proxy waits up to 1 s between two updates of its rules
 * (`minSyncPeriod`), and drops connections to a Service without known local endpoints. So with policy Local an address
 * must not move there at once if another node still serves it.
 *
 * At layer 2, endpoints that are older than a change to policy Local are not new: the change must not take an address from an owner
 * that has a pod. Services and slices have their own watches, so each speaker can get the two changes in another order. Their
 * resourceVersions give all speakers the same order, unless one has missed a version. It is the true order if both kinds are in
 * one etcd, which Kubernetes does not promise. Otherwise the change can move an address for up to NEW_ENDPOINT_MS.
 */
import type { Endpoint } from '../config/model.ts'
import { Deadlines } from '../deadlines.ts'

/** Longer than kube-proxy usually takes, and shorter than pods usually serve after the start of their termination. */
export const NEW_ENDPOINT_MS = 2000

const NO_NODES: ReadonlySet<string> = new Set()

/** A change of an object that counts for a limited time. */
interface RecentChange {
  readonly version: number
  readonly until: number
}

export class NewEndpoints {
  readonly #newMs: (node: string) => number
  /** By Service and node: the arrival of its endpoints. `until` is -Infinity if no other node served the Service. */
  readonly #arrivals = new Map<string, ReadonlyMap<string, RecentChange>>()
  /** By Service: its change to policy Local. The oldest comes first. */
  readonly #policyChanges = new Map<string, RecentChange>()
  /** By Service with new endpoints: time of the next change. */
  readonly #deadlines = new Deadlines()

  /** `newMs`: how long endpoints on this node are new. */
  constructor(newMs: (node: string) => number = () => NEW_ENDPOINT_MS) {
    this.#newMs = newMs
  }

  /** The policy of a Service has become Local with this resourceVersion. Call `update` next. */
  onLocal(service: string, version: number, now: number): void {
    this.#policyChanges.delete(service)
    this.#policyChanges.set(service, { version, until: now + NEW_ENDPOINT_MS })
  }

  /**
   * Takes the current endpoints of a Service, and returns the nodes that have only new ones. `version`: the resourceVersion of the
   * slice that has changed.
   */
  update(
    service: string,
    endpoints: readonly Endpoint[],
    now: number,
    version = Infinity,
  ): ReadonlySet<string> {
    if (endpoints.length === 0 && !this.#arrivals.has(service)) return NO_NODES
    const known = this.#arrivals.get(service) ?? new Map<string, RecentChange>()
    const nodes = new Set(endpoints.flatMap((it) => (it.serving && it.nodeName) || []))
    const hasAlternative = [...known.keys()].some((node) => nodes.has(node))
    const policy = this.#policyChanges.get(service)
    const localSince = policy && now < policy.until ? policy.version : -Infinity
    const arrivalOf = (node: string): RecentChange => {
      const until = hasAlternative ? now + this.#newMs(node) : -Infinity
      const arrival = known.get(node) ?? { version, until }
      return arrival.version < localSince ? { ...arrival, until: -Infinity } : arrival
    }
    const arrivals = new Map([...nodes].map((node) => [node, arrivalOf(node)]))
    const pending = [...arrivals].filter(([, { until }]) => until > now)
    if (nodes.size > 0) this.#arrivals.set(service, arrivals)
    else this.#arrivals.delete(service)
    const next = Math.min(...pending.map(([, { until }]) => until))
    this.#deadlines.set(service, pending.length > 0 ? next : undefined)
    return new Set(pending.map(([node]) => node))
  }

  /** Returns the Services that need an `update` although their endpoints have not changed. */
  due(now: number): readonly string[] {
    for (const [service, { until }] of this.#policyChanges) {
      if (until > now) break
      this.#policyChanges.delete(service)
    }
    return this.#deadlines.takeDue(now)
  }

  /** Time at which a Service is due next; undefined: none. */
  get nextDeadline(): number | undefined {
    return this.#deadlines.next
  }
}
