/** `where`: the node and interface of an address, since when and why, and the node that would take over. */
import type { Service } from '../core/config/model.ts'
import { formatList } from '../core/format-list.ts'
import { describeTakeover } from '../core/election/reports/ownership-text.ts'
import { rangeContains } from '../core/net/ip-range.ts'
import { formatIp, parseIp } from '../core/net/ip.ts'
import type { Ip } from '../core/net/ip.ts'
import { describeConflict } from '../core/reasons/address-conflicts.ts'
import { listProblems } from './explain/check-result.ts'
import { runChecks } from './explain/explain.ts'
import type { L2Status } from '../core/cluster-objects/objects.ts'
import { formatTime, parseTime } from '../core/rfc3339.ts'
import { addressesOf, describeAddress, findStatusOn } from './snapshot/addresses.ts'
import type { AssignedAddress } from './snapshot/addresses.ts'
import { findServices, canAnnounce } from './snapshot/services.ts'
import { SnapshotIndex } from './snapshot/snapshot-index.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { describeShares } from './snapshot/speaker-views.ts'
import type { ObservedConflict, Shares } from './snapshot/speaker-views.ts'
import { heading, paragraph, table } from './text/text.ts'
import type { Span, StyledText } from './text/text.ts'

export interface WhereReport {
  readonly query: string
  /** Empty if there is a `message`. */
  readonly addresses: readonly AddressLocation[]
  readonly message?: string
}

export interface AddressLocation extends AssignedAddress {
  /** Part of the clients that each node serves, 0 to 1; absent: `node` serves all. */
  readonly shares?: Shares
  /** Interfaces on which the node announces the address, as far as known. */
  readonly interfaces: readonly { readonly name: string; readonly mac?: string }[]
  readonly why?: string
  /** Only with `ownerUnknown`: the owner according to the last event. */
  readonly lastNode?: string
  /** Node that takes over if the owner fails. */
  readonly next?: string
  readonly takeover?: L2Status['takeover']
  /** Other hosts that use the address; absent if unknown. */
  readonly conflicts?: readonly ObservedConflict[]
  /** Data that could not be read, with the reason. */
  readonly unavailable: readonly string[]
  /** Remedy of the first problem. */
  readonly advice?: string
  /** The advice may be needless. */
  readonly remark?: true
}

/**
 * `query`: an address, `namespace/name` or a name. `namespace`: for a bare name; undefined: all namespaces.
 */
export function locate(snapshot: Snapshot, query: string, namespace?: string): WhereReport {
  const missing = snapshot.unavailable.services
  if (missing !== undefined) {
    return { query, addresses: [], message: `cannot read the Services: ${missing}` }
  }
  const index = new SnapshotIndex(snapshot)
  const ip = parseIp(query)
  const services = ip ? [] : findServices(snapshot, query, namespace)
  const addresses = (ip ? [ip] : addressesOf(services))
    .filter((it) => index.holders(formatIp(it)).length > 0)
    .map((it) => locateAddress(index, it))
  if (addresses.length > 0) return { query, addresses }
  const message = ip ? explainUnassigned(index, ip) : explainWithoutAddress(query, services)
  return { query, addresses, message }
}

function explainWithoutAddress(query: string, services: readonly Service[]): string {
  const [first, ...others] = services.map(({ key }) => key)
  if (first === undefined) return `there is no Service ${query}`
  if (others.length > 0)
    return `none of the Services ${[first, ...others].join(', ')} has an address`
  return `Service ${first} has no address; for the reason see kubectl bellwether explain ${first}`
}

/** Describes an address that no Service has. */
function explainUnassigned({ snapshot, allocator }: SnapshotIndex, ip: Ip): string {
  const text = formatIp(ip)
  const node = snapshot.nodes.find(({ addresses }) => addresses.some((ip) => formatIp(ip) === text))
  if (node) return `${text} is the address of node ${node.name}`
  const pool = [...snapshot.config.pools.values()].find(({ ranges }) =>
    ranges.some((range) => rangeContains(range, ip)),
  )
  const lost = snapshot.events.find(
    ({ reason, message }) =>
      reason === 'ClearAssignment' && message.split(/[^\da-f.:]/).includes(text),
  )
  const before = lost ? `. ${lost.service} had it until ${lost.lastSeenAt}: ${lost.message}` : ''
  if (!pool) return `no Service has ${text}, and it is in no IPAddressPool${before}`
  const retained = allocator.retained
    .list(pool.name)
    .find(({ ips }) => ips.some((it) => formatIp(it) === text))
  if (retained)
    return `no Service has ${text}; pool ${pool.name} retains it for ${retained.service}`
  return `no Service has ${text}, which is in pool ${pool.name}${before}`
}

