/**
 * All that the main thread learns. Each feature subscribes in its `start-*.ts`. Listeners run at once (those of `owners`
 * in slices), so the sender updates a table (context.ts) before it emits the change. No listener may depend on the order of the others.
 */
import type { EventEmitter } from 'node:events'
import type { RemainingLinks } from '../../core/bgp/lost-link.ts'
import type { NodeBgpConfig } from '../../core/bgp/node-config.ts'
import type { ConfigProblem } from '../../core/config/config-problem.ts'
import type { Pod } from '../../core/config/model.ts'
import type { ProxyRuleResults } from '../../core/diagnosis/proxy-rule-monitor.ts'
import type { ProxyState } from '../../core/diagnosis/kube-proxy.ts'
import type { ServiceCandidates } from '../../core/election/candidates/eligibility.ts'
import type { ConflictChanges } from '../../core/layer2/address-conflicts.ts'
import type { GossipFault } from '../../core/memberlist/gossip-faults.ts'
import type { L2Status } from '../../core/cluster-objects/objects.ts'
import type { Change } from '../../ports/cluster.ts'
import type { ConfigPart } from '../kubernetes/config-health.ts'
import type { ForwardingTraits } from '../../core/memberlist/node-metadata.ts'
import type {
  AddressConflict,
  AddressOwners,
  CandidateChanges,
  DeadNodes,
  MemberSummary,
  PacketCounters,
  SpeakerMacsMessage,
} from '../messages/messages.ts'

export type Changes = EventEmitter<
  FromApiServer & FromGossipThread & FromPacketThread & FromFeatures
>

interface FromApiServer {
  /** All objects are known. Once, before the first `candidates`. */
  synced: []
  /** This speaker has lost the API server, and others have not. */
  outdated: [isOutdated: boolean]
  /** Objects have changed. Once for each burst of changes. */
  objects: []
  /** Keys of Services whose objects, endpoints, nodes or pools have changed. Also without a key, if other pools have. */
  services: [keys: readonly string[], onlyNodes: boolean]
  /** The same for Services that neither are nor were load balancers. */
  otherServices: [keys: readonly string[]]
  /** A node is new or gone, or candidates or the data path depend on its change. `services` then has all keys. */
  nodes: []
  /** Any other change of a node: the selectors of BGPPeers and BGPAdvertisements may match other nodes than before. */
  nodeLabels: []
  /** Of any Service, also one that is no LoadBalancer. */
  endpointSlice: [change: Change]
  /** A ServiceL2Status of any node. No `addresses`: the status lacks this field. */
  l2Status: [service: string, node: string, addresses: L2Status['addresses']]
  l2StatusDeleted: [service: string, node: string]
  /** `readyNodes`: names of the nodes whose pod is ready. */
  speakers: [all: readonly Pod[], readyNodes: ReadonlySet<string>]
  /** Result of each check. Empty: the current version of this part is in use. */
  configProblems: [part: ConfigPart, problems: readonly ConfigProblem[]]
  candidates: [changed: CandidateChanges]
  /** See TableChanges. */
  withoutCandidates: [changed: ReadonlyMap<string, ServiceCandidates | undefined>]
}

interface FromGossipThread {
  /** All members are known. Once. */
  joined: []
  /** See the message `relist`. */
  relist: []
  members: [all: readonly MemberSummary[]]
  speakerMacs: [all: SpeakerMacsMessage['macs']]
  /** `services`: keys of the Services on these addresses. */
  owners: [changed: readonly AddressOwners[], services: ReadonlySet<string>]
  gossipFaults: [all: readonly GossipFault[]]
  hasQuorum: [hasQuorum: boolean]
  deadNodes: [all: DeadNodes]
}

interface FromPacketThread {
  /** Interfaces on which this node can announce. */
  interfaces: [names: readonly string[]]
  /** See the message `nodeLink`. */
  nodeLink: [remaining: RemainingLinks | undefined]
  conflicts: [all: readonly AddressConflict[]]
  conflictChanges: [changed: Pick<ConflictChanges, 'warnings' | 'resolved'>]
  /** After each message `counters` to the thread. */
  requestCounts: [all: PacketCounters['vips']]
  /** Another speaker has answered the message `probeAddress`. */
  addressAnswered: [ip: string]
  proxyRuleResults: [results: ProxyRuleResults]
}

interface FromFeatures {
  /** This node has begun or ceased to announce an address of the Service in layer 2. */
  layer2Announced: [service: string]
  /** This node advertises other routes than before. Undefined: it no longer announces the Service. */
  bgpAnnounced: [changed: ReadonlyMap<string, { readonly ips: readonly string[] } | undefined>]
  /** Follows it, if this node no longer announces some addresses for any Service. */
  bgpWithdrawn: [ips: readonly string[]]
  /** The reasons why BGP does not announce these Services may have changed. */
  bgpEvaluated: [services: ReadonlySet<string>]
  /** The BGP objects in use have changed. */
  bgpConfig: [config: NodeBgpConfig]
  /** Whether any BGP session of this node is established. */
  hasBgpSession: [hasSession: boolean]
  /** The kernel passes connections to BGP addresses on to their nodes. */
  bgpForwardingPrepared: []
  /** State of kube-proxy on this node. Its failure is left out while no other node has one that works. */
  kubeProxy: [state: ProxyState | undefined]
  /** Each change of that state, also if kube-proxy has stopped on all nodes. */
  ownKubeProxy: [state: ProxyState | undefined]
  /** Whether connection forwarding works on this node. */
  canForward: [canForward: boolean]
  /** What the kernel does with the connections that other nodes forward to it, after each write. */
  forwardingTraits: [traits: ForwardingTraits]
  /** Other pods than before may use the address of a Service as their source. */
  egressSources: []
}
