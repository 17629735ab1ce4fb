/** Recognizes the objects and annotations that request an address. */
import * as z from 'zod'
import { findClose } from '../../../core/closest.ts'
import { ANNOTATION_ROWS } from '../../../core/config/annotations.ts'

const OUR_NAME = /metal+b|bel+wea?ther/i
const KINDS_BY_KEY = new Map(
  ANNOTATION_ROWS.flatMap(([key, { formerKey = key, kinds }]) => [
    [key, kinds],
    [formerKey, kinds],
  ]),
)

/** A key that only looks like one of ours counts among annotations. Elsewhere, it can be the user's own label. */
export const isServiceKey = (key: string, isAnnotation: boolean): boolean =>
  OUR_NAME.test(key.slice(0, Math.max(0, key.indexOf('/')))) &&
  (KINDS_BY_KEY.get(key)?.includes('Service') ?? isAnnotation)

const fields = z.record(z.string(), z.unknown()).catch({})
const serviceFields = z.object({
  metadata: z.object({ annotations: fields }).catch({ annotations: {} }),
  spec: fields,
})

/** Includes misspellings of the kind. */
export const isService = ({
  apiVersion,
  kind = '',
}: {
  readonly apiVersion?: string
  readonly kind?: string
}): boolean =>
  kind === 'Service' || (apiVersion === 'v1' && findClose(kind, ['Service']) !== undefined)

/** Returns true if a Service names an address or a pool. */
export function hasRequest(service: object): boolean {
  const { metadata, spec } = serviceFields.parse(service)
  const isRequest = ([key, value]: readonly [string, unknown]) =>
    Boolean(value) && isServiceKey(key, true) && /loadBalancerIP|address-pool/i.test(key)
  return Boolean(spec['loadBalancerIP']) || Object.entries(metadata.annotations).some(isRequest)
}

export const annotationsOf = (service: object) => serviceFields.parse(service).metadata.annotations

export const typeOf = (service: object): unknown => serviceFields.parse(service).spec['type']

/**
 * Returns true unless the class seems to be that of another program. Kubernetes reserves the names without a prefix
 * for users, but `tailscale` is one, too.
 */
export function mayBeOurClass(name: string, service: object): boolean {
  const keys = Object.keys(annotationsOf(service))
  if (OUR_NAME.test(name) || keys.some((it) => isServiceKey(it, true))) return true
  return !name.includes('/') && hasRequest(service)
}
