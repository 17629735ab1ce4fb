/** What users and faults do to the cluster, as plain data. Each step is valid in each state, so any of them can be left out. */

export interface ServiceOptions {
  /** Default: IPv4. */
  readonly families?: 'IPv6' | 'both'
  /** externalTrafficPolicy: Local */
  readonly local?: true
  readonly pool?: string
  readonly ip?: string
  readonly sharingKey?: string
  readonly count?: number
  readonly allNodes?: boolean
  readonly egress?: true
  readonly affinity?: true
  /** Requests its pool or address by the annotations of OpenELB. */
  readonly openelb?: true
  /** Another controller gives it one IPv4 address. */
  readonly otherClass?: true
  /** Has the label `service-proxy-name`: kube-proxy ignores it, and another proxy serves only clients outside. */
  readonly otherProxy?: true
}

/** The same addresses in different pools, except in `shrunk` and `prefixed` (pools.ts). */
export type Layout = 'one' | 'renamed' | 'byFamily' | 'split' | 'shrunk' | 'prefixed'

export type Protocols = 'layer2' | 'bgp' | 'both'

/** For the pools that assign automatically. `six`: for the pool of that name, if it differs. */
export interface Announced {
  readonly by: Protocols
  readonly six?: Protocols
}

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
  /** Gives its annotations wrong values. That switches features off, but must take no address away. */
  | { readonly do: 'mistype'; readonly name: string }
  | { readonly do: 'delete'; readonly name: string }

export type AdministratorStep =
  | { readonly do: 'pools'; readonly layout: Layout; readonly retain?: true }
  /** Sets the annotation all-nodes of the advertisement of the pool `extra`. */
  | { readonly do: 'advertise'; readonly allNodes: boolean }
  /** Excludes this node, and no other; absent: none. */
  | { readonly do: 'drain'; readonly node?: string }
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
  | { readonly do: 'pause'; readonly target: Target; readonly ms: number }
  /** Deletes the pods of all speakers: at once, or one after another. `detection`: that of the new ones, if it differs. */
  | { readonly do: 'replaceSpeakers'; readonly atOnce: boolean; readonly detection?: 'memberlist' }
  | {
      readonly do: 'cut'
      readonly node: string
      readonly ms: number
      readonly keepsCarrier: boolean
    }
  /** No frame passes between these nodes. The client and the API server reach all. */
  | {
      readonly do: 'partition'
      readonly node: string
      readonly others: readonly string[]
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
    }

export type Step =
  | UserStep
  | FaultStep
  | { readonly do: 'wait'; readonly ms: number }
  /** Waits until all faults are over and the cluster is quiet, and checks the invariants. A run ends with it, too. */
  | { readonly do: 'check' }

export interface Installation {
  /** manifests/bellwether.yaml, without the connection filter. Default: bellwether-full.yaml. */
  readonly plain?: true
  /** `--failure-detection`. Default: steady. */
  readonly detection?: 'fast' | 'memberlist'
}
