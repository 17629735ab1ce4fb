/** Checks one object of a file for what the API server would refuse: its kind, its version, and unknown fields. */
import * as z from 'zod'
import { findClose } from '../../core/closest.ts'
import { formatPath } from '../../core/config/config-problem.ts'
import { GROUP, buildCrd } from '../../core/config/crd/build-crd.ts'
import { CUSTOM_RESOURCES } from '../../core/config/crd/custom-resources.ts'
import { labels } from '../../core/config/crd/schema.ts'
import type { CustomResource } from '../../core/config/crd/schema.ts'
import { memoize } from '../../core/memoize.ts'
import { parseCrd } from '../doctor/environment.ts'

export interface FieldProblem {
  /** `spec.addresses[0]`. */
  readonly path: string
  readonly message: string
}

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
}

const versionsOf = memoize(
  (resource: CustomResource) => parseCrd(buildCrd(resource))?.versions ?? [],
)

export function findTypeProblems(object: {
  readonly apiVersion?: string
  readonly kind?: string
}): FieldProblem[] {
  const { apiVersion, kind = '' } = object
  const resource = CUSTOM_RESOURCES.find((it) => it.kind === kind)
  if (!resource) {
    const hint =
      kind === 'AddressPool'
        ? ': run kubectl bellwether convert metallb'
        : suggest(
            kind,
            CUSTOM_RESOURCES.map((it) => it.kind),
          )
    return [{ path: 'kind', message: `expected a kind of ${GROUP}, got "${kind}"${hint}` }]
  }
  const version = versionsOf(resource).find(({ name }) => apiVersion === `${GROUP}/${name}`)
  if (version) return findUnknownFields(object, version.schema as Schema, [])
  return [
    {
      path: 'apiVersion',
      message: `expected ${GROUP}/${resource.version}, got "${apiVersion ?? ''}"`,
    },
  ]
}

function suggest(word: string, candidates: readonly string[]): string {
  const close = findClose(word, candidates)
  return close === undefined ? '' : `, did you mean ${close}?`
}

function findUnknownFields(
  value: unknown,
  { properties, items }: Schema,
  path: readonly PropertyKey[],
): FieldProblem[] {
  if (Array.isArray(value))
    return value.flatMap((it, i) => findUnknownFields(it, items ?? {}, [...path, i]))
  if (!properties || typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, part]) =>
    Object.hasOwn(properties, key)
      ? findUnknownFields(part, properties[key] ?? {}, [...path, key])
      : {
          path: formatPath([...path, key]),
          message: `unknown field${suggest(key, Object.keys(properties))}`,
        },
  )
}

const service = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string().default('default'),
    labels,
    annotations: labels,
  }),
  spec: z.looseObject({
    loadBalancerIP: z.string().optional(),
    selector: labels,
    ports: z.array(z.looseObject({ name: z.string().optional(), port: z.number() })).optional(),
    ipFamilies: z.array(z.enum(['IPv4', 'IPv6'])).optional(),
    ipFamilyPolicy: z.string().optional(),
  }),
})

/** Returns the Service as the API server would create it, or its problems. Without `ipFamilies`, any family may be the cluster's. */
export function completeService(object: unknown): {
  readonly object?: object
  readonly problems: FieldProblem[]
} {
  const { data, error } = service.safeParse(object)
  if (!data)
    return {
      problems: error.issues.map(({ path, message }) => ({ path: formatPath(path), message })),
    }
  const { ipFamilies, ipFamilyPolicy } = data.spec
  const isDual = ipFamilyPolicy?.endsWith('DualStack')
  const families = (!isDual && ipFamilies) || ['IPv4', 'IPv6']
  const spec = {
    ...data.spec,
    clusterIPs: families.map((it) => (it === 'IPv4' ? '192.0.2.1' : '2001:db8::1')),
    ...(!isDual && !ipFamilies && { ipFamilyPolicy: 'PreferDualStack' }),
  }
  return { object: { ...data, spec }, problems: [] }
}

/** The API server drops a key without a value. */
export function dropNulls<T>(value: T): T {
  if (Array.isArray(value)) return value.map(dropNulls) as T
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).filter(([, part]) => part !== null)
  return Object.fromEntries(entries.map(([key, part]) => [key, dropNulls(part)])) as T
}

/** Finds a YAML alias within its own anchor. No other check would end on such an object. */
export function findCycle(
  value: unknown,
  path: readonly PropertyKey[] = [],
  parents: readonly unknown[] = [],
): FieldProblem | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  if (parents.includes(value))
    return { path: formatPath(path), message: 'the anchor contains itself: replace this alias' }
  for (const [key, part] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    const cycle = findCycle(part, [...path, key], [...parents, value])
    if (cycle) return cycle
  }
  return undefined
}
