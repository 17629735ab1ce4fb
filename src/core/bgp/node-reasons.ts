/**
 * Finds out why each node does not announce a Service. Most nodes have the same reason for all Services with similar advertisements,
 * so those Services share one evaluation. With policy Local, only the nodes with an endpoint or a problem have their own.
 */
import type { Node } from '../config/model.ts'
import type { BgpAdvertisement } from '../config/parse/bgp-advertisement.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import { isServed } from '../config/serving-endpoints.ts'
import { addressesOf, groupByPool } from '../election/candidates/service-addresses.ts'
import { LruMap } from '../lru-map.ts'
import { memoize } from '../memoize.ts'
import { isRouteFor } from './advertised-routes.ts'
import { carries } from './carried-routes.ts'
import type { SessionOf } from './carried-routes.ts'
import { findOfPool, findRoutedPool, matchesNode, peersOfNode } from './selection.ts'
import { findServiceRoutes, hasProblem } from './service-routes.ts'
import type { NoRouteReason, ServiceRoutes, ServiceRoutesInput } from './service-routes.ts'
import { toPeerSettings } from './session-settings.ts'

/** `noPeer`: no BGPPeer selects the node. `noMatchingPeer`: none of its BGPPeers is configured for the routes. */
export type NodeReason = NoRouteReason | 'noPeer' | 'noMatchingPeer' | 'noSession'

export interface UnannouncedInput extends Omit<
  ServiceRoutesInput,
  'advertisements' | 'newNodes' | 'self'
> {
  readonly allPeers: readonly BgpPeer[]
  /** Absent: only the configuration is judged. */
  readonly sessionOf?: SessionOf | undefined
  /** Valid as long as nodes, speakers, peers and sessions stay the same. Absent: the Service shares nothing. */
  readonly shared?: SharedEvaluations
}

export type SharedEvaluations = Map<string, Evaluation>

/** Each has an entry for each node, and most clusters need only a few. */
export const shareEvaluations = (): SharedEvaluations => new LruMap(64)

/** Stands for the error of a session whose first attempt still runs. */
export const NO_ERROR_YET = 'not established yet'

/** A session that should carry a route, but does not. */
export interface FailingSession {
  readonly node: string
  readonly peer: string
  readonly error: string
}

/** Of the nodes with a speaker, in their order. */
export interface Reasons {
  readonly nodesByReason: ReadonlyMap<NodeReason, readonly string[]>
  /** The causes of the reason `noSession`. */
  readonly sessions: readonly FailingSession[]
}

/** Undefined: the node announces an address of the Service. */
type Obstacle = NodeReason | FailingSession[] | undefined
type Obstacles = ReadonlyMap<string, Obstacle>
type NamedNode = Pick<Node, 'name' | 'labels'>

const toReason = (obstacle: Obstacle) => (Array.isArray(obstacle) ? 'noSession' : obstacle)

/** Returns undefined if the node announces an address of the Service. */
export const findNodeReason = (input: UnannouncedInput, node: NamedNode): NodeReason | undefined =>
  toReason(findObstacle(input, node))

export const findRoutesOfNode = (input: UnannouncedInput, node: NamedNode): ServiceRoutes =>
  findServiceRoutes({ ...input, advertisements: input.allAdvertisements, self: node.name }, (it) =>
    matchesNode(it, node.labels),
  )

const settingsOf = memoize(toPeerSettings)

function findObstacle(input: UnannouncedInput, node: NamedNode): Obstacle {
  const peers = peersOfNode(input.allPeers, node.labels).flatMap((it) => settingsOf(it) ?? [])
  if (peers.length === 0) return 'noPeer'
  const { routes, reason } = findRoutesOfNode(input, node)
  if (reason) return reason
  const failing: FailingSession[] = []
  for (const peer of peers) {
    const wanted = routes.filter((route) => isRouteFor(route, peer))
    if (wanted.length === 0) continue
    const session = input.sessionOf?.(node.name, peer.name)
    if (wanted.some(({ route }) => carries(session, route.prefix.family))) return undefined
    failing.push({ node: node.name, peer: peer.name, error: session?.error ?? NO_ERROR_YET })
  }
  return failing.length > 0 ? failing : 'noMatchingPeer'
}

/** Returns `findNodeReason` for the nodes of the input, by name. */
export function findNodeReasons(input: UnannouncedInput): (node: string) => NodeReason | undefined {
  const { common, own } = evaluate(input)
  return (node) => toReason((own.has(node) ? own : common.obstacles).get(node))
}

