/** What users and faults do to the cluster, as plain data. Each step is valid in each state, so any of them can be left out. */

export interface ServiceOptions {
  /** Default: IPv4. */
  readonly families?: 'IPv6' | 'both'
  /** With both families: PreferDualStack. */
  readonly prefers?: true
  /** Default: one that no other Service has. */
  readonly port?: number
  /** Has the same selector as the other such Services of its namespace. */
  readonly commonPods?: true
  /** externalTrafficPolicy: Local */
  readonly local?: true
  readonly pool?: string
  readonly ip?: string
  readonly sharingKey?: string
  readonly count?: number
  readonly allNodes?: boolean
  readonly egress?: true
  readonly affinity?: true
  readonly udpForwarding?: false
  /** Requests its pool or address by the annotations of OpenELB. */
  readonly openelb?: true
  /** Another controller gives it one IPv4 address. */
  readonly otherClass?: true
  /** Has the label `service-proxy-name`: kube-proxy ignores it, and another proxy serves only clients outside. Its endpoints are placeholders (objects.ts). */
  readonly otherProxy?: true
}

/** The same addresses in different pools, except in `shrunk`, `mistyped` and `prefixed` (pools.ts). */
export type Layout = 'one' | 'renamed' | 'byFamily' | 'split' | 'shrunk' | 'mistyped' | 'prefixed'

export type Protocols = 'layer2' | 'bgp' | 'both'

/** For the pools that assign automatically. `six`: for the pool of that name, if it differs. */
export interface Announced {
  readonly by: Protocols
  readonly six?: Protocols
  /** The BGP session carries no IPv6 routes. */
  readonly onlyIpv4?: true
}

/** One address is reserved; only Services of one namespace share; the pool `extra` is only for the namespace `red`. */
export type PoolRule = 'reserved' | 'sharing' | 'namespace'

export type Prefix = 1 | 2 | 3

/** Controllers run on the first two nodes. */
export type Target = 'leader' | 'standby' | `w${number}`

type ServiceStep =
  /** Creates the Service, or replaces its options. `name`: `namespace/name`. `pods`: their nodes, for a new Service. */
  | {
      readonly do: 'apply'
      readonly name: string
      readonly pods: readonly string[]
      readonly options: ServiceOptions
    }
  | { readonly do: 'scale'; readonly name: string; readonly pods: readonly string[] }
  /** A user sets the home node; null: removes it. */
  | { readonly do: 'home'; readonly name: string; readonly node: string | null }
  /** Gives its annotations wrong values. That switches features off, but must take no address away. */
  | { readonly do: 'mistype'; readonly name: string }
  /** `byType`: it only becomes a ClusterIP Service, until the next step deletes or replaces it. */
  | { readonly do: 'delete'; readonly name: string; readonly byType?: true }

export type AdministratorStep =
  /** `retain`: for a day, or briefly (pools.ts). */
  | { readonly do: 'pools'; readonly layout: Layout; readonly retain?: true | 'briefly' }
  /** Only before the first Service. */
  | { readonly do: 'restrict'; readonly rule: PoolRule }
  /** Sets the annotation all-nodes of the advertisement of the pool `extra`. */
  | { readonly do: 'advertise'; readonly allNodes: boolean }
  /** Excludes this node, and no other; absent: none. `bySelector`: by those of the advertisements. */
  | { readonly do: 'drain'; readonly node?: string; readonly bySelector?: true }
  | ({ readonly do: 'announce' } & Announced)
  /** In a case with this step, the controllers serve the objects of OpenELB. */
  | { readonly do: 'eip'; readonly exists: boolean }
  /** The pools that assign automatically allow two addresses, and neither egress nor all-nodes. */
  | { readonly do: 'limit'; readonly isOn: boolean }
  | { readonly do: 'deleteStatuses' }

/** Requests to the API server (users.ts). */
export type ApiStep = ServiceStep | AdministratorStep

