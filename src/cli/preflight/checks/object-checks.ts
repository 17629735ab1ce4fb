/** Runs the parser and the allocator on the objects of a cluster with MetalLB: do addresses and BGP sessions stay? */
import { findReachedLimit } from '../../../core/admission/object-limits.ts'
import { parseNodeBgp, selectsNode } from '../../../core/bgp/node-config.ts'
import { formatProblem } from '../../../core/config/config-problem.ts'
import { parseConfig } from '../../../core/config/parse/config.ts'
import type { ConfigObjects } from '../../../core/config/parse/config.ts'
import { nameOf } from '../../../core/config/parse/object.ts'
import { countOf, formatList } from '../../../core/format-list.ts'
import { checkAddresses } from '../../../core/ipam/decision/address-checks.ts'
import { formatIp } from '../../../core/net/ip.ts'
import { asRemark, error, ok, unknown, warning } from '../../../report/findings.ts'
import type { Findings } from '../../../report/findings.ts'
import { rebuildAllocator, simulateAllAllocations } from '../../../report/snapshot/allocator.ts'
import { isManaged } from '../../../report/snapshot/services.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'

export function checkObjects(snapshot: Snapshot, objects: ConfigObjects): Findings {
  const parsed = parseConfig({ ...objects, nodes: snapshot.nodes.map(({ labels }) => labels) })
  const problems = parsed.ok ? parsed.conflicts : parsed.problems
  const findings = [
    ...problems.map((it) => error(formatProblem(it), `correct ${it.object}`)),
    ...snapshot.annotationProblems.map((it) => warning(formatProblem(it), `correct ${it.object}`)),
  ]
  const valid = findings.length > 0 ? findings : [ok('all objects of metallb.io are valid')]
  return [...valid, ...checkObjectLimits(objects)]
}

function checkObjectLimits(objects: ConfigObjects) {
  return Object.entries({
    IPAddressPool: objects.pools,
    L2Advertisement: objects.l2Advertisements,
    BGPAdvertisement: objects.bgpAdvertisements,
    BGPPeer: objects.bgpPeers,
  }).flatMap(([kind, list = []]) => {
    const limit = findReachedLimit(kind, list.length)
    if (!limit) return []
    return warning(`${limit.text}: they stay in use, but you could not create more`, limit.remedy)
  })
}

export interface ServiceForecast {
  readonly service: string
  readonly addresses: readonly string[]
  readonly after: readonly string[]
  readonly keeps: boolean
  /** Why it loses an address. */
  readonly reason?: string
}

export function forecastServices(snapshot: Snapshot): ServiceForecast[] {
  const allocator = rebuildAllocator(snapshot)
  const results = simulateAllAllocations(rebuildAllocator(snapshot), snapshot)
  return snapshot.services
    .filter((service) => isManaged(snapshot, service))
    .map((service) => {
      const addresses = service.ips.map(formatIp)
      const after = results.get(service.key)?.ips ?? addresses
      const keeps = addresses.every((ip) => after.includes(ip))
      const forecast = { service: service.key, addresses, after, keeps }
      if (keeps) return forecast
      const reasons = checkAddresses(allocator.ledger, service, service.ips).flatMap(
        (it) => it.problem?.reason ?? [],
      )
      return { ...forecast, reason: reasons.join('; ') || 'it requests another pool or address' }
    })
}

export function checkServices(forecasts: readonly ServiceForecast[]): Findings {
  const served = forecasts.filter(({ addresses }) => addresses.length > 0)
  const kept = served.filter(({ keeps }) => keeps)
  return [
    ok(`unchanged for ${kept.length} of ${countOf(served.length, 'Service')}`),
    ...forecasts.flatMap(({ service, addresses, after, keeps, reason }) => {
      const result = after.join(', ') || 'none'
      if (!keeps) {
        const text = `${service} has ${addresses.join(', ')}, and would get ${result}: ${reason}`
        return error(text, 'change the Service or its pool before the switch')
      }
      if (after.length === addresses.length) return []
      return warning(
        `${service} would get a new address: ${result}`,
        'check that clients may reach it',
      )
    }),
  ]
}

