/** Services that keep their addresses until they get others, by what they request. Thousands can wait for one address or a full pool. */
import type { Ip } from '../../net/ip.ts'
import { ipKey } from '../pools/address-index.ts'
import type { AddressRequest } from '../address-request.ts'

/** As in `Allocation`. */
interface Moving {
  readonly service: string
  readonly retainedUntil?: number
  readonly move?: { readonly request: AddressRequest }
}

const ofAddress = (ip: Ip): string => `${ip.family} ${ipKey(ip)}`
const ofPool = (name = ''): string => `pool ${name}`

function listRequests({ move, retainedUntil }: Partial<Moving> = {}): readonly string[] {
  if (!move || retainedUntil !== undefined) return []
  const { ips, pool } = move.request
  return ips.length > 0 ? ips.map(ofAddress) : [ofPool(pool)]
}

export class MovingServices {
  /** Keys of the Services; that which has waited longest comes first. */
  readonly #byRequest = new Map<string, Set<string>>()

  /** Takes the allocation of a Service before and after a change. */
  replace(before: Moving | undefined, after: Moving | undefined): void {
    if (!before?.move && !after?.move) return
    const { service = '' } = after ?? before ?? {}
    const requests = listRequests(after)
    for (const request of listRequests(before).filter((it) => !requests.includes(it))) {
      const services = this.#byRequest.get(request)
      if (services?.delete(service) && services.size === 0) this.#byRequest.delete(request)
    }
    for (const request of requests)
      this.#byRequest.set(request, (this.#byRequest.get(request) ?? new Set()).add(service))
  }

  /** Yields the keys of those that request the address, or any address of its pool. Skips the requests in `searched`, and adds to them. */
  *requesting(ip: Ip, pool: string | undefined, searched: Set<string>): Generator<string, void> {
    for (const request of [ofAddress(ip), ofPool(pool)].filter((it) => !searched.has(it))) {
      searched.add(request)
      yield* this.#byRequest.get(request) ?? []
    }
  }
}
