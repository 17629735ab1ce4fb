/**
 * `preflight -f`: checks objects of metallb.io and Services without a cluster. A repository can hold several clusters, so
 * only objects that are applied together can conflict. What other files may solve is only a warning.
 */
import * as z from 'zod'
import { findWarnings } from '../../core/admission/admit.ts'
import { findJoinedNames } from '../../core/admission/joined-names.ts'
import { findClose } from '../../core/closest.ts'
import { canonicalJson } from '../../core/config/config-problem.ts'
import { GROUP } from '../../core/config/crd/build-crd.ts'
import { findConfigProblems, idOf } from './config-problems.ts'
import { isResolved, namespaceOf, toFindings, toProblem } from './file-findings.ts'
import type { FileFinding, WrittenObject } from './file-findings.ts'
import { checkReferences } from './file-references.ts'
import { checkServices } from './file-services.ts'
import { findPlaceholders } from './placeholders.ts'
import { findMetadataProblems, findTypeProblems } from './written-object.ts'

const service = z.object({ kind: z.literal('Service'), spec: z.object({ type: z.unknown() }) })

/** Includes misspelled types, and our kinds with a wrong group, unless other projects have them, too. `MetalLB` belongs to the operator. */
export function isChecked(object: WrittenObject['object']): boolean {
  const type = service.safeParse(object).data?.spec.type
  return (
    (typeof type === 'string' && findClose(type, ['LoadBalancer']) !== undefined) ||
    findPlaceholders(type).length > 0 ||
    /^(IPAddressPool|L2Advertisement)$/.test(object.kind ?? '') ||
    (object.apiVersion?.split('/')[0] === GROUP && object.kind !== 'MetalLB')
  )
}

/**
 * `groups`: objects that are applied together; an object can be in several. `skippedKinds`: those of which the files have
 * further objects, for example in templates.
 */
export function checkWrittenObjects(
  groups: readonly (readonly WrittenObject[])[],
  skippedKinds: ReadonlySet<string>,
): FileFinding[] {
  const isConfig = ({ object }: WrittenObject) => object.kind !== 'Service'
  const config = [...new Set(groups.flat())].filter(isConfig)
  const findings = [
    ...config.flatMap(checkAlone),
    ...groups.flatMap((group) => checkTogether(group.filter(isConfig))),
    ...checkReferences(config, skippedKinds),
    ...checkServices(groups, skippedKinds),
  ]
  return [...new Map(findings.map((it) => [`${it.name} ${it.text}`, it])).values()]
}

function checkAlone(written: WrittenObject): FileFinding[] {
  const { object } = written
  return [
    ...toFindings('error', written, [
      ...findTypeProblems(object),
      ...findMetadataProblems(object),
      ...findJoinedNames(object, undefined).map(toProblem),
    ]),
    ...toFindings('warning', written, findWarnings(object.kind ?? '', object).map(toProblem)),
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
      const message = `the object in line ${last.lineOf('')} has the same name, and replaces it`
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
