/** Model of the parsed API objects, as allocation and election use them. */
import type { Family, Ip } from '../net/ip.ts'
import type { IpRange, WrittenRange } from '../net/ip-range.ts'
import type { EventReason } from '../reasons/event-remedies.ts'
import type { IpPrefix } from '../wire/bgp/prefix.ts'
import type { NodeProblem } from '../reasons/serving-problems.ts'
import type { EipRules } from './eip-labels.ts'
import type { LabelSelector, Labels } from './label-selector.ts'

export interface Pool {
  readonly name: string
  readonly labels: Labels
  /** In the order of the spec. Ranges never overlap, neither within a pool nor between pools. */
  readonly ranges: readonly WrittenRange[]
  /** Addresses that another pool contains, too: no Service gets them, but Services that have them keep them. */
  readonly overlaps?: readonly IpRange[]
  /** Only in a speaker: addresses that it has lost, but that Services still have (orphans.ts). */
  readonly orphans?: readonly IpRange[]
  /** Some ranges are invalid and left out, or their prefix changes. Services that have an address of the pool keep it. */
  readonly isIncomplete?: boolean
  /** Interface of the nodes whose IPv6 prefix its addresses have, and that /64 network; undefined: not known yet. */
  readonly prefix?: { readonly interface: string; readonly network: IpPrefix | undefined }
  readonly autoAssign: boolean
  /** Excludes IPv4 addresses that end in .0 or .255. */
  readonly avoidBuggyIPs: boolean
  /** Absent: every Service may use the pool. */
  readonly serviceAllocation?: {
    /** The lowest number is preferred; 0 comes last. */
    readonly priority: number
    readonly namespaces: readonly string[]
    readonly namespaceSelectors: readonly LabelSelector[]
    readonly serviceSelectors: readonly LabelSelector[]
  }
  /** Classes of Services to which other controllers assign addresses of this pool. Absent: none. */
  readonly announceClasses?: readonly string[]
  /** Of one Service and family. `current`: the value is wrong. Absent: no limit. */
  readonly maxAddressCount?: number | 'current'
  readonly forbidsEgress?: true
  readonly forbidsAllNodes?: true
  /** Set for the pool of an Eip of OpenELB. */
  readonly eip?: EipRules
}

export interface L2Advertisement {
  readonly name: string
  /** Names of the pools to announce. */
  readonly pools: readonly string[]
  /** Empty: every node. */
  readonly nodeSelectors: readonly LabelSelector[]
  /** Exact names. Empty: every suitable interface. */
  readonly interfaces: readonly string[]
  /** Empty: every Service. */
  readonly serviceSelectors: readonly LabelSelector[]
  readonly preferredNodeSelectors: readonly {
    readonly weight: number
    readonly preference: LabelSelector
  }[]
  /** All nodes with ready pods serve its addresses. */
  readonly allNodes?: true
}

export interface Config {
  /** By name, sorted by name, so that no result depends on the order of the events. */
  readonly pools: ReadonlyMap<string, Pool>
  readonly l2Advertisements: readonly L2Advertisement[]
}

