/** Which pods of a dead node are set to not ready: never one that a Service needs as its last ready endpoint. */
import * as z from 'zod'
import { compareText } from '../compare.ts'
import { findCondition } from '../config/conditions.ts'
import { parseSliceObject } from '../config/endpoint-slice.ts'

export interface PodRef {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

/** Endpoints of one EndpointSlice that are pods. */
export interface PodEndpoints {
  /** `namespace/name` of the Service. */
  readonly service: string
  /** Endpoints of each address family are counted separately. */
  readonly addressType: string
  /** Whether Kubernetes manages the slice, and so restores it. */
  readonly isManaged: boolean
  /** Whether the Service has the type LoadBalancer. */
  readonly isExposed?: boolean
  /** Whether a node withdraws its BGP routes for the Service when its pods are not ready. */
  readonly hasLocalRoutes?: boolean
  readonly endpoints: readonly {
    readonly node: string
    readonly pod: PodRef
    readonly ready: boolean
  }[]
}

export interface Removal {
  /** Ready pods to set to not ready, sorted by namespace and name. */
  readonly pods: readonly PodRef[]
  /** Uids of those behind a Service of type LoadBalancer. */
  readonly exposedPods: ReadonlySet<string>
  /** Their Services. */
  readonly services: readonly string[]
  /** Services that would lose their last ready endpoint: their pods stay ready. */
  readonly protectedServices: readonly string[]
}

/** Returns undefined for a slice without a Service. */
export function parsePodEndpoints(object: unknown): PodEndpoints | undefined {
  const slice = parseSliceObject(object)
  if (!slice) return undefined
  const { namespace, service, addressType, isManaged, endpoints } = slice
  return {
    service,
    addressType,
    isManaged,
    endpoints: endpoints.flatMap(({ nodeName: node, pod, ready }) =>
      node && pod ? { node, pod: { namespace, name: pod.name, uid: pod.uid }, ready } : [],
    ),
  }
}

/** `deadNodes`: endpoints on these nodes do not count as ready. `spared`: uids of pods that stay ready. */
export function planRemoval(
  node: string,
  slices: Iterable<PodEndpoints>,
  deadNodes: ReadonlySet<string>,
  spared: ReadonlySet<string> = new Set(),
): Removal {
  /** Ready pods on the node, by Service and address family. */
  const affected = new Map<string, { readonly service: string; readonly pods: PodRef[] }>()
  const servedElsewhere = new Set<string>()
  const exposed = new Set<string>()
  for (const { service, addressType, isExposed, endpoints } of slices) {
    if (isExposed) exposed.add(service)
    const key = `${service} ${addressType}`
    for (const endpoint of endpoints) {
      if (!endpoint.ready) continue
      if (endpoint.node === node) {
        const group = affected.get(key) ?? { service, pods: [] }
        group.pods.push(endpoint.pod)
        affected.set(key, group)
      } else if (!deadNodes.has(endpoint.node)) servedElsewhere.add(key)
    }
  }
  const groups = [...affected]
  const isLast = ([key]: (typeof groups)[number]) => !servedElsewhere.has(key)
  const needed = new Set(groups.filter(isLast).flatMap(([, { pods }]) => pods.map(keyOf)))
  const removable = groups.flatMap(([, { service, pods }]) =>
    pods
      .filter((pod) => !needed.has(keyOf(pod)) && !spared.has(pod.uid))
      .map((pod) => ({ service, pod })),
  )
  const pods = new Map(removable.map(({ pod }) => [keyOf(pod), pod]))
  return {
    pods: [...pods].sort(([a], [b]) => compareText(a, b)).map(([, pod]) => pod),
    exposedPods: new Set(
      removable.flatMap(({ service, pod }) => (exposed.has(service) ? pod.uid : [])),
    ),
    services: unique(removable.map(({ service }) => service)),
    protectedServices: unique(groups.filter(isLast).map(([, { service }]) => service)),
  }
}

/**
 * Returns the uids of the pods on which BGP routes depend. They stay ready while their node is only silent: it cannot withdraw
 * a route then, and would do so after its return.
 */
export const findRoutedPods = (slices: readonly PodEndpoints[]): Set<string> =>
  new Set(slices.flatMap((it) => (it.hasLocalRoutes ? it.endpoints.map(({ pod }) => pod.uid) : [])))

const gatedPod = z.object({
  spec: z.object({ readinessGates: z.array(z.object({ conditionType: z.string() })) }),
})

/** Returns whether the other conditions of a pod, from which its kubelet computes Ready, allow it to be ready. */
export function mayBeReady(pod: unknown): boolean {
  const gates = gatedPod.safeParse(pod).data?.spec.readinessGates ?? []
  return (
    findCondition(pod, 'ContainersReady')?.isTrue !== false &&
    gates.every(({ conditionType }) => findCondition(pod, conditionType)?.isTrue)
  )
}

const keyOf = ({ namespace, name, uid }: PodRef): string => `${namespace}/${name} ${uid}`

const unique = (names: readonly string[]): string[] => [...new Set(names)].sort()