const API_STEPS: readonly Step['do'][] = [
  'apply',
  'scale',
  'mistype',
  'home',
  'restrict',
  'delete',
  'pools',
  'advertise',
  'drain',
  'announce',
  'eip',
  'limit',
  'deleteStatuses',
] satisfies ApiStep['do'][]

export const isApiStep = (step: Step): step is ApiStep => API_STEPS.includes(step.do)

export type UserStep =
  | ApiStep
  /** A host outside of the cluster takes the address, unless a Service has had it. */
  | { readonly do: 'addHost'; readonly ip: string }
  /** A host outside of the cluster begins to use the first address of the Service. */
  | { readonly do: 'addConflict'; readonly service: string }
  /** The nodes get this IPv6 prefix, one after another. */
  | { readonly do: 'prefix'; readonly prefix: Prefix }

export type FaultStep =
  | { readonly do: 'kill'; readonly target: Target }
  /** `onlyGossip`: the other threads of a speaker go on. The lab pauses all. */
  | {
      readonly do: 'pause'
      readonly target: Target
      readonly ms: number
      readonly onlyGossip?: true
    }
  /** Deletes the pods of all speakers at once, or updates them one after another. `detection`: that of the new ones, if it differs. */
  | { readonly do: 'replaceSpeakers'; readonly atOnce: boolean; readonly detection?: 'memberlist' }
  /** No frame reaches or leaves the node. `frozen`: nor do its programs run, as in a snapshot of a virtual machine. */
  | {
      readonly do: 'cut'
      readonly node: string
      readonly ms: number
      readonly keepsCarrier: boolean
      readonly frozen?: true
    }
  /** No frame passes between these nodes. The client and the API server reach all. */
  | {
      readonly do: 'partition'
      readonly node: string
      readonly others: readonly string[]
      /** Only the frames to `node` are lost. */
      readonly oneWay?: true
      readonly ms: number
    }
  /** The client asks for all addresses of the pools, and pings them. */
  | { readonly do: 'scan'; readonly ms: number }
  | { readonly do: 'reboot'; readonly node: string; readonly ms: number }
  | { readonly do: 'pauseFilter'; readonly node: string; readonly ms: number }
  | {
      readonly do: 'slowApi'
      readonly ms: number
      readonly maxDelayMs: number
      readonly loss: number
      readonly refusals?: number
    }

/** `api`: only the way of its pods to the API server. `kubelet`: the node becomes NotReady, and goes on working. */
export interface Failure {
  readonly node: string
  readonly part: 'power' | 'api' | 'kubelet'
}

/** Returns the step in which a node is silent for a moment, and keeps its carrier. */
export const stall = (node: string, ms: number, { frozen = false } = {}): FaultStep => ({
  do: 'cut',
  node,
  ms,
  keepsCarrier: true,
  ...(frozen && { frozen }),
})

/** Several nodes fail at the same instant, and return together. `frames`: they keep their carrier. */
export interface RackStep {
  readonly do: 'rack'
  readonly nodes: readonly string[]
  readonly loses: 'power' | 'carrier' | 'frames'
  readonly ms: number
}

/** Returns the fault of each node. */
export const splitRack = ({ nodes, loses, ms }: RackStep): FaultStep[] =>
  nodes.map((node) =>
    loses === 'power'
      ? { do: 'reboot', node, ms }
      : { do: 'cut', node, ms, keepsCarrier: loses === 'frames' },
  )

