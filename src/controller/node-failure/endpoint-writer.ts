/**
 * Removes pods of a dead node from their Services, and puts them back. Sets the condition Ready of the pods, as
 * Kubernetes itself does 40 to 60 s after a failure. A living kubelet restores it within 10 s.
 *
 * The ValidatingAdmissionPolicy of manifests/dead-nodes/ allows no other change. It also refuses pods that users
 * excluded, so this needs no permission to read pods.
 */
import { DEAD_NODES } from '../../core/config/annotations.ts'
import { parsePodEndpoints } from '../../core/node-failure/removal.ts'
import type { PodRef } from '../../core/node-failure/removal.ts'
import { formatTime } from '../../core/rfc3339.ts'
import { ApiError, hasStatus } from '../../ports/cluster.ts'
import type { Cluster, KubeObject } from '../../ports/cluster.ts'
import { ENDPOINT_SLICES, PODS } from '../../ports/resources.ts'

const FIELD_MANAGER = 'bellwether-dead-nodes'
const REASON = 'NodeDead'
const MESSAGE = 'the node does not answer the speakers of the other nodes'

/** A pod that was set to not ready. */
export interface RemovedPod extends PodRef {
  readonly resourceVersion: string | undefined
}

export interface RemovalResult {
  readonly removed: readonly RemovedPod[]
  readonly excluded: number
  /** Errors of the other pods, except those that are gone. */
  readonly errors: readonly unknown[]
}

export class EndpointWriter {
  readonly #cluster: Pick<Cluster, 'get' | 'patch' | 'update'>

  constructor(cluster: Pick<Cluster, 'get' | 'patch' | 'update'>) {
    this.#cluster = cluster
  }

  /** Sets all pods to not ready, at the same time. */
  async removePods(pods: readonly PodRef[]): Promise<RemovalResult> {
    const condition = { status: 'False', reason: REASON, message: MESSAGE }
    const results = await Promise.allSettled(
      pods.map(async (pod): Promise<RemovedPod> => {
        const { metadata } = await this.#setReady(pod, { uid: pod.uid }, condition)
        return { ...pod, resourceVersion: metadata.resourceVersion }
      }),
    )
    const errors = results.flatMap((it) => (it.status === 'rejected' ? [it.reason as unknown] : []))
    return {
      removed: results.flatMap((it) => (it.status === 'fulfilled' ? it.value : [])),
      excluded: errors.filter(isExcluded).length,
      errors: errors.filter((error) => !isExcluded(error) && !isOutdated(error)),
    }
  }

  /** Restores a pod, unless another program has written its status since: usually the kubelet. */
  async restorePod({ resourceVersion = '', ...pod }: RemovedPod): Promise<void> {
    try {
      await this.#setReady(pod, { resourceVersion }, { status: 'True' })
    } catch (error) {
      if (!isOutdated(error)) throw error
    }
  }

  /** Does the work of the endpointslice controller, which may have failed with the node. */
  async removeFromSlice(key: string, pods: ReadonlySet<string>): Promise<void> {
    const [namespace = '', name = ''] = key.split('/')
    const slice = await this.#cluster.get(ENDPOINT_SLICES, { namespace, name })
    const refs = parsePodEndpoints(slice)?.endpoints ?? []
    if (!refs.some(({ ready, pod }) => ready && pods.has(pod.uid))) return
    await this.#cluster.update(ENDPOINT_SLICES, withoutReadiness(slice, pods))
  }

  #setReady(
    { namespace, name }: PodRef,
    precondition: object,
    condition: object,
  ): Promise<KubeObject> {
    const lastTransitionTime = formatTime(Date.now())
    const patch = {
      metadata: { namespace, name, ...precondition },
      status: { conditions: [{ type: 'Ready', lastTransitionTime, ...condition }] },
    }
    const options = { subresource: 'status', applyAs: FIELD_MANAGER } as const
    return this.#cluster.patch(PODS, { namespace, name }, patch, options)
  }
}

interface RawEndpoint {
  readonly conditions?: object
  readonly targetRef?: { readonly uid?: string }
}

function withoutReadiness(slice: KubeObject, pods: ReadonlySet<string>): KubeObject {
  const endpoints = (slice['endpoints'] as readonly RawEndpoint[]).map((endpoint) => {
    if (!pods.has(endpoint.targetRef?.uid ?? '')) return endpoint
    return { ...endpoint, conditions: { ...endpoint.conditions, ready: false, serving: false } }
  })
  return { ...slice, endpoints }
}

/** The policy names the annotation when it refuses a change. */
const isExcluded = (error: unknown): boolean =>
  error instanceof ApiError && error.status >= 400 && error.message.includes(DEAD_NODES)

/** The pod was deleted (404), changed (409) or replaced by one with another uid (422). */
const isOutdated = (error: unknown): boolean => hasStatus(error, 404, 409, 422)
