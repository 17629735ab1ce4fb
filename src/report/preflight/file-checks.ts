/** `preflight -f`: checks objects of metallb.io and Services without a cluster. What other files may solve is only a warning. */
import * as z from 'zod'
import { findMissingPools } from '../../core/admission/advertisement-warnings.ts'
import { findWarnings } from '../../core/admission/admit.ts'
import { findJoinedNames } from '../../core/admission/joined-names.ts'
import { annotationPath } from '../../core/config/annotation-problems.ts'
import { canonicalJson } from '../../core/config/config-problem.ts'
import { GROUP } from '../../core/config/crd/build-crd.ts'
import { parseService } from '../../core/config/kubernetes-objects.ts'
import type { Service } from '../../core/config/model.ts'
import { parseAddressRequest } from '../../core/ipam/address-request.ts'
import type { NamedFinding } from '../findings.ts'
import { rebuildAllocator, simulateAllAllocations } from '../snapshot/allocator.ts'
import { buildSnapshot } from '../snapshot/snapshot.ts'
import { findConfigProblems, idOf } from './config-problems.ts'
import { completeService, dropNulls, findCycle, findTypeProblems } from './written-object.ts'
import type { FieldProblem } from './written-object.ts'

export interface WrittenObject {
  readonly file: string
  readonly object: { readonly apiVersion?: string; readonly kind?: string }
  /** Returns the line of a field such as `spec.addresses[0]`, or of its nearest parent. */
  readonly lineOf: (path: string) => number
}

export interface FileFinding extends NamedFinding {
  readonly file: string
  readonly line: number
}

const loadBalancer = z.object({
  kind: z.literal('Service'),
  spec: z.object({ type: z.literal('LoadBalancer') }),
})

/** Includes our kinds with a wrong group, except those that other projects have, too. `MetalLB` belongs to the operator. */
export const isChecked = ({ object }: WrittenObject): boolean =>
  loadBalancer.safeParse(object).success ||
  /^(IPAddressPool|L2Advertisement)$/.test(object.kind ?? '') ||
  (object.apiVersion?.split('/')[0] === GROUP && object.kind !== 'MetalLB')

function toFinding(
  status: 'error' | 'warning',
  written: WrittenObject,
  { path, message }: FieldProblem,
): FileFinding {
  const [file, line, object] = [written.file, written.lineOf(path), idOf(written.object)]
  const text = `${object}${path && ` ${path}`}: ${message}`
  return { name: `${file}:${line}`, status, text, object, file, line }
}

/** Splits a message of the webhooks. */
function toProblem(text: string): FieldProblem {
  const [, path = '', message = text] = /^((?:spec|metadata)\S*): ([^]*)/.exec(text) ?? []
  return { path, message }
}

/** `objects`: those for which `isChecked` is true. */
export function checkWrittenObjects(objects: readonly WrittenObject[]): FileFinding[] {
  const cycles: FileFinding[] = []
  const all: WrittenObject[] = []
  for (const it of objects) {
    const cycle = findCycle(it.object)
    if (cycle) cycles.push(toFinding('error', it, cycle))
    else all.push({ ...it, object: dropNulls(it.object) })
  }
  const { services = [], config = [] } = Object.groupBy(all, ({ object }) =>
    object.kind === 'Service' ? 'services' : 'config',
  )
  // As with `kubectl apply`, the last one counts.
  const byId = new Map(config.map((it) => [idOf(it.object), it]))
  const pools = [...byId.values()].flatMap(({ object }) =>
    object.kind === 'IPAddressPool' ? object : [],
  )
  return [
    ...cycles,
    ...checkTogether([...byId.values()]),
    ...config.flatMap((it) => {
      const last = byId.get(idOf(it.object)) ?? it
      const isReplaced = canonicalJson(last.object) !== canonicalJson(it.object)
      const errors = [
        ...findTypeProblems(it.object),
        ...findJoinedNames(it.object, undefined).map(toProblem),
      ]
      const warnings = [
        ...findWarnings(it.object.kind ?? '', it.object),
        ...(pools.length > 0 ? findMissingPools(it.object, pools) : []),
        ...(isReplaced
          ? [
              `${last.file}:${last.lineOf('')} replaces it: check the files of one cluster at a time`,
            ]
          : []),
      ]
      return [
        ...errors.map((problem) => toFinding('error', it, problem)),
        ...warnings.map((text) => toFinding('warning', it, toProblem(text))),
        ...(isReplaced ? checkTogether([it]).filter(({ status }) => status === 'error') : []),
      ]
    }),
    ...checkServices(services, pools),
  ]
}

function checkTogether(all: readonly WrittenObject[]): FileFinding[] {
  const byId = Map.groupBy(all, ({ object }) => idOf(object))
  return findConfigProblems(all.map(({ object }) => object)).flatMap((problem) => {
    const isReference = problem.transient && /^spec\.(bfdProfile|communities)/.test(problem.path)
    return (byId.get(problem.object) ?? []).map((it) =>
      toFinding(isReference ? 'warning' : 'error', it, problem),
    )
  })
}

function checkServices(all: readonly WrittenObject[], pools: readonly object[]): FileFinding[] {
  const parsed = all.map((written) => {
    const { object, problems } = completeService(written.object)
    return { written, problems, service: parseService(object) }
  })
  const services = [
    ...new Map(parsed.flatMap(({ service }) => (service ? [[service.key, service]] : []))).values(),
  ]
  const snapshot = buildSnapshot(
    { services: { value: services }, pools: { value: pools } },
    { namespace: '', takenAt: 0, views: [] },
  )
  const canAllocate = pools.length > 0 && snapshot.configProblems.length === 0
  const results = canAllocate
    ? simulateAllAllocations(rebuildAllocator(snapshot), snapshot)
    : undefined
  return parsed.flatMap(({ written, problems, service }) => {
    if (!service) return problems.map((it) => toFinding('error', written, it))
    const request = parseAddressRequest(service)
    const path = findRequestPath(service)
    const warnings = findWarnings('Service', written.object).map(toProblem)
    const result = results?.get(service.key)
    if (request.ok && result?.ips.length === 0) {
      const reasons = result.events.map(({ message }) => message).join('; ')
      warnings.push({ path, message: `no address from the pools in these files: ${reasons}` })
    }
    return [
      ...(request.ok ? [] : [toFinding('error', written, { path, message: request.problem })]),
      ...warnings
        .filter((it) => request.ok || it.path !== path)
        .map((it) => toFinding('warning', written, it)),
    ]
  })
}

function findRequestPath({ annotations, loadBalancerIP }: Service): string {
  const key = Object.keys(annotations).find((it) => it.endsWith('/loadBalancerIPs'))
  if (key !== undefined) return annotationPath(key)
  return loadBalancerIP === undefined ? '' : 'spec.loadBalancerIP'
}
