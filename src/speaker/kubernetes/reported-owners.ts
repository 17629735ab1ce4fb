/** Owners of all addresses, by the reports of the gossip thread. */
import { isDeepStrictEqual } from 'node:util'
import { isSameOwner } from '../../core/election/reports/owner-view.ts'
import type { AddressOwners, OwnerView } from '../messages/messages.ts'

export class ReportedOwners {
  readonly #byIp = new Map<string, readonly OwnerView[]>()
  readonly #byService = new Map<string, readonly OwnerView[]>()
  readonly #announced = new Set<string>()
  readonly #byOwner = new Map<string, Set<string>>()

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

  /** Returns the addresses that the node owns, for any of their Services. */
  addressesOf(node: string): string[] {
    return [...(this.#byOwner.get(node) ?? [])]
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
      this.#indexOwners(ip, owners)
      if (owners.length > 0) this.#byIp.set(ip, owners)
      else this.#byIp.delete(ip)
    }
    for (const service of services) this.#update(service)
    return services
  }

  /** An address keeps its place while its owner stays: checks visit them in turn. */
  #indexOwners(ip: string, owners: readonly OwnerView[]): void {
    const nodes = nodesOf(owners)
    for (const node of nodes) this.#byOwner.getOrInsertComputed(node, () => new Set()).add(ip)
    for (const node of nodesOf(this.onAddress(ip)).difference(nodes)) {
      const ips = this.#byOwner.get(node)
      ips?.delete(ip)
      if (ips?.size === 0) this.#byOwner.delete(node)
    }
  }

  #update(service: string): void {
    const owners = this.ofService(service)
    if (owners.length === 0) this.#byService.delete(service)
    if (owners.some(isAnnounced)) this.#announced.add(service)
    else this.#announced.delete(service)
  }
}

const nodesOf = (owners: readonly OwnerView[]): Set<string> =>
  new Set(owners.flatMap(({ owner }) => owner ?? []))

/** Each message has its own copy of a takeover. */
const isSameReport = (a: OwnerView, b: OwnerView | undefined): boolean =>
  b !== undefined &&
  isSameOwner({ ...a, takeover: b.takeover }, b) &&
  isDeepStrictEqual(a.takeover, b.takeover)

const isAnnounced = ({ owner, unserved }: OwnerView): boolean => owner !== undefined && !unserved