function locateAddress(index: SnapshotIndex, ip: Ip): AddressLocation {
  const { snapshot, speakerViews } = index
  const address = describeAddress(index, ip)
  const { ip: text, node } = address
  const status = findStatusOn(index, text, node)
  const since = parseTime(address.since)
  const service = index.holders(text).find((it) => canAnnounce(snapshot, it))
  const reported = speakerViews.reportOf(text, node)
  const next =
    reported?.next ??
    (service && node !== undefined ? index.elections.nextOwner(service.key, text, node) : undefined)
  const shares = node === undefined ? undefined : speakerViews.shares(text, node)
  const why = status?.why ?? reported?.why
  const conflicts = speakerViews.conflicts(text)
  const conflictsKnown =
    conflicts.length > 0 ||
    (node !== undefined && speakerViews.available.get(node)?.packet !== undefined)
  const problems = service ? listProblems(runChecks(index, service, { onlyProblems: true })) : []
  const problem = problems.find(({ remark }) => !remark) ?? problems[0]
  const event =
    service &&
    index
      .lastEvents(service)
      .find(({ reason }) => reason === 'nodeAssigned' || reason === 'notAnnounced')
  const lastNode = address.ownerUnknown && event?.takeover?.node
  return {
    ...address,
    ...(lastNode && { lastNode }),
    ...(since !== undefined && { since: formatTime(since) }),
    ...(shares && { shares }),
    interfaces: status ? announcingInterfaces(index, status) : [],
    ...(why !== undefined && { why }),
    ...(next !== undefined && { next }),
    ...(status?.takeover && { takeover: status.takeover }),
    ...(conflictsKnown && { conflicts }),
    unavailable: listUnavailable(index, node),
    ...(problem && { advice: problem.fix.remedy }),
    ...(problem?.remark && { remark: true }),
  }
}

function announcingInterfaces(
  { speakerViews }: SnapshotIndex,
  { node, interfaces }: L2Status,
): AddressLocation['interfaces'] {
  const usable = speakerViews.available.get(node)?.interfaces
  if (!usable) return interfaces.map((name) => ({ name }))
  return usable.filter(({ name }) => interfaces.length === 0 || interfaces.includes(name))
}

function listUnavailable({ snapshot, speakerViews }: SnapshotIndex, node?: string): string[] {
  const { l2Statuses, pods, nodes } = snapshot.unavailable
  const viewMissing = node !== undefined && !speakerViews.available.has(node)
  return [
    ...(l2Statuses === undefined ? [] : [`ServiceL2Statuses: ${l2Statuses}`]),
    ...(pods === undefined ? [] : [`speaker pods: ${pods}`]),
    ...(nodes === undefined ? [] : [`nodes: ${nodes}`]),
    ...(viewMissing ? [`view of the speaker: ${speakerViews.explainMissing(node)}`] : []),
  ]
}

export function formatWhere({ addresses, message }: WhereReport): StyledText {
  if (message !== undefined) return [paragraph({ style: 'warning', text: message })]
  return addresses.flatMap(formatLocation)
}

const UNANNOUNCED = { style: 'error', text: 'not announced by any node' } as const

function formatLocation(location: AddressLocation): StyledText {
  const { ip, services, pool, node, bgpNodes, since, age = '' } = location
  const { shares, why, next, takeover, advice } = location
  const interfaces = location.interfaces.map(({ name, mac }) =>
    mac === undefined ? name : `${name} (MAC ${mac})`,
  )
  const { ownerUnknown, lastNode } = location
  const missingNode = lastNode
    ? `${lastNode}, according to the last event`
    : ownerUnknown && 'unknown'
  const rows: readonly (readonly [string, Span | undefined])[] = [
    ['services', services.join(', ')],
    ['pool', pool],
    ['node', node ?? (bgpNodes ? undefined : (missingNode ?? UNANNOUNCED))],
    ['shares', node && shares && describeShares(shares, node)],
    ['BGP', bgpNodes && `from ${formatList(bgpNodes)}`],
    ['interfaces', node && (interfaces.join(', ') || 'all suitable interfaces')],
    ['since', since && `${since} (${age})`],
    ['why', why],
    ['takeover', takeover && describeTakeover(takeover)],
    ['next', node && (next ?? 'none: no other node is eligible')],
    ['conflicts', node === undefined && bgpNodes ? undefined : formatConflicts(location)],
    ...location.unavailable.map((text) => ['unavailable', { style: 'dim', text }] as const),
  ]
  return [
    heading(ip),
    table(
      ['', ''],
      rows.flatMap(([name, value]) =>
        value === undefined ? [] : [[{ style: 'dim', text: name }, value]],
      ),
    ),
    advice !== undefined && paragraph({ style: 'error', text: 'Fix: ' }, advice),
  ]
}

function formatConflicts({ conflicts }: AddressLocation): Span {
  if (!conflicts) return { style: 'dim', text: 'unknown' }
  if (conflicts.length === 0) return { style: 'ok', text: 'none' }
  return { style: 'error', text: conflicts.map(describeConflict).join('; ') }
}
