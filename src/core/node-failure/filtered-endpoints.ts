/**
 * Addresses for the connection filter: endpoints on dead nodes, of all Services and not only those of type
 * LoadBalancer, since an ingress controller behind a VIP has backends, too.
 */
import { parseSliceObject } from '../config/endpoint-slice.ts'
import { formatIp, parseIp } from '../net/ip.ts'
import type { DeadNodes } from './dead-nodes.ts'
import { RECENT_DEATH_MS, maxDeadNodes } from './guard-rails.ts'

export interface SliceAddresses {
  /** kube-proxy chooses among the endpoints of one Service and one IP family. */
  readonly service: string
  readonly endpoints: readonly {
    readonly address: string
    /** Undefined for the API servers behind `default/kubernetes`. */
    readonly node: string | undefined
    readonly ready: boolean
  }[]
}

/** Returns undefined if kube-proxy does not forward to the endpoints: a headless Service, or host names. */
export function parseSliceAddresses(object: unknown): SliceAddresses | undefined {
  const slice = parseSliceObject(object)
  if (!slice || slice.isHeadless) return undefined
  return {
    service: `${slice.service} ${slice.addressType}`,
    endpoints: slice.endpoints.flatMap(({ address, nodeName: node, ready }) => {
      const ip = parseIp(address)
      return ip ? { address: formatIp(ip), node, ready } : []
    }),
  }
}

/**
 * Returns the nodes to filter. Of those that fell silent within a minute, only the first ones, within the limit of the
 * controller, until they are gone: more are probably a short fault of the network. `answering`: nodes whose kernel answers this one.
 */
export function filteredNodes(dead: DeadNodes, answering: ReadonlySet<string>): string[] {
  const max = maxDeadNodes(dead.allSpeakers)
  return dead.nodes
    .filter(({ node }) => !answering.has(node))
    .sort((a, b) => a.silentSince - b.silentSince)
    .filter(({ state, silentSince }, i, nodes) => {
      const { silentSince: earlier = -Infinity } = nodes[i - max] ?? {}
      return state === 'gone' || silentSince - earlier > RECENT_DEATH_MS
    })
    .map(({ node }) => node)
}

/**
 * Returns the addresses of all endpoints on the `filtered` nodes, except where a Service has no ready endpoint
 * elsewhere: a dropped packet would not help it. `dead`: addresses of all dead nodes, by name. Users can write
 * EndpointSlices, so an address that any of them places on a live node is not filtered. `longDead`: nodes of which only
 * ready endpoints matter, because kube-proxy has removed the others long ago.
 */
export function findFilteredAddresses(
  slices: Iterable<SliceAddresses>,
  filtered: readonly string[],
  dead: ReadonlyMap<string, readonly string[]>,
  longDead: ReadonlySet<string> = new Set(),
): string[] {
  if (filtered.length === 0) return []
  const findNode = (address: string) => [...dead].find(([, its]) => its.includes(address))?.[0]
  const candidates = new Map<string, Set<string>>()
  const withReadyEndpoint = new Set<string>()
  const excluded = new Set<string>()
  for (const { service, endpoints } of slices) {
    for (const { address, node = findNode(address), ready } of endpoints) {
      if (node !== undefined && filtered.includes(node)) {
        if (!ready && longDead.has(node)) continue
        candidates.set(service, (candidates.get(service) ?? new Set()).add(address))
      } else if (node === undefined || !dead.has(node)) {
        excluded.add(address)
        if (ready) withReadyEndpoint.add(service)
      }
    }
  }
  const addresses = new Set<string>()
  for (const [service, its] of candidates) {
    const target = withReadyEndpoint.has(service) ? addresses : excluded
    for (const address of its) target.add(address)
  }
  return [...addresses.difference(excluded)].sort()
}

/**
 * Returns those of the `filtered` addresses whose open connections are lost. No slice may list them as ready: then the controller has
 * found no guard rail, or Kubernetes has given the pods up itself. `gone`: the nodes that have been silent for longer than a stall.
 */
export function findLostAddresses(
  slices: Iterable<SliceAddresses>,
  filtered: readonly string[],
  gone: ReadonlySet<string>,
): ReadonlySet<string> {
  const lost = new Set(gone.size > 0 ? filtered : [])
  if (lost.size === 0) return lost
  for (const { endpoints } of slices) {
    for (const { address, node, ready } of endpoints) {
      if (ready || node === undefined || !gone.has(node)) lost.delete(address)
    }
  }
  return lost
}
