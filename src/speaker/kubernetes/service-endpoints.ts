/** Endpoints of all Services. One Service can have several EndpointSlices. */
import type { EndpointSlice } from '../../core/config/endpoint-slice.ts'
import type { Endpoint } from '../../core/config/model.ts'

export class ServiceEndpoints {
  readonly #slices = new Map<string, EndpointSlice>()
  /** Keys of the slices by Service. */
  readonly #slicesOf = new Map<string, readonly string[]>()

  of(service: string): readonly Endpoint[] {
    const slices = this.#slicesOf.get(service) ?? []
    const lists = slices.map((slice) => this.#slices.get(slice)?.endpoints ?? [])
    // Most Services have one slice, which needs no copy.
    return lists.length > 1 ? lists.flat() : (lists[0] ?? [])
  }

  /**
   * Undefined: deleted, or without a Service. Returns the Services whose endpoints may have changed: a slice can move to
   * another one, since its label can change.
   */
  set(key: string, slice: EndpointSlice | undefined): readonly string[] {
    const previous = this.#slices.get(key)?.service
    const services = [...new Set([previous, slice?.service])].filter((it) => it !== undefined)
    if (previous !== undefined && previous !== slice?.service) {
      const others = this.#slicesOf.get(previous)?.filter((it) => it !== key) ?? []
      if (others.length > 0) this.#slicesOf.set(previous, others)
      else this.#slicesOf.delete(previous)
    }
    if (slice) {
      this.#slices.set(key, slice)
      const slices = this.#slicesOf.get(slice.service) ?? []
      if (!slices.includes(key)) this.#slicesOf.set(slice.service, slices.concat(key))
    } else this.#slices.delete(key)
    return services
  }
}
