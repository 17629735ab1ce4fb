/**
 * Checks which nodes are eligible to announce a Service: endpoints, traffic policy, advertisements, node
 * labels.
 */
import { isAdvertised as isAdvertisedByBgp } from '../../core/bgp/service-routes.ts'
import type { NodeObject } from '../../core/cluster-objects/objects.ts'
import { isProxyIgnoring } from '../../core/config/endpoint-slice.ts'
import type { Endpoint, L2Advertisement, Service } from '../../core/config/model.ts'
import { advertisementsOfPool } from '../../core/config/pool-index.ts'
import { hasOnlyPlaceholders, isServed } from '../../core/config/serving-endpoints.ts'
import { explainTargetPorts } from '../../core/diagnosis/target-ports.ts'
import { findCandidates, ineligibleNodes } from '../../core/election/candidates/eligibility.ts'
import type { IneligibleReason } from '../../core/election/candidates/eligibility.ts'
import { formatList } from '../../core/format-list.ts'
import { sharingOf } from '../../core/ipam/ledger/sharing.ts'
import { memoize } from '../../core/memoize.ts'
import { formatIp } from '../../core/net/ip.ts'
import { NOT_ANNOUNCED, NO_BGP_PEER } from '../../core/reasons/not-announced.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { error, ok, unknown, warning } from '../findings.ts'
import type { Finding, Fix } from '../findings.ts'
import { toEligibilityInput } from '../snapshot/elections.ts'
import type { ServiceElection } from '../snapshot/elections.ts'
import { findServiceProxy } from '../snapshot/service-proxy.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { fixNode, includeNode, isDrained } from './node-fixes.ts'
import { describeHarm } from './node-texts.ts'

export function servingNodes({ endpoints }: Snapshot, { key }: Service): string[] {
  const serving = (endpoints.get(key) ?? []).filter((endpoint) => endpoint.serving)
  return [...new Set(serving.flatMap(({ nodeName }) => nodeName ?? []))].sort()
}

/** A dual-stack pod has one endpoint in each family. */
const countPods = (endpoints: readonly Endpoint[]): number =>
  Math.max(...[4, 6].map((family) => endpoints.filter((it) => it.family === family).length))

const isServedByKubeProxy = ({ snapshot, speakerViews }: SnapshotIndex, { labels }: Service) =>
  !isProxyIgnoring(labels) &&
  findServiceProxy(speakerViews.available.values(), snapshot.clues?.ciliumConfig) === 'kubeProxy'

