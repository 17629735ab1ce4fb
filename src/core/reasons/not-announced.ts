/**
 * Reasons why no node, or a certain one, announces a Service. Events, metrics, `explain` and the dashboard name the code;
 * the texts stand here only. docs/reference/events.md is generated from them.
 */
import { formatList } from '../format-list.ts'
import type { Remedy } from './advice.ts'

interface Reason {
  readonly text: string
  /** Undefined if other reasons, which are reported with this one, have it. */
  readonly remedy?: Remedy
}

export const NOT_ANNOUNCED = {
  notLoadBalancer: { text: 'the Service has another type than LoadBalancer' },
  noAddress: {
    text: 'it has no address, or got it less than 2 s ago',
    remedy: 'see the events of the Service',
  },
  noPool: {
    text: 'its address is not in any IPAddressPool',
    remedy: 'add the address to a pool',
  },
  portTaken: {
    text: 'another controller assigned its address, but a Service of this one has the same port there',
    remedy: 'let that controller assign another address',
  },
  noMatchingAdvertisement: {
    text: 'no L2Advertisement or BGPAdvertisement selects both its pool and the Service',
    remedy: 'create or correct one',
  },
  sharedIPWithServiceSelector: {
    text: 'an L2Advertisement with serviceSelectors cannot announce a shared address',
    remedy: 'remove the annotation allow-shared-ip, or the serviceSelectors',
  },
  noEndpoints: {
    text: 'no endpoint is ready',
    remedy: 'check the pods of the Service',
  },
  noEligibleNode: { text: 'no node is eligible' },
  noCandidateAlive: {
    text: 'no eligible node has a live speaker',
    remedy: 'check the speaker pods of these nodes',
  },
  noSpeaker: {
    text: 'no speaker is ready',
    remedy: 'see the events of their DaemonSet and its pods, or run kubectl bellwether doctor',
  },
  noEndpointOnOwner: {
    text: 'its address is shared, and the announcing node has no endpoint of this Service',
    remedy: 'run a pod on that node, or give the Service its own address',
  },
  noBgpRoute: { text: 'only BGPAdvertisements select it, and no node announces it' },

  nodeNotSelected: {
    text: 'not selected by the L2Advertisements',
    remedy: 'change nodeSelectors of an L2Advertisement',
  },
  nodeLabeledExcludeBalancers: {
    text: 'the node has the label node.kubernetes.io/exclude-from-external-load-balancers',
    remedy:
      'remove the label, on Talos from the machine configuration; after a drain: kubectl bellwether undrain NODE',
  },
  nodeNetworkUnavailable: {
    text: 'condition NetworkUnavailable of the node is True',
    remedy: 'repair the network of the node',
  },
  nodeCannotServe: {
    text: 'the kube-proxy of the node does not work, or an autoscaler is about to remove the node',
    remedy: 'see kubectl bellwether explain node/NODE',
  },
  noLocalEndpoints: {
    text: 'no endpoint on the node, and externalTrafficPolicy is Local',
    remedy: 'run a pod on an eligible node, or set externalTrafficPolicy to Cluster',
  },

  notOwner: {
    text: 'no BGPAdvertisement selects both its pool and the node',
    remedy: 'correct nodeSelectors of the BGPAdvertisements',
  },
  conflictingAdvertisements: {
    text: 'BGPAdvertisements with different localPref or asPathPrepend for the same route',
    remedy:
      'use the same localPref and asPathPrepend in all BGPAdvertisements that select the Service',
  },
  noPeer: {
    text: 'no BGPPeer selects the node',
    remedy: 'correct nodeSelectors of the BGPPeers',
  },
  noMatchingPeer: {
    text: 'the BGPAdvertisements name other peers, or no session carries the address family',
    remedy: 'correct peers of the BGPAdvertisements, or set dualStackAddressFamily in the BGPPeer',
  },
  noSession: {
    text: 'the sessions of the node are down, or lack the address family',
    remedy: 'see their errors: kubectl bellwether bgp',
  },
  notReported: {
    text: 'it should, but its speaker does not report it',
    remedy: 'see the log of the speaker',
  },
} as const satisfies Readonly<Record<string, Reason>>

export const NO_BGP_PEER = 'there is a BGPAdvertisement, but no BGPPeer'

export type NotAnnouncedCode = keyof typeof NOT_ANNOUNCED

/** Returns for example `no endpoint is ready; check the pods of the Service`. */
export function describeNotAnnounced(code: NotAnnouncedCode): string {
  const { text, remedy }: Reason = NOT_ANNOUNCED[code]
  return remedy === undefined ? text : `${text}; ${remedy}`
}

/** Returns each reason with its nodes, and then the text and remedy of each. */
export function describeNodeReasons(
  nodesByReason: ReadonlyMap<NotAnnouncedCode, readonly string[]>,
): string {
  const lists = [...nodesByReason].map(([code, nodes]) => `${code} (${formatList(nodes)})`)
  const texts = [...nodesByReason.keys()].map(describeNotAnnounced)
  const sentences = texts.map((it) => it.charAt(0).toUpperCase() + it.slice(1))
  return [lists.join(', '), ...sentences].join('. ')
}

/** `ips`: addresses of a Service, of which others are announced. */
export const describeSkipped = (ips: readonly string[], code: NotAnnouncedCode): string =>
  `${ips.join(', ')}: ${describeNotAnnounced(code)}`
