/** Owners of all addresses, by the reports of the gossip thread. */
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

  /** Returns the Services concerned. */
  apply(changes: readonly AddressOwners[]): ReadonlySet<string> {
    const services = new Set<string>()
    for (const { ip, owners } of changes) {
      for (const { service } of this.onAddress(ip)) {
        const others = this.ofService(service).filter((it) => it.ip !== ip)
        this.#byService.set(service, others)
        services.add(service)
      }
      for (const owner of owners) {
        this.#byService.set(owner.service, this.ofService(owner.service).concat(owner))
        services.add(owner.service)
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

const isAnnounced = ({ owner, unserved }: OwnerView): boolean => owner !== undefined && !unserved
