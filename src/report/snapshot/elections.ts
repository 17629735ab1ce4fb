/** Elections that follow from a snapshot, as the speakers compute them (speaker/kubernetes/candidate-table.ts). */
import type { L2Advertisement, Pool, Service } from '../../core/config/model.ts'
import { withoutMember } from '../../core/election/members/available-nodes.ts'
import type { EligibleMembers } from '../../core/election/members/available-nodes.ts'
import { electAddress } from '../../core/election/choice/common-rule.ts'
import type { ElectedOwner } from '../../core/election/choice/common-rule.ts'
import { findCandidates } from '../../core/election/candidates/eligibility.ts'
import type {
  EligibilityInput,
  ServiceCandidates,
} from '../../core/election/candidates/eligibility.ts'
import { RankedGroup } from '../../core/election/candidates/ranked-nodes.ts'
import type { CandidatesByName } from '../../core/election/candidates/ranked-nodes.ts'
import type { Rank } from '../../core/election/candidates/ranking.ts'
import {
  addressesOf,
  advertisementsOf,
  poolsOf,
} from '../../core/election/candidates/service-addresses.ts'
import type { ServiceAddress } from '../../core/election/candidates/service-addresses.ts'
import { mergeServices } from '../../core/election/candidates/shared-address.ts'
import type { VipCandidates } from '../../core/election/candidates/shared-address.ts'
import { assignHomeNodes } from '../../core/home-nodes/bounded-loads.ts'
import { memoize } from '../../core/memoize.ts'
import { formatIp } from '../../core/net/ip.ts'
import { canAnnounce } from './services.ts'
import type { Snapshot } from './snapshot.ts'

/** Candidates of a Service whose address is in a pool. */
export interface ServiceElection extends ServiceCandidates {
  readonly addresses: readonly ServiceAddress[]
  /** Of all addresses, each once. */
  readonly pools: readonly [Pool, ...Pool[]]
  /** Advertisements of the pools that select the Service. */
  readonly advertisements: readonly L2Advertisement[]
  /** Eligible nodes by name. Services with the same nodes share the list. */
  readonly nodes: readonly string[]
}

export class Elections {
  readonly #snapshot: Snapshot
  readonly #members: EligibleMembers
  readonly #byService = new Map<string, ServiceElection | undefined>()
  readonly #listNodes = memoize((nodes: CandidatesByName) => [...nodes.keys()].sort())
  /** By Service. */
  readonly #ownersAt = memoize((address: VipCandidates) =>
    Map.groupBy(this.#electOwners(address, this.#members), ({ service }) => service),
  )
  readonly #holders: (ip: string) => readonly Service[]
  readonly #byAddress = new Map<string, VipCandidates | undefined>()
  #homeNodes: ReadonlyMap<string, string> | undefined

  /** `holders`: returns the LoadBalancers with an address, oldest first. */
  constructor(
    snapshot: Snapshot,
    members: EligibleMembers,
    holders: (ip: string) => readonly Service[],
  ) {
    this.#holders = holders
    this.#snapshot = snapshot
    this.#members = members
  }

  /** Returns undefined if the Service has no address, or one outside the pools. */
  of(service: Service): ServiceElection | undefined {
    if (!this.#byService.has(service.key)) this.#byService.set(service.key, this.#elect(service))
    return this.#byService.get(service.key)
  }

  #elect(service: Service): ServiceElection | undefined {
    const { config } = this.#snapshot
    const addresses = addressesOf(service, config)
    const [pool, ...others] = poolsOf(addresses) ?? []
    if (!pool) return undefined
    const pools = [pool, ...others] as const
    const advertisements = advertisementsOf(addresses)
    const found = findCandidates(toEligibilityInput(this.#snapshot, service))
    const ranked = found.candidates[0]?.nodes ?? []
    const nodes = ranked instanceof RankedGroup ? this.#listNodes(ranked.group.nodes) : [...ranked]
    return { ...found, addresses, pools, advertisements, nodes }
  }

  /** Returns the node that owns the Service while all nodes are available. */
  homeNode(service: Service): string | undefined {
    const address = this.address(this.of(service)?.candidates[0]?.ip ?? '')
    return address && (address.storedHome ?? this.#computeHome(address))
  }

  /** Returns the owners of the Service's addresses according to the snapshot. */
  expectedOwners(service: Service): readonly ElectedOwner[] {
    return (this.of(service)?.candidates ?? []).flatMap(({ ip }) => {
      const address = this.address(ip)
      return (address && this.#ownersAt(address).get(service.key)) ?? []
    })
  }

  /** Returns the node that takes the address over if `failed` fails. */
  nextOwner(service: string, ip: string, failed: string): string | undefined {
    const address = this.address(ip)
    const owners = address && this.#electOwners(address, withoutMember(this.#members, failed))
    return owners?.find((it) => it.service === service)?.owner
  }

  /** Returns the candidates of all Services on the address, without a computed home node. */
  address(ip: string): VipCandidates | undefined {
    if (!this.#byAddress.has(ip)) {
      const candidates = this.#electAll([...new Set(this.#holders(ip))])
        .flatMap(({ election }) => election.candidates)
        .filter((it) => it.ip === ip)
      this.#byAddress.set(ip, candidates[0] && mergeServices(ip, candidates))
    }
    return this.#byAddress.get(ip)
  }

  #electAll(services: readonly Service[]): { service: Service; election: ServiceElection }[] {
    return services.flatMap((service) => {
      const election = canAnnounce(this.#snapshot, service) && this.of(service)
      return election ? { service, election } : []
    })
  }

  #electOwners(address: VipCandidates, members: EligibleMembers): ElectedOwner[] {
    const home = address.storedHome === undefined && this.#computeHome(address)
    return electAddress(home ? { ...address, home } : address, members)
  }

  /** The first call costs a hash for each node and address of the cluster. */
  #computeHome({ ip }: VipCandidates): string | undefined {
    this.#homeNodes ??= assignHomeNodes(
      this.#electAll(this.#snapshot.services).map(({ service, election }) => {
        return { ips: service.ips.map(formatIp), nodes: election.homeCandidates }
      }),
    )
    return this.#homeNodes.get(ip)
  }
}

/** Services with the same nodes have one group, so that an address which they share is ranked once. */
const groupOf = memoize((nodes: CandidatesByName) => ({ nodes }))
const rank: Rank = (nodes, ip) => new RankedGroup(groupOf(nodes), ip)

export const toEligibilityInput = (snapshot: Snapshot, service: Service): EligibilityInput => ({
  service,
  endpoints: snapshot.endpoints.get(service.key) ?? [],
  config: snapshot.config,
  nodes: snapshot.nodes,
  self: '',
  ignoreExcludeLabel: snapshot.flags.ignoreExcludeLabel,
  releaseCordoned: snapshot.flags.releaseCordoned,
  rank,
})
