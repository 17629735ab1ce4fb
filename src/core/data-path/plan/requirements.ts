/** What connection forwarding, all-nodes and egress need, and the texts for users if it is missing. */
import type { Endpoint, Service } from '../../config/model.ts'
import { NOT_RESPONDING, REPLACED } from '../../diagnosis/kube-proxy.ts'
import type { ProxyState } from '../../diagnosis/kube-proxy.ts'
import type { ServiceAddress } from '../../election/candidates/service-addresses.ts'
import { DEAD_NODES_NEED, findsDeadNodes } from '../../failure-detector/detector-profiles.ts'
import type { DetectionOptions } from '../../failure-detector/detector-profiles.ts'
import { formatList } from '../../format-list.ts'
import type { Advice } from '../../reasons/advice.ts'
import { MAX_ALL_NODES_ADDRESSES } from './all-nodes-slots.ts'
import { selectsPods } from './egress-pods.ts'

export const FORWARDING_OFF: Advice = {
  text: 'connection forwarding is off',
  remedy: 'install manifests/bellwether-full.yaml, or set connectionForwarding in the chart',
}

/** Returns undefined if connection forwarding can work with these options of a speaker. */
export function explainNoForwarding(
  options: DetectionOptions & { readonly connectionFilter: string },
): Advice | undefined {
  if (options.connectionFilter === '') {
    return { ...FORWARDING_OFF, text: 'connection forwarding lacks --connection-filter' }
  }
  // Packets to a dead node would be lost, and its connections hang instead of being reset.
  if (findsDeadNodes(options)) return undefined
  return {
    text: 'connection forwarding does not work with this failure detection',
    remedy: `run the speakers with ${DEAD_NODES_NEED}`,
  }
}

/** What a speaker has found out about its node. Absent: not known yet. */
export interface OwnReadiness {
  readonly canForward?: boolean
  readonly kubeProxy?: ProxyState | undefined
  /** The speaker has lost the API server, so it does not know the buckets of the others. */
  readonly isOutdated?: boolean
}

/** Returns whether the node can serve addresses together with others; undefined: not known yet. */
export const canNodeForward = ({
  canForward,
  kubeProxy,
  isOutdated,
}: OwnReadiness): boolean | undefined =>
  canForward && !isOutdated && kubeProxy !== REPLACED && kubeProxy !== NOT_RESPONDING

/** Why a node cannot take part. */
export type AbsenceCause =
  | 'noSpeaker'
  | 'otherNetwork'
  | 'kubeProxy'
  | 'apiServer'
  | 'replaced'
  | 'forwarding'
  | 'firewall'

export interface AllNodesInactive {
  /** Addresses without a slot (all-nodes-slots.ts). */
  readonly waiting: readonly string[]
  /** Have ready pods, but cannot take part. */
  readonly nodes: readonly string[]
  /** One for each of them. */
  readonly causes: readonly AbsenceCause[]
}

export const PROXY_REPLACED: Advice = {
  text: 'another program has replaced kube-proxy',
  remedy: 'set the annotation bellwether.io/all-nodes to false, or use kube-proxy',
}

const ABSENCES: Readonly<Record<AbsenceCause, (node: string) => Advice>> = {
  noSpeaker: (node) => ({
    text: 'no speaker of this release runs there',
    remedy: `run a current speaker on ${node}, or the pods on other nodes`,
  }),
  otherNetwork: (node) => ({
    text: 'the node has no address in the network of the Service',
    remedy: `give ${node} an address in that network, or run the pods on other nodes`,
  }),
  kubeProxy: (node) => ({
    text: 'kube-proxy does not work there',
    remedy: `restart kube-proxy on ${node}`,
  }),
  apiServer: (node) => ({
    text: 'its speaker has lost the API server',
    remedy: `check the log of the speaker on ${node}`,
  }),
  replaced: () => PROXY_REPLACED,
  forwarding: (node) => ({
    text: 'connection forwarding does not work there',
    remedy: `repair it as kubectl bellwether explain node/${node} says`,
  }),
  firewall: () => ({
    text: 'a stateful firewall between the nodes drops connections whose replies it does not see, so the owner serves alone',
    remedy:
      'allow invalid packets in the firewall of the hypervisors (Proxmox: nf_conntrack_allow_invalid: 1), or set the annotation bellwether.io/all-nodes to false',
  }),
}

/** Returns the cause that affects all nodes, or else the first one. `noForwarding`: why this node has no connection forwarding. */
export function explainNoAllNodes(
  { waiting, nodes, causes }: AllNodesInactive,
  noForwarding?: Advice,
): Advice {
  if (waiting.length > 0) {
    return {
      text: `only the owner serves ${formatList(waiting)}: all nodes already serve ${MAX_ALL_NODES_ADDRESSES} other addresses, which is the limit`,
      remedy:
        'set the annotation bellwether.io/all-nodes of this Service to false, or ask for that on Services that do not need it',
    }
  }
  const cause = causes.includes('firewall') ? 'firewall' : (causes[0] ?? 'forwarding')
  const affected = noForwarding ? nodes : nodes.filter((_, i) => causes[i] === cause)
  const { text, remedy } = noForwarding ?? ABSENCES[cause](affected[0] ?? '')
  return { text: `${formatList(affected)} cannot serve with the others: ${text}`, remedy }
}

/** Since 1.19, Cilium drops each packet to the address of a Service whose port the Service lacks (cilium/cilium#40684). */
const CILIUM_DROPS_REPLIES: Advice = {
  text: 'Cilium has replaced kube-proxy, and drops replies to the address of a Service',
  remedy:
    'remove the annotation bellwether.io/egress, and use the egress gateway of Cilium with another address',
}

interface EgressObstacles {
  /** Why there is no connection forwarding; undefined: it is on. */
  readonly noForwarding: Advice | undefined
  /** True if Cilium has replaced kube-proxy. */
  readonly isCiliumProxy: boolean
}

/** Returns why no pod of a Service can use its addresses as source; undefined: they can. */
export function explainNoEgress(
  service: Service,
  addresses: readonly ServiceAddress[],
  { noForwarding, isCiliumProxy }: EgressObstacles,
): Advice | undefined {
  if (isCiliumProxy) return CILIUM_DROPS_REPLIES
  if (noForwarding) return noForwarding
  if (!selectsPods(service)) {
    const text = 'the Service has no selector, so its endpoints may be pods of others'
    return { text, remedy: 'add spec.selector' }
  }
  if (!addresses.some(({ allNodes }) => allNodes)) return undefined
  return {
    text: 'all nodes serve the address',
    remedy: 'set the annotation bellwether.io/all-nodes of the Service to false',
  }
}

/** Returns undefined if all ready pods are on `owners`, the nodes that announce the Service. */
export function explainEgressOfOtherNodes(
  endpoints: readonly Endpoint[],
  addresses: readonly ServiceAddress[],
  owners: ReadonlySet<string>,
): Advice | undefined {
  // The pods on a home node keep the address while its speaker is replaced.
  const homes = addresses.map(({ home }) => home)
  const others = endpoints.flatMap(({ nodeName: node, ready }) =>
    ready && node !== undefined && !owners.has(node) && !homes.includes(node) ? node : [],
  )
  if (others.length === 0) return undefined
  const [owning, missing] = [owners, new Set(others)].map((it) => formatList([...it].sort()))
  return {
    text: `connections from the pods on ${missing} have the address of their node as source: only those on ${owning} have that of the Service, which is announced there`,
    remedy: `run one replica with externalTrafficPolicy: Local, or all pods on ${owning}`,
  }
}
