/**
 * `preflight -f`: checks objects of metallb.io and Services without a cluster. A repository can hold several clusters, so
 * only objects that are applied together can conflict. What other files may solve is only a warning.
 */
import { findWarnings } from '../../../core/admission/admit.ts'
import { findJoinedNames } from '../../../core/admission/joined-names.ts'
import { findPoolWarnings } from '../../../core/admission/pool-warnings.ts'
import { findClose } from '../../../core/closest.ts'
import { canonicalJson } from '../../../core/config/config-problem.ts'
import { GROUP } from '../../../core/config/crd/build-crd.ts'
import { findConfigProblems, idOf } from './config-problems.ts'
import { checkEmbeddedRequests } from './embedded-checks.ts'
import { formatPlace, isResolved, namespaceOf, toFindings, toProblem } from './file-findings.ts'
import type {
  EmbeddedRequest,
  FileFinding,
  FileResults,
  Groups,
  WrittenObject,
} from './file-findings.ts'
import { checkPeerAddresses, findPools } from './file-pools.ts'
import { checkReferences } from './file-references.ts'
import { checkServices } from './file-services.ts'
import { findPlaceholders } from './placeholders.ts'
import { annotationsOf, hasRequest, isService, typeOf } from './request-keys.ts'
import { findMetadataProblems, findTypeProblems } from './written-object.ts'

/** Includes misspelled types, and our kinds with a wrong group, unless other projects have them, too. `MetalLB` belongs to the operator. */
export function isChecked(object: WrittenObject['object']): boolean {
  if (isService(object)) {
    const type = typeOf(object)
    const isClose = typeof type === 'string' && findClose(type, ['LoadBalancer']) !== undefined
    return isClose || findPlaceholders(type).length > 0 || hasRequest(object)
  }
  return (
    /^(IPAddressPool|L2Advertisement)$/.test(object.kind ?? '') ||
    (object.apiVersion?.split('/')[0] === GROUP && object.kind !== 'MetalLB')
  )
}

/** `skippedKinds`: those of which the files have further objects, for example in templates. */
export function checkWrittenObjects(
  groups: Groups,
  requests: readonly EmbeddedRequest[],
  skippedKinds: ReadonlySet<string>,
): FileResults {
  const isConfig = ({ object }: WrittenObject) => !isService(object)
  const config = [...new Set(groups.flat())].filter(isConfig)
  const pools = findPools(groups, skippedKinds)
  const services = checkServices(groups, pools)
  const embedded = dropCopies(requests, groups)
  const claims = embedded.length > 0 ? services.listClaims() : []
  const ofRequests = [services, checkEmbeddedRequests(embedded, pools, claims)]
  const findings = [
    ...config.flatMap(checkAlone),
    ...groups.flatMap((group) => checkTogether(group.filter(isConfig))),
    ...groups.flatMap((group) => checkPeerAddresses(group, pools)),
    ...checkReferences(config, skippedKinds),
    ...ofRequests.flatMap((it) => it.findings),
  ]
  return {
    findings: [...new Map(findings.map((it) => [`${formatPlace(it)} ${it.text}`, it])).values()],
    skipped: [pools, ...ofRequests].flatMap((it) => it.skipped ?? []),
  }
}

/** Charts and kustomizations can give all their objects the annotations of the Service. */
function dropCopies(requests: readonly EmbeddedRequest[], groups: Groups): EmbeddedRequest[] {
  const services = groups.flat().filter(({ object }) => isService(object))
  const entries = services.flatMap(({ object }) => Object.entries(annotationsOf(object)))
  const known = new Set(entries.map((it) => JSON.stringify(it)))
  return requests.filter(
    ({ wrongKind, key, value }) =>
      wrongKind === undefined || !known.has(JSON.stringify([key, value])),
  )
}

const NO_CLUSTER = { serviceCidrs: [], nodeAddresses: [] }

function checkAlone(written: WrittenObject): FileFinding[] {
  const { object } = written
  const warnings = [
    ...findWarnings(object.kind ?? '', object),
    ...(object.kind === 'IPAddressPool' ? findPoolWarnings(object, NO_CLUSTER) : []),
  ]
  return [
    ...toFindings('error', written, [
      ...findTypeProblems(object),
      ...findMetadataProblems(object),
      ...findJoinedNames(object, undefined).map(toProblem),
    ]),
    ...toFindings('warning', written, warnings.map(toProblem)),
  ]
}

function checkTogether(group: readonly WrittenObject[]): FileFinding[] {
  // As with `kubectl apply`, the last object of a name counts.
  const known = group.filter((it) =>
    isResolved(it, 'metadata.name', it.object.kind === 'IPAddressPool' ? 'spec.addresses' : 'spec'),
  )
  const byId = new Map(known.map((it) => [idOf(it.object), it]))
  const others = group.filter((it) => byId.get(idOf(it.object)) !== it)
  return [
    ...findErrors([...byId.values()]),
    ...others.flatMap((it) => {
      const last = byId.get(idOf(it.object)) ?? it
      const isReplaced =
        last.file === it.file &&
        namespaceOf(last) === namespaceOf(it) &&
        canonicalJson(last.object) !== canonicalJson(it.object)
      const message = `the object in line ${last.placeOf('').line} has the same name, and replaces it`
      const warnings = isReplaced ? [{ path: '', message }] : []
      return [...findErrors([it]), ...toFindings('warning', it, warnings)]
    }),
  ]
}

function findErrors(all: readonly WrittenObject[]): FileFinding[] {
  const byId = new Map(all.map((it) => [idOf(it.object), it]))
  return findConfigProblems(all.map(({ object }) => object)).flatMap((problem) => {
    // `checkReferences` looks for these names in all files.
    const isReference = problem.transient && /^spec\.(bfdProfile|communities)/.test(problem.path)
    const written = byId.get(problem.object)
    return written && !isReference ? toFindings('error', written, [problem]) : []
  })
}
