/**
 * `explain`: checks everything between the spec of a Service and its clients, and finds what to fix first.
 */
import type { Service } from '../../core/config/model.ts'
import { formatList } from '../../core/format-list.ts'
import { parseIp } from '../../core/net/ip.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { error, keepFailed, sortByStatus, unknown } from '../findings.ts'
import type { Checks, Finding, Findings } from '../findings.ts'
import { canAnnounce, findServices, isManaged } from '../snapshot/services.ts'
import { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { checkList, heading, paragraph } from '../text/text.ts'
import type { CheckStatus, StyledText } from '../text/text.ts'
import { checkAddress } from './address-checks.ts'
import { checkBgp } from './bgp-checks.ts'
import { detailsToShow, listProblems, toResults } from './check-result.ts'
import type { CheckResult } from './check-result.ts'
import { checkMissingKinds, checkNamespaces, checkNetworkPolicies } from './clue-checks.ts'
import { describeDeadline } from './deadline-check.ts'
import { checkEgress } from './egress-check.ts'
import {
  checkAdvertisement,
  checkCandidates,
  checkEndpoints,
  checkTrafficPolicy,
} from './eligibility-checks.ts'
import { checkEvents } from './event-checks.ts'
import { checkInterfaces } from './interface-checks.ts'
import { addressesOn, checkNode, findNode } from './node-checks.ts'
import { checkNotReadyAddresses } from './not-ready-check.ts'
import {
  checkAddressConflicts,
  checkGossip,
  checkOwner,
  checkSpeakers,
  describeAddresses,
  describeElection,
} from './owner-checks.ts'
import { describeReturnPath } from './return-path-check.ts'
import { checkProxyRules } from './rules-check.ts'
import { checkShares } from './shares-check.ts'
import {
  checkAnnotations,
  checkClass,
  checkClients,
  checkConfiguration,
  checkController,
  checkDeletion,
  checkExternalIps,
  checkPoolLimits,
  checkType,
} from './service-checks.ts'
import { checkSubnets } from './subnet-check.ts'
import { checkOtherWarnings, checkReported } from './warning-checks.ts'

export interface Explanation {
  /** `namespace/name`, `node/name`, or the query if there is no such object. */
  readonly service: string
  readonly addresses: readonly string[]
  /** Worst status of the checks. */
  readonly status: CheckStatus
  readonly checks: readonly CheckResult[]
  /** Remedy of the first problem, in one line. */
  readonly advice: string
  /** Object to change. */
  readonly fix?: string
  /** Remedies of all independent problems, the first one included. */
  readonly remedies: readonly string[]
  /** What no check can see, and the command that tests it. Only for a Service with an address and no error. */
  readonly untested?: string
}

/** `query`: as in findServices, or `node/name`. */
export function explain(snapshot: Snapshot, query: string, namespace?: string): Explanation {
  const service = findService(snapshot, query, namespace)
  if (!('status' in service)) {
    // It concerns a failure that has not happened, so it comes last, and other reports leave it out.
    const risks = { 'node failure': checkNotReadyAddresses(snapshot, service) }
    const checks = [
      ...runChecks(new SnapshotIndex(snapshot), service),
      ...toResults(risks, `Service/${service.key}`),
    ]
    const explanation = toExplanation(service.key, service.ingress, checks)
    if (explanation.status === 'error' || service.ingress.length === 0) return explanation
    const untested = `not checked: whether packets of a client reach the pods, and return. To test it: kubectl bellwether explain ${service.key} --connect`
    return { ...explanation, untested }
  }
  const node = findNode(snapshot, query)
  if (!node) return toExplanation(query, [], toResults({ service }, `Service/${query}`))
  const index = new SnapshotIndex(snapshot)
  const checks = toResults(checkNode(index, node), `Node/${node.name}`)
  return toExplanation(`node/${node.name}`, addressesOn(index, node.name), checks)
}

/** Finds one Service; a LoadBalancer takes precedence over others with the same name. */
function findService(
  snapshot: Snapshot,
  query: string,
  namespace: string | undefined,
): Service | Finding {
  if (snapshot.unavailable.services !== undefined) return unknown(snapshot.unavailable.services)
  const found = findServices(snapshot, query, namespace)
  const loadBalancers = found.filter(({ type }) => type === 'LoadBalancer')
  const matches = loadBalancers.length === 1 ? loadBalancers : found
  if (matches[0] && matches.length === 1) return matches[0]
  const isAddress = parseIp(query) !== undefined
  if (found.length > 0) {
    const remedy: Remedy = `specify one Service: ${formatList(found.map(({ key }) => key))}`
    const property = isAddress ? 'address' : 'name'
    return error(`${found.length} Services have this ${property}`, remedy)
  }
  if (isAddress) {
    const remedy: Remedy = `see its pool: kubectl bellwether where ${query}`
    return error(`no Service has ${query}`, remedy)
  }
  const place = namespace === undefined || query.includes('/') ? '' : ` in namespace ${namespace}`
  const remedy = 'correct the namespace or the name: kubectl get services -A lists all Services'
  return error(`there is no Service ${query}${place}`, remedy)
}

export function toExplanation(
  service: string,
  addresses: readonly string[],
  checks: readonly CheckResult[],
): Explanation {
  const problems = listProblems(checks)
  const fix = problems[0]?.fix
  const skipped = checks.filter(({ status }) => status === 'unknown').map(({ name }) => name)
  const clients = checks.find(({ name }) => name === 'clients')
  const allOk = [
    'nothing to fix',
    ...(clients ? [`clients can connect from ${clients.text}`] : []),
    ...(skipped.length > 0 ? [`not checked: ${skipped.join(', ')}`] : []),
  ].join('; ')
  return {
    service,
    addresses,
    status: sortByStatus(checks).at(-1)?.status ?? 'ok',
    checks,
    advice: fix?.remedy ?? allOk,
    ...(fix && { fix: fix.object }),
    remedies: problems.map((it) => it.fix.remedy),
  }
}

/** `onlyProblems`: returns only results with a fix, and skips the checks and details that list all nodes or pools: too slow for thousands of Services. */
export function runChecks(
  index: SnapshotIndex,
  service: Service,
  { onlyProblems = false } = {},
): CheckResult[] {
  const checks = checkService(index, service, onlyProblems)
  return toResults(onlyProblems ? keepFailed(checks) : checks, `Service/${service.key}`)
}

/** Runs the checks in the order of cause and effect, as far as they apply to the Service. */
function checkService(index: SnapshotIndex, service: Service, onlyProblems: boolean): Checks {
  const basics = { type: checkType(service), class: checkClass(index, service) }
  const isServed = Object.values(basics).every(({ status }) => status !== 'error')
  if (!isServed) return basics
  if (!canAnnounce(index.snapshot, service)) return { ...basics, ...checkEvents(index, service) }
  const missingKinds = checkMissingKinds(index.snapshot)
  // All later remedies would need objects that cannot be created.
  if (missingKinds && !index.isAnnounced(service)) return { ...basics, configuration: missingKinds }
  const hasAddress = service.ingress.length > 0
  const bgp = checkBgp(index, service, onlyProblems)
  const endpoints = checkEndpoints(index, service)
  // Without endpoints, no node announces it, whatever the configuration is.
  const works = hasAddress && (index.isAnnounced(service) || endpoints.status === 'error')
  const checks: Record<string, Findings> = {
    ...basics,
    deletion: checkDeletion(index, service),
    annotations: checkAnnotations(index, service, works),
    externalIPs: checkExternalIps(index, service),
    clients: checkClients(service),
    configuration: checkConfiguration(index, works, bgp !== undefined),
    controller: checkController(index, hasAddress),
    namespace: checkNamespaces(index, service, onlyProblems),
    ...(isManaged(index.snapshot, service) && checkAddress(index, service, onlyProblems)),
    'pool limits': checkPoolLimits(index, service),
    endpoints,
    'traffic policy': checkTrafficPolicy(index, service),
    'network policies': checkNetworkPolicies(index, service),
    warnings: checkOtherWarnings(index, service, onlyProblems),
    neighbors: checkReported(index, service, 'L2AdvertisementMissing'),
    'pod network': checkReported(index, service, 'EndpointsUnreachable'),
    'return path':
      checkReported(index, service, 'AsymmetricRouting') ??
      (onlyProblems ? undefined : describeReturnPath(index, service)),
    'moved connections': onlyProblems ? undefined : describeDeadline(index, service),
    ...checkEvents(index, service),
  }
  const election = index.elections.of(service)
  if (!election) return checks
  const isAdvertised = election.advertisements.length > 0
  const hasCandidates = election.nodes.length > 0
  // BGP alone is enough: then there is no owner to elect.
  if (bgp && !isAdvertised) return { ...checks, ...bgp }
  checks['advertisement'] = checkAdvertisement(index, service, election, onlyProblems)
  if (isAdvertised && (!onlyProblems || election.reason === 'noEligibleNode')) {
    checks['candidates'] = checkCandidates(index, service, election, onlyProblems)
  }
  if (!hasCandidates) return { ...checks, ...bgp }
  return {
    ...checks,
    interfaces: checkInterfaces(index, service, election),
    subnet: checkSubnets(index, service, election),
    speakers: checkSpeakers(index, election),
    election: onlyProblems ? undefined : describeElection(index, service, election),
    'kube-proxy': checkProxyRules(index, service),
    gossip: checkGossip(index, service, election),
    owner: checkOwner(index, service, election),
    addresses: onlyProblems ? undefined : describeAddresses(index, service),
    shares: checkShares(index, service),
    conflicts: checkAddressConflicts(index, service),
    egress: checkEgress(index, service),
    ...bgp,
  }
}

export function formatExplanation(explanation: Explanation): StyledText {
  const { service, addresses, checks, advice, remedies, untested } = explanation
  const object = service.startsWith('node/')
    ? service.replace('node/', 'Node ')
    : `Service ${service}`
  const title = [object, ...(addresses.length > 0 ? [addresses.join(', ')] : [])]
  return [
    heading(title.join(': ')),
    checkList(checks.map((it) => ({ ...it, details: detailsToShow(it) }))),
    untested !== undefined && paragraph({ style: 'warning', text: untested }),
    ...(remedies.length === 0
      ? [paragraph({ style: 'ok', text: advice })]
      : remedies.map((remedy) => paragraph({ style: 'error', text: 'Fix: ' }, remedy))),
  ]
}