/** Names the Services that only one node can announce. */
export function checkLocalServices(snapshot: Snapshot): Findings {
  const { services, endpoints, unavailable } = snapshot
  const local = services.filter(
    (it) => isManaged(snapshot, it) && it.ips.length > 0 && it.externalTrafficPolicy === 'Local',
  )
  if (local.length === 0) return undefined
  if (unavailable.endpointSlices !== undefined) return unknown(unavailable.endpointSlices)
  const single = local.flatMap(({ key }) => {
    const [node, other] = new Set(
      endpoints.get(key)?.flatMap((it) => (it.ready && it.nodeName) || []),
    )
    return node && !other ? `${key} on ${node}` : []
  })
  if (single.length === 0) return undefined
  return warning(
    `a Service with pods on only one node is not announced while the speaker of that node is replaced: ${single.join(', ')}`,
    'run a pod on a second node, or switch at a quiet time',
  )
}

export interface NodeForecast {
  readonly node: string
  /** Names of the BGPPeers that its speaker would connect to. */
  readonly peers: readonly string[]
  /** Those that select the node, but that it would refuse. */
  readonly lostPeers: readonly string[]
}

export function forecastSessions(
  { nodes, speakers, config }: Snapshot,
  objects: ConfigObjects,
): NodeForecast[] {
  const pools = [...config.pools.values()]
  return nodes
    .filter(({ name }) => speakers.size === 0 || speakers.has(name))
    .flatMap(({ name, labels }) => {
      const selected = (objects.bgpPeers ?? []).filter((it) => selectsNode(it, labels))
      if (selected.length === 0) return []
      const peers = parseNodeBgp(objects, pools, labels).config.peers.map((it) => it.name)
      const lostPeers = selected
        .flatMap((it) => nameOf(it) ?? [])
        .filter((it) => !peers.includes(it))
      return { node: name, peers, lostPeers }
    })
}

/** `keepsConnections`: all nodes have their forwarding rules before the first session restarts. */
export function checkSessions(
  { bgp }: Snapshot,
  forecasts: readonly NodeForecast[],
  keepsConnections: boolean,
): Findings {
  if (forecasts.length === 0) return undefined
  const groupNodes = (field: 'peers' | 'lostPeers') =>
    Map.groupBy(
      forecasts.flatMap((it) => it[field].map((peer) => ({ peer, node: it.node }))),
      ({ peer }) => peer,
    )
  const served = groupNodes('peers')
  const kept = forecasts.filter(({ lostPeers }) => lostPeers.length === 0)
  const hasSecrets = bgp.peers.some(({ spec }) => spec.passwordSecret?.name)
  return [
    ok(
      `the same peers on ${kept.length} of ${countOf(forecasts.length, 'node')}${hasSecrets ? '. Not checked: the Secrets with passwords' : ''}`,
    ),
    ...(keepsConnections
      ? []
      : [
          asRemark(
            warning(
              'expect most open connections to break: each session restarts with its speaker, and the router then sends them to nodes that do not know them',
              'run the steps at a quiet time',
            ),
          ),
        ]),
    ...[...groupNodes('lostPeers')].map(([peer, its]) =>
      error(
        `no session with ${peer} on ${formatList(its.map(({ node }) => node))}`,
        `correct BGPPeer/${peer}`,
      ),
    ),
    ...bgp.peers
      .filter(({ name, spec }) => spec.sourceAddress && (served.get(name)?.length ?? 0) > 1)
      .map(({ name, spec }) =>
        warning(
          `${name} works only on the node with ${spec.sourceAddress}; the others will report a failed session`,
          `add spec.nodeSelectors to BGPPeer/${name}`,
        ),
      ),
  ]
}
