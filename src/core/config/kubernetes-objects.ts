/**
 * Parses Services, Nodes and Pods of the API server into the model. The parsers return undefined
 * for an object that they do not understand. The API server has validated it, so it belongs to a newer API.
 */
import * as z from 'zod'
import { parseIp, parseIps } from '../net/ip.ts'
import { isRelevantKey } from './annotation-problems.ts'
import { GRANTED, findCondition } from './conditions.ts'
import { metadata, labels } from './crd/schema.ts'
import type { Labels } from './label-selector.ts'
import type { Node, Pod, Service } from './model.ts'

/** The API server allows any number. They only matter for addresses that should not be assigned twice. */
const MAX_EXTERNAL_IPS = 32

/** The first value is the default, also for values of a newer API: the Service must not lose its address. */
const oneOf = <const T extends string>(values: readonly [T, ...T[]]) =>
  z.enum(values).default(values[0]).catch(values[0])

export const serviceObject = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string(),
    creationTimestamp: z.string().default(''),
    deletionTimestamp: z.string().nullish(),
    finalizers: z.array(z.string()).nullish(),
    labels,
    annotations: labels,
  }),
  spec: z
    .object({
      type: z.string().default('ClusterIP'),
      loadBalancerClass: z.string().optional(),
      loadBalancerIP: z.string().trim().optional(),
      clusterIP: z.string().optional(),
      clusterIPs: z.array(z.string()).optional(),
      externalIPs: z.array(z.string()).default([]),
      ipFamilies: z
        .array(z.enum(['IPv4', 'IPv6']))
        .default([])
        .catch([]),
      ipFamilyPolicy: oneOf(['SingleStack', 'PreferDualStack', 'RequireDualStack']),
      externalTrafficPolicy: oneOf(['Cluster', 'Local']),
      sessionAffinity: oneOf(['None', 'ClientIP']),
      publishNotReadyAddresses: z.boolean().default(false).catch(false),
      selector: labels,
      loadBalancerSourceRanges: z.array(z.string()).default([]).catch([]),
      ports: z
        .array(
          z.object({
            name: z.string().optional(),
            protocol: z.string().default('TCP'),
            port: z.number(),
            targetPort: z.union([z.number(), z.string()]).optional(),
          }),
        )
        .default([]),
    })
    .prefault({}),
  status: z
    .object({
      conditions: z.unknown().optional(),
      loadBalancer: z
        .object({
          ingress: z
            .array(
              z.object({
                ip: z.string().optional(),
                hostname: z.string().optional(),
                ipMode: z.string().nullish(),
              }),
            )
            .default([]),
        })
        .prefault({}),
    })
    .prefault({}),
})

/** Drops the annotations of other programs: kubectl stores the whole manifest in one, and speakers read no other. */
const pickRelevant = (annotations: Labels): Labels =>
  Object.fromEntries(Object.entries(annotations).filter(([key]) => isRelevantKey(key)))

