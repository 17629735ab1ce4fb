/**
 * The part of the forwarding table for BGP addresses: follows the addresses, and the nodes to
 * search (core/data-path/plan/search-nodes.ts).
 */
import { isDeepStrictEqual } from 'node:util'
import type { Steps } from '../../core/steps.ts'
import {
  describeSelection,
  haveSameSessions,
  speaksBgp,
} from '../../core/bgp/forwarded-addresses.ts'
import type { NodeBgpConfig } from '../../core/bgp/node-config.ts'
import { changedKeys } from '../../core/config/config-changes.ts'
import type { Node } from '../../core/config/model.ts'
import type { ForwardingRoute, ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import { LikelyNodes } from '../../core/data-path/plan/likely-nodes.ts'
import { isDead, maySearch } from '../../core/data-path/plan/peer-node.ts'
import { filtersQuestions } from '../../core/data-path/plan/search-interface.ts'
import { SearchNodes, addBgpRoutes } from '../../core/data-path/plan/search-nodes.ts'
import type {
  SearchInputs,
  SearchPlan,
  SearchResult,
} from '../../core/data-path/plan/search-nodes.ts'
import type { StoredRoutes } from '../../core/data-path/rules/stored-routes.ts'
import { familyOf } from '../../core/net/ip.ts'
import { GONE_MS } from '../../core/node-failure/dead-nodes.ts'
import type { Clock } from '../../ports/clock.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'
import { BgpAddresses } from './bgp-addresses.ts'
import type { PeerNodes } from './peer-nodes.ts'

/** `addresses`: the search stays the same, so the addresses of `takeChanged` are enough. */
export type BgpChangeScope = 'addresses' | 'all'

export interface BgpForwardingDeps {
  readonly clock: Clock
  /** Name of this node. */
  readonly self: string
  readonly peers: PeerNodes
  readonly readFile: (path: string) => string
  readonly table: Pick<CandidateTable, 'nodes' | 'find' | 'addressesOf' | 'keys' | 'keysInPools'>
  /**
   * Returns false if the plans must have no BGP addresses. Such a plan also removes those of the
   * previous process.
   */
  readonly isOn: () => boolean
  /** Called when the next plan may differ from the last one. */
  readonly onChange: (scope?: BgpChangeScope) => void
  /**
   * Called when routers may send this node the connections of other nodes. Its kernel now passes
   * them on, as far as the network allows it.
   */
  readonly onPrepared: () => void
}

/** The state of the search in the kernel, as `explain` shows it. */
export interface BgpForwardingView {
  /**
   * The other nodes whose connection forwarding works, once for each family of the BGP addresses.
   */
  readonly nodes: readonly { node: string; family: number; result: SearchResult }[]
  /**
   * BGP addresses without a search. Only their layer 2 owners are asked about unknown connections.
   */
  readonly unsearched: readonly string[]
}

type Routes = Pick<ForwardingTable, 'routes' | 'allNodes'>
type PlanInputs = Pick<SearchInputs, 'ready' | 'filtering' | 'subnets' | 'addressesOf' | 'hops'> & {
  /** Names of the nodes by address. Undefined: the nodes without a name are no longer awaited. */
  readonly names: ReadonlyMap<string, string> | undefined
  /** Nodes whose last network test has failed. */
  readonly failing: readonly string[]
}

const NO_ADDRESSES: BgpAddresses['byIp'] = new Map()

export class BgpForwarding {
  readonly #deps: BgpForwardingDeps
  readonly #nodes = new SearchNodes()
  readonly #likely = new LikelyNodes()
  /** At the last update of `#likely`. */
  #likelyConfig: NodeBgpConfig | undefined
  /** Undefined: the BGP objects are not listed yet. */
  #config: NodeBgpConfig | undefined
  readonly #addresses: BgpAddresses
  /** Since when this node has a BGP session; Infinity: it has none. */
  #routedSince = Infinity
  #hasStoredSearch = false
  /**
   * True if the previous process has left rules in the kernel. It has tested the nodes, so
   * `onPrepared` waits for no new test. It still waits for a write, because those rules lack newer
   * addresses.
   */
  #hadRules = false
  #filtersQuestions = false
  #plannedNodes: ReadonlyMap<string, Node> = new Map()
  /** The search of the last plan. */
  #search: SearchPlan = { hops: [], named: new Map(), results: new Map() }
  #planned: BgpForwardingView | undefined
  #written: BgpForwardingView | undefined

  constructor(deps: BgpForwardingDeps) {
    this.#deps = deps
    this.#addresses = new BgpAddresses(deps.table)
  }

  /** Whether any node may announce an address by BGP. */
  get isInUse(): boolean {
    return !!this.#config?.allPeers.length && this.#config.allAdvertisements.length > 0
  }

  /** Whether labels have changed since the last plan, so that peers or advertisements select other nodes. */
  get selectsOtherNodes(): boolean {
    const [config, before, after] = [this.#config, this.#plannedNodes, this.#deps.table.nodes]
    if (!config || !this.isInUse) return false
    const describe = (node: Node | undefined) => describeSelection(node?.labels ?? {}, config)
    return [...changedKeys(before, after)].some(
      (name) => !isDeepStrictEqual(describe(before.get(name)), describe(after.get(name))),
    )
  }

  /**
   * False while a plan would remove the search that the previous process has left in the kernel.
   */
  get canPlan(): boolean {
    return this.#config !== undefined || !this.#hasStoredSearch
  }

  /**
   * The addresses whose connections other nodes pass to this one. There are none if this node
   * has no neighbors: other nodes then reset the connections, and this kernel does not notice it.
   */
  get forwardedIps(): Pick<ReadonlySet<string>, 'has' | 'keys'> {
    const hasNeighbors = this.#written?.nodes.some(({ result }) =>
      ['asked', 'failing'].includes(result),
    )
    return hasNeighbors ? this.#addresses.byIp : NO_ADDRESSES
  }

  /**
   * True if `rp_filter` of this node drops the packets that others would pass to it, by the last
   * plan.
   */
  get filtersQuestions(): boolean {
    return this.#filtersQuestions
  }

  /** False if this node has BGPPeers, but no session that shows that its own link works. */
  get isConnected(): boolean {
    return !this.#config?.peers.length || this.#deps.clock.now() - this.#routedSince >= GONE_MS
  }

  get view(): BgpForwardingView | undefined {
    return this.#written
  }

  setConfig(config: NodeBgpConfig): void {
    const before = this.#config
    this.#config = config
    this.#addresses.setConfig(this.isInUse ? config : undefined)
    this.#deps.onChange(before && haveSameSessions(before, config) ? 'addresses' : 'all')
  }

  /** Takes the keys of Services whose objects or pools have changed. The next plan reads them. */
  setChanged(services: Iterable<string>): void {
    this.#addresses.setChanged(services)
  }

  setHasSession(hasSession: boolean): void {
    const { clock, peers, onChange } = this.#deps
    if (hasSession === this.#routedSince < Infinity) return
    this.#routedSince = hasSession ? clock.now() : Infinity
    if (peers.select(isDead).size > 0) clock.after(hasSession ? GONE_MS : 0, onChange)
  }

  restore({ searchNodes = [], senders }: StoredRoutes): void {
    this.#nodes.restore(searchNodes)
    this.#hasStoredSearch = searchNodes.length > 0
    this.#hadRules = Object.keys(senders).length > 0
  }

  /** Returns the addresses that any node may announce, if their connections are forwarded. */
  *findAddresses(): Steps<ReadonlySet<string>> {
    yield* this.#addresses.update()
    this.#addresses.takeChanged()
    return new Set(this.#forwarded.keys())
  }

  /**
   * Returns the addresses whose Services have changed since the last plan. Undefined: the search
   * must change, too, because an IP family is new or gone.
   */
  *takeChanged(): Steps<ReadonlySet<string> | undefined> {
    yield* this.#addresses.update()
    const families = new Set(this.#deps.isOn() ? this.#addresses.families : [])
    const isSame = isDeepStrictEqual(families, new Set(this.#search.results.keys()))
    return isSame ? this.#addresses.takeChanged() : undefined
  }

  /** Takes the routes of layer 2. Returns the fields of the table that BGP changes. */
  *plan(layer2: Routes, inputs: PlanInputs): Steps<Partial<ForwardingTable>> {
    yield* this.#addresses.update()
    const config = this.#config
    if (!config) return {}
    const {
      self,
      peers,
      readFile,
      table: { nodes },
    } = this.#deps
    if (this.isInUse) this.#plannedNodes = new Map(nodes)
    const ips = new Set(this.#forwarded.keys())
    const routers = config.peers.filter(({ vrf }) => !vrf)
    const ownAddresses = nodes.get(self)?.addresses ?? []
    this.#filtersQuestions =
      ips.size > 0 &&
      filtersQuestions({ peers: routers, subnets: inputs.subnets, ownAddresses, readFile })
    peers.updateSearched(inputs.ready.union(this.#nodes.learnNames(inputs.names)))
    const [{ isConnected }, { isAlone }] = [this, peers]
    const search = this.#nodes.plan({
      ...inputs,
      bgp: {
        ips,
        routers: routers.map(({ address }) => address),
        isSelected: (node) => speaksBgp(nodes.get(node)?.labels ?? {}, config),
      },
      failing: new Set([...inputs.failing, ...peers.select(isDead)]),
      searched: peers.select((peer) => maySearch(peer, isConnected, isAlone)),
    })
    this.#search = search
    this.#planned = {
      nodes: [...search.results].flatMap(([family, results]) =>
        [...results].map(([node, result]) => ({ node, family, result })),
      ),
      unsearched: [],
    }
    if (ips.size === 0) return {}
    this.#updateLikely()
    return { routes: yield* this.#addSearch(layer2, ips), searchNodes: search.hops }
  }

  /** As `plan` for some addresses, with the search of the last plan. Returns their routes. */
  planRoutes(routes: Routes['routes'], changed: ReadonlySet<string>): Steps<ForwardingRoute[]> {
    const unsearched = this.#planned?.unsearched.filter((ip) => !changed.has(ip)) ?? []
    this.#planned &&= { ...this.#planned, unsearched }
    const ips = new Set(changed.values().filter((ip) => this.#forwarded.has(ip)))
    if (this.#likelyConfig !== this.#config && this.#forwarded.size > 0) this.#updateLikely()
    return this.#addSearch({ routes, allNodes: [] }, ips)
  }

  /** Call it when the kernel has accepted the last plan. */
  setWritten(): void {
    this.#written = this.#planned
    if (this.#written?.nodes.every(({ result }) => this.#hadRules || result !== 'untested'))
      this.#deps.onPrepared()
  }

  get #forwarded(): BgpAddresses['byIp'] {
    return this.#deps.isOn() ? this.#addresses.byIp : NO_ADDRESSES
  }

  #updateLikely(): void {
    const [config, { nodes }] = [this.#config, this.#deps.table]
    const known = [...this.#search.results.values()].flatMap((results) => [...results.keys()])
    const labels = new Map(known.map((node) => [node, nodes.get(node)?.labels ?? {}]))
    if (config) this.#likely.update(labels, config.allPeers, config.allAdvertisements)
    this.#likelyConfig = config
  }

  /** `ips`: the BGP addresses that get a route, too. */
  *#addSearch(layer2: Routes, ips: ReadonlySet<string>): Steps<ForwardingRoute[]> {
    const { named } = this.#search
    const announcements = this.#addresses.byIp
    const routes = addBgpRoutes(layer2, ips, this.#search)
    const added = routes.flatMap(({ ip, isSearched }) => (ips.has(ip) && !isSearched ? ip : []))
    this.#planned &&= { ...this.#planned, unsearched: [...this.#planned.unsearched, ...added] }
    const results: ForwardingRoute[] = []
    for (const route of routes) {
      const hops = route.isSearched ? named.get(familyOf(route.ip)) : undefined
      const likely = this.#likely.find(announcements.get(route.ip) ?? [], [...(hops?.keys() ?? [])])
      const likelyNodes = likely.flatMap((node) => hops?.get(node) ?? [])
      results.push(likelyNodes.length > 0 ? { ...route, likelyNodes } : route)
      yield
    }
    return results
  }
}
