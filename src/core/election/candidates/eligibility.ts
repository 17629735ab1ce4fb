/**
 * Eligible nodes for the addresses of a Service, best first: MetalLB's ShouldAnnounce
 * (speaker/layer2_controller.go) without the liveness of the speakers, so that it can be computed from API
 * objects ahead of time. common-rule.ts then picks the owner among the members that are alive.
 */
import type { Config, Endpoint, L2Advertisement, Node, Service } from '../../config/model.ts'
import { hasOnlyPlaceholders, isServed } from '../../config/serving-endpoints.ts'
import { sharingOf } from '../../ipam/ledger/sharing.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { findEndpointGaps } from './endpoint-gaps.ts'
import type { EndpointGap } from './endpoint-gaps.ts'
import { addressKey, indexNodes } from './node-index.ts'
import type { CandidatesByName, RankedNodes } from './ranked-nodes.ts'
import { rankOnDemand } from './ranking.ts'
import type { Rank } from './ranking.ts'
import {
  EXCLUDE_LABEL,
  interfacesOn,
  notSelectedReason,
  selectNodes,
  withoutNodes,
} from './selected-nodes.ts'
import type { NotSelectedReason, SelectionInput } from './selected-nodes.ts'
import { addressesOf, advertisementsOf, groupByPool } from './service-addresses.ts'
import type { PoolAddresses, ServiceAddress, Spread } from './service-addresses.ts'

export { EXCLUDE_LABEL }

/** One address of one Service with the nodes that may announce it. */
export interface AddressCandidates {
  /** `namespace/name`. */
  readonly service: string
  /** Canonical text. */
  readonly ip: string
  /** Eligible nodes by MetalLB's rule, best first. */
  readonly nodes: RankedNodes
  /** Nodes that are not the best choice, if `externalTrafficPolicy` is Local. MetalLB treats all alike. */
  readonly endpointGaps?: Readonly<Record<string, EndpointGap>>
  /** Only endpoints of the other family count for it (config/serving-endpoints.ts). */
  readonly byPlaceholder?: true
  /** With `--release-cordoned`: those of the nodes that are cordoned, unless all are. They come after the other stable nodes. */
  readonly cordoned?: readonly string[]
  /** Interfaces on which this node announces the address; 'all': every suitable interface. */
  readonly interfaces: readonly string[] | 'all'
  /** The same for each node whose advertisements list interfaces; absent nodes use all. */
  readonly interfacesByNode?: Readonly<Record<string, readonly string[]>>
  /** Sums of the preferredNodeSelectors weights, for nodes above 0. */
  readonly weights?: Readonly<Record<string, number>>
  /** Computed from all Services (bounded-loads.ts). Counts while no home node is known. */
  readonly home?: string
  /** The home node that the controller stored with the Service. With `spread`, all of them: this names no node. */
  readonly storedHome?: string
  /** With the policy Local, no pod serves on that node, although it is not cordoned. */
  readonly homeLacksPod?: true
  /** Only if the Service has several addresses of this family: the home node of each, and the index of this one. */
  readonly spread?: Spread
  /** Only without a stored home node, such as when another program has removed the annotation. */
  readonly lastOwner?: string
  /** With `lastOwner`: the home node that its ServiceL2Status names. */
  readonly reportedHome?: string
  /** Nodes with a ready pod, only if the Service prefers them (NODE_AFFINITY) for an address that moves. */
  readonly nodesWithPods?: readonly string[]
  /** Only of a new address: TCP port at which its owner checks whether kube-proxy has its rules already. */
  readonly checkPort?: number
}

/** Why a Service has no candidates. The names are MetalLB's where it has one. */
export type NoCandidateReason =
  | 'notLoadBalancer'
  | 'noAddress'
  | 'noPool'
  | 'portTaken'
  | 'noMatchingAdvertisement'
  | 'sharedIPWithServiceSelector'
  | 'noEndpoints'
  | 'noEligibleNode'

