/** Decides on the objects of files as `kubectl apply` and the API server would. */
import * as z from 'zod'
import { canonicalJson } from '../../core/config/config-problem.ts'
import { removeEmptyKeys } from '../../core/config/legacy/remove-empty-keys.ts'
import {
  createFieldCheck,
  describeIssues,
  findUnfinishedTexts,
} from '../../core/config/written-values.ts'
import { OPENELB_GROUP } from '../../core/openelb/crd/group.ts'
import { OPENELB_RESOURCES } from '../../core/openelb/crd/resources.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { METADATA_FIELDS } from '../preflight/checks/written-object.ts'
import { describeObject } from '../object-files.ts'
import type { FileObject } from '../object-files.ts'

/** Returns each object once. `leftOut`: why others are not converted. */
export function acceptObjects(written: readonly FileObject[]) {
  const all = written.map((it) => ({ ...it, object: removeEmptyKeys(it.object) as KubeObject }))
  const leftOut = new Set<string>()
  const objects = [...Map.groupBy(all, ({ object }) => identityOf(object)).values()].flatMap(
    (copies) => {
      const specs = new Set(copies.map(({ object }) => canonicalJson(omitZeros(object['spec']))))
      const reasons = copies.flatMap((it) =>
        findFaults(it.object, specs.size > 1).map(
          (reason) => `${describeObject(it)} is not converted: ${reason}`,
        ),
      )
      for (const reason of reasons) leftOut.add(reason)
      return reasons.length > 0 ? [] : [copies.map(({ object }) => object).reduce(mergeCopies)]
    },
  )
  const notes = all.flatMap(({ object, notes = [] }) =>
    CHECKS.has(`${object.apiVersion} ${object.kind}`) ? notes : [],
  )
  return { objects, leftOut: [...leftOut], notes: [...new Set(notes)] }
}

/** The kinds of OpenELB have no namespace: kubectl ignores one. */
function identityOf({ apiVersion = '', kind, metadata }: KubeObject): string {
  const [group] = apiVersion.split('/')
  const namespace = group === OPENELB_GROUP ? undefined : metadata?.namespace
  return JSON.stringify([group, kind, namespace, metadata?.name])
}

/** A program in Go omits these values when it writes an object. */
function omitZeros(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value || undefined
  const entries = Object.entries(value).map(([key, it]) => [key, omitZeros(it)] as const)
  const rest = entries.filter(([, it]) => it !== undefined)
  return rest.length > 0 ? Object.fromEntries(rest) : undefined
}

/** The copy from `kubectl get` has more fields than the file from which the object was created. */
function mergeCopies<T>(first: T, last: T): T {
  const isMap = (it: unknown): it is Readonly<Record<string, unknown>> =>
    typeof it === 'object' && it !== null && !Array.isArray(it)
  if (!isMap(first) || !isMap(last)) return last
  const entries = Object.entries(last).map(([key, it]) => [key, mergeCopies(first[key], it)])
  return { ...first, ...Object.fromEntries(entries) } as T
}

const texts = z.record(z.string(), z.string()).optional()
const anything = z.unknown().optional()
const DNS_SUBDOMAIN = /^[a-z\d](?:[-a-z\d]*[a-z\d])?(?:\.[a-z\d](?:[-a-z\d]*[a-z\d])?)*$/
const objectMeta = z.object({
  ...Object.fromEntries(METADATA_FIELDS.map((field) => [field, anything])),
  name: z.string().max(253).regex(DNS_SUBDOMAIN, 'expected lower-case letters, digits, - and .'),
  labels: texts,
  annotations: texts,
  clusterName: anything,
})

/** By `GROUP/VERSION KIND`: returns the problems of an object. */
const CHECKS = new Map<string, (object: KubeObject) => string[]>(
  OPENELB_RESOURCES.flatMap((resource) =>
    [resource, ...(resource.deprecatedVersions ?? [])].map(({ version, spec = anything }) => {
      const schema = z.object({
        apiVersion: anything,
        kind: anything,
        metadata: objectMeta,
        spec: spec.optional(),
        status: anything,
      })
      let checkFields: ReturnType<typeof createFieldCheck> | undefined
      const check = (object: KubeObject) => [
        ...(checkFields ??= createFieldCheck(schema))(object),
        ...describeIssues(schema.safeParse(object).error, object),
      ]
      return [`${OPENELB_GROUP}/${version} ${resource.kind}`, check] as const
    }),
  ),
)

const FREE_TEXTS = /\.(?:authPassword|description|peerGroup|policy)$/

/** `isAmbiguous`: a copy has another spec. */
function findFaults(object: KubeObject, isAmbiguous: boolean): readonly string[] {
  const { apiVersion, kind, metadata, spec } = object
  const check = CHECKS.get(`${apiVersion} ${kind}`)
  if (!check) return findOtherKind(object)
  const unfinished = findUnfinishedTexts({ metadata: { name: metadata?.name }, spec }, FREE_TEXTS)
  return [
    ...(isAmbiguous ? ['another object has the same kind and name, but another spec'] : []),
    ...(unfinished.length > 0 ? unfinished : check(object)),
  ]
}

const KIND_NAMES = OPENELB_RESOURCES.map(({ kind }) => kind)

/** Finds misspelled kinds and versions. Calico and MetalLB have BGPPeers, too, and KubeSphere has kinds in v1alpha1. */
function findOtherKind({ apiVersion = '', kind = '' }: KubeObject): readonly string[] {
  const expected = `${OPENELB_GROUP}/v1alpha2`
  const isSimilar =
    KIND_NAMES.some((name) => name.toLowerCase() === kind.toLowerCase()) &&
    /^[^/]*$|kubesphere|openelb/i.test(apiVersion)
  if (apiVersion !== expected && !isSimilar) return []
  return [
    `expected ${KIND_NAMES.join(', ')} of ${expected}, got ${kind || 'no kind'} of ${apiVersion}`,
  ]
}
