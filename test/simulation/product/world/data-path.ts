/** The connection filter of a node and its elements in the kernel, as data. They outlast the speaker, and expire. */
import { REQUEST_TIMEOUT_MS } from '../../../../src/adapters/http/connection-filter.ts'
import type { ConnectionFilter } from '../../../../src/adapters/http/connection-filter.ts'
import { RequestFailed } from '../../../../src/adapters/http/local-request.ts'
import { ALL_NODES_LIFETIME_S } from '../../../../src/core/data-path/rules/all-nodes-rules.ts'
import { ADDRESS_TIMEOUT_S } from '../../../../src/core/data-path/rules/dead-endpoints.ts'
import { applyRouteChanges } from '../../../../src/core/data-path/forwarding-table.ts'
import type {
  AllNodesAddress,
  ForwardingTable,
  RouteChanges,
} from '../../../../src/core/data-path/forwarding-table.ts'
import {
  DROP_LIFETIME_S,
  DROP_MOMENT_MS,
} from '../../../../src/core/data-path/rules/moved-connections.ts'
import { TEST_WAITS_MS } from '../../../../src/core/data-path/rules/network-test.ts'
import { OWN_LIFETIME_S } from '../../../../src/core/data-path/rules/own-addresses.ts'
import type { OwnAddresses } from '../../../../src/core/data-path/rules/own-addresses.ts'
import type { StoredRoutes } from '../../../../src/core/data-path/rules/stored-routes.ts'
import { LIFETIME_S } from '../../../../src/core/data-path/rules/tables.ts'
import { ACCEPTED, NO_FAILURES } from '../../../fakes/forwarding-state.ts'
import { Deadlines } from './deadlines.ts'
import type { LostSource } from '../invariants/history.ts'
import { familyOf } from './objects.ts'
import type { Process } from './process.ts'
import { TrackedConnections } from './tracked-connections.ts'

/** Time that `nft` takes. */
const WRITE_MS = 20
/** As in core/data-path/rules/connection-search.ts. */
const DOUBT_S = 1

interface Asked {
  /** Addresses of the nodes that are asked, one after another. */
  readonly nodes: readonly string[]
  /** A packet that none of them knows is dropped. */
  readonly dropsUnknown: boolean
}

interface Expiring<T> {
  readonly value: T
  readonly until: number
}

const expiring = <T>(value: T, lifetimeS: number): Expiring<T> => ({
  value,
  until: performance.now() + lifetimeS * 1000,
})

const unexpired = <T>(it: Expiring<T> | undefined): T | undefined =>
  it && performance.now() < it.until ? it.value : undefined

export class DataPath {
  /** The connection filter answers nothing before this time. */
  pausedUntil = 0
  /** Pods whose source the speaker has removed or replaced. */
  readonly lostSources: LostSource[] = []
  deadlines = new Deadlines()
  tracked = new TrackedConnections()
  /** The address of the node on which a search has found each connection. */
  #found = new WeakMap<object, Expiring<string>>()
  #table: Expiring<ForwardingTable> | undefined
  #allNodes: Expiring<ReadonlyMap<string, AllNodesAddress>> | undefined
  #dropsUnknown: Expiring<boolean> | undefined
  #own: Expiring<OwnAddresses> | undefined
  #dropped: Expiring<readonly string[]> | undefined