/** Why a node is not eligible. The names are those of MetalLB's BGP mode. */
export type IneligibleReason = NotSelectedReason | 'nodeNetworkUnavailable' | 'noLocalEndpoints'

export interface ServiceCandidates {
  /** One for each address that is not `skipped`; empty if there is a `reason`. */
  readonly candidates: readonly AddressCandidates[]
  readonly reason?: NoCandidateReason
  /** Only if other addresses have candidates: the reason of each one that has none. */
  readonly skipped?: Readonly<Record<string, NoCandidateReason>>
  /** By node, with reason `noEligibleNode`. */
  readonly ineligible?: Readonly<Record<string, IneligibleReason>>
  /**
   * Nodes that can be the home node (bounded-loads.ts), best first: those with the highest weight. Endpoints
   * and NetworkUnavailable are ignored, because they change often.
   */
  readonly homeCandidates: RankedNodes
}

export interface EligibilityInput extends SelectionInput {
  readonly config: Config
  readonly service: Service
  readonly endpoints: readonly Endpoint[]
  /** Nodes that have only new endpoints (new-endpoints.ts). */
  readonly newNodes?: ReadonlySet<string>
  /**
   * New addresses (new-addresses.ts), each with its `checkPort`. Those without one have a home node, but no candidates
   * yet.
   */
  readonly newIps?: ReadonlyMap<string, number | undefined>
  /** Node that last reported to announce the Service. */
  readonly lastOwner?: string | undefined
  /** The home node in that report. */
  readonly reportedHome?: string | undefined
  /** This speaker's node, for `AddressCandidates.interfaces`. */
  readonly self: string
  /** `--release-cordoned`: a cordoned node announces only what no other node can. */
  readonly releaseCordoned?: boolean
  /** Default: on demand, with the hash that any platform has. */
  readonly rank?: Rank
}

/** Returns the candidates of each address of a Service, or the reason why there are none. */
export function findCandidates(input: EligibilityInput): ServiceCandidates {
  const { service, config } = input
  if (service.type !== 'LoadBalancer') return noCandidates('notLoadBalancer')
  const { ips } = service
  const [first] = ips
  if (!first) return noCandidates('noAddress')
  const { newIps } = input
  const isKnown = (text: string) => !newIps?.has(text) || newIps.get(text) !== undefined
  const knownIps = newIps?.size ? ips.filter((ip) => isKnown(formatIp(ip))) : ips
  // The pool of a new address may not be known yet.
  const relevantIps = knownIps.length > 0 ? knownIps : ips
  const groups = groupByPool(addressesOf(service, config, relevantIps))
  const results = groups.map((group) =>
    findPoolCandidates(input, first, knownIps.length > 0 ? group : { ...group, addresses: [] }),
  )
  const merged = results.reduce(mergePools)
  const { candidates } = merged
  if (candidates.length === 0 || candidates.length === relevantIps.length) return merged
  const skipped = groups.flatMap(({ addresses }, i) => {
    // In a pool that has candidates, an address lacks only endpoints of its family.
    const reason = results[i]?.reason ?? 'noEndpoints'
    const texts = addresses.map(({ ip }) => formatIp(ip))
    return texts.flatMap((ip) =>
      candidates.some((it) => it.ip === ip) ? [] : [[ip, reason] as const],
    )
  })
  return { ...merged, skipped: Object.fromEntries(skipped) }
}

/** Merges the results for addresses of different pools. One node should announce all if possible. */
function mergePools(first: ServiceCandidates, second: ServiceCandidates): ServiceCandidates {
  const homeCandidates = findCommon(first.homeCandidates, second.homeCandidates)
  const candidates = [...first.candidates, ...second.candidates]
  return candidates.length > 0 ? { candidates, homeCandidates } : { ...first, homeCandidates }
}

/** Returns the common nodes, or those of the first list that has any. */
function findCommon(first: RankedNodes, second: RankedNodes): RankedNodes {
  if (first.length === 0) return second
  if (!first.some((node) => !second.includes(node))) return first
  const common = [...first].filter((node) => second.includes(node))
  return common.length > 0 ? common : first
}