export function checkEndpoints(index: SnapshotIndex, service: Service): Finding {
  const { snapshot } = index
  const missing = snapshot.unavailable.endpointSlices
  if (missing !== undefined) return unknown(missing)
  const { key, namespace, selector } = service
  const endpoints = snapshot.endpoints.get(key) ?? []
  const serving = endpoints.filter((endpoint) => endpoint.serving)
  const nodes = servingNodes(snapshot, service)
  const silent = endpoints
    .flatMap(({ ready, nodeName = '' }) =>
      ready && index.nodeStates.isSilent(nodeName) ? nodeName : [],
    )
    .sort()
  const worst = silent.find((it) => index.nodeStates.is(it, 'unreachable')) ?? silent[0]
  // With `Local`, the next owner uses only its own pods.
  if (worst !== undefined && service.externalTrafficPolicy === 'Cluster') {
    const { severity, text } = describeHarm(index, worst)
    return { status: severity, text, ...fixNode(index, worst) }
  }
  const unserved = service.ips.find((ip) => !isServed(endpoints, ip.family))
  if (serving.length > 0 && unserved) {
    const text = `none is ready for IPv${unserved.family}, so no node announces ${formatIp(unserved)}`
    const remedy: Remedy = `restart the pods of Service ${key} if they have no IPv${unserved.family} address, and check that their programs listen on it`
    return warning(text, remedy)
  }
  const rejected = service.ips.find((ip) => hasOnlyPlaceholders(endpoints, ip.family))
  if (rejected && isServedByKubeProxy(index, service)) {
    const text = `none is ready for IPv${rejected.family}, so kube-proxy refuses connections to ${formatIp(rejected)}`
    const remedy: Remedy = `add an EndpointSlice with addressType IPv${rejected.family} to Service ${key}, or remove this family from its spec.ipFamilies`
    return warning(text, remedy)
  }
  const [refused, ...alsoRefused] = index.refusedPorts(service)
  if (serving.length > 0 && refused) {
    const { ip, port, owner } = refused
    const family = familyOf(ip)
    const isSame = (other: string) => familyOf(other) === family
    const isOfFamily = !service.ingress.every(isSame) && alsoRefused.every((it) => isSame(it.ip))
    const text = `the pods refuse connections to port ${port} of the Service${isOfFamily ? ` over ${family}` : ''}`
    const remedy: Remedy = isOfFamily
      ? `let the program in the pods of Service ${key} listen on ${family} at the targetPort`
      : `correct spec.ports[].targetPort of Service ${key}, or start the program that should listen there`
    // With IPVS, the node has the address, so it refuses a port without a rule just as a pod does.
    if (index.speakerViews.available.get(owner)?.kubeProxy !== 'ipvs') return error(text, remedy)
    return error(
      `${text}, or IPVS on ${owner} has no rule for it`,
      `run ipvsadm -Ln on ${owner}. If port ${port} of ${ip} is missing, restart kube-proxy there; otherwise ${remedy}`,
    )
  }
  const ports = explainTargetPorts(service, endpoints)
  if (ports && serving.length > 0) return warning(ports.text, ports.remedy)
  if (ports && endpoints.every((it) => it.lacksPorts)) return error(ports.text, ports.remedy)
  if (serving.length > 0) {
    const place = nodes.length > 0 ? `, on ${formatList(nodes)}` : ''
    return ok(`${countPods(serving)} of ${countPods(endpoints)} ready or serving${place}`)
  }
  const labels = Object.entries(selector).map(([label, value]) => `${label}=${value}`)
  if (endpoints.length > 0) {
    const text = `${NOT_ANNOUNCED.noEndpoints.text}: 0 of ${countPods(endpoints)}`
    const remedy: Remedy =
      labels.length > 0
        ? `find out why the pods of Service ${key} are not ready: kubectl -n ${namespace} get pods -l ${labels.join(',')}`
        : `set conditions.ready in the EndpointSlices of Service ${key}, which has no spec.selector`
    return error(text, remedy)
  }
  const remedy: Remedy =
    labels.length > 0
      ? `start pods with the labels ${labels.join(', ')} in namespace ${namespace}, or correct spec.selector of Service ${key}`
      : `set spec.selector of Service ${key}, or create EndpointSlices for it`
  return error(`${NOT_ANNOUNCED.noEndpoints.text}: there is none`, remedy)
}

export function checkTrafficPolicy({ snapshot }: SnapshotIndex, service: Service): Finding {
  if (service.externalTrafficPolicy === 'Cluster') {
    return ok('Cluster: also nodes without an endpoint are eligible')
  }
  const nodes = formatList(servingNodes(snapshot, service)) || 'none'
  return ok(`Local: only nodes with an endpoint are eligible: ${nodes}`)
}

export function checkAdvertisement(
  { snapshot }: SnapshotIndex,
  service: Service,
  { addresses, pools, advertisements }: ServiceElection,
  onlyProblems: boolean,
): Finding {
  const { bgp, config, unavailable } = snapshot
  if (unavailable.l2Advertisements !== undefined) return unknown(unavailable.l2Advertisements)
  const withoutLayer2 = addresses.find((it) => it.advertisements.length === 0)
  const pool = withoutLayer2?.pool ?? pools[0]
  const used = new Set(advertisements)
  const others = onlyProblems ? [] : config.l2Advertisements.filter((ad) => !used.has(ad))
  const details = others.map((ad) => `${ad.name}: ${explainMismatch(ad, pool.name)}`)
  const text = `${NOT_ANNOUNCED.noMatchingAdvertisement.text}: pool ${pool.name}`
  const creation: Fix = {
    object: `IPAddressPool/${pool.name}`,
    remedy: `create an L2Advertisement with spec.ipAddressPools: [${pool.name}]`,
  }
  if (advertisements.length === 0) {
    // Otherwise, the BGP checks replace this one.
    if (addresses.some((it) => isAdvertisedByBgp(service, it, bgp.advertisements))) {
      return error(NO_BGP_PEER, { object: 'BGPPeer', remedy: 'create a BGPPeer' })
    }
    if (bgp.peers.length + bgp.advertisements.length > 0 && config.l2Advertisements.length === 0) {
      const remedy: Remedy = `create a BGPAdvertisement with spec.ipAddressPools: [${pool.name}]`
      return error(text, { object: 'BGPAdvertisement', remedy })
    }
    const [ofPool] = advertisementsOfPool(config.l2Advertisements, pool.name)
    if (!ofPool) return error(text, creation, details)
    const object = `L2Advertisement/${ofPool.name}`
    const remedy: Remedy = `give Service ${service.key} the labels that L2Advertisement ${ofPool.name} selects, or change its spec.serviceSelectors`
    return error(text, { object, remedy }, details)
  }
  const selective = advertisements.find((ad) => ad.serviceSelectors.length > 0)
  if (selective && sharingOf(service).key !== '') {
    const object = `L2Advertisement/${selective.name}`
    const text = `${selective.name}: ${NOT_ANNOUNCED.sharedIPWithServiceSelector.text}`
    const remedy: Remedy = `remove metallb.io/allow-shared-ip from Service ${service.key}, or spec.serviceSelectors from L2Advertisement ${selective.name}`
    return error(text, { object, remedy })
  }
  if (withoutLayer2 && !isAdvertisedByBgp(service, withoutLayer2, bgp.advertisements)) {
    return warning(text, creation, details)
  }
  return ok(formatList(advertisements.map((ad) => ad.name)), details)
}

