/** Owners of all addresses, by the reports of the gossip thread. */
import { isDeepStrictEqual } from 'node:util'
import { isSameOwner } from '../../core/election/reports/owner-view.ts'
import type { AddressOwners, OwnerView } from '../messages/messages.ts'

export class ReportedOwners {
  readonly #byIp = new Map<string, readonly OwnerView[]>()
  readonly #byService = new Map<string, readonly OwnerView[]>()
  readonly #announced = new Set<string>()

  /** Services that a node announces. Always the same object. */
  get announcedServices(): ReadonlySet<string> {
    return this.#announced
  }

  get all(): readonly OwnerView[] {
    const all: OwnerView[] = []
    for (const owners of this.#byIp.values()) all.push(...owners)
    return all
  }

  /** Returns the owner for each Service on the address. */
  onAddress(ip: string): readonly OwnerView[] {
    return this.#byIp.get(ip) ?? []
  }

  /** Returns the owner of each address of the Service. */
  ofService(service: string): readonly OwnerView[] {
    return this.#byService.get(service) ?? []
  }

  /** Returns the Services concerned: of those that share an address, often only one. */
  apply(changes: readonly AddressOwners[]): ReadonlySet<string> {
    const services = new Set<string>()
    for (const { ip, owners } of changes) {
      const replace = (service: string, ...current: OwnerView[]) => {
        const others = this.ofService(service).filter((it) => it.ip !== ip)
        this.#byService.set(service, others.concat(current))
      }
      const before = new Map(this.onAddress(ip).map((it) => [it.service, it]))
      for (const owner of owners) {
        replace(owner.service, owner)
        if (!isSameReport(owner, before.get(owner.service))) services.add(owner.service)
        before.delete(owner.service)
      }
      for (const service of before.keys()) {
        replace(service)
        services.add(service)
      }
      if (owners.length > 0) this.#byIp.set(ip, owners)
      else this.#byIp.delete(ip)
    }
    for (const service of services) this.#update(service)
    return services
  }

  #update(service: string): void {
    const owners = this.ofService(service)
    if (owners.length === 0) this.#byService.delete(service)
    if (owners.some(isAnnounced)) this.#announced.add(service)
    else this.#announced.delete(service)
  }
}

/** Each message has its own copy of a takeover. */
const isSameReport = (a: OwnerView, b: OwnerView | undefined): boolean =>
  b !== undefined &&
  isSameOwner({ ...a, takeover: b.takeover }, b) &&
  isDeepStrictEqual(a.takeover, b.takeover)

const isAnnounced = ({ owner, unserved }: OwnerView): boolean => owner !== undefined && !unserved
