/** Checks which nodes announce a Service by BGP, and whether their sessions are established. */
import { isBfdPortTaken } from '../../core/bgp/session-errors.ts'
import { isAdvertised } from '../../core/bgp/service-routes.ts'
import { adviseFamily } from '../../core/bgp/unannounced-service.ts'
import type { UnannouncedAddress } from '../../core/bgp/unannounced-service.ts'
import type { Service } from '../../core/config/model.ts'
import { formatList } from '../../core/format-list.ts'
import { memoize } from '../../core/memoize.ts'
import { formatIp } from '../../core/net/ip.ts'
import { NOT_ANNOUNCED } from '../../core/reasons/not-announced.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { error, ok, unknown, warning } from '../findings.ts'
import type { Checks, Finding, Fix } from '../findings.ts'
import {
  findAnnouncements,
  findOwnRoutes,
  findUnannounced,
  sortNodes,
  statusesOf,
} from '../snapshot/bgp-announcements.ts'
import type { NodeAnnouncement, NotAnnouncedReason } from '../snapshot/bgp-announcements.ts'
import {
  countSessions,
  NODE_FROZEN,
  isOnFailedNode,
  isUnreported,
  listFailing,
} from '../snapshot/bgp-sessions.ts'
import type { ExpectedSession } from '../snapshot/bgp-sessions.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { checkBgpConnections } from './bgp-connections-check.ts'
import { includeNode, repairNode, resumeNode, speakerLog } from './node-fixes.ts'

/**
 * Returns undefined if no BGPAdvertisement selects the Service, or if there is no BGPPeer. `onlyProblems`: leaves out the details, which
 * list all nodes, and the check that cannot fail.
 */
export function checkBgp(
  index: SnapshotIndex,
  service: Service,
  onlyProblems = false,
): Checks | undefined {
  const { snapshot } = index
  const { bgp, unavailable } = snapshot
  if (bgp.peers.length === 0) return undefined
  const addresses = index.addressesOf(service)
  if (!addresses.some((it) => isAdvertised(service, it, bgp.advertisements))) return undefined
  const missing = unavailable.bgpStatuses ?? unavailable.nodes
  if (missing !== undefined) return { 'BGP routes': unknown(missing) }
  const reporting = statusesOf(snapshot, service).map(({ node }) => node)
  const announcing = findAnnouncements(index, service, sortNodes(snapshot, reporting)).filter(
    ({ peers }) => peers.length > 0,
  )
  return {
    'BGP routes': checkRoutes(index, service, announcing, onlyProblems),
    'BGP sessions': announcing.length > 0 ? checkSessions(index, announcing) : undefined,
    connections: onlyProblems
      ? undefined
      : checkBgpConnections(index, service, index.bgpNodes(service)),
  }
}

function checkRoutes(
  index: SnapshotIndex,
  service: Service,
  announcing: readonly NodeAnnouncement[],
  onlyProblems: boolean,
): Finding {
  const address = findUnannounced(index, service).find(
    ({ peerWithoutFamily }) => announcing.length > 0 || peerWithoutFamily !== undefined,
  )
  if (address) return reportAddress(index, service, address, onlyProblems)
  const details = onlyProblems ? [] : listReasons(findAnnouncements(index, service))
  const carrying = announcing.filter(({ reason }) => reason === undefined)
  if (carrying.length > 0) {
    const peers = new Set(carrying.flatMap((it) => it.peers))
    const nodes = formatList(carrying.map(({ node }) => node))
    const own = (onlyProblems ? [] : findOwnRoutes(index.snapshot, service)).map(
      (route) =>
        `the router must accept ${route}: nodes without an endpoint announce its prefix, too`,
    )
    return ok(`from ${nodes} to ${formatList([...peers].sort())}`, [...own, ...details])
  }
  const failing = findFirst(listFailing(sessionsOf(index, announcing)))
  if (failing) return error('no session carries the routes', fixSession(failing), details)
  const announcements = findAnnouncements(index, service)
  const mayAnnounce = announcements.some(({ reason }) => reason === 'notReported')
  const unreported = indexSessions(index).unreported?.error
  if (mayAnnounce && unreported) return unknown(unreported)
  const addresses = index.addressesOf(service)
  const hasLayer2 = addresses.every(({ advertisements }) => advertisements.length > 0)
  if (hasLayer2 && announcements.some(({ reason }) => reason === 'noMatchingPeer')) {
    const { remedy } = NOT_ANNOUNCED.noMatchingPeer
    return warning('only layer 2 announces the Service', { ...SELECT_NODES, remedy }, details)
  }
  const fix = findFix(index, service, announcements)
  return error('no node announces the Service', fix, details)
}

const listReasons = (announcements: readonly NodeAnnouncement[]): string[] =>
  announcements.flatMap(({ node, reason }) =>
    reason ? `${node}: ${reason}: ${NOT_ANNOUNCED[reason].text}` : [],
  )

