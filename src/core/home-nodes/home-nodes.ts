/**
 * Home node of each Service: chosen with its address, then it follows the node that announces the address. So an
 * address stays where it is: no other Service moves it, and no node takes it back after a failover.
 *
 * The home node is stored in an annotation, which users may change to move the address.
 */
import { HomeNodeLedger } from './home-node-ledger.ts'
import type { HomeCandidates } from './home-node-ledger.ts'

/**
 * Time without a change of owner or annotation after which the home node follows the owner. Much less than the
 * hold-down of a restarted speaker, which would take its addresses back.
 */
const ADOPT_DELAY_MS = 2000
/** Time for an address to move to the node that a user has chosen. */
const REQUEST_TIMEOUT_MS = 10_000

/** Node that announces a Service, by its ServiceL2Status. */
export interface ReportedOwner {
  readonly node: string
  /** Cause of the takeover (core/election/takeover.ts); undefined: MetalLB. */
  readonly cause: string | undefined
}

/** Service with the addresses that it has or gets now. */
export interface HomeNodeRequest {
  readonly service: string
  readonly ips: readonly string[]
  /** No node can have announced the addresses yet. */
  readonly isNew: boolean
  /** Returns the nodes that can announce the Service now, best first. */
  readonly findNodes: () => HomeCandidates
  /** Returns whether the node can announce the Service when its speaker runs. */
  readonly isPossible: (node: string) => boolean
}

export interface HomeNodeDecision {
  /** Undefined: not known yet, or not needed. */
  readonly node: string | undefined
  /** Previous home node that cannot announce the addresses. */
  readonly rejected?: string
}

interface ServiceHome {
  /** Annotation as last seen. */
  stored: string | undefined
  node: string | undefined
  /** A user or another program has set `node`, and the address has not moved yet. */
  isRequested: boolean
}

export class HomeNodes {
  /** All ServiceL2Statuses are known. */
  ownersKnown = false
  readonly #ledger = new HomeNodeLedger()
  readonly #homes = new Map<string, ServiceHome>()
  /** By Service, then by name of the ServiceL2Status: there can be two while an address moves. */
  readonly #owners = new Map<string, Map<string, ReportedOwner>>()
  /** Last change of owner or annotation, by Service. Absent after `takeStable`. */
  readonly #changedAt = new Map<string, number>()

