/**
 * The pods of this node whose source a Service may set (egress.ts). A speaker knows pods only from EndpointSlices, in which a
 * user can write any address.
 */
import type { Endpoint, Service } from '../../config/model.ts'

/** Kubernetes removes a forged endpoint from the slices of such a Service. It never looks at those of others. */
export const selectsPods = ({ type, selector }: Service): boolean =>
  type !== 'ExternalName' && Object.keys(selector).length > 0

interface Claim {
  readonly service: string
  readonly namespace: string
}

/** Each pod address belongs to the namespace that has listed it first, for as long as it does. */
export class EgressPods {
  /** By pod address, the oldest first. */
  readonly #claims = new Map<string, readonly Claim[]>()
  /** By Service. */
  readonly #pods = new Map<string, ReadonlySet<string>>()

  /** Takes any Service, also one without egress; undefined: it is gone. Returns whether it lists other pods than before. */
  set(key: string, service: Service | undefined, endpoints: readonly Endpoint[]): boolean {
    if (!this.#pods.has(key) && endpoints.every(({ address }) => address === undefined))
      return false
    const trusted = service && selectsPods(service) ? endpoints : []
    const pods = new Set(trusted.flatMap(({ address }) => address ?? []))
    const before = this.#pods.get(key) ?? new Set<string>()
    for (const pod of before.difference(pods)) {
      const others = this.#claims.get(pod)?.filter((it) => it.service !== key) ?? []
      if (others.length > 0) this.#claims.set(pod, others)
      else this.#claims.delete(pod)
    }
    for (const pod of pods.difference(before)) {
      const claim = { service: key, namespace: service?.namespace ?? '' }
      this.#claims.set(pod, [...(this.#claims.get(pod) ?? []), claim])
    }
    if (pods.size > 0) this.#pods.set(key, pods)
    else this.#pods.delete(key)
    return pods.symmetricDifference(before).size > 0
  }

  isPodOf({ key, namespace }: Service, pod: string): boolean {
    const [first] = this.#claims.get(pod) ?? []
    return first?.namespace === namespace && this.#pods.get(key)?.has(pod) === true
  }
}