const explainMismatch = (ad: L2Advertisement, pool: string): string =>
  ad.pools.includes(pool)
    ? 'its serviceSelectors do not select the Service'
    : `does not include pool ${pool}`

export function checkCandidates(
  { snapshot, nodeStates }: SnapshotIndex,
  service: Service,
  election: ServiceElection,
  onlyProblems: boolean,
): Finding {
  const { nodes, unavailable } = snapshot
  const { advertisements, reason } = election
  if (unavailable.nodes !== undefined) return unknown(unavailable.nodes)
  const ineligible =
    (election.pools.length === 1 && election.ineligible) ||
    ineligibleNodes(toEligibilityInput(snapshot, service), advertisements)
  const fix =
    reason === 'noEligibleNode' && eligibilityFix(snapshot, service, advertisements, ineligible)
  if (fix && onlyProblems) return error(NOT_ANNOUNCED.noEligibleNode.text, fix)
  const isDead = ({ name }: NodeObject) => nodeStates.is(name, 'frozen', 'unreachable', 'notReady')
  // Speakers count a dead node among their candidates, as in `first of 3 candidates`.
  const eligible = nodes.filter(({ name }) => ineligible[name] === undefined)
  const deadCount = eligible.filter(isDead).length
  const down = deadCount > 0 ? `, ${deadCount} of them down` : ''
  const text = `${eligible.length} of ${nodes.length} nodes eligible${down}`
  const details = nodes.map((node) => {
    const reason = ineligible[node.name]
    if (reason) return `${node.name}: ${reason}: ${NOT_ANNOUNCED[reason].text}`
    const isLast = node.cordoned && snapshot.flags.releaseCordoned
    if (!isDead(node))
      return `${node.name}: ${isLast ? 'cordoned: eligible only if no other node is stable, or forwarding fails' : 'eligible'}`
    return `${node.name}: ${nodeStates.isSilent(node.name) ? 'does not answer' : 'not ready'}`
  })
  if (election.nodes.length > 0) return ok(text, details)
  if (!fix) {
    return ok(`none because of the error above; otherwise ${text}`, details)
  }
  return error(NOT_ANNOUNCED.noEligibleNode.text, fix, details)
}

const listDrained = memoize((nodes: Snapshot['nodes']) => nodes.filter(isDrained))

const listWithoutEndpoint = memoize((ineligible: Readonly<Record<string, IneligibleReason>>) =>
  Object.keys(ineligible)
    .filter((name) => ineligible[name] === 'noLocalEndpoints')
    .sort(),
)

/** Returns the smallest change that makes one node eligible. */
function eligibilityFix(
  snapshot: Snapshot,
  service: Service,
  advertisements: readonly L2Advertisement[],
  ineligible: Readonly<Record<string, IneligibleReason>>,
): Fix | Remedy {
  const input = { ...toEligibilityInput(snapshot, service), ignoreExcludeLabel: true }
  const [candidates] = findCandidates(input).candidates
  const isExcluded = ({ name }: NodeObject) => candidates?.nodes.includes(name)
  const drained = listDrained(snapshot.nodes).find(isExcluded)
  if (drained) return includeNode(drained)
  const withoutEndpoint = listWithoutEndpoint(ineligible)
  if (withoutEndpoint.length > 0) {
    return `run a pod of Service ${service.key} on an eligible node (${formatList(withoutEndpoint)}), or set its spec.externalTrafficPolicy to Cluster`
  }
  const excluded = candidates && snapshot.nodes.find(isExcluded)
  if (excluded) return includeNode(excluded)
  const name = advertisements[0]?.name ?? ''
  const remedy: Remedy = `change spec.nodeSelectors of L2Advertisement ${name} to select an eligible node`
  return { object: `L2Advertisement/${name}`, remedy }
}

const familyOf = (ip: string): string => (ip.includes(':') ? 'IPv6' : 'IPv4')
