/** Asks the API server whether controller and speakers have their permissions: a deleted binding takes them all away. */
import { readFlag } from '../core/cluster-objects/pod-flags.ts'
import { parsePodObject } from '../core/cluster-objects/pods.ts'
import type { KubeObject } from '../ports/cluster.ts'
import { PODS, SUBJECT_ACCESS_REVIEWS } from '../ports/resources.ts'
import { concatResults, mapResult } from '../report/snapshot/read-result.ts'
import type { ReadResult } from '../report/snapshot/read-result.ts'
import { describePermission, tryList, tryRead } from './api-reads.ts'
import type { Connection } from './connection.ts'

const ALL_NAMESPACES = ''

/** One permission of each binding in the manifest, except `bgp-passwords`: users may limit it to some Secrets. */
const NEEDED = [
  ['controller', 'update', '', 'services/status', ALL_NAMESPACES],
  ['controller', 'patch', 'metallb.io', 'ipaddresspools/status'],
  ['speaker', 'list', 'discovery.k8s.io', 'endpointslices', ALL_NAMESPACES],
  ['speaker', 'patch', 'metallb.io', 'servicel2statuses/status'],
] as const

const NEEDED_FOR_DEAD_NODES = [
  ['controller', 'list', 'discovery.k8s.io', 'endpointslices', ALL_NAMESPACES],
  ['controller', 'list', 'coordination.k8s.io', 'leases', 'kube-node-lease'],
] as const

/** Returns the missing permissions, `controller: update services/status`. */
export async function readMissingPermissions(
  connection: Connection,
): Promise<ReadResult<readonly string[]>> {
  const { cluster, metallbNamespace: namespace } = connection
  const pods = await tryList(cluster, PODS, { namespace })
  if (pods.unavailable !== undefined) return pods
  const accounts = new Map(
    pods.value.map((pod) => [parsePodObject(pod)?.component, accountOf(pod)]),
  )
  const needed = [...NEEDED, ...(pods.value.some(handlesDeadNodes) ? NEEDED_FOR_DEAD_NODES : [])]
  const reviews = needed.map(async ([component, verb, group, path, scope]) => {
    const account = accounts.get(component)
    if (account === undefined) return { value: [] }
    const [resource, subresource] = path.split('/')
    const review = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: SUBJECT_ACCESS_REVIEWS.kind,
      metadata: {},
      spec: {
        user: `system:serviceaccount:${namespace}:${account}`,
        groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
        resourceAttributes: {
          verb,
          group,
          resource,
          subresource,
          ...(scope !== ALL_NAMESPACES && { namespace: scope ?? namespace }),
        },
      },
    }
    const permission = describePermission('create', SUBJECT_ACCESS_REVIEWS)
    const result = await tryRead(permission, () => cluster.create(SUBJECT_ACCESS_REVIEWS, review))
    return mapResult(result, (answer) => {
      const { allowed = true } = (answer?.['status'] ?? {}) as { readonly allowed?: boolean }
      return allowed ? [] : [`${component}: ${verb} ${path}${scope ? ` in ${scope}` : ''}`]
    })
  })
  return concatResults(await Promise.all(reviews))
}

function handlesDeadNodes(object: KubeObject): boolean {
  const pod = parsePodObject(object)
  return pod?.component === 'controller' && (readFlag(pod.args, 'dead-nodes') || 'off') !== 'off'
}

const accountOf = (pod: KubeObject): string => {
  const spec = pod['spec'] as { readonly serviceAccountName?: string } | undefined
  return spec?.serviceAccountName ?? 'default'
}
