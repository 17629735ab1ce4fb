/** `bgp`: sessions of all nodes, and which node announces which Service to which peer, or why not. */
import { compareText } from '../core/compare.ts'
import { formatList } from '../core/format-list.ts'
import { formatIp } from '../core/net/ip.ts'
import { parseTime } from '../core/rfc3339.ts'
import { formatAdvice } from '../core/reasons/advice.ts'
import { NOT_ANNOUNCED } from '../core/reasons/not-announced.ts'
import { findAnnouncements, findUnannounced } from './snapshot/bgp-announcements.ts'
import type { NodeAnnouncement } from './snapshot/bgp-announcements.ts'
import { isUnknown } from './snapshot/bgp-sessions.ts'
import type { ExpectedSession } from './snapshot/bgp-sessions.ts'
import { findServices, canAnnounce } from './snapshot/services.ts'
import { SnapshotIndex } from './snapshot/snapshot-index.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { findSwitch } from './snapshot/switch-progress.ts'
import { formatAge } from './text/age.ts'
import { paragraph, table } from './text/text.ts'
import type { Span, StyledText } from './text/text.ts'

export interface BgpReport {
  readonly sessions: readonly (ExpectedSession & { readonly age?: string })[]
  readonly services: readonly ServiceAnnouncement[]
  /** Why the report is empty or incomplete, or which addresses of announced Services have no route. */
  readonly message?: string
  /** Every session is established, and some node announces each selected Service. */
  readonly ok: boolean
}

export interface ServiceAnnouncement {
  /** `namespace/name`. */
  readonly service: string
  readonly addresses: readonly string[]
  /** One entry per node. */
  readonly nodes: readonly NodeAnnouncement[]
}

/** `query`: a Service, `namespace/name` or a name; '' for all Services with an address. */
export function reportBgp(snapshot: Snapshot, query: string, namespace?: string): BgpReport {
  const index = new SnapshotIndex(snapshot)
  const sessions = index.sessions.map((session) => {
    const since = parseTime(session.since)
    return {
      ...session,
      ...(since !== undefined && { age: formatAge(snapshot.takenAt - since) }),
    }
  })
  const selected = query === '' ? snapshot.services : findServices(snapshot, query, namespace)
  const services = selected
    .filter((service) => canAnnounce(snapshot, service) && service.ingress.length > 0)
    .map((service) => ({
      service: service.key,
      addresses: service.ingress,
      nodes: findAnnouncements(index, service),
    }))
    // Without a query: only Services that BGP concerns.
    .filter(({ nodes }) => query !== '' || nodes.some(isSelected))
    .sort((a, b) => compareText(a.service, b.service))
  const progress = findSwitch(snapshot)
  const message =
    findMessage(snapshot, query, services) ??
    (progress ? formatAdvice(progress) : describeUnannounced(index, services))
  return {
    sessions,
    services,
    ...(message !== undefined && { message }),
    ok:
      isUnused(snapshot, query) ||
      (message === undefined &&
        sessions.every(({ established }) => established) &&
        services.every(({ nodes }) => nodes.some(isAnnouncing))),
  }
}

/** A cluster without BGP has no problem with it. */
const isUnused = ({ bgp, unavailable }: Snapshot, query: string): boolean =>
  query === '' &&
  bgp.peers.length + bgp.advertisements.length === 0 &&
  unavailable.bgpPeers === undefined &&
  unavailable.bgpAdvertisements === undefined

const isAnnouncing = ({ reason }: NodeAnnouncement): boolean => reason === undefined

const isSelected = ({ reason }: NodeAnnouncement): boolean =>
  !['noPeer', 'notOwner', 'noMatchingAdvertisement', 'noPool'].includes(reason ?? '')

function findMessage(
  { bgp, unavailable }: Snapshot,
  query: string,
  services: readonly ServiceAnnouncement[],
): string | undefined {
  const missing = unavailable.bgpPeers ?? unavailable.bgpAdvertisements ?? unavailable.bgpStatuses
  if (missing !== undefined) return missing
  if (bgp.peers.length === 0) return 'there is no BGPPeer'
  if (query !== '' && services.length === 0) return `there is no Service ${query} with an address`
  return undefined
}

/** The table of the Services does not show that only one of two addresses is announced. */
function describeUnannounced(
  index: SnapshotIndex,
  services: readonly ServiceAnnouncement[],
): string | undefined {
  const keys = new Set(services.flatMap((it) => (it.nodes.some(isAnnouncing) ? it.service : [])))
  const addresses = index.services
    .filter(({ key }) => keys.has(key))
    .flatMap((service) => findUnannounced(index, service).map(({ ip }) => formatIp(ip)))
  if (addresses.length === 0) return undefined
  return `no node announces ${formatList(addresses)}: see kubectl bellwether explain ${addresses[0]}`
}

export function formatBgp({ sessions, services, message }: BgpReport): StyledText {
  const head = ['SERVICE', 'ADDRESSES', 'PEERS', 'ANNOUNCED BY', 'NOT ANNOUNCED BY']
  const reasons = services.flatMap(({ nodes }) => nodes.flatMap(({ reason }) => reason ?? []))
  const legend = [...new Set(reasons)].sort().map((reason) => [reason, NOT_ANNOUNCED[reason].text])
  return [
    sessions.length > 0 &&
      table(['PEER', 'NODE', 'SESSION', 'FOR', 'HOLD TIME', 'ERROR'], sessions.map(formatSession)),
    services.length > 0 && table(head, services.map(formatService)),
    legend.length > 0 && table(['REASON', 'MEANING'], legend),
    message === undefined
      ? services.length === 0 && paragraph('no BGPAdvertisement selects a Service with an address')
      : paragraph({ style: 'error', text: message }),
  ]
}

function formatSession(session: Session): Span[] {
  const {
    peer,
    node,
    established,
    age = '-',
    error = '',
    bfdUp,
    holdTimeSeconds,
    outdated,
  } = session
  const notes = [bfdUp && 'BFD up', outdated && 'edit waits'].filter(Boolean)
  const state: Span = established
    ? { style: outdated ? 'warning' : 'ok', text: ['established', ...notes].join(', ') }
    : { style: 'error', text: isUnknown(session) ? 'unknown' : 'down' }
  return [
    peer,
    node,
    state,
    age,
    holdTimeSeconds === undefined ? '-' : `${holdTimeSeconds}s`,
    error,
  ]
}

type Session = BgpReport['sessions'][number]

function formatService({ service, addresses, nodes }: ServiceAnnouncement): Span[] {
  const announcing = nodes.filter(isAnnouncing)
  const peers = [...new Set(nodes.flatMap((it) => it.peers))].sort()
  const byReason = Map.groupBy(nodes, ({ reason }) => reason)
  const others = [...byReason].flatMap(([reason, its]) =>
    reason ? `${formatList(namesOf(its))} (${reason})` : [],
  )
  return [
    service,
    addresses.join(', '),
    peers.join(', ') || '-',
    announcing.length > 0 ? formatList(namesOf(announcing)) : { style: 'error', text: 'none' },
    others.join(', '),
  ]
}

const namesOf = (nodes: readonly NodeAnnouncement[]): string[] => nodes.map(({ node }) => node)
