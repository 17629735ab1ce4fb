/** Nodes and endpoints by the API server, as needed to remove the endpoints of a dead node. */
import { parseInto } from '../../adapters/kubernetes/parse-into.ts'
import type { SharedInformers } from '../../adapters/kubernetes/shared-informers.ts'
import { identityOf } from '../../adapters/kubernetes/reflector-store.ts'
import { findLocalRoutes } from '../../core/bgp/local-routes.ts'
import { findCondition } from '../../core/config/conditions.ts'
import type { ClusterState } from '../../core/node-failure/node-failures.ts'
import { parsePodEndpoints } from '../../core/node-failure/removal.ts'
import type { PodEndpoints } from '../../core/node-failure/removal.ts'
import { parseTime } from '../../core/rfc3339.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Change, Cluster, KubeObject, Store } from '../../ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  ENDPOINT_SLICES,
  IP_ADDRESS_POOLS,
  NODES,
  SERVICES,
} from '../../ports/resources.ts'

export class ClusterView {
  readonly #stores: readonly Store[]
  readonly #nodes: Store
  readonly #services: Store
  readonly #pools: Store
  readonly #advertisements: Store
  /** By key of the EndpointSlice. */
  readonly #slices = new Map<string, PodEndpoints>()
  readonly #clock: Clock
  /** When each ready node became ready: by the date of its kubelet, and by the clock of this controller. */
  readonly #ready = new Map<string, { readonly date: number; readonly at: number }>()

  constructor(
    cluster: Pick<Cluster, 'watch'>,
    informers: Pick<SharedInformers, 'watch'>,
    clock: Clock,
    namespace: string,
    signal: AbortSignal,
  ) {
    this.#clock = clock
    const store = identityOf
    const setSlice = parseInto(this.#slices, parsePodEndpoints)
    this.#nodes = informers.watch(NODES, {}, (...change) => this.#setNode(...change), signal)
    this.#services = informers.watch(SERVICES, {}, () => undefined, signal)
    this.#pools = informers.watch(IP_ADDRESS_POOLS, { namespace }, () => undefined, signal)
    this.#advertisements = informers.watch(
      BGP_ADVERTISEMENTS,
      { namespace },
      () => undefined,
      signal,
    )
    const slices = cluster.watch(ENDPOINT_SLICES, { store }, setSlice, signal)
    this.#stores = [this.#nodes, this.#services, slices]
  }

  get synced(): boolean {
    return this.#stores.every(({ synced }) => synced)
  }

  node(name: string): KubeObject | undefined {
    return this.#nodes.objects.get(name)
  }

  /** Returns for how long the node has been ready; undefined: it is not. */
  readyMs(node: string): number | undefined {
    const ready = this.#ready.get(node)
    return ready && this.#clock.now() - ready.at
  }

  /** Different after each boot of the node. */
  bootId(node: string): string | undefined {
    const status = this.node(node)?.['status'] as NodeStatus | undefined
    return status?.nodeInfo?.bootID
  }

  state(node: string): Omit<ClusterState, 'kubeletsAlive'> {
    const list = ({ objects }: Store) => [...objects.values()]
    const hasLocalRoutes = findLocalRoutes(list(this.#pools), list(this.#advertisements))
    return {
      allNodes: this.#nodes.objects.size,
      readyMs: this.readyMs(node),
      slices: [...this.#slices.values()]
        .filter(({ service }) => this.#usesReadiness(service) && !this.#isNodeLocal(service))
        .map((slice) => ({
          ...slice,
          isExposed: this.#specOf(slice.service)?.type === 'LoadBalancer',
          // Parses only the Services of this node.
          hasLocalRoutes:
            slice.endpoints.some((it) => it.node === node) &&
            hasLocalRoutes(this.#services.objects.get(slice.service)),
        })),
    }
  }

  /** Returns the keys of Kubernetes' own EndpointSlices in which any of these pods is ready. `uids`: of the pods. */
  slicesWith(uids: ReadonlySet<string>): string[] {
    return [...this.#slices].flatMap(([key, { service, isManaged, endpoints }]) => {
      const isReady = endpoints.some(({ pod, ready }) => ready && uids.has(pod.uid))
      return isReady && isManaged && this.#usesReadiness(service) ? key : []
    })
  }

  #setNode(change: Change, { synced }: Store): void {
    if (change.kind === 'synced') return
    const date = change.kind === 'delete' ? undefined : readySinceOf(change.object)
    if (date === undefined) return void this.#ready.delete(change.key)
    if (date === this.#ready.get(change.key)?.date) return
    // Of the time before the start of this controller, the date is all that is known.
    const ageMs = synced ? 0 : Math.max(0, Date.now() - date)
    this.#ready.set(change.key, { date, at: this.#clock.now() - ageMs })
  }

  /** Returns false if all endpoints count as ready, whatever the state of their pods. */
  #usesReadiness(service: string): boolean {
    return this.#specOf(service)?.publishNotReadyAddresses !== true
  }

  /** Returns true if only clients on the same node use the endpoints: a failed node has none. */
  #isNodeLocal(service: string): boolean {
    const { type, internalTrafficPolicy } = this.#specOf(service) ?? {}
    return type === 'ClusterIP' && internalTrafficPolicy === 'Local'
  }

  #specOf(service: string): ServiceSpec | undefined {
    return this.#services.objects.get(service)?.['spec'] as ServiceSpec | undefined
  }
}

interface NodeStatus {
  readonly nodeInfo?: { readonly bootID?: string }
}

interface ServiceSpec {
  readonly type?: string
  readonly internalTrafficPolicy?: string
  readonly publishNotReadyAddresses?: boolean
}

/** Returns undefined for a node that is not ready. */
function readySinceOf(node: KubeObject | undefined): number | undefined {
  const ready = findCondition(node, 'Ready')
  return ready?.isTrue ? parseTime(ready.since) : undefined
}
