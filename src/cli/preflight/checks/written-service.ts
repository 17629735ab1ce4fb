/** Validates and completes a Service of a file, as the API server would. */
import * as z from 'zod'
import { formatPath } from '../../../core/config/config-problem.ts'
import { labels } from '../../../core/config/crd/schema.ts'
import { clearInvalidFields } from './config-problems.ts'
import { findFieldProblems, findMetadataProblems } from './written-object.ts'
import type { FieldProblem, Schema } from './written-object.ts'

const text = z.string().optional()
const texts = z.array(z.string()).optional()
/** The API server replaces an empty text by the default. */
const oneOf = (...values: readonly string[]) =>
  z
    .enum(['', ...values], {
      error: ({ input }) => `expected ${values.join(' or ')}, got ${JSON.stringify(input)}`,
    })
    .optional()
const portNumber = z.number().int().min(0).max(65_535)

const port = z.object({
  name: text,
  port: portNumber.min(1),
  protocol: oneOf('TCP', 'UDP', 'SCTP'),
  appProtocol: text,
  targetPort: z.union([portNumber, z.string()]).optional(),
  nodePort: portNumber.optional(),
})

/** All fields of ServiceSpec in core/v1. */
const spec = z.object({
  allocateLoadBalancerNodePorts: z.boolean().optional(),
  clusterIP: text,
  clusterIPs: texts,
  externalIPs: texts,
  externalName: text,
  externalTrafficPolicy: oneOf('Cluster', 'Local'),
  healthCheckNodePort: portNumber.optional(),
  internalTrafficPolicy: oneOf('Cluster', 'Local'),
  ipFamilies: z.array(oneOf('IPv4', 'IPv6')).optional(),
  ipFamilyPolicy: oneOf('SingleStack', 'PreferDualStack', 'RequireDualStack'),
  loadBalancerClass: text,
  loadBalancerIP: text,
  loadBalancerSourceRanges: texts,
  ports: z.array(port),
  publishNotReadyAddresses: z.boolean().optional(),
  selector: labels,
  sessionAffinity: oneOf('None', 'ClientIP'),
  sessionAffinityConfig: z.unknown().optional(),
  trafficDistribution: text,
  type: oneOf('LoadBalancer'),
})

export const SERVICE_FIELDS = Object.keys(spec.shape)

const service = z.object({
  apiVersion: oneOf('v1'),
  kind: oneOf('Service'),
  metadata: z.object({
    name: z.string(),
    namespace: z.string().default('default'),
    labels,
    annotations: labels,
  }),
  spec,
})

const FIELDS: Schema = {
  properties: {
    apiVersion: {},
    kind: {},
    metadata: {},
    spec: z.toJSONSchema(spec) as Schema,
    status: {},
  },
}

/** Returns the Service without its invalid fields, and their problems. Without `ipFamilies`, any family may be the cluster's. */
export function completeService(written: { readonly kind?: string }): {
  readonly object?: object
  readonly problems: FieldProblem[]
} {
  const parsed = service.safeParse(written)
  const data = parsed.data ?? service.safeParse(clearInvalidFields(written, service).object).data
  const issues = parsed.error?.issues ?? []
  const problems = [
    ...issues.map(({ path, message }) => ({ path: formatPath(path), message })),
    ...findMetadataProblems(written),
    ...findFieldProblems(written, FIELDS, []),
    ...(issues.some(({ path }) => path[1] === 'ports') ? [] : checkPortNames(data?.spec.ports)),
  ]
  if (!data) return { problems }
  const { ipFamilies = [], ipFamilyPolicy } = data.spec
  const isDual = ipFamilyPolicy?.endsWith('DualStack')
  const hasFamilies = ipFamilies.length > 0 && ipFamilies.every(Boolean)
  const families = !isDual && hasFamilies ? ipFamilies : ['IPv4', 'IPv6']
  const completed = {
    ...data.spec,
    clusterIPs: families.map((it) => (it === 'IPv4' ? '192.0.2.1' : '2001:db8::1')),
    ...(!isDual && !hasFamilies && { ipFamilyPolicy: 'PreferDualStack' }),
  }
  return { object: { ...data, spec: completed }, problems }
}

function checkPortNames(ports: readonly z.infer<typeof port>[] = []): FieldProblem[] {
  const names = ports.map(({ name }) => name)
  return names.flatMap((name, i) =>
    names.length > 1 && (!name || names.indexOf(name) < i)
      ? { path: `spec.ports[${i}].name`, message: 'each of several ports needs a unique name' }
      : [],
  )
}
