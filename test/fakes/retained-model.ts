/** Naive model of the addresses that pools retain for deleted Services, for the model test of the allocator. */
import type { Service } from '../../src/core/config/model.ts'
import { withAddresses } from './services.ts'

interface RetainedService {
  readonly service: Service
  /** Ms since 1970. */
  readonly until: number
}

const byExpiry = (a: RetainedService, b: RetainedService): number =>
  a.until - b.until || (a.service.key < b.service.key ? -1 : 1)

export class RetainedModel {
  readonly #retained = new Map<string, RetainedService>()
  /** Most Services that a namespace had at the same time, since it began to retain addresses. */
  readonly #sizes = new Map<string, number>()

  get services(): readonly Service[] {
    return [...this.#retained.values()].map(({ service }) => service)
  }

  get(key: string): Service | undefined {
    return this.#retained.get(key)?.service
  }

  /** `others`: the existing Services. A Service that can retain none of its addresses still counts for the limit. */
  add(service: Service, others: readonly Service[], until: number): void {
    const { key, namespace } = service
    const own = () =>
      [...this.#retained.values()].filter((it) => it.service.namespace === namespace)
    const size =
      1 + others.filter((it) => it.namespace === namespace && it.ingress.length > 0).length
    const before = own().length > 0 ? (this.#sizes.get(namespace) ?? 0) : 0
    this.#sizes.set(namespace, Math.max(before, size))
    if (service.ingress.length === 0) return
    this.#retained.set(key, { service, until })
    if (own().length <= Math.max(before, size)) return
    const [first] = own()
      .filter((it) => it.service !== service)
      .sort(byExpiry)
    if (first) this.#retained.delete(first.service.key)
  }

  delete(key: string): void {
    this.#retained.delete(key)
  }

  /** Keeps only the Services for which `isRetained` is true, one after the other: the next to expire first. */
  filter(isRetained: (entry: RetainedService) => boolean): void {
    for (const entry of [...this.#retained.values()].sort(byExpiry)) {
      if (!isRetained(entry)) this.#retained.delete(entry.service.key)
    }
  }

  /** Leaves each Service the addresses that `find` returns, in the order of `filter`. */
  keepAddresses(find: (service: Service) => readonly string[]): void {
    this.filter(({ service, until }) => {
      const ips = find(service)
      this.#retained.set(service.key, { service: { ...service, ...withAddresses(ips) }, until })
      return ips.length > 0
    })
  }
}
