/** Labels of a ServiceL2Status or ServiceBGPStatus, as in MetalLB, and what a speaker stores of it. */
import { identityOf } from '../../adapters/kubernetes/reflector-store.ts'
import {
  NODE_LABEL,
  SERVICE_NAMESPACE_LABEL,
  SERVICE_NAME_LABEL,
  serviceKeyFromLabels,
} from '../../core/config/crd/service-l2-status.ts'
import { toLabelValue } from '../../core/config/fit-name.ts'
import type { KubeObject } from '../../ports/cluster.ts'

/** `service`: `namespace/name`. */
export function statusLabels(node: string, service: string) {
  const [serviceNamespace = '', serviceName = ''] = service.split('/')
  return {
    [NODE_LABEL]: toLabelValue(node),
    [SERVICE_NAME_LABEL]: serviceName,
    [SERVICE_NAMESPACE_LABEL]: serviceNamespace,
  }
}

export const nodeOf = ({ metadata }: KubeObject): string => metadata.labels?.[NODE_LABEL] ?? ''

/** Returns the full name of the node; undefined: the object has no status yet. */
export function reportedNodeOf({ status }: KubeObject): string | undefined {
  const { node } = (status ?? {}) as Readonly<Record<string, unknown>>
  return typeof node === 'string' ? node : undefined
}

/** Returns the home node of all addresses in a ServiceL2Status if that is another node than the one that reports. */
export function awaitedHomeOf(object: KubeObject): string | undefined {
  const { addresses } = (object['status'] ?? {}) as Readonly<Record<string, unknown>>
  if (!Array.isArray(addresses)) return undefined
  const [home, second] = new Set(addresses.map((it?: { homeNode?: unknown }) => it?.homeNode))
  const isOther = typeof home === 'string' && home !== reportedNodeOf(object)
  return isOther && second === undefined ? home : undefined
}

/**
 * Returns `namespace/name` of the Service to which a status object belongs. The labels can be changed, the
 * status can't.
 */
export function serviceKeyOf({ metadata: { labels }, status }: KubeObject): string {
  const { serviceName, serviceNamespace } = (status ?? {}) as Readonly<Record<string, unknown>>
  return typeof serviceName === 'string' && typeof serviceNamespace === 'string'
    ? `${serviceNamespace}/${serviceName}`
    : serviceKeyFromLabels(labels)
}

/** Leaves out what is not needed: each speaker stores the objects of all nodes. */
export function relevantFields(self: string, object: KubeObject): KubeObject {
  const { labels, ownerReferences } = object.metadata
  const status = object['status'] as Readonly<Record<string, unknown>> | undefined
  const { node, serviceName, serviceNamespace, addresses } = status ?? {}
  const ofOther = {
    node,
    serviceName,
    serviceNamespace,
    ...(awaitedHomeOf(object) && { addresses }),
  }
  const isOwn = nodeOf(object) === toLabelValue(self)
  return {
    metadata: {
      ...identityOf(object).metadata,
      ...(labels && { labels }),
      ...(isOwn && ownerReferences && { ownerReferences }),
    },
    ...(status && { status: isOwn ? status : ofOther }),
  }
}
