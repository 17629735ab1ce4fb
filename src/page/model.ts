/** Pure functions that prepare the dashboard's report for display. */
import type { DashboardReport, Failover, ServiceRow } from '../report/dashboard/dashboard-report.ts'

/** Row of the table of Services. */
export interface Row extends ServiceRow {
  /** Lower-case text that the search matches. */
  readonly searchText: string
  readonly sortKey: string
}

const collator = new Intl.Collator('en', { numeric: true })
export const compare = (a: string, b: string): number => collator.compare(a, b)

/** A Service whose addresses are on several nodes has several rows. */
export const countServices = (rows: readonly Row[]): number =>
  new Set(rows.map(({ key }) => key)).size

/** Returns rows sorted by Service, those with errors and warnings first. */
export const toRows = ({ services }: DashboardReport): Row[] =>
  services.map(toRow).sort((a, b) => compareText(a.sortKey, b.sortKey))

function toRow(service: ServiceRow): Row {
  const { key, addresses, requested = [], pool = '', owner, bgp, severity } = service
  const place = `node:${owner?.node ?? bgp ?? 'none'} pool:${pool}`
  const ips = [...(addresses.length > 0 ? addresses : ['pending']), ...requested]
  const searchText = `${ips.join(' ')} ${key} ${place} ${listFeatures(service).join(' ')} `
  // Equal length of all numbers puts `web-2` before `web-10`.
  const name = key.replace(/[0-9]+/g, (digits) => digits.padStart(5, '0'))
  const rank = severity === 'error' ? 0 : severity === 'warning' ? 1 : 2
  return { ...service, searchText: searchText.toLowerCase(), sortKey: `${rank} ${name}` }
}

export const listFeatures = ({ allNodes, egress, addressCount }: ServiceRow): string[] => [
  ...(allNodes ? ['all-nodes'] : []),
  ...(egress ? ['egress'] : []),
  ...(addressCount === undefined ? [] : [`${addressCount} addresses`]),
]

/** Faster than `compare`, which matters for thousands of rows. */
const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** Returns `10.0.0.1, fd00::1`, or `pending, requests 10.0.0.1`. */
export const formatAddresses = ({ addresses, requested }: ServiceRow): string =>
  `${addresses.join(', ') || 'pending'}${requested ? `, requests ${requested.join(', ')}` : ''}`

/** Returns the nodes that announce the Service. */
export const formatPlace = ({ owner, bgp }: ServiceRow): string =>
  [owner?.node, bgp].filter(Boolean).join(', ') || 'not announced'

export type Speaker = DashboardReport['speakers'][number]

/** The speakers notice the failure of a node about a minute before Kubernetes does. */
export const hasFailed = ({ state }: Speaker): boolean =>
  ['frozen', 'cutOff', 'unreachable', 'notReady', 'kubeletDown'].includes(state)

/** Failovers with one cause: the failure of a node, its drain, or its return. */
export interface Incident {
  /** The earliest failover. */
  readonly first: Failover
  readonly failovers: readonly Failover[]
}

/** Maximum time between two failovers of one incident. */
const INCIDENT_GAP_MS = 10_000

/** Returns the incidents, newest first. */
export function groupFailovers(all: readonly Failover[]): Incident[] {
  const incidents: { readonly first: Failover; readonly failovers: Failover[] }[] = []
  for (const failover of all.toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at))) {
    const incident = incidents.findLast(({ failovers }) => belongsTo(failovers, failover))
    if (incident) incident.failovers.push(failover)
    else incidents.push({ first: failover, failovers: [failover] })
  }
  return incidents.reverse()
}

function belongsTo(others: readonly Failover[], failover: Failover): boolean {
  const { service, addresses, from, to, at, cause } = failover
  const last = others.at(-1)
  if (!last || Date.parse(at) - Date.parse(last.at) > INCIDENT_GAP_MS) return false
  // The new owners can name different causes for one failure.
  if ((cause === 'handover') !== (last.cause === 'handover')) return false
  if (others.some((it) => it.service === service && it.addresses[0] === addresses[0])) return false
  const isReturn = cause === 'handover' && others.every((it) => it.to === to)
  return isReturn || others.every((it) => it.from === from)
}

export function formatDuration(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)} ms`
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`
  return `${Math.round(ms / 60_000)} min`
}

/** Text for screen readers: names up to three failovers, and counts more. */
export function describeFailovers(failovers: readonly Failover[]): string {
  if (failovers.length > 3) {
    const nodes = [...new Set(failovers.map(({ to }) => to))]
    const target = nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(', ')
    return `${failovers.length} Services moved to ${target}`
  }
  return failovers
    .map(({ service, addresses, from, to }) => {
      const source = from === undefined ? '' : `from ${from} `
      return `${addresses.join(', ') || service} moved ${source}to ${to}`
    })
    .join('. ')
}

/** Returns the age in its largest unit: `42 s ago`. The clock of the browser can be behind. */
export function formatAgo(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 60) return `${seconds} s ago`
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ago`
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)} h ago`
  return `${Math.floor(seconds / 86_400)} days ago`
}
