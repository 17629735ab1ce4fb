/** Checks the Services of files: their fields, their requests, and whether the pools of these files serve them. */
import { findWarnings } from '../../core/admission/admit.ts'
import { annotationPath } from '../../core/config/annotation-problems.ts'
import { parseService } from '../../core/config/kubernetes-objects.ts'
import type { Service } from '../../core/config/model.ts'
import { parseAddressRequest } from '../../core/ipam/address-request.ts'
import { sharingConflict, sharingOf } from '../../core/ipam/sharing.ts'
import { formatIp } from '../../core/net/ip.ts'
import {
  rebuildAllocator,
  simulateAllAllocations,
  simulateAllocation,
} from '../snapshot/allocator.ts'
import { buildSnapshot } from '../snapshot/snapshot.ts'
import { findConfigProblems, idOf } from './config-problems.ts'
import { isResolved, toFindings, toProblem } from './file-findings.ts'
import type { FileFinding, WrittenObject } from './file-findings.ts'
import { completeService } from './written-service.ts'

/** A Service whose request is known and valid. */
interface Request {
  readonly written: WrittenObject
  readonly service: Service
  readonly ips: readonly string[]
  /** The field with the addresses. */
  readonly path: string
}

type Groups = readonly (readonly WrittenObject[])[]

const REQUEST_FIELDS = [
  'metadata.annotations',
  'spec.loadBalancerIP',
  'spec.ipFamilies',
  'spec.ipFamilyPolicy',
]
const SHARING_FIELDS = [
  'type',
  'loadBalancerClass',
  'ports',
  'selector',
  'externalTrafficPolicy',
].map((it) => `spec.${it}`)

export function checkServices(groups: Groups, skippedKinds: ReadonlySet<string>): FileFinding[] {
  const services = [...new Set(groups.flat())].filter(({ object }) => object.kind === 'Service')
  const checked = new Map(services.map((it) => [it, checkAlone(it)]))
  const requestsOf = (all: readonly WrittenObject[]) =>
    all.flatMap((it) => checked.get(it)?.request ?? [])
  const conflicts = new Map(groups.flatMap((group) => findConflicts(requestsOf(group))))
  const rest = requestsOf(services).filter((it) => !conflicts.has(it))
  const failures = skippedKinds.has('IPAddressPool') ? [] : findFailures(rest, groups)
  const report = (status: 'error' | 'warning', all: Iterable<readonly [Request, string]>) =>
    [...all].flatMap(([{ written, path }, message]) =>
      toFindings(status, written, [{ path, message }]),
    )
  return [
    ...[...checked.values()].flatMap(({ findings }) => findings),
    ...report('error', conflicts),
    ...report('warning', failures),
  ]
}

function checkAlone(written: WrittenObject): { findings: FileFinding[]; request?: Request } {
  const { object, problems } = completeService(written.object)
  const service = parseService(object)
  if (!service) return { findings: toFindings('error', written, problems) }
  const parsed = isResolved(written, ...REQUEST_FIELDS) ? parseAddressRequest(service) : undefined
  const path = findRequestPath(service)
  const wrongRequest = parsed?.ok === false ? [{ path, message: parsed.problem }] : []
  const warnings = findWarnings('Service', object)
    .map(toProblem)
    .filter((it) => it.path !== wrongRequest[0]?.path)
  const findings = [
    ...toFindings('error', written, [...problems, ...wrongRequest]),
    ...toFindings('warning', written, warnings),
  ]
  // Another class, or the rules of OpenELB, depend on flags of the controller.
  const isOurs = !service.loadBalancerClass && !JSON.stringify(object).includes('kubesphere.io/')
  const isComplete =
    isResolved(written, ...SHARING_FIELDS) &&
    !problems.some(
      (it) =>
        SHARING_FIELDS.some((field) => it.path.startsWith(field)) ||
        it.path.endsWith('/allow-shared-ip'),
    )
  if (!parsed?.ok || !isOurs || !isComplete) return { findings }
  return { findings, request: { written, service, ips: parsed.request.ips.map(formatIp), path } }
}

function findRequestPath({ annotations, loadBalancerIP }: Service): string {
  const key = Object.keys(annotations).find((it) => it.endsWith('/loadBalancerIPs'))
  if (key !== undefined) return annotationPath(key)
  return loadBalancerIP === undefined ? '' : 'spec.loadBalancerIP'
}

/** As with `kubectl apply`, the last Service of a name counts. */
const dropReplaced = (all: readonly Request[]): Request[] => [
  ...new Map(all.map((it) => [it.service.key, it])).values(),
]

/** Finds Services that request an address which they cannot share. No pool can solve this. */
function findConflicts(group: readonly Request[]): (readonly [Request, string])[] {
  const holders = new Map<string, readonly Request[]>()
  return dropReplaced(group).flatMap((request) =>
    request.ips.flatMap((ip) => {
      const others = holders.get(ip) ?? []
      for (const { service, written, path } of others) {
        const conflict = sharingConflict(sharingOf(service), sharingOf(request.service))
        if (conflict === undefined) continue
        const other = `${idOf(written.object)} in ${written.file}:${written.lineOf(path)}`
        return [[request, `${other} requests ${ip}, too: ${conflict}`] as const]
      }
      holders.set(ip, [...others, request])
      return []
    }),
  )
}

const toSnapshot = (pools: readonly object[], services: readonly Service[]) =>
  buildSnapshot(
    { services: { value: services }, pools: { value: pools } },
    { namespace: '', takenAt: 0, views: [] },
  )

/** Finds the Services that get no address. If the pools cannot be of one cluster, those of any group may serve a Service. */
function findFailures(
  requests: readonly Request[],
  groups: Groups,
): (readonly [Request, string])[] {
  const poolGroups = groups
    .map((group) => group.filter(({ object }) => object.kind === 'IPAddressPool'))
    .filter((group) => group.length > 0)
  const all = [...new Set(poolGroups.flat())]
  const isKnown = all.every((it) => isResolved(it, 'spec', 'metadata.name', 'metadata.annotations'))
  if (requests.length === 0 || all.length === 0 || !isKnown) return []
  const isOneCluster = canBeOneCluster(all)
  const unique = isOneCluster ? dropReplaced(requests) : requests
  const services = isOneCluster ? unique.map(({ service }) => service) : []
  const snapshots = (isOneCluster ? [all] : poolGroups).map((pools) =>
    toSnapshot(
      pools.map(({ object }) => object),
      services,
    ),
  )
  if (snapshots.some(({ configProblems }) => configProblems.length > 0)) return []
  const allocators = snapshots.map((snapshot) => {
    const allocator = rebuildAllocator(snapshot)
    const results = simulateAllAllocations(allocator, snapshot)
    return (it: Service) => results.get(it.key) ?? simulateAllocation(allocator, snapshot, it)
  })
  return unique.flatMap((request) => {
    const results = allocators.map((allocate) => allocate(request.service))
    if (results.some(({ ips }) => ips.length > 0)) return []
    const reasons = results[0]?.events.map(({ message }) => message).join('; ')
    return [[request, `no address from the pools in these files: ${reasons}`] as const]
  })
}

function canBeOneCluster(pools: readonly WrittenObject[]): boolean {
  const objects = pools.map(({ object }) => object)
  return (
    new Set(objects.map(idOf)).size === pools.length && findConfigProblems(objects).length === 0
  )
}
