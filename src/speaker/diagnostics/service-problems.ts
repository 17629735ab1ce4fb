/**
 * Finds the addresses that clients do not reach, for the metrics. Each has one reporting speaker, so that the number of series does
 * not grow with the nodes: its owner, or without one the speaker that records the events of the Service.
 */
import { isServed } from '../../core/config/serving-endpoints.ts'
import type { ServiceAddress } from '../../core/election/candidates/service-addresses.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { ServiceProblem } from '../../core/reasons/service-problems.ts'
import type { Steps } from '../../core/steps.ts'
import type { BgpAnnouncer } from '../bgp/bgp-announcer.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'
import type { ReportedOwners } from '../kubernetes/reported-owners.ts'
import type { ServiceReporter } from '../kubernetes/service-reporter.ts'
import type { UnannouncedServices } from '../kubernetes/unannounced-services.ts'
import type { OwnerView } from '../messages/messages.ts'
import type { AddressMonitor } from './address-monitor.ts'

export interface ProblemSources {
  readonly node: string
  readonly table: Pick<
    CandidateTable,
    | 'keys'
    | 'find'
    | 'isOurs'
    | 'serviceOf'
    | 'addressesOf'
    | 'candidatesOf'
    | 'noCandidateReasonOf'
  >
  readonly owners: Pick<ReportedOwners, 'ofService'>
  readonly unannounced: Pick<UnannouncedServices, 'isReporter'>
  readonly serviceReporter: Pick<ServiceReporter, 'lacksInterface' | 'hasForeignHost'>
  readonly addressMonitor: Pick<AddressMonitor, 'withoutRules' | 'refusedPorts'>
  readonly bgp: { readonly announcer: Pick<BgpAnnouncer, 'isRouted' | 'explainUnannounced'> }
}

type Cause = Pick<ServiceProblem, 'reason' | 'member'>

const isAnnounced = (it: OwnerView | undefined) => it?.owner !== undefined && !it.unserved

export function* findServiceProblems(all: ProblemSources): Steps<ServiceProblem[]> {
  const problems: ServiceProblem[] = []
  // The monitor builds the list at each read.
  const { withoutRules, refusedPorts } = all.addressMonitor
  const sources = { ...all, addressMonitor: { withoutRules, refusedPorts } }
  for (const service of sources.table.keys()) {
    problems.push(...findOfService(sources, service))
    yield
  }
  return problems
}

function findOfService(sources: ProblemSources, service: string): ServiceProblem[] {
  const { node, table, unannounced } = sources
  const owners = sources.owners.ofService(service)
  const count = table.serviceOf(service)?.ips.length
  const isComplete = count !== 0 && owners.filter(isAnnounced).length === count
  const isReporter = !isComplete && unannounced.isReporter(service)
  // The usual case in a large cluster.
  if (!isReporter && !owners.some(({ owner }) => owner === node)) return []
  const found = table.find(service)
  if (!found || (count === 0 && !table.isOurs(found.service))) return []
  const { endpoints } = found
  // The controller reports the missing address, but does not know whether there are pods for it.
  if (count === 0)
    return endpoints.some((it) => it.serving) ? [] : [{ service, reason: 'noEndpoints' }]

  const findCause = (address: ServiceAddress, ip: string): Cause | undefined => {
    const elected = owners.find((it) => it.ip === ip)
    const isOwn = isAnnounced(elected) && elected?.owner === node
    if (isAnnounced(elected) ? !isOwn : !isReporter) return undefined
    if (isOwn && !sources.serviceReporter.lacksInterface(service)) return judgeOwn(sources, ip)
    if (!isServed(endpoints, address.ip.family)) return { reason: 'noEndpoints' }
    if (sources.bgp.announcer.isRouted(service, address.ip))
      return address.advertisements.length > 0 ? { reason: 'onlyBgp' } : undefined
    // No other node has the interface either, so the advertisement of the pool is the likely cause.
    return isOwn ? { reason: 'noInterface' } : explainUnannounced(sources, service, ip, elected)
  }
  return table.addressesOf(service).flatMap((address) => {
    const ip = formatIp(address.ip)
    const cause = findCause(address, ip)
    return cause ? { service, ip, pool: address.pool?.name, ...cause } : []
  })
}

function judgeOwn(sources: ProblemSources, ip: string): Cause | undefined {
  const { node, serviceReporter, addressMonitor } = sources
  if (serviceReporter.hasForeignHost(ip)) return { reason: 'addressConflict' }
  if (addressMonitor.withoutRules.has(ip)) return { reason: 'notForwarded', member: node }
  return ip in addressMonitor.refusedPorts ? { reason: 'portRefused' } : undefined
}

function explainUnannounced(
  { table, bgp }: ProblemSources,
  service: string,
  ip: string,
  elected: OwnerView | undefined,
): Cause | undefined {
  if (elected?.unserved) return { reason: 'noEndpointOnOwner' }
  if (elected)
    return { reason: 'noCandidateAlive', member: [...table.candidatesOf(service, ip)].sort()[0] }
  const reason = table.noCandidateReasonOf(service, ip)
  // The address is new, or its election is under way.
  if (reason === undefined || reason === 'noAddress') return undefined
  const isForBgp =
    reason === 'noMatchingAdvertisement' &&
    bgp.announcer.explainUnannounced(service).state !== 'notAdvertised'
  return { reason: isForBgp ? 'noBgpRoute' : reason }
}