export function parseService(object: unknown): Service | undefined {
  const parsed = serviceObject.safeParse(object)
  if (!parsed.success) return undefined
  const { spec, status } = parsed.data
  const { deletionTimestamp, finalizers, ...metadata } = parsed.data.metadata
  const clusterIPs = spec.clusterIPs ?? (spec.clusterIP === undefined ? [] : [spec.clusterIP])
  const ingress = status.loadBalancer.ingress.flatMap(({ ip, hostname }) => ip ?? hostname ?? [])
  const proxyMode = status.loadBalancer.ingress.filter(({ ipMode }) => ipMode === 'Proxy')
  const granted = status.conditions ? findCondition(object, GRANTED) : undefined
  return {
    key: `${metadata.namespace}/${metadata.name}`,
    ...metadata,
    ...(deletionTimestamp && finalizers?.length ? { pendingFinalizers: finalizers } : {}),
    annotations: pickRelevant(metadata.annotations),
    type: spec.type,
    ...(spec.loadBalancerClass === undefined ? {} : { loadBalancerClass: spec.loadBalancerClass }),
    ...(spec.loadBalancerIP ? { loadBalancerIP: spec.loadBalancerIP } : {}),
    // Drops 'None' of headless Services.
    clusterIPs: parseIps(clusterIPs),
    externalIPs: parseIps(spec.externalIPs.slice(0, MAX_EXTERNAL_IPS)),
    ipFamilies: spec.ipFamilies.map((family) => (family === 'IPv4' ? 4 : 6)),
    ipFamilyPolicy: spec.ipFamilyPolicy,
    externalTrafficPolicy: spec.externalTrafficPolicy,
    ...(spec.sessionAffinity === 'ClientIP' && { sessionAffinity: spec.sessionAffinity }),
    ...(spec.publishNotReadyAddresses && { publishNotReadyAddresses: true }),
    selector: spec.selector,
    ports: spec.ports,
    ...(spec.loadBalancerSourceRanges.length > 0 && {
      sourceRanges: spec.loadBalancerSourceRanges,
    }),
    // Copied as in `parseIps`: without spare memory.
    ingress: ingress.slice(),
    ips: parseIps(ingress),
    ...(granted && { storedGrants: { message: granted.message, since: granted.since } }),
    ...(proxyMode.length > 0 && { proxyModeIps: parseIps(proxyMode.map(({ ip = '' }) => ip)) }),
  }
}

/** Cluster autoscalers set them on a node that they are about to remove: Cluster Autoscaler, Karpenter. */
const REMOVAL_TAINTS = ['ToBeDeletedByClusterAutoscaler', 'karpenter.sh/disrupted']

export const nodeObject = z.object({
  metadata,
  spec: z
    .object({
      unschedulable: z.boolean().nullish(),
      taints: z.array(z.object({ key: z.string() })).nullish(),
      podCIDRs: z.array(z.string()).nullish(),
    })
    .prefault({}),
  status: z
    .object({
      addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
    })
    .prefault({}),
})

export function parseNode(object: unknown): Node | undefined {
  const parsed = nodeObject.safeParse(object)
  if (!parsed.success) return undefined
  const { metadata, spec, status } = parsed.data
  return {
    name: metadata.name,
    ...(spec.unschedulable && { cordoned: true }),
    ...(spec.taints?.some(({ key }) => REMOVAL_TAINTS.includes(key)) && { problem: 'removal' }),
    labels: metadata.labels,
    // Other types are host names.
    addresses: status.addresses.flatMap(({ type, address }) =>
      type.endsWith('IP') ? (parseIp(address) ?? []) : [],
    ),
    ...(spec.podCIDRs && { podCidrs: spec.podCIDRs }),
    networkUnavailable: findCondition(object, 'NetworkUnavailable')?.isTrue === true,
  }
}

const podObject = z.object({
  metadata: z.object({ name: z.string(), deletionTimestamp: z.string().nullish() }),
  spec: z.object({ nodeName: z.string().nullish() }).prefault({}),
  status: z
    .object({
      podIP: z.string().nullish(),
      phase: z.string().nullish(),
      containerStatuses: z
        .array(z.object({ state: z.object({ running: z.object({}).nullish() }).nullish() }))
        .nullish(),
    })
    .prefault({}),
})

export function parsePod(object: unknown): Pod | undefined {
  const parsed = podObject.safeParse(object)
  if (!parsed.success) return undefined
  const { metadata, spec, status } = parsed.data
  const runs = status.containerStatuses?.some(({ state }) => state?.running)
  return {
    name: metadata.name,
    node: spec.nodeName ?? '',
    address: status.podIP ?? '',
    ...(status.phase === 'Pending' && !runs && { pending: true }),
    ...(!!metadata.deletionTimestamp && { deleted: true }),
    ready: findCondition(object, 'Ready')?.isTrue === true,
  }
}

const serviceCidrObject = z.object({ spec: z.object({ cidrs: z.array(z.string()) }) })

/** Returns the CIDRs of a ServiceCIDR object. */
export const parseServiceCidr = (object: unknown): readonly string[] =>
  serviceCidrObject.safeParse(object).data?.spec.cidrs ?? []
