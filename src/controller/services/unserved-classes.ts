/**
 * Finds Services that have no working address because of their spec.loadBalancerClass. Kubernetes reports nothing if no
 * load balancer serves a class.
 */
import { describeOtherClass, fixLeftBehind } from '../../core/config/load-balancer-class.ts'
import type { Pool, Service } from '../../core/config/model.ts'
import { limitMessage } from '../../core/event-message.ts'
import { Deadlines } from '../../core/deadlines.ts'
import { isLeftBehind } from '../../core/ipam/stored/left-services.ts'
import { formatAdvice } from '../../core/reasons/advice.ts'
import type { KubeEvent } from '../../core/reasons/event-remedies.ts'

/** Most load balancers need less time for an address. */
export const CLASS_TIMEOUT_MS = 60_000

export class UnservedClasses {
  readonly #ownClass: string | undefined
  readonly #pools: () => ReadonlyMap<string, Pool>
  /** Classes that another load balancer has served before: it may only be slow. Undefined: no class. */
  readonly #served = new Set<string | undefined>()
  /** When to report a Service without an address (ms since 1970), by key. */
  readonly #deadlines = new Deadlines()
  readonly #reported = new Set<string>()

  constructor(ownClass: string | undefined, pools: () => ReadonlyMap<string, Pool>) {
    this.#ownClass = ownClass
    this.#pools = pools
  }

  /** `isFirst`: the controller has just started, and the previous one has reported older Services. */
  setService(service: Service, now: number, isFirst: boolean): void {
    const { key, type, loadBalancerClass, ingress, creationTimestamp = '' } = service
    // Each leader reports it: the change of the flag has replaced the previous one.
    if (isLeftBehind(service, this.#ownClass, this.#pools())) {
      if (!this.#reported.has(key)) this.#deadlines.set(key, now)
      return
    }
    const isOther = loadBalancerClass !== this.#ownClass
    const isPending = type === 'LoadBalancer' && isOther && ingress.length === 0
    if (isOther && ingress.length > 0) this.#served.add(loadBalancerClass)
    if (!isPending) return this.deleteService(key)
    if (this.#deadlines.has(key) || this.#reported.has(key)) return
    const since = isFirst ? Math.min(Date.parse(creationTimestamp) || now, now) : now
    const deadline = since + CLASS_TIMEOUT_MS
    if (deadline > now) this.#deadlines.set(key, deadline)
    else this.#reported.add(key)
  }

  deleteService(key: string): void {
    this.#deadlines.cancel(key)
    this.#reported.delete(key)
  }

  get nextDeadline(): number {
    return this.#deadlines.nextDeadline
  }

  /** Returns the keys of the Services to report now, each one once. */
  takeDue(now: number): readonly string[] {
    const due = this.#deadlines.takeDue(now)
    for (const key of due) this.#reported.add(key)
    return due
  }

  /** Returns the event for a Service that is due; undefined if another load balancer serves its class. */
  describe(service: Service): KubeEvent | undefined {
    const { loadBalancerClass } = service
    const isLeft = isLeftBehind(service, this.#ownClass, this.#pools())
    if (!isLeft && this.#served.has(loadBalancerClass)) return undefined
    const reason = `spec.loadBalancerClass is ${describeOtherClass(loadBalancerClass, this.#ownClass)}`
    const message = isLeft
      ? formatAdvice({
          text: `The Service is no longer served, and no node announces its address. ${reason}`,
          remedy: fixLeftBehind('the Service', loadBalancerClass, this.#ownClass),
        })
      : `No load balancer has assigned an address yet. ${reason}. If no other load balancer serves such Services, create this one again with another class: the field is immutable`
    return { type: 'Warning', reason: 'LoadBalancerClassNotServed', message: limitMessage(message) }
  }
}
