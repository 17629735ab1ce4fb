/** Elections that follow from a snapshot, as the speakers compute them (speaker/kubernetes/candidate-table.ts). */
import type { L2Advertisement, Pool, Service } from '../../core/config/model.ts'
import { withoutMember } from '../../core/election/members/available-nodes.ts'
import type { EligibleMembers } from '../../core/election/members/available-nodes.ts'
import { electOwners } from '../../core/election/choice/common-rule.ts'
import type { ElectedOwner } from '../../core/election/choice/common-rule.ts'
import { findCandidates } from '../../core/election/candidates/eligibility.ts'
import type {
  EligibilityInput,
  ServiceCandidates,
} from '../../core/election/candidates/eligibility.ts'
import { RankedGroup } from '../../core/election/candidates/ranked-nodes.ts'
import type { CandidatesByName } from '../../core/election/candidates/ranked-nodes.ts'
import {
  addressesOf,
  advertisementsOf,
  poolsOf,
} from '../../core/election/candidates/service-addresses.ts'
import type { ServiceAddress } from '../../core/election/candidates/service-addresses.ts'
import { groupByAddress } from '../../core/election/candidates/shared-address.ts'
import type { VipCandidatesByIp } from '../../core/election/candidates/shared-address.ts'
import { assignHomeNodes } from '../../core/home-nodes/bounded-loads.ts'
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
  /** Eligible nodes by name. Services with the same nodes and advertisements share the list. */
  readonly nodes: readonly string[]
}

export class Elections {
  readonly #snapshot: Snapshot
  readonly #members: EligibleMembers
  readonly #byService = new Map<string, ServiceElection | undefined>()
  readonly #nodeLists = new Map<CandidatesByName, Map<string, readonly string[]>>()
  #addresses: VipCandidatesByIp | undefined
  #owners: readonly ElectedOwner[] | undefined

  constructor(snapshot: Snapshot, members: EligibleMembers) {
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
    const nodes =
      ranked instanceof RankedGroup
        ? this.#listNodes(ranked.group.nodes, advertisements)
        : [...ranked]
    return { ...found, addresses, pools, advertisements, nodes }
  }

  #listNodes(
    nodes: CandidatesByName,
    advertisements: readonly L2Advertisement[],
  ): readonly string[] {
    const lists = this.#nodeLists.get(nodes) ?? new Map<string, readonly string[]>()
    this.#nodeLists.set(nodes, lists)
    const key = advertisements.map(({ name }) => name).join()
    const names = lists.get(key) ?? [...nodes.keys()].sort()
    lists.set(key, names)
    return names
  }

  /** Returns the node that owns the Service while all nodes are available. */
  homeNode(service: Service): string | undefined {
    const address = this.addresses.get(this.of(service)?.candidates[0]?.ip ?? '')
    return address?.storedHome ?? address?.home
  }

  /** Returns the owners of the Service's addresses according to the snapshot. */
  expectedOwners(service: string): readonly ElectedOwner[] {
    this.#owners ??= electOwners(this.addresses, this.#members)
    return this.#owners.filter((it) => it.service === service)
  }

  /** Returns the node that takes the address over if `failed` fails. */
  nextOwner(service: string, ip: string, failed: string): string | undefined {
    const owners = electOwners(this.addresses, withoutMember(this.#members, failed))
    return owners.find((it) => it.service === service && it.ip === ip)?.owner
  }

  /** Candidates of all Services. */
  get addresses(): VipCandidatesByIp {
    if (this.#addresses) return this.#addresses
    const services = this.#snapshot.services
      .filter((service) => canAnnounce(this.#snapshot, service))
      .flatMap((service) => {
        const election = this.of(service)
        return election ? [{ ips: service.ips.map(formatIp), election }] : []
      })
    const homeNodes = assignHomeNodes(
      services.map(({ ips, election }) => ({ ips, nodes: election.homeCandidates })),
    )
    const candidates = services.flatMap(({ election }) =>
      election.candidates.map((candidates) => {
        const home = homeNodes.get(candidates.ip)
        return home ? { ...candidates, home } : candidates
      }),
    )
    return (this.#addresses = groupByAddress(candidates))
  }
}

export const toEligibilityInput = (snapshot: Snapshot, service: Service): EligibilityInput => ({
  service,
  endpoints: snapshot.endpoints.get(service.key) ?? [],
  config: snapshot.config,
  nodes: snapshot.nodes,
  self: '',
  ignoreExcludeLabel: snapshot.flags.ignoreExcludeLabel,
  releaseCordoned: snapshot.flags.releaseCordoned,
})
