/** Warns of the annotations of a Service, and if all nodes serve it, but its traffic policy hides the clients. */
import * as z from 'zod'
import { ALL_NODES, readAnnotation } from '../config/annotations.ts'
import { labels } from '../config/crd/schema.ts'
import { findWarnings } from './admit.ts'

/** The API server sets the default of the policy before it calls webhooks. */
const loadBalancer = z.object({
  metadata: z.object({ annotations: labels }),
  spec: z.object({ type: z.literal('LoadBalancer'), externalTrafficPolicy: z.string().optional() }),
})

export function findServiceWarnings(object: unknown): string[] {
  const service = loadBalancer.safeParse(object).data
  if (!service) return []
  const warnings = findWarnings('Service', object)
  const isAllNodes = readAnnotation(service.metadata.annotations, ALL_NODES)
  if (isAllNodes && service.spec.externalTrafficPolicy === 'Cluster') {
    warnings.push(
      `spec.externalTrafficPolicy: with Cluster, pods do not see the addresses of clients. Use Local with ${ALL_NODES}`,
    )
  }
  return warnings
}
