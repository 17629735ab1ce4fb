/** Evaluates one Service: collects all that its candidates depend on, and calls `findCandidates`. */
import type { Config, Node } from '../../core/config/model.ts'
import { findCandidates } from '../../core/election/candidates/eligibility.ts'
import type { EligibilityInput } from '../../core/election/candidates/eligibility.ts'
import { NewAddresses } from '../../core/election/candidates/new-addresses.ts'
import { NewEndpoints } from '../../core/election/candidates/new-endpoints.ts'
import { NodeGroups } from '../../core/election/candidates/ranking.ts'
import { formatIp } from '../../core/net/ip.ts'
import { LastOwners } from './last-owners.ts'
import type { NodeTable } from './node-table.ts'
import type { ServiceResult } from './service-results.ts'
import type { ServiceTable, ServiceWithEndpoints } from './service-table.ts'

export interface EvaluatorOptions {
  /** Name of this node. */
  readonly self: string
  readonly ignoreExcludeLabel: boolean
  /** Returns the time in ms. */
  now(): number
}

export class ServiceEvaluator {
  readonly groups = new NodeGroups()
  readonly lastOwners = new LastOwners()
  readonly newEndpoints = new NewEndpoints()
  readonly newAddresses = new NewAddresses()
  readonly #options: EvaluatorOptions
  readonly #services: ServiceTable
  readonly #nodes: NodeTable

  constructor(options: EvaluatorOptions, services: ServiceTable, nodes: NodeTable) {
    this.#options = options
    this.#services = services
    this.#nodes = nodes
  }

  /** Returns the Service without its new addresses; undefined if this cluster does not announce it. */
  find(key: string): ServiceWithEndpoints | undefined {
    const found = this.#services.find(key)
    if (!found || !this.#services.isOursOrPermitted(found.service)) return undefined
    if (this.newAddresses.isEmpty) return found
    const { service, endpoints } = found
    const ips = service.ips.filter((ip) => !this.newAddresses.has(key, formatIp(ip)))
    return ips.length === service.ips.length ? found : { service: { ...service, ips }, endpoints }
  }

  toInput(found: ServiceWithEndpoints, config: Config): EligibilityInput {
    const { self, ignoreExcludeLabel } = this.#options
    return {
      ...found,
      config: this.#services.configFor(found.service, config),
      nodes: this.#nodes.list,
      self,
      ignoreExcludeLabel,
      releaseCordoned: this.#nodes.releasesCordoned,
    }
  }

  /** Notes which endpoints of the Service are new. */
  recordEndpoints(key: string): void {
    this.newEndpoints.update(key, this.#services.endpoints.of(key), this.#options.now())
  }

  /** Returns undefined for a Service that is not ours, or no load balancer. */
  evaluate(key: string, config: Config, nodes: readonly Node[]): ServiceResult | undefined {
    const found = this.#services.find(key)
    const endpoints = this.#services.endpoints.of(key)
    const newNodes = this.newEndpoints.settle(key, endpoints, this.#options.now())
    if (!found || !this.#services.loadBalancers.has(key)) return undefined
    const { service } = found
    const ips = service.ips.map(formatIp)
    if (this.#services.hasTakenPort(service)) {
      const evaluated = { candidates: [], reason: 'portTaken', homeCandidates: [] } as const
      return { evaluated, age: key, ips }
    }
    const last = this.lastOwners.get(key)
    const evaluated = findCandidates({
      ...this.toInput(found, config),
      nodes,
      newNodes,
      lastOwner: last?.node,
      // A Service of another controller has no home node.
      reportedHome: this.#services.isOurs(service) ? last?.home : undefined,
      newIps: this.newAddresses.of(service, found.endpoints),
      rank: this.groups.rank,
    })
    return { evaluated, age: `${service.creationTimestamp ?? ''} ${key}`, ips }
  }
}
