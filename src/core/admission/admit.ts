/**
 * Decides whether the validating webhooks admit an object, given all other objects. A set of objects that is
 * consistent as a whole must be accepted in any order, and by a server-side dry run. Therefore a conflict that
 * the next object can solve causes a warning, and no denial.
 */
import * as z from 'zod'
import { findObjectWarnings, isStrictKind, keysOfKind } from '../config/annotation-problems.ts'
import { canonicalJson, formatProblem } from '../config/config-problem.ts'
import type { ConfigProblem } from '../config/config-problem.ts'
import { bgpPeerSpec } from '../config/crd/bgp-peer.ts'
import { metadata } from '../config/crd/schema.ts'
import { parseConfig } from '../config/parse/config.ts'
import { nameOf, parseObject } from '../config/parse/object.ts'
import { findCollision } from '../bgp/plugin-peers.ts'
import { findUnsupportedFields } from '../bgp/session-settings.ts'
import { limitMessage } from '../event-message.ts'
import { findLoopWarnings, findMissingPools } from './advertisement-warnings.ts'
import { findChangeWarnings } from './change-warnings.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'
import { findJoinedNames } from './joined-names.ts'
import { checkObjectLimit } from './object-limits.ts'
import { findPoolWarnings } from './pool-warnings.ts'
import { parsePools, selectRelated } from './related-objects.ts'
import type { RelatedObjects } from './related-objects.ts'
import { findSubnetWarnings } from './subnet-warnings.ts'

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE'

export interface AdmissionRequest {
  readonly kind: ValidatedKind
  readonly operation: Operation
  readonly name: string
  readonly namespace: string
  /** Undefined for DELETE. */
  readonly object?: unknown
  /** Undefined for CREATE. */
  readonly oldObject?: unknown
}

export interface AdmissionResult {
  readonly allowed: boolean
  /** All reasons for a denial, else ''. */
  readonly message: string
  /** kubectl prints them whether the object is admitted or not. */
  readonly warnings: readonly string[]
}

/** `namespace`: the only namespace from which the configuration is read. */
export function admit(
  request: AdmissionRequest,
  existing: ClusterObjects,
  namespace: string,
): AdmissionResult {
  const { kind, operation, object } = request
  if (operation === 'DELETE') {
    return toResult(findReferences(request, existing), findChangeWarnings(request, existing))
  }
  const excess = checkObjectLimit(request, existing[kind])
  if (excess) return toResult([...checkNamespace(request, namespace), excess], [])
  return admitAmong(selectRelated(kind, object, existing), request, existing, namespace)
}

/** Reviews a creation or an update. `related`: at least the objects of `existing` that the object can conflict with. */
export function admitAmong(
  related: RelatedObjects,
  request: AdmissionRequest,
  existing: ClusterObjects,
  namespace: string,
): AdmissionResult {
  const { kind, object } = request
  const warnings = [
    ...(kind === 'IPAddressPool' ? findPoolWarnings(object, existing) : []),
    ...findWarnings(kind, object),
    ...(kind === 'BGPPeer' ? findCollisionWarnings(object, existing) : []),
    ...findSubnetWarnings(kind, object, related, existing),
    ...(/^(?:L2|BGP)Advertisement$/.test(kind)
      ? findMissingPools(object, existing.IPAddressPool)
      : []),
    ...(kind === 'BGPAdvertisement'
      ? findLoopWarnings(object, parsePools(related.IPAddressPool))
      : []),
  ]
  const validated = isStrictKind(kind) ? keysOfKind(kind) : []
  // Annotations that are not validated can still move a Service.
  const findEffects = () =>
    isUnchanged(object, request.oldObject) ? [] : findChangeWarnings(request, existing)
  if (isUnchanged(object, request.oldObject, validated))
    return toResult([], [...findEffects(), ...warnings])
  const { denials, conflicts } = findNewProblems(request, related)
  const joined = findJoinedNames(object, request.oldObject)
  const reasons = [...checkNamespace(request, namespace), ...joined, ...denials]
  const effects = reasons.length === 0 ? findEffects() : []
  return toResult(reasons, [...effects, ...warnings, ...conflicts])
}

const MAX_WARNINGS = 10
/** Above 4096 characters in all, the API server cuts each warning to 256. The rest is for its own, and for the count of others. */
const MAX_WARNINGS_LENGTH = 3800
const MAX_REASONS = 50

const limit = (texts: readonly string[], max: number, what: string): readonly string[] =>
  texts.length <= max ? texts : [...texts.slice(0, max), `${texts.length - max} more ${what}`]

export function limitWarnings(warnings: readonly string[]): readonly string[] {
  let length = 0
  const fitting = warnings
    .slice(0, MAX_WARNINGS)
    .filter((it) => (length += limitMessage(it).length) <= MAX_WARNINGS_LENGTH)
  return limit(warnings, fitting.length, 'warnings').map(limitMessage)
}

