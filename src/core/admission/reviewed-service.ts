/** The part of a Service that the webhook thread keeps. Users can make a Service large, and the thread has little memory. */
import { ALLOCATED_FROM_POOL } from '../config/annotations.ts'
import { parseService } from '../config/kubernetes-objects.ts'
import type { Labels } from '../config/label-selector.ts'
import type { Service } from '../config/model.ts'

/** Of labels, selector and our annotations together. */
const MAX_TEXT_LENGTH = 8192

/** Returns undefined for a Service without an address from a pool, and for one that is too large. */
export function toReviewedService(object: {
  readonly metadata: { readonly annotations?: Labels | undefined }
}): Service | undefined {
  if (object.metadata.annotations?.[ALLOCATED_FROM_POOL] === undefined) return undefined
  const parsed = parseService(object)
  if (!parsed?.ips.length) return undefined
  const { sourceRanges: _ranges, storedGrants: _grants, ...service } = parsed
  const { labels, selector, annotations } = service
  if (JSON.stringify([labels, selector, annotations]).length > MAX_TEXT_LENGTH) return undefined
  // Ports only decide who may share an address, which no configuration object changes.
  return { ...service, ports: [] }
}
