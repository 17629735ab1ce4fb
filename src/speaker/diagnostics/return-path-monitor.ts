/** Watches new connections on interfaces without the default route, if clients of this node's addresses can be there (core/diagnosis/return-path.ts). */
import type { Host } from '../../adapters/host.ts'
import type { SynSocket } from '../../adapters/sockets/syn-socket.ts'
import { findEgressInterfaces, hasSubnet } from '../../core/data-path/plan/egress-interfaces.ts'
import { ReturnPaths } from '../../core/diagnosis/return-path.ts'
import type { ArrivedSyn, Detour } from '../../core/diagnosis/return-path.ts'
import { haveSameItems } from '../../core/list-changes.ts'
import type { AnnouncedAddress } from '../../core/net/announced-addresses.ts'
import { parseRange, rangeContains } from '../../core/net/ip-range.ts'
import type { IpRange } from '../../core/net/ip-range.ts'
import { ADDRESS_BITS, formatIp } from '../../core/net/ip.ts'
import type { Family, Ip } from '../../core/net/ip.ts'
import type { NodeInterface } from '../../core/net/links.ts'
import {
  ROUTE_FILES,
  findInterfaceTo,
  parseDefaultInterfaces,
  parseRoutes,
} from '../../core/net/route-table.ts'
import type { Route } from '../../core/net/route-table.ts'
import type { Clock } from '../../ports/clock.ts'

/** A node can have thousands of routes. */
const DEFAULTS_MS = 60_000
const MAX_SOCKETS = 32

export interface ReturnPathMonitorDeps {
  readonly clock: Clock
  readonly host: Pick<Host, 'listInterfaceAddresses' | 'openSynSocket' | 'readFile'>
  /** Returns whether a client can expect an answer. */
  readonly isServed: (ip: string, port: number) => boolean
}

type WatchedAddress = Pick<AnnouncedAddress, 'parsed' | 'interfaces'>

export interface NodeLinks {
  /** Interfaces on which the node can announce. */
  readonly names: readonly string[]
  readonly podCidrs: readonly string[]
}

export class ReturnPathMonitor {
  readonly #deps: ReturnPathMonitorDeps
  #paths = new ReturnPaths()
  /** By interface and family. Undefined: it cannot be opened. */
  readonly #sockets = new Map<string, { name: string; socket: SynSocket | undefined }>()
  /** `names` undefined: the routes cannot be read. */
  readonly #defaults = new Map<Family, { names: readonly string[] | undefined; at: number }>()

  constructor(deps: ReturnPathMonitorDeps) {
    this.#deps = deps
  }

  /** Call it every few seconds. Returns a client without replies by address. */
  update(addresses: readonly WatchedAddress[], links: NodeLinks): ReadonlyMap<string, Detour> {
    const { clock, host, isServed } = this.#deps
    this.#openSockets(addresses, links)
    // Without a socket, nothing would show that a problem has ended.
    if (this.#sockets.size === 0) this.#paths = new ReturnPaths()
    const syns = [...this.#sockets.values()]
      .flatMap(({ name, socket }) =>
        (socket?.receive() ?? []).map((syn): ArrivedSyn => ({ ...syn, interface: name })),
      )
      .filter(({ address, port }) => isServed(formatIp(address), port))
    const routes: Partial<Record<Family, readonly Route[]>> = {}
    const routesOf = (family: Family) =>
      (routes[family] ??= parseRoutes(family, host.readFile(ROUTE_FILES[family])))
    return this.#paths.update(clock.now(), syns, (ip) => findInterfaceTo(ip, routesOf(ip.family)))
  }

  #openSockets(addresses: readonly WatchedAddress[], links: NodeLinks): void {
    const { clock, host } = this.#deps
    const all = addresses.length > 0 ? host.listInterfaceAddresses() : []
    const networks = { nodeAddresses: [], interfaces: all.filter(hasSubnet) }
    const outer = findOuterInterfaces(links, all)
    const wanted = new Set<string>()
    const now = clock.now()
    for (const { parsed: ip, interfaces } of withoutRepetitions(addresses, networks.interfaces)) {
      const defaults = this.#findDefaults(ip.family, now)
      if (!defaults) continue
      const near = findEgressInterfaces(ip, interfaces, networks)
      // Clients of an address outside all subnets can be behind any interface.
      for (const name of near.length > 0 ? near : outer) {
        if (defaults.includes(name)) continue
        const key = `${name} ${ip.family}`
        wanted.add(key)
        if (this.#sockets.has(key) || this.#sockets.size >= MAX_SOCKETS) continue
        const own = networks.interfaces.find(
          (it) => it.name === name && rangeContains(it.subnet, ip),
        )
        this.#sockets.set(key, { name, socket: host.openSynSocket(name, ip.family, own?.subnet) })
      }
    }
    for (const [key, { socket }] of this.#sockets) {
      if (wanted.has(key) && socket) continue
      socket?.close()
      this.#sockets.delete(key)
    }
  }

  #findDefaults(family: Family, now: number): readonly string[] | undefined {
    const { host } = this.#deps
    const known = this.#defaults.get(family)
    if (known && now - known.at < DEFAULTS_MS) return known.names
    const table = host.readFile(ROUTE_FILES[family])
    const names = table === '' ? undefined : parseDefaultInterfaces(family, table)
    this.#defaults.set(family, { names, at: now })
    return names
  }
}

/** Leaves out an address with the same interfaces and subnets as the last one of its family. Thousands are usually alike. */
function withoutRepetitions(
  addresses: readonly WatchedAddress[],
  subnets: readonly NodeInterface[],
): WatchedAddress[] {
  const last: Partial<Record<Family, { listed: WatchedAddress['interfaces']; alike: IpRange }>> = {}
  const areSame = (a: WatchedAddress['interfaces'], b: typeof a) =>
    a === b || (a !== 'all' && b !== 'all' && haveSameItems(a, b))
  return addresses.filter(({ parsed: ip, interfaces }) => {
    const before = last[ip.family]
    if (before && areSame(before.listed, interfaces) && rangeContains(before.alike, ip))
      return false
    last[ip.family] = { listed: interfaces, alike: findAlike(ip, subnets) }
    return true
  })
}

/** Returns the range around the address in which no subnet begins or ends. */
function findAlike({ family, value }: Ip, subnets: readonly NodeInterface[]): IpRange {
  let [first, end] = [0n, 1n << BigInt(ADDRESS_BITS[family])]
  for (const { subnet } of subnets) {
    if (subnet.family !== family) continue
    for (const border of [subnet.first, subnet.last + 1n]) {
      if (border > first && border <= value) first = border
      if (border > value && border < end) end = border
    }
  }
  return { family, first, last: end - 1n }
}

/** A node with more has interfaces of pods among them. Each socket costs some time for each packet of its interface. */
const MAX_OUTER_INTERFACES = 8

/** Leaves out the bridges and tunnels of the pod network. */
function findOuterInterfaces(
  { names, podCidrs }: NodeLinks,
  all: readonly NodeInterface[],
): string[] {
  const ranges = podCidrs.map(parseRange).flatMap((it) => (it.ok ? it.value : []))
  const inner = all.filter(({ address }) => ranges.some((it) => rangeContains(it, address)))
  return names
    .filter((name) => !inner.some((it) => it.name === name))
    .slice(0, MAX_OUTER_INTERFACES)
}