function reportAddress(
  index: SnapshotIndex,
  service: Service,
  { ip, nodesByReason, sessions, peerWithoutFamily: peer }: UnannouncedAddress,
  onlyProblems: boolean,
): Finding {
  const text = `no node announces ${formatIp(ip)}`
  if (peer !== undefined) {
    const fix = { object: `BGPPeer/${peer}`, remedy: adviseFamily(ip, peer) }
    return error(`${text}: no session carries IPv${ip.family}`, fix)
  }
  const announcements = [...nodesByReason].flatMap(([reason, nodes]) =>
    nodes.map((node) => ({ node, peers: [], reason })),
  )
  const failing = findFirst(sessions)
  const fix = failing ? fixSession(failing) : findFix(index, service, announcements)
  return error(text, fix, onlyProblems ? [] : listReasons(announcements))
}

const SELECT_NODES: Fix = {
  object: 'BGPAdvertisement',
  remedy:
    'correct nodeSelectors and peers of the BGPAdvertisements, and nodeSelectors of the BGPPeers: a node needs one of each',
}

/** Returns the change that solves the most specific reason. */
function findFix(
  index: SnapshotIndex,
  service: Service,
  all: readonly NodeAnnouncement[],
): Fix | Remedy {
  const { snapshot } = index
  // With policy Local, other nodes cannot announce anyway.
  const serving = (snapshot.endpoints.get(service.key) ?? []).filter((it) => it.serving)
  const nodes = new Set(serving.map(({ nodeName }) => nodeName))
  const isLocal = service.externalTrafficPolicy === 'Local' && nodes.size > 0
  const announcements = isLocal ? all.filter((it) => nodes.has(it.node)) : all
  const nodeWith = (...reasons: readonly NotAnnouncedReason[]) =>
    announcements.find(({ reason }) => reason && reasons.includes(reason))?.node
  if (nodeWith('noEndpoints', 'noLocalEndpoints')) {
    return `start pods of Service ${service.key}, and check that they are ready`
  }
  if (nodeWith('conflictingAdvertisements')) return NOT_ANNOUNCED.conflictingAdvertisements.remedy
  if (nodeWith('noMatchingPeer')) return SELECT_NODES
  const offline = nodeWith('nodeNetworkUnavailable')
  if (offline) return { object: `Node/${offline}`, remedy: `repair the network of node ${offline}` }
  const unable = nodeWith('nodeCannotServe')
  if (unable) {
    return { object: `Node/${unable}`, remedy: `see kubectl bellwether explain node/${unable}` }
  }
  const labeled = nodeWith('nodeLabeledExcludeBalancers')
  const excluded = labeled && snapshot.nodes.find(({ name }) => name === labeled)
  if (excluded) return includeNode(excluded)
  if (nodeWith('notOwner', 'noPeer')) return SELECT_NODES
  const log = speakerLog(index, announcements[0]?.node ?? '')
  const remedy: Remedy = `find the cause in the log of the speaker: ${log}`
  return { object: `DaemonSet/${snapshot.namespace}/speaker`, remedy }
}

const indexSessions = memoize(({ sessions }: SnapshotIndex) => ({
  byNode: Map.groupBy(sessions.entries(), ([, { node }]) => node),
  unreported: sessions.find(isUnreported),
}))

/** Returns them by peer and node. */
const sessionsOf = (index: SnapshotIndex, announcing: readonly NodeAnnouncement[]) =>
  announcing
    .flatMap(({ node, peers }) =>
      (indexSessions(index).byNode.get(node) ?? []).filter(([, { peer }]) => peers.includes(peer)),
    )
    .sort(([a], [b]) => a - b)
    .map(([, session]) => session)

type Failing = Pick<ExpectedSession, 'node' | 'peer' | 'error'>

/** Returns the session to repair first. A failed node has its own finding. */
const findFirst = (failing: readonly Failing[]): Failing | undefined =>
  failing.find((it) => !isOnFailedNode(it)) ?? failing[0]

function checkSessions(index: SnapshotIndex, announcing: readonly NodeAnnouncement[]): Finding {
  const missing = index.snapshot.unavailable.configurationStates
  if (missing !== undefined) return unknown(missing)
  const sessions = sessionsOf(index, announcing)
  const failing = listFailing(sessions)
  const first = findFirst(failing)
  const established = sessions.filter((it) => it.established).length
  const withError = failing.filter((it) => it.established).length
  const count = `${countSessions(sessions)}${withError > 0 ? `, ${withError} with an error` : ''}`
  if (!first) return (sessions.some(isUnreported) ? unknown : ok)(count)
  const details = failing.map(
    ({ node, peer, error = 'no error' }) => `${node} to ${peer}: ${error}`,
  )
  const report = established === 0 ? error : warning
  return report(count, fixSession(first), details)
}

export const FREE_BFD_PORT =
  'run the remaining steps if a switch from MetalLB is under way: they remove frr-k8s, which has the port of BFD. Otherwise stop the other program, or use no bfdProfile'

/** `session`: one that is failing. */
export function fixSession(session: Failing): Fix {
  const { peer, node, error = 'not established yet' } = session
  if (session.error === NODE_FROZEN) return resumeNode(node)
  if (isOnFailedNode(session)) return repairNode(node)
  const remedy = isBfdPortTaken(error)
    ? FREE_BFD_PORT
    : (`correct BGPPeer ${peer} or the configuration of the router` as const)
  return {
    object: `BGPPeer/${peer}`,
    remedy: `${remedy}; node ${node} reports: ${error}`,
  }
}
