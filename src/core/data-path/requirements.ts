/** What connection forwarding, all-nodes and egress need, and the texts for users if it is missing. */
import type { Service } from '../config/model.ts'
import { NOT_RESPONDING, REPLACED } from '../diagnosis/kube-proxy.ts'
import type { ProxyState } from '../diagnosis/kube-proxy.ts'
import type { ServiceAddress } from '../election/service-addresses.ts'
import { DEAD_NODES_NEED, findsDeadNodes } from '../failure-detector/detector-profiles.ts'
import type { DetectionOptions } from '../failure-detector/detector-profiles.ts'
import { formatList } from '../format-list.ts'
import { MAX_ALL_NODES_ADDRESSES } from './all-nodes-planner.ts'
import { selectsPods } from './egress-pods.ts'

const FORWARDING_OFF =
  'connection forwarding is off. Install manifests/bellwether-full.yaml, or set connectionForwarding in the chart'

/** Returns undefined if connection forwarding can work with these options of a speaker. */
export function explainNoForwarding(
  options: DetectionOptions & { readonly connectionFilter: string },
): string | undefined {
  if (options.connectionFilter === '') return '--connection-filter is missing'
  // Packets to a dead node would be lost, and its connections hang instead of being reset.
  return findsDeadNodes(options) ? undefined : `it needs ${DEAD_NODES_NEED}`
}

/** What a speaker has found out about its node. Absent: not known yet. */
export interface ForwardingState {
  readonly canForward?: boolean
  readonly kubeProxy?: ProxyState | undefined
}

/** Returns whether the node can serve addresses together with others; undefined: not known yet. */
export const isAllNodesReady = ({ canForward, kubeProxy }: ForwardingState): boolean | undefined =>
  canForward && kubeProxy !== REPLACED && kubeProxy !== NOT_RESPONDING

export interface AllNodesInactive {
  /** Addresses without a place (all-nodes-places.ts). */
  readonly waiting: readonly string[]
  /** Have ready pods, but cannot take part. */
  readonly nodes: readonly string[]
}

export function explainNoAllNodes(
  { waiting, nodes }: AllNodesInactive,
  hasForwarding: boolean,
): string {
  if (waiting.length > 0) {
    return `only the owner serves ${formatList(waiting)}: all nodes already serve ${MAX_ALL_NODES_ADDRESSES} other addresses, which is the limit. Set the annotation bellwether.io/all-nodes of other Services to false`
  }
  const reason = hasForwarding
    ? 'the node has no address in the network of the Service, the connection filter or kube-proxy does not work there, or the network drops packets of clients. See the events of its speaker'
    : FORWARDING_OFF
  return `${nodes.join(', ')} cannot serve with the others: ${reason}`
}

/** Returns why no pod of a Service can use its addresses as source; undefined: they can. */
export function explainNoEgress(
  service: Service,
  addresses: readonly ServiceAddress[],
  hasForwarding: boolean,
): string | undefined {
  if (!hasForwarding) return FORWARDING_OFF
  if (!selectsPods(service))
    return 'the Service has no selector, so its endpoints may be pods of others. Add spec.selector'
  if (!addresses.some(({ allNodes }) => allNodes)) return undefined
  return 'all nodes serve the address. Set the annotation bellwether.io/all-nodes of the Service to false'
}