  /** `id`: name of the ServiceL2Status. Undefined: it was deleted. */
  setOwner(service: string, id: string, owner: ReportedOwner | undefined, now: number): void {
    const owners = this.#owners.get(service) ?? new Map<string, ReportedOwner>()
    const previous = owners.get(id)
    if (previous?.node === owner?.node && previous?.cause === owner?.cause) return
    if (owner) this.#owners.set(service, owners.set(id, owner))
    else if (owners.delete(id) && owners.size === 0) this.#owners.delete(service)
    this.#changedAt.set(service, now)
    const home = this.#homes.get(service)
    // Other programs may change the annotation again before the Service is stable.
    if (home && this.#ownerOf(service)?.node === home.node) home.isRequested = false
  }

  /** Returns the nodes that report to announce an address of the Service; undefined: not known yet. */
  ownersOf(service: string): ReadonlySet<string> | undefined {
    if (!this.ownersKnown) return undefined
    const owners = this.#owners.get(service)?.values() ?? []
    return new Set([...owners].map(({ node }) => node))
  }

  /** Takes a Service as stored. `ips`: canonical; `stored`: its annotation. */
  setService(
    service: string,
    ips: readonly string[],
    stored: string | undefined,
    now: number,
  ): void {
    const home = this.#homes.get(service)
    if (home && home.stored === stored) return
    this.#changedAt.set(service, now)
    if (!home) {
      const isRequested = stored !== undefined && ips.length === 0
      this.#homes.set(service, { stored, node: stored, isRequested })
    } else {
      home.stored = stored
      // A removed annotation is written again.
      if (stored === undefined || stored === home.node) return
      Object.assign(home, { node: stored, isRequested: this.#ownerOf(service)?.node !== stored })
    }
    if (stored !== undefined && ips.length > 0) this.#ledger.set(service, ips, stored)
  }

  deleteService(service: string): void {
    this.#homes.delete(service)
    this.#changedAt.delete(service)
    this.#ledger.delete(service)
  }

  /** Checks all Services again: other nodes can announce them than before. */
  checkAll(now: number): void {
    for (const service of this.#homes.keys()) {
      if (!this.#changedAt.has(service)) this.#changedAt.set(service, now)
    }
  }

  /** Returns the Services that have been stable for long enough and may need another home node. */
  takeStable(now: number): string[] {
    const stable = [...this.#changedAt.keys()].filter((service) => this.#isStable(service, now))
    return stable.filter((service) => {
      this.#changedAt.delete(service)
      const home = this.#homes.get(service)
      if (!home) return false
      const owner = this.#ownerOf(service)?.node
      // `stored` is also undefined for several home nodes, which depend on all owners (home-nodes/several-homes.ts).
      if (home.node === undefined || home.stored === undefined) return true
      return owner !== undefined && owner !== home.node
    })
  }

  /** Returns whether `takeStable` can return Services later. */
  get isPending(): boolean {
    return this.#changedAt.size > 0
  }

  /** Returns the home node to store. Call `setService` before. */
  decide({ service, ips, isNew, ...nodes }: HomeNodeRequest, now: number): HomeNodeDecision {
    const home = this.#homes.get(service)
    if (!home) return { node: undefined }
    const isStable = this.#isStable(service, now)
    const rejected = isStable ? this.#adoptOwner(home, { service, ips, ...nodes }) : undefined
    // A Service that joins others on their address does not bring its home node along.
    if (isNew && !home.isRequested) home.node = this.#ledger.find(ips) ?? home.node
    home.node ??= this.#ledger.find(ips)
    // Without an annotation the speakers have chosen a node, which their status reports.
    if (isNew || (isStable && this.ownersKnown)) {
      home.node ??= this.#ledger.choose(nodes.findNodes())
    }
    if (home.node !== undefined) this.#ledger.set(service, ips, home.node)
    return { node: home.node, ...(rejected !== undefined && { rejected }) }
  }

  /** Forgets the home node of a Service that has lost its addresses. */
  release(service: string): void {
    this.#ledger.delete(service)
    const home = this.#homes.get(service)
    if (home) Object.assign(home, { node: undefined, isRequested: false })
  }

  /** Returns the previous home node if a user had chosen it. */
  #adoptOwner(
    home: ServiceHome,
    { service, ips, isPossible }: Omit<HomeNodeRequest, 'isNew'>,
  ): string | undefined {
    const { node, stored, isRequested } = home
    const owner = this.#ownerOf(service)
    if (!owner || owner.node === node) return undefined
    if (owner.cause === 'first' && !isRequested && stored !== undefined && node !== undefined) {
      // When all nodes start, the first speaker announces all addresses until the others are there.
      if (isPossible(node) && !this.#ledger.isHomeAt(ips, owner.node)) return undefined
    }
    Object.assign(home, { node: owner.node, isRequested: false })
    return isRequested ? node : undefined
  }

  #ownerOf(service: string): ReportedOwner | undefined {
    const owners = [...(this.#owners.get(service)?.values() ?? [])]
    return owners.every(({ node }) => node === owners[0]?.node) ? owners[0] : undefined
  }

  #isStable(service: string, now: number): boolean {
    const changedAt = this.#changedAt.get(service) ?? -Infinity
    const isRequested = this.#homes.get(service)?.isRequested
    return now - changedAt >= (isRequested ? REQUEST_TIMEOUT_MS : ADOPT_DELAY_MS)
  }
}
