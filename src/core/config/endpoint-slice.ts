/**
 * Parses EndpointSlices. There are thousands, so each user keeps only the fields that it needs: `parseEndpointSlice` for the
 * election, core/node-failure/ for dead nodes.
 */
import * as z from 'zod'
import { formatIp, parseIp } from '../net/ip.ts'
import type { Family } from '../net/ip.ts'
import { listOf } from './crd/schema.ts'
import type { Endpoint } from './model.ts'

const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by'
const HEADLESS = 'service.kubernetes.io/headless'
const PROXY_NAME = 'service.kubernetes.io/service-proxy-name'

/** kube-proxy does not watch objects with one of these labels (cmd/kube-proxy/app/server.go). */
export const isProxyIgnoring = (labels: object): boolean =>
  HEADLESS in labels || PROXY_NAME in labels

const text = z.string().default('')
/** Unset `ready` and `serving` mean true. */
const condition = z.boolean().nullish()

const endpoint = z.object({
  addresses: listOf(z.string()),
  nodeName: z.string().nullish(),
  conditions: z
    .object({ ready: condition, serving: condition, terminating: condition })
    .prefault({}),
  targetRef: z.object({ kind: text, name: text, uid: text }).nullish(),
})

const slicePort = z.object({
  name: text,
  protocol: z.string().default('TCP'),
  port: z.number().nullish(),
})

export const sliceObject = z
  .object({
    metadata: z.object({
      namespace: z.string(),
      labels: z.object({
        'kubernetes.io/service-name': z.string(),
        [MANAGED_BY]: z.string().optional(),
        [HEADLESS]: z.string().optional(),
        [PROXY_NAME]: z.string().optional(),
      }),
    }),
    addressType: z.enum(['IPv4', 'IPv6']),
    ports: z.array(slicePort).nullish(),
    endpoints: listOf(endpoint),
  })
  .transform(({ metadata: { namespace, labels }, addressType, endpoints, ports }) => {
    // The pods have none of the named ports of the Service, so kube-proxy does not forward to them.
    const hasPorts = ports === undefined || (ports !== null && ports.length > 0)
    return {
      namespace,
      /** `namespace/name` of the Service. */
      service: `${namespace}/${labels['kubernetes.io/service-name']}`,
      addressType,
      hasPorts,
      /** Whether Kubernetes manages the slice, and so restores it. */
      isManaged: labels[MANAGED_BY] === 'endpointslice-controller.k8s.io',
      /** Whether the Service is headless: kube-proxy does not forward to it. */
      isHeadless: labels[HEADLESS] !== undefined,
      tcpPorts: isProxyIgnoring(labels)
        ? []
        : ports?.filter(({ protocol, port }) => protocol === 'TCP' && port).map(({ name }) => name),
      endpoints: endpoints.map(({ addresses, nodeName, conditions, targetRef }) => {
        const ready = hasPorts && conditions.ready !== false
        const terminating = conditions.terminating === true
        return {
          /** All addresses of an endpoint are equivalent, and kube-proxy uses the first one. */
          address: addresses[0] ?? '',
          /** Undefined for the API servers behind `default/kubernetes`. */
          nodeName: nodeName || undefined,
          ready,
          // kube-proxy uses an endpoint that is not ready only while it terminates.
          serving: ready || (hasPorts && terminating && conditions.serving !== false),
          terminating,
          pod: targetRef?.kind === 'Pod' ? targetRef : undefined,
        }
      }),
    }
  })

/** Returns undefined also for a slice without a Service, or with host names instead of addresses. */
export const parseSliceObject = (object: unknown): z.infer<typeof sliceObject> | undefined =>
  sliceObject.safeParse(object).data

export interface EndpointSlice {
  /** `namespace/name` of the Service. */
  readonly service: string
  readonly endpoints: readonly Endpoint[]
}

/** `self`: node whose endpoints keep their addresses, if Kubernetes manages the slice. */
export function parseEndpointSlice(
  object: unknown,
  self?: string,
  { keepsPods = false } = {},
): EndpointSlice | undefined {
  const slice = parseSliceObject(object)
  if (!slice) return undefined
  const family = slice.addressType === 'IPv4' ? 4 : 6
  return {
    service: slice.service,
    endpoints: slice.endpoints.map(({ nodeName, address, ready, serving, terminating, pod }) => ({
      ...(nodeName && { nodeName }),
      ...(nodeName && nodeName === self && slice.isManaged && parseAddress(address, family)),
      family,
      ...(!slice.isManaged && { isUnmanaged: true as const }),
      ...(slice.tcpPorts && { tcpPorts: slice.tcpPorts }),
      ...(!slice.hasPorts && { lacksPorts: true as const }),
      ...(keepsPods && pod && { pod: pod.name }),
      ready,
      serving,
      terminating,
    })),
  }
}

/** API servers before 1.36 also accept addresses such as 010.244.1.9. */
function parseAddress(text: string, family: Family): Pick<Endpoint, 'address'> {
  const ip = parseIp(text)
  return ip?.family === family ? { address: formatIp(ip) } : {}
}