export const toResult = (
  reasons: readonly string[],
  warnings: readonly string[],
): AdmissionResult => ({
  allowed: reasons.length === 0,
  message:
    reasons.length < 2
      ? (reasons[0] ?? '')
      : `${reasons.length} problems: ${limit(reasons, MAX_REASONS, 'problems')
          .map((text, index) => `(${index + 1}) ${text}`)
          .join('; ')}`,
  warnings: limitWarnings(warnings),
})

function checkNamespace({ operation, namespace }: AdmissionRequest, expected: string): string[] {
  if (operation !== 'CREATE' || namespace === expected) return []
  return [`resource must be created in ${expected} namespace, got ${namespace}`]
}

/**
 * Finds the problems that do not exist without this object. `conflicts`: those that a change of another object
 * can solve. An update counts as part of a larger change. A new object does only where MetalLB's users do not
 * expect a denial.
 */
function findNewProblems(
  { kind, name, object, operation }: AdmissionRequest,
  related: RelatedObjects,
): { readonly denials: readonly string[]; readonly conflicts: readonly string[] } {
  const self = `${kind}/${name}`
  const others = related[kind].filter((other) => nameOf(other) !== name)
  const toKeys = (problems: readonly ConfigProblem[]) => new Set(problems.map(canonicalJson))
  const oldProblems = toKeys(findProblems({ ...related, [kind]: others }))
  const ownProblems = toKeys(findProblems({ [kind]: [object] }))
  const isDenial = (problem: ConfigProblem) =>
    !problem.transient &&
    (operation === 'CREATE'
      ? // A duplicate is a problem of the later object by name.
        problem.object.startsWith(`${kind}/`)
      : problem.object === self && ownProblems.has(canonicalJson(problem)))
  const problems = findProblems({ ...related, [kind]: [...others, object] }).filter(
    (problem) => !oldProblems.has(canonicalJson(problem)),
  )
  const format = (list: readonly ConfigProblem[]) => list.map((it) => formatProblem(it, self))
  return {
    denials: format(problems.filter(isDenial)),
    conflicts: format(problems.filter((problem) => !isDenial(problem))),
  }
}

export function findProblems(objects: Partial<RelatedObjects>): readonly ConfigProblem[] {
  const parsed = parseConfig({
    pools: objects.IPAddressPool ?? [],
    l2Advertisements: objects.L2Advertisement ?? [],
    bgpAdvertisements: objects.BGPAdvertisement,
    bgpPeers: objects.BGPPeer,
    bfdProfiles: objects.BFDProfile,
    communities: objects.Community,
    nodes: objects.nodes,
  })
  return parsed.ok ? parsed.conflicts : parsed.problems
}

const bgpPeer = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ bfdProfile: z.string().optional() }),
})

/** Finds BGPPeers that use a BFDProfile. Other kinds can always be deleted. */
function findReferences({ kind, name }: AdmissionRequest, existing: ClusterObjects): string[] {
  if (kind !== 'BFDProfile') return []
  return existing.BGPPeer.flatMap((object) => {
    const peer = bgpPeer.safeParse(object).data
    if (peer?.spec.bfdProfile !== name) return []
    return [`failed to delete BFDProfile ${name}, used by BGPPeer ${peer.metadata.name}`]
  })
}

/** Finds annotations and fields that do not have their effect. The controller also records them as events on the object. */
export function findWarnings(kind: string, object: unknown): string[] {
  return [
    ...findObjectWarnings(kind, object).map((it) => formatProblem(it, it.object)),
    ...(kind === 'BGPPeer' ? findPeerWarnings(object) : []),
  ]
}

function findPeerWarnings(object: unknown): string[] {
  const peer = parseObject('BGPPeer', bgpPeerSpec, object, [])
  if (!peer) return []
  const warnings = findUnsupportedFields(peer).map((it) => formatProblem(it, it.object))
  if (peer.spec.disableMP) {
    warnings.push('spec.disableMP is deprecated and has no effect, see dualStackAddressFamily')
  }
  return warnings
}

function findCollisionWarnings(object: unknown, existing: ClusterObjects): string[] {
  const peer = parseObject('BGPPeer', bgpPeerSpec, object, [])
  const collision = peer && findCollision(peer, existing.pluginPeers ?? [], existing.nodeAddresses)
  return collision ? [`spec.peerAddress: ${collision.text}; ${collision.remedy}`] : []
}

const anyObject = z.object({
  metadata: metadata.extend({ deletionTimestamp: z.string().optional() }),
  spec: z.unknown(),
})

/** Returns true if only the status or other annotations than these change, or if the object is being deleted. */
export function isUnchanged(
  object: unknown,
  oldObject: unknown,
  validated?: readonly string[],
): boolean {
  const [current, previous] = [object, oldObject].map((it) => anyObject.safeParse(it).data)
  if (current?.metadata.deletionTimestamp !== undefined) return true
  const toJson = ({ metadata: { labels, annotations }, spec }: z.infer<typeof anyObject>) =>
    canonicalJson([labels, validated?.map((key) => annotations[key]) ?? annotations, spec])
  return !!current && !!previous && toJson(current) === toJson(previous)
}
