/** Checks the Services of files: their fields, their requests, and whether the pools of these files serve them. */
import { findWarnings } from '../../../core/admission/admit.ts'
import { annotationPath } from '../../../core/config/annotation-problems.ts'
import { parseService } from '../../../core/config/kubernetes-objects.ts'
import type { Service } from '../../../core/config/model.ts'
import { parseAddressRequest } from '../../../core/ipam/address-request.ts'
import { sharingConflict, sharingOf } from '../../../core/ipam/ledger/sharing.ts'
import { formatIp } from '../../../core/net/ip.ts'
import { SharingConflicts } from '../../../report/snapshot/sharing-conflicts.ts'
import { idOf } from './config-problems.ts'
import type { Claim } from './embedded-checks.ts'
import { formatPlace, isResolved, toFindings, toProblem } from './file-findings.ts'
import type { FileFinding, FileResults, Groups, Skipped, WrittenObject } from './file-findings.ts'
import { indexClusters, simulateAllocations } from './file-pools.ts'
import type { FilePools } from './file-pools.ts'
import { hasRequest, isService, mayBeOurClass, typeOf } from './request-keys.ts'
import { completeService } from './written-service.ts'

/** A Service whose request is known and valid. */
interface Request {
  readonly written: WrittenObject
  /** Without its class, since the flags of the controller are unknown. */
  readonly service: Service
  readonly className: string | undefined
  readonly ips: readonly string[]
  /** The field with the addresses. */
  readonly path: string
}

interface CheckedService {
  readonly findings: readonly FileFinding[]
  readonly request?: Request
  readonly skipped?: Skipped
}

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

export function checkServices(
  groups: Groups,
  pools: FilePools,
): FileResults & { listClaims: () => Claim[] } {
  const services = [...new Set(groups.flat())].filter(({ object }) => isService(object))
  const checked = new Map(services.map((it) => [it, checkAlone(it)]))
  const requestsOf = (all: readonly WrittenObject[]) =>
    all.flatMap((it) => checked.get(it)?.request ?? [])
  const conflicts = new Map(groups.flatMap((it) => byClass(requestsOf(it)).flatMap(findConflicts)))
  const rest = requestsOf(services).filter((it) => !conflicts.has(it))
  const acrossClasses = groups
    .flatMap((it) => findConflicts(requestsOf(it)))
    .filter(([request]) => !conflicts.has(request))
    .map(([request, message]) => [request, `despite its other class, ${message}`] as const)
  const failures = byClass(rest).flatMap((it) => findFailures(it, pools))
  const report = (status: 'error' | 'warning', all: Iterable<readonly [Request, string]>) =>
    [...all].flatMap(([{ written, path }, message]) =>
      toFindings(status, written, [{ path, message }]),
    )
  const uncompared = pools.obstacle ? rest.filter((it) => hasRequest(it.written.object)) : []
  return {
    listClaims: () =>
      rest.map(({ written, path, service, ips }) => ({
        ...written.placeOf(path),
        owner: idOf(written.object),
        value: ips.join(),
        sharingKey: sharingOf(service).key,
      })),
    findings: [
      ...[...checked.values()].flatMap(({ findings }) => findings),
      ...report('error', conflicts),
      ...report('warning', [...acrossClasses, ...failures]),
      ...checkExternalIps(requestsOf(services), pools),
    ],
    skipped: [
      ...[...checked.values()].flatMap(({ skipped }) => skipped ?? []),
      ...uncompared.map((it) => skip(it.written, it.path, `the request is ${pools.obstacle}`)),
    ],
  }
}

/** An external IP in a pool works only if a Service also gets it as its address. */
function checkExternalIps(all: readonly Request[], { clusters }: FilePools): FileFinding[] {
  const requested = new Set(all.flatMap(({ ips }) => ips))
  return all.flatMap(({ written, service }) => {
    const problems = service.externalIPs
      .filter((ip) => indexClusters(clusters).at(ip).length > 0)
      .map(formatIp)
      .filter((ip) => !requested.has(ip))
      .map((ip) => ({
        path: 'spec.externalIPs',
        message: `no node announces ${ip}: request it with the annotation metallb.io/loadBalancerIPs instead`,
      }))
    return toFindings('warning', written, problems)
  })
}

/** Each class has its own controller, which may serve another network. */
const byClass = (all: readonly Request[]): Request[][] => [
  ...Map.groupBy(all, ({ className }) => className).values(),
]

const skip = ({ placeOf }: WrittenObject, path: string, reason: string): Skipped => ({
  ...placeOf(path),
  reason,
})

function checkAlone(written: WrittenObject): CheckedService {
  const type = typeOf(written.object) ?? ''
  if (type === '' || type === 'ClusterIP' || type === 'NodePort' || type === 'ExternalName') {
    const message = `expected LoadBalancer, got ${type || 'no type'}: the request of an address has no effect`
    return { findings: toFindings('warning', written, [{ path: 'spec.type', message }]) }
  }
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
  const { loadBalancerClass: className, ...withoutClass } = service
  if (className && !mayBeOurClass(className, written.object)) {
    const reason = `the class ${className} seems to belong to another program`
    return { findings, skipped: skip(written, 'spec.loadBalancerClass', reason) }
  }
  if (JSON.stringify(object).includes('kubesphere.io/')) {
    const reason = 'the rules of OpenELB depend on the flags of the controller'
    return { findings, skipped: skip(written, '', reason) }
  }
  if (written.isUnlisted && hasRequest(written.object))
    return { findings, skipped: skip(written, path, 'a request that no kustomization lists') }
  const isComplete =
    isResolved(written, ...SHARING_FIELDS) &&
    !problems.some(
      (it) =>
        SHARING_FIELDS.some((field) => it.path.startsWith(field)) ||
        it.path.endsWith('/allow-shared-ip'),
    )
  if (!parsed?.ok || !isComplete) return { findings }
  const ips = parsed.request.ips.map(formatIp)
  return {
    findings,
    request: { written, service: withoutClass, className: className || undefined, ips, path },
  }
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
  const requests = new Map(dropReplaced(group).map((it) => [it.service, it]))
  const byAddress = new Map<string, SharingConflicts>()
  return [...requests].flatMap(([service, request]) =>
    request.ips.flatMap((ip) => {
      const holders = byAddress.getOrInsertComputed(ip, () => new SharingConflicts())
      const [holder] = holders.of(service).map((it) => requests.get(it))
      if (!holder) {
        holders.add(service)
        return []
      }
      const other = `${idOf(holder.written.object)} in ${formatPlace(holder.written.placeOf(holder.path))}`
      const conflict = sharingConflict(sharingOf(holder.service), sharingOf(service))
      return [[request, `${other} requests ${ip}, too: ${conflict}`] as const]
    }),
  )
}

/** Finds the Services that get no address. */
function findFailures(
  requests: readonly Request[],
  pools: FilePools,
): (readonly [Request, string])[] {
  const last = new Set(dropReplaced(requests))
  const together = simulateAllocations(
    pools,
    [...last].map(({ service }) => service),
  )
  // An earlier Service of the same name may be for another cluster.
  const alone = simulateAllocations(pools, [])
  return requests.flatMap((request) => {
    const reason = (last.has(request) ? together : alone)(request.service)
    if (reason === undefined) return []
    return [[request, `no address from the pools in these files: ${reason}`] as const]
  })
}
