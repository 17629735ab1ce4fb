/**
 * Services that this cluster may announce, with their endpoints: those of its own class, and those of other controllers whose
 * class a pool lists (core/election/candidates/other-classes.ts).
 */
import type { Config, Endpoint, Service } from '../../core/config/model.ts'
import { addressKey } from '../../core/election/candidates/node-index.ts'
import { announcesClass, withPermittedPools } from '../../core/election/candidates/other-classes.ts'
import { commonPorts, portsOf } from '../../core/ipam/sharing.ts'
import type { Ip } from '../../core/net/ip.ts'
import { ServiceEndpoints } from './service-endpoints.ts'

export interface ServiceWithEndpoints {
  readonly service: Service
  readonly endpoints: readonly Endpoint[]
}

type ServiceAt = readonly [ip: string, Service]

const byIp = (service: Service): readonly ServiceAt[] =>
  service.ips.map((ip) => [addressKey(ip), service])

export class ServiceTable {
  readonly endpoints = new ServiceEndpoints()
  readonly #loadBalancerClass: string | undefined
  readonly #services = new Map<string, Service>()
  /** Keys of those to which other controllers assign addresses, by address. */
  readonly #others = new Map<string, readonly string[]>()
  /** Services of this load balancer by address, while Services of others need them; undefined after a change. */
  #ownByIp: ReadonlyMap<string, readonly ServiceAt[]> | undefined

  /** Undefined: Services without a class are ours. */
  constructor(loadBalancerClass: string | undefined) {
    this.#loadBalancerClass = loadBalancerClass
  }

  /** All Services, by key. */
  get all(): ReadonlyMap<string, Service> {
    return this.#services
  }

  isOurs({ loadBalancerClass }: Service): boolean {
    return loadBalancerClass === this.#loadBalancerClass
  }

  set(key: string, service: Service | undefined): void {
    for (const ip of this.#foreignAddresses(this.#services.get(key))) {
      const left = this.#others.get(ip)?.filter((it) => it !== key) ?? []
      if (left.length > 0) this.#others.set(ip, left)
      else this.#others.delete(ip)
    }
    for (const ip of this.#foreignAddresses(service)) {
      this.#others.set(ip, [...(this.#others.get(ip) ?? []), key])
    }
    if (service) this.#services.set(key, service)
    else this.#services.delete(key)
    this.#ownByIp = undefined
  }

  #foreignAddresses(service: Service | undefined): string[] {
    return service && !this.isOurs(service) ? service.ips.map(addressKey) : []
  }

  /** Returns undefined if the Service is neither ours nor of a class that a pool lists. */
  find(key: string, config: Config | undefined): ServiceWithEndpoints | undefined {
    const service = this.#services.get(key)
    const isKnown =
      service &&
      (this.isOurs(service) || (config && announcesClass(config, service.loadBalancerClass)))
    return isKnown ? { service, endpoints: this.endpoints.of(key) } : undefined
  }

  /** Returns the keys of the Services of others that have one of these addresses. */
  findOthersAt(ips: readonly Ip[]): string[] {
    return ips.flatMap((ip) => this.#others.get(addressKey(ip)) ?? [])
  }

  /** Returns the configuration that applies to the Service. */
  configFor(service: Service, config: Config): Config {
    return this.isOurs(service) ? config : withPermittedPools(config, service)
  }

  /** Returns whether another controller has assigned an address on which one of our Services has the same port. */
  hasTakenPort(service: Service): boolean {
    if (this.isOurs(service)) return false
    this.#ownByIp ??= Map.groupBy(
      [...this.#services.values()].filter((it) => this.isOurs(it)).flatMap(byIp),
      ([ip]) => ip,
    )
    const others = service.ips.flatMap((ip) => this.#ownByIp?.get(addressKey(ip)) ?? [])
    return others.some(([, other]) => commonPorts(portsOf(other), portsOf(service)).length > 0)
  }
}