/** The lab cannot stage these. */
export type SimulatedStep =
  | RackStep
  /** Lasts over checks, until `repair`. No effect while another node has failed. */
  | ({ readonly do: 'fail' } & Failure)
  /** Deletes the Node that has no power. With `repair`, it joins again. */
  | { readonly do: 'deleteNode' }
  | { readonly do: 'repair' }
  | { readonly do: 'addNode' }
  /** All nodes start again, in this order. They reach the API server `apiLateMs` after the first start. */
  | {
      readonly do: 'powerFailure'
      readonly order: readonly string[]
      readonly gapMs: number
      readonly apiLateMs: number
    }
  /** `node`: only its pods lose the API server, and their connections fall silent instead of being refused. */
  | { readonly do: 'stopApi'; readonly ms: number; readonly node?: string }
  /** From now on, the API server runs on this node, as on a server of k3s. Users still reach it. */
  | { readonly do: 'hostApi'; readonly node: string }
  /** The speaker gets SIGTERM, and its pod starts no container for this time. */
  | { readonly do: 'stopSpeaker'; readonly node: string; readonly ms: number }
  /** Before a check, uncordon or drain the node: the invariants of the state at rest do not know cordons. */
  | { readonly do: 'cordon' | 'uncordon'; readonly node: string }
  /** All programs must list again. */
  | { readonly do: 'expireWatches' }
  | { readonly do: 'setClock'; readonly node: string; readonly offsetMs: number }
  /** A part of the gossip datagrams. */
  | { readonly do: 'loseDatagrams'; readonly ms: number }
  /** The switch drops all gratuitous ARP and unsolicited advertisements. */
  | { readonly do: 'loseArp'; readonly ms: number }
  /** kube-proxy has no rules on this node. */
  | { readonly do: 'loseRules'; readonly node: string; readonly ms: number }
  /** The process of kube-proxy ends, as in a restart of k3s. Its rules stay. */
  | { readonly do: 'stopProxy'; readonly node: string; readonly ms: number }
  /** No packet that another node forwards arrives at this node. Gossip and the packets of clients do. */
  | { readonly do: 'swallow'; readonly node: string; readonly ms: number }
  /** As `scale`, but the former pods serve for some seconds while they terminate. */
  | { readonly do: 'rollOut'; readonly name: string; readonly pods: readonly string[] }
  /** The hosts of `addHost` and `addConflict` leave. */
  | { readonly do: 'removeHosts' }

const SIMULATED_STEPS: readonly Step['do'][] = [
  'rack',
  'fail',
  'deleteNode',
  'repair',
  'addNode',
  'powerFailure',
  'stopApi',
  'hostApi',
  'cordon',
  'uncordon',
  'stopSpeaker',
  'expireWatches',
  'setClock',
  'loseDatagrams',
  'loseArp',
  'loseRules',
  'stopProxy',
  'swallow',
  'rollOut',
  'removeHosts',
] satisfies SimulatedStep['do'][]

export const isSimulatedStep = (step: Step): step is SimulatedStep =>
  SIMULATED_STEPS.includes(step.do)

export type Step =
  | UserStep
  | FaultStep
  | SimulatedStep
  | { readonly do: 'wait'; readonly ms: number }
  /** Waits until all faults but `fail` are over and the cluster is quiet, and checks the invariants. A run ends with it, too. */
  | { readonly do: 'check' }

export interface Installation {
  /** manifests/bellwether.yaml, without the connection filter. Default: bellwether-full.yaml. */
  readonly plain?: true
  /** `--failure-detection`. Default: that of the speaker, which depends on `plain`. */
  readonly detection?: 'steady' | 'fast' | 'patient' | 'memberlist'
  /** `--address-conflict`. Default: report. */
  readonly onConflict?: 'defend' | 'yield'
  /** `--bgp-backend`. The cluster has no frr-k8s. */
  readonly bgpBackend?: 'frr-k8s'
  /** `--preempt-delay`. The invariants know only the default. */
  readonly preemptDelayS?: number
  /** `--announce-rate`. */
  readonly announceRate?: number
  /** The firewalls of the nodes drop host probes by TCP. */
  readonly dropsTcpProbes?: true
  /** The speakers have `--disable-failback`. */
  readonly disablesFailback?: true
  /** The speakers lack `--release-cordoned`, as with `plain`. */
  readonly ignoresCordon?: true
  /** The speakers have `--dead-nodes=protect`. */
  readonly protects?: true
  /** The nodes have a second interface, to a network without other hosts. */
  readonly twoInterfaces?: true
}