  /** Endpoints to which it drops new connections. */
  get dropped(): readonly string[] {
    return unexpired(this.#dropped) ?? []
  }

  get table(): ForwardingTable | undefined {
    return unexpired(this.#table)
  }

  get own(): OwnAddresses | undefined {
    return unexpired(this.#own)
  }

  clear(): void {
    this.#table = this.#allNodes = this.#own = this.#dropped = undefined
    this.deadlines = new Deadlines()
    this.tracked = new TrackedConnections()
    this.#found = new WeakMap()
  }

  /** Returns the address of the node to which this one passes the packets of a bucket; undefined: it keeps them. */
  findServer(ip: string, bucket: number): string | undefined {
    const shared = this.#findAllNodes(ip)
    return shared && nodeOf(shared, shared.current, bucket)
  }

  /** Takes a TCP packet of an unknown connection. Returns false if its deadline has passed. */
  admit(ip: string, connection: object): boolean {
    return !this.table?.hasDeadline || !this.#hasRules(ip) || this.deadlines.admit(connection)
  }

  /** Takes a confirmation or a notice from the node with this MAC. */
  record(ip: string, connection: object, mac: string): void {
    if (this.#hasRules(ip) && this.returnsTo(mac)) this.tracked.record(connection, mac)
  }

  /** The node with this address has confirmed that it knows the connection. */
  confirm(connection: object, address: string): void {
    this.deadlines.confirm(connection)
    this.#found.set(connection, expiring(address, LIFETIME_S))
  }

  /** The node with this address has returned a packet. Returns true if it is dropped, since a search had found its connection there. */
  doubt(ip: string, connection: object, address: string): boolean {
    const isSearched = this.table?.routes.some((it) => it.ip === ip && it.isSearched)
    if (!isSearched || unexpired(this.#found.get(connection)) !== address) return false
    this.#found.set(connection, expiring(address, DOUBT_S))
    this.deadlines.end(connection)
    return true
  }

  /** Returns what this node does with a packet of an unknown connection. */
  findAsked(protocol: 'tcp' | 'udp', ip: string, bucket: number, connection?: object): Asked {
    const shared = this.#findAllNodes(ip)
    const route = this.table?.routes.find((it) => it.ip === ip)
    const nodes = shared ? previousOf(shared, bucket) : (route?.nodes ?? [])
    const udp = (shared ? shared.udp[bucket] : route?.udp) ?? 0
    const dropsUnknown = (shared ?? route) !== undefined && unexpired(this.#dropsUnknown) === true
    if (protocol === 'udp') return { nodes: nodes.slice(0, udp), dropsUnknown: false }
    if (!route?.isSearched) return { nodes, dropsUnknown }
    const searched = this.table?.searchNodes?.filter((it) => familyOf(it) === familyOf(ip)) ?? []
    const foundAt = connection && unexpired(this.#found.get(connection))
    const found = searched.filter((it) => it === foundAt)
    const likely = this.table?.hasDeadline ? (route.likelyNodes ?? []) : []
    return {
      nodes: [...found, ...likely, ...searched],
      dropsUnknown: dropsUnknown && searched.length > 0,
    }
  }

  /** Returns whether a packet that the node with this MAC asks about goes back to it. */
  returnsTo(mac: string): boolean {
    return this.table?.nodes.some((it) => it.mac === mac) ?? false
  }

  /** `reaches`: whether the network carries packets to the node with this address. */
  connect(process: Process, reaches: (address: string) => boolean): ConnectionFilter {
    const request = <T>(work: () => T) =>
      new Promise<T>((resolve, reject) => {
        const ms = Math.max(0, this.pausedUntil - process.now()) + WRITE_MS
        if (ms > REQUEST_TIMEOUT_MS) {
          process.after(REQUEST_TIMEOUT_MS, () => reject(new Error('request timeout')))
        } else process.after(ms, () => resolve(work()))
      })
    return {
      setTable: (table) =>
        request(() => {
          this.#setTable(table)
          return ACCEPTED
        }),
      changeRoutes: async (changes) => {
        if (await request(() => this.#changeRoutes(changes))) return ACCEPTED
        throw new RequestFailed('no table to change')
      },
      fetchCounters: () => request(() => ({ ...NO_FAILURES, ...this.deadlines.counters })),
      removeTable: () => request(() => void (this.#table = this.#allNodes = undefined)),
      setOwnAddresses: (own) => request(() => this.#setOwn(own)),
      fetchRoutes: () => request(() => this.#readRoutes()),
      async testNodes(addresses) {
        let reached = await request(() => addresses.filter(reaches))
        for (const waitMs of TEST_WAITS_MS) {
          if (reached.length === addresses.length) break
          reached = addresses.filter((it) => reached.includes(it) || reaches(it))
          await new Promise<void>((resolve) => process.after(waitMs, resolve))
        }
        return { reached, dropped: [], oneSided: { passed: reached, dropped: [] } }
      },
      setAddresses: (addresses) =>
        request(() => {
          this.#dropped = expiring(addresses, ADDRESS_TIMEOUT_S)
          return 0
        }),
      countConnections: () => request(() => 0),
      listConnections: (ips) => request(() => this.tracked.list(ips)),
      listConnectionsOfNode: (macs) => request(() => this.tracked.listOfNode(macs)),
      endConnections: (endpoints) => request(() => this.tracked.end(endpoints)),
    }
  }

  #hasRules(ip: string): boolean {
    return !!(this.#findAllNodes(ip) ?? this.table?.routes.find((it) => it.ip === ip))
  }

  #findAllNodes(ip: string): AllNodesAddress | undefined {
    return unexpired(this.#allNodes)?.get(ip)
  }

  #setTable(table: ForwardingTable): void {
    if (!this.table?.hasDeadline || this.table.dropsUnknown) this.deadlines.restart()
    if (table.dropsUnknown) this.#dropsUnknown = expiring(true, DROP_LIFETIME_S)
    else this.#dropsUnknown = expiring(this.table?.dropsUnknown === true, DROP_MOMENT_MS / 1000)
    this.#table = expiring(table, LIFETIME_S)
    const byIp = new Map(table.allNodes.map((it) => [it.ip, it]))
    this.#allNodes = expiring(byIp, ALL_NODES_LIFETIME_S)
  }

  /** Renews no element. Returns false without a table. */
  #changeRoutes(changes: RouteChanges): boolean {
    if (!this.#table || !this.table) return false
    this.#table = { ...this.#table, value: applyRouteChanges(this.table, changes) }
    return true
  }

  #setOwn(own: OwnAddresses): void {
    for (const { pod, address } of this.#own?.value.egress ?? []) {
      const isKept = this.own && own.egress.some((it) => it.pod === pod && it.address === address)
      if (!isKept) this.lostSources.push({ pod, address, at: performance.now() })
    }
    this.#own = expiring(own, OWN_LIFETIME_S)
  }

  #readRoutes(): StoredRoutes {
    const { routes = [], allNodes = [], nodes = [], searchNodes = [] } = this.table ?? {}
    const previous: Record<string, readonly string[]> = {}
    const buckets: Record<string, string> = {}
    for (const { ip, nodes } of routes) if (nodes.length > 0) previous[ip] = nodes
    for (const shared of allNodes) {
      for (const bucket of shared.current.keys()) {
        const key = `${shared.ip} ${bucket}`
        const nodes = previousOf(shared, bucket)
        const server = nodeOf(shared, shared.current, bucket)
        if (nodes.length > 0) previous[key] = nodes
        if (server !== undefined) buckets[key] = server
      }
    }
    const senders = nodes.map(({ mac, addresses: [address = ''] }) => [mac, address] as const)
    return { previous, buckets, searchNodes, senders: Object.fromEntries(senders) }
  }
}

function nodeOf({ nodes }: AllNodesAddress, numbers: readonly number[], bucket: number) {
  const number = numbers[bucket] ?? 0
  return number > 0 ? nodes[number - 1] : undefined
}

const previousOf = (shared: AllNodesAddress, bucket: number): string[] =>
  shared.previous.map((numbers) => nodeOf(shared, numbers, bucket)).filter((it) => it !== undefined)
