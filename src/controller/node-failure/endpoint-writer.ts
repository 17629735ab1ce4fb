/**
 * Removes pods of a dead node from their Services, and puts them back. Sets the condition Ready of the pods, as
 * Kubernetes itself does 40 to 60 s after a failure. A living kubelet restores it within 10 s.
 *
 * The ValidatingAdmissionPolicy of manifests/dead-nodes/ allows no other change. It also refuses pods that users
 * excluded, so this needs no permission to read pods.
 */
import { DEAD_NODES } from '../../core/config/annotations.ts'
import { mayBeReady, parsePodEndpoints } from '../../core/node-failure/removal.ts'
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
  /** False: its kubelet had called it not ready already, which the EndpointSlices did not show yet. */
  readonly wasReady: boolean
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
        const written = await this.#setReady(pod, { uid: pod.uid }, condition)
        const { resourceVersion } = written.metadata
        return { ...pod, resourceVersion, wasReady: mayBeReady(written) }
      }),
    )
    const errors = results.flatMap((it) => (it.status === 'rejected' ? [it.reason as unknown] : []))
    return {
      removed: results.flatMap((it) => (it.status === 'fulfilled' ? it.value : [])),
      excluded: errors.filter(isExcluded).length,
      errors: errors.filter((error) => !isExcluded(error) && !isOutdated(error)),
    }
  }

  /** Restores a pod, unless another program has written it since: usually the kubelet. Returns whether it did. */
  async restorePod({ resourceVersion = '', wasReady, ...pod }: RemovedPod): Promise<boolean> {
    if (!wasReady) return false
    try {
      await this.#setReady(pod, { resourceVersion }, { status: 'True' })
      return true
    } catch (error) {
      if (!isOutdated(error)) throw error
      return false
    }
  }

  /** Does the work of the endpointslice controller, which may have failed with the node. `pods`: their uids. */
  async setInSlice(key: string, pods: ReadonlySet<string>, ready: boolean): Promise<void> {
    const [namespace = '', name = ''] = key.split('/')
    const slice = await this.#cluster.get(ENDPOINT_SLICES, { namespace, name })
    const refs = parsePodEndpoints(slice)?.endpoints ?? []
    if (!refs.some((it) => it.ready !== ready && pods.has(it.pod.uid))) return
    await this.#cluster.update(ENDPOINT_SLICES, withReadiness(slice, pods, ready))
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
  readonly conditions?: { readonly terminating?: boolean }
  readonly targetRef?: { readonly uid?: string }
}

function withReadiness(slice: KubeObject, pods: ReadonlySet<string>, serving: boolean): KubeObject {
  const endpoints = (slice['endpoints'] as readonly RawEndpoint[]).map((endpoint) => {
    if (!pods.has(endpoint.targetRef?.uid ?? '')) return endpoint
    const ready = serving && !endpoint.conditions?.terminating
    return { ...endpoint, conditions: { ...endpoint.conditions, ready, serving } }
  })
  return { ...slice, endpoints }
}

/** The policy names the annotation when it refuses a change. */
const isExcluded = (error: unknown): boolean =>
  error instanceof ApiError && error.status >= 400 && error.message.includes(DEAD_NODES)

/** The pod was deleted (404), changed (409) or replaced by one with another uid (422). */
const isOutdated = (error: unknown): boolean => hasStatus(error, 404, 409, 422)