/** If no node is eligible, the reasons depend only on the selected nodes, and not on the Service. */
const unservedSelections = new WeakMap<object, Readonly<Record<string, IneligibleReason>>>()

/** `first`: first address of the Service; `addresses`: those of the pool that can have candidates. */
function findPoolCandidates(
  input: EligibilityInput,
  first: Ip,
  { pool, advertisements, addresses }: PoolAddresses,
): ServiceCandidates {
  const { service, endpoints, newNodes, rank = rankOnDemand } = input
  if (!pool) return noCandidates('noPool')
  if (advertisements.length === 0) return noCandidates('noMatchingAdvertisement')
  const isSelective = advertisements.some((ad) => ad.serviceSelectors.length > 0)
  if (isSelective && sharingOf(service).key !== '') {
    return noCandidates('sharedIPWithServiceSelector')
  }

  const selection = selectNodes(input, advertisements)
  const { key, heaviest, preferred, interfacesByNode } = selection
  // MetalLB hashes the first address for both families, so that one node announces both.
  const hashed = formatIp(first)
  const homeCandidates = rank(heaviest, hashed, `${key} home`)

  if (addresses.length === 0) return noCandidates('noAddress', homeCandidates)
  const served = addresses.filter(({ ip }) => isServed(endpoints, ip.family))
  if (served.length === 0) return noCandidates('noEndpoints', homeCandidates)
  const eligible = findEligible(input, selection.nodes)
  if (eligible.size === 0) {
    const ineligible = unservedSelections.get(selection) ?? ineligibleNodes(input, advertisements)
    unservedSelections.set(selection, ineligible)
    return { ...noCandidates('noEligibleNode', homeCandidates), ineligible }
  }
  const isLocal = service.externalTrafficPolicy === 'Local'
  const group = isLocal ? undefined : `${key} eligible`
  const nodes = eligible === heaviest ? homeCandidates : rank(eligible, hashed, group)
  const common = {
    service: service.key,
    interfaces: ownInterfaces(input, advertisements),
    ...(interfacesByNode && { interfacesByNode }),
    ...(preferred && { weights: preferred }),
  }
  const cordoned = findCordoned(input, eligible)
  const candidates = served.map((address) => {
    const { ip, home } = address
    const endpointGaps = isLocal
      ? findEndpointGaps(endpoints, newNodes, eligible, ip.family)
      : undefined
    const text = formatIp(ip)
    const checkPort = input.newIps?.get(text)
    const its = nodesForAddress(input, nodes, ip)
    return {
      ...common,
      ip: text,
      nodes: its,
      ...(cordoned && its === nodes && { cordoned }),
      ...findPreferences(address, input),
      ...(isLocal && home && hasLostPods(input, home) && { homeLacksPod: true as const }),
      ...(endpointGaps && { endpointGaps }),
      ...(hasOnlyPlaceholders(endpoints, ip.family) && { byPlaceholder: true as const }),
      ...(checkPort !== undefined && { checkPort }),
    }
  })
  return { candidates, homeCandidates }
}

/** The pods of a cordoned node were evicted as planned. */
const hasLostPods = ({ nodes, endpoints }: EligibilityInput, node: string): boolean =>
  !indexNodes(nodes).cordoned.has(node) &&
  !endpoints.some((it) => it.serving && it.nodeName === node)

/** Returns the nodes that the election prefers to the order of the candidates. */
function findPreferences(
  { home, spread, prefersPods }: ServiceAddress,
  { endpoints, lastOwner, reportedHome }: EligibilityInput,
): Pick<
  AddressCandidates,
  'storedHome' | 'spread' | 'lastOwner' | 'reportedHome' | 'nodesWithPods'
> {
  const storedHome = spread?.homes.join(',') ?? home
  const withPods = () => endpoints.flatMap(({ ready, nodeName }) => (ready && nodeName) || [])
  return {
    ...(storedHome ? { storedHome } : lastOwner !== undefined && { lastOwner }),
    ...(!storedHome && reportedHome !== undefined && { reportedHome }),
    ...(spread && { spread }),
    ...(prefersPods && { nodesWithPods: [...new Set(withPods())].sort() }),
  }
}