/** Returns the nodes with a speaker by their reason; undefined if one of them announces the Service. */
export function groupByReason(input: UnannouncedInput): Reasons | undefined {
  const announces = (node: Node) => hasSpeaker(input, node.name) && !findObstacle(input, node)
  // The usual case needs no other node.
  const first = input.nodes.get(input.endpoints.find((it) => it.serving)?.nodeName ?? '')
  if (first && announces(first)) return undefined
  const { common, own } = evaluate(input)
  if (own.size === 0) return common.reasons
  const reasons = group(input, own)
  if (!reasons) return undefined
  const byPosition = compareByPosition(input.nodes)
  const lists = new Map(reasons.nodesByReason)
  for (const [reason, all] of common.reasons?.nodesByReason ?? []) {
    const [others, added] = [all.filter((name) => !own.has(name)), lists.get(reason)]
    if (others.length === 0) continue
    lists.set(reason, added ? [...others, ...added].sort(byPosition) : others)
  }
  const sorted = [...lists].sort(([, [a = '']], [, [b = '']]) => byPosition(a, b))
  return { nodesByReason: new Map(sorted), sessions: reasons.sessions }
}

const hasSpeaker = ({ speakers }: UnannouncedInput, node: string) => speakers?.has(node) !== false

/** Compares names of nodes by their order in the map. */
export const compareByPosition = memoize((nodes: UnannouncedInput['nodes']) => {
  const positions = new Map([...nodes.keys()].map((name, position) => [name, position]))
  return (a: string, b: string) => (positions.get(a) ?? 0) - (positions.get(b) ?? 0)
})

function group(input: UnannouncedInput, obstacles: Obstacles): Reasons | undefined {
  const nodesByReason = new Map<NodeReason, string[]>()
  const sessions: FailingSession[] = []
  for (const [node, obstacle] of obstacles) {
    if (!hasSpeaker(input, node)) continue
    const reason = toReason(obstacle)
    if (reason === undefined) return undefined
    if (Array.isArray(obstacle)) sessions.push(...obstacle)
    if (!nodesByReason.get(reason)?.push(node)) nodesByReason.set(reason, [node])
  }
  return { nodesByReason, sessions }
}

/** Of all nodes. With policy Local, for a Service without endpoints. */
interface Evaluation {
  readonly obstacles: Obstacles
  readonly reasons: Reasons | undefined
  readonly nodesWithProblem: readonly string[]
}

function evaluate(input: UnannouncedInput): { common: Evaluation; own: Obstacles } {
  const { service, endpoints, nodes, shared } = input
  const evaluateEach = (it: UnannouncedInput, list: readonly Node[]) =>
    new Map(list.map((node) => [node.name, findObstacle(it, node)]))
  const isLocal = service.externalTrafficPolicy === 'Local'
  const commonInput = isLocal ? { ...input, endpoints: [] } : input
  const key = describeInput(commonInput)
  let common = shared?.get(key)
  if (!common) {
    const all = [...nodes.values()]
    const obstacles = evaluateEach(commonInput, all)
    const nodesWithProblem = all.filter(hasProblem).map(({ name }) => name)
    common = { obstacles, reasons: group(input, obstacles), nodesWithProblem }
    shared?.set(key, common)
  }
  if (!isLocal) return { common, own: new Map() }
  const names = new Set([...endpoints.map((it) => it.nodeName ?? ''), ...common.nodesWithProblem])
  const list = [...names].sort(compareByPosition(nodes)).flatMap((name) => nodes.get(name) ?? [])
  return { common, own: evaluateEach(input, list) }
}

/** Returns all that the obstacles depend on, beside nodes, speakers, peers and sessions. Names of pools and tenants do not matter. */
function describeInput(input: UnannouncedInput): string {
  const { service, endpoints, config, allAdvertisements } = input
  const pools = groupByPool(addressesOf(service, config)).map((group) => {
    const pool = findRoutedPool(service, group, allAdvertisements)
    if (!pool) return 'none'
    const { all, ofService } = findOfPool(allAdvertisements, pool.name)
    const own = ofService(service.labels).map(
      (it) => describeRules(it) + it.unaggregatedPools.includes(pool.name),
    )
    const families = group.addresses.map(({ ip }) => [ip.family, isServed(endpoints, ip.family)])
    return [families, describeNodes(all), own].join(' ')
  })
  const isServing = endpoints.some(({ serving }) => serving)
  return [service.type, service.externalTrafficPolicy, isServing, ...pools].join('\n')
}

const describeRules = memoize(({ spec }: BgpAdvertisement) =>
  JSON.stringify([
    spec.nodeSelectors,
    spec.peers,
    // These decide about conflicts.
    Boolean(spec.serviceSelectors?.length),
    spec.localPref,
    spec.asPathPrepend,
    spec.aggregationLength,
    spec.aggregationLengthV6,
  ]),
)

const describeNodes = memoize((advertisements: readonly BgpAdvertisement[]) =>
  [...new Set(advertisements.map(({ spec }) => JSON.stringify(spec.nodeSelectors ?? [])))].join(),
)