export interface Service {
  /** `namespace/name`. */
  readonly key: string
  readonly namespace: string
  readonly name: string
  /** RFC 3339 in UTC: the order as text is the order in time. */
  readonly creationTimestamp?: string
  /** Set while the Service is being deleted: the finalizers that it waits for. */
  readonly pendingFinalizers?: readonly string[]
  readonly labels: Labels
  /** Annotations of MetalLB, Bellwether and OpenELB; others are left out. */
  readonly annotations: Labels
  readonly type: string
  readonly loadBalancerClass?: string
  /** `spec.loadBalancerIP` as text: an invalid value must cause an event. */
  readonly loadBalancerIP?: string
  /** `spec.clusterIPs`. Empty if the Service is headless or has none yet. */
  readonly clusterIPs: readonly Ip[]
  /** `spec.externalIPs`, at most 32. */
  readonly externalIPs: readonly Ip[]
  readonly ipFamilies: readonly Family[]
  readonly ipFamilyPolicy: 'SingleStack' | 'PreferDualStack' | 'RequireDualStack'
  readonly externalTrafficPolicy: 'Cluster' | 'Local'
  /** Absent: None. */
  readonly sessionAffinity?: 'ClientIP'
  readonly publishNotReadyAddresses?: true
  readonly selector: Labels
  readonly ports: readonly {
    readonly name?: string | undefined
    readonly protocol: string
    readonly port: number
    /** Number or name of the port of the pods. */
    readonly targetPort?: number | string | undefined
  }[]
  /** `spec.loadBalancerSourceRanges` is set: kube-proxy drops connections from other hosts, also from nodes. */
  readonly sourceRanges?: readonly string[]
  /**
   * `status.loadBalancer.ingress[]` as text: the IP address, or the host name if there is none. Other programs
   * may write it too.
   */
  readonly ingress: readonly string[]
  /** The IP addresses among them. */
  readonly ips: readonly Ip[]
  /** Those with `ipMode: Proxy`: kube-proxy has no rules for them. */
  readonly proxyModeIps?: readonly Ip[]
  /** The condition with its grants, and the time of their last change. Only a new leader reads it (core/ipam/stored/stored-grants.ts). */
  readonly storedGrants?: { readonly message: string; readonly since: string }
  /** Set if the annotations of OpenELB apply (core/openelb/translate-annotations.ts). */
  readonly openelb?: {
    /** Protocol for which it requests an Eip. */
    readonly protocol: string | undefined
    /** No annotation of `metallb.io` requests a pool: if there is a request, it is the name of an Eip. */
    readonly namesEip: boolean
    readonly warnings: readonly { readonly reason: EventReason; readonly message: string }[]
  }
}

export interface Node {
  readonly name: string
  readonly labels: Labels
  /** Its internal and external IP addresses. */
  readonly addresses: readonly Ip[]
  /** Networks of its pods, unless the network plugin chooses others. */
  readonly podCidrs?: readonly string[]
  /** Whether the condition NetworkUnavailable is True. */
  readonly networkUnavailable: boolean
  /** Why it should own no addresses if others can. */
  readonly problem?: NodeProblem
  /** `spec.unschedulable`, as set by `kubectl cordon` and `kubectl drain`. */
  readonly cordoned?: boolean
}

export interface Pod {
  readonly name: string
  /** '' if the pod is not scheduled. */
  readonly node: string
  /** '' if the pod has no address yet. */
  readonly address: string
  readonly ready: boolean
  /** None of its containers has started. */
  readonly pending?: true
  /** It is being deleted. */
  readonly deleted?: true
}

/** Endpoint of a Service, from an EndpointSlice. */
export interface Endpoint {
  readonly nodeName?: string
  /** Canonical. Known only to the speaker of its node, and only from a slice that Kubernetes manages. */
  readonly address?: string
  /** Family of its address: kube-proxy uses it only for the Service's addresses of this family. */
  readonly family: Family
  /** Its slice does not follow from the selector, so it can be a placeholder (serving-endpoints.ts). */
  readonly isUnmanaged?: true
  /** Names of the TCP ports of the Service that kube-proxy forwards to it. Absent: all. */
  readonly tcpPorts?: readonly string[]
  /** Its pod has none of the named ports of the Service, so it counts as not ready. */
  readonly lacksPorts?: true
  /** Name of its pod. Only reports keep it. */
  readonly pod?: string
  /** Gets new connections. Also true of every endpoint with `publishNotReadyAddresses`. */
  readonly ready: boolean
  /**
   * Ready, or terminating but still able to answer: kube-proxy uses such endpoints only while there is no ready
   * one. MetalLB treats both alike.
   */
  readonly serving: boolean
  /** Its pod has been deleted but still runs. */
  readonly terminating: boolean
}
