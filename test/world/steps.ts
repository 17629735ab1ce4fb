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
}

/** The same addresses in different pools, except in `shrunk` (objects.ts). */
export type Layout = 'one' | 'renamed' | 'byFamily' | 'split' | 'shrunk'

/** Controllers run on the first two nodes. */
export type Target = 'leader' | 'standby' | `w${number}`

export type UserStep =
  /** Creates the Service, or replaces its options. `name`: `namespace/name`. `pods`: their nodes, for a new Service. */
  | {
      readonly do: 'apply'
      readonly name: string
      readonly pods: readonly string[]
      readonly options: ServiceOptions
    }
  | { readonly do: 'scale'; readonly name: string; readonly pods: readonly string[] }
  | { readonly do: 'delete'; readonly name: string }
  | { readonly do: 'pools'; readonly layout: Layout; readonly retain?: true }
  /** Sets the annotation all-nodes of the advertisement of the pool `extra`. */
  | { readonly do: 'advertise'; readonly allNodes: boolean }
  /** Excludes this node, and no other; absent: none. */
  | { readonly do: 'drain'; readonly node?: string }
  /** A host outside of the cluster takes the address, unless a Service has had it. */
  | { readonly do: 'addHost'; readonly ip: string }
  | { readonly do: 'deleteStatuses' }

export type FaultStep =
  | { readonly do: 'kill'; readonly target: Target }
  | { readonly do: 'pause'; readonly target: Target; readonly ms: number }
  /** Deletes the pods of all speakers: at once, or one after another. */
  | { readonly do: 'replaceSpeakers'; readonly atOnce: boolean }
  | {
      readonly do: 'cut'
      readonly node: string
      readonly ms: number
      readonly keepsCarrier: boolean
    }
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