/** `selected`: by labels. */
function findEligible(input: EligibilityInput, selected: CandidatesByName): CandidatesByName {
  const { withoutNetwork } = indexNodes(input.nodes)
  const allowed = findByPolicy(input, selected)
  // A network plugin that restarts everywhere sets the condition on all nodes, but their kernels go on forwarding.
  return withoutNodes(allowed, withoutNetwork)
}

function findCordoned(input: EligibilityInput, eligible: CandidatesByName): string[] | undefined {
  if (!input.releaseCordoned) return undefined
  const cordoned = indexNodes(input.nodes).cordoned.intersection(eligible)
  return cordoned.size > 0 && cordoned.size < eligible.size ? [...cordoned].sort() : undefined
}

/** Returns the candidates that no cordon releases from the address. */
export const withoutCordoned = ({
  nodes,
  cordoned = [],
}: Pick<AddressCandidates, 'nodes' | 'cordoned'>) => ({
  includes: (node: string) => nodes.includes(node) && !cordoned.includes(node),
  find: (condition: (node: string) => boolean) =>
    nodes.find((node) => !cordoned.includes(node) && condition(node)),
})

/** With policy Local, a node needs an endpoint. */
function findByPolicy(
  { service, endpoints }: EligibilityInput,
  selected: CandidatesByName,
): CandidatesByName {
  if (service.externalTrafficPolicy === 'Cluster') return selected
  const nodes = endpoints.flatMap(({ serving, nodeName = '' }) => {
    return (serving && selected.get(nodeName)) || []
  })
  const local = new Map(nodes.map((node) => [node.name, node]))
  return local.size === selected.size ? selected : local
}

/** The address of a node stays on this node: its kernel always replies for it. */
function nodesForAddress(input: EligibilityInput, nodes: RankedNodes, ip: Ip): RankedNodes {
  const holder = indexNodes(input.nodes).byAddress.get(addressKey(ip))
  if (holder === undefined) return nodes
  return nodes.includes(holder) ? [holder] : []
}

const noCandidates = (
  reason: NoCandidateReason,
  homeCandidates: RankedNodes = [],
): ServiceCandidates => ({ candidates: [], reason, homeCandidates })

/** Returns the nodes that are not eligible, by name. `advertisements`: those that match the Service. */
export function ineligibleNodes(
  input: EligibilityInput,
  advertisements: readonly L2Advertisement[],
  nodes = input.nodes,
): Record<string, IneligibleReason> {
  const { withoutNetwork } = indexNodes(input.nodes)
  const allowed = findByPolicy(input, selectNodes(input, advertisements).nodes)
  const hasConnected = !withoutNetwork.isSupersetOf(allowed)
  const reasonOf = (node: Node): IneligibleReason | undefined => {
    const reason = notSelectedReason(node, input, advertisements)
    if (reason) return reason
    if (hasConnected && withoutNetwork.has(node.name)) return 'nodeNetworkUnavailable'
    return allowed.has(node.name) ? undefined : 'noLocalEndpoints'
  }
  const reasons = nodes.map((node) => [node.name, reasonOf(node)] as const)
  return Object.fromEntries(reasons.flatMap(([name, reason]) => (reason ? [[name, reason]] : [])))
}

/** Returns why one node is not eligible; undefined: it is. */
export function findIneligibleReason(
  input: EligibilityInput,
  node: Node,
): IneligibleReason | undefined {
  const advertisements = advertisementsOf(addressesOf(input.service, input.config))
  return ineligibleNodes(input, advertisements, [node])[node.name]
}

function ownInterfaces(
  input: EligibilityInput,
  advertisements: readonly L2Advertisement[],
): readonly string[] | 'all' {
  const self = indexNodes(input.nodes).byName.get(input.self)
  return self ? interfacesOn(self, advertisements) : []
}
