/** TCP connections of a client behind the BGP router. It hashes each one to a next hop, again after each change of the next hops. */
import { BUCKETS } from '../../../src/core/data-path/forwarding-table.ts'
import type { RoutedReset } from './history.ts'
import type { Node } from './node.ts'
import { PacketWays, isServedBy } from './packet-ways.ts'
import type { UserService } from './users.ts'
import type { Waits } from './waits.ts'
import type { World } from './world.ts'

/** The client has one connection with each of these hashes, of 0 to 1. */
const HASHES = Array.from({ length: 16 }, (_, i) => i / 16)

interface Connection {
  /** The `id` of its Service. */
  readonly service: number
  /** Its conntrack has the connection, until it boots. */
  readonly node: Node
  readonly openedAt: number
}

export class RoutedConnections {
  readonly resets: RoutedReset[] = []
  readonly #world: World
  readonly #waits: Waits
  readonly #ways: PacketWays
  /** By address, in the order of HASHES. */
  readonly #open = new Map<string, readonly (Connection | undefined)[]>()

  constructor(world: World, waits: Waits) {
    this.#world = world
    this.#waits = waits
    this.#ways = new PacketWays(world)
  }

  /** Sends a packet on each open connection, and replaces those that have ended. `nextHops`: names of nodes. */
  send(ip: string, holders: readonly UserService[], nextHops: readonly string[]): void {
    const before = this.#open.get(ip)
    if (!before && nextHops.length === 0) return
    const hops = this.#world.nodes.filter(({ name }) => nextHops.includes(name))
    const isInUse = ({ service, node }: Connection) =>
      holders.some((it) => it.id === service && isServedBy(it, node))
    const open = HASHES.map((hash, i) => {
      const connection = before?.[i] && isInUse(before[i]) ? before[i] : undefined
      // Hash-threshold, as in Linux (RFC 2992).
      const hop = hops[Math.floor(hash * hops.length)]
      if (!hop) return connection
      const bucket = hash * BUCKETS
      const isOpen = connection && this.#sendPacket(hop, ip, bucket, connection)
      return isOpen ? connection : this.#connect(hop, ip, bucket, holders)
    })
    this.#open.set(ip, open)
  }

  #connect(hop: Node, ip: string, bucket: number, holders: readonly UserService[]) {
    const node = this.#ways.findServer(hop, ip, bucket)
    const service = holders.find((it) => isServedBy(it, node))?.id
    if (service === undefined || !this.#ways.accepts(hop, node, ip)) return undefined
    return { service, node, openedAt: this.#world.clock.now() }
  }

  /** Returns whether the connection is still open. */
  #sendPacket(hop: Node, ip: string, bucket: number, connection: Connection): boolean {
    const { node, openedAt } = connection
    const knownBy = node.bootedAt < openedAt ? node : undefined
    const end = this.#ways.follow(hop, { protocol: 'tcp', ip, bucket, knownBy, connection })
    const wait = this.#waits.record(connection, { ip, node: node.name, isRouted: true }, end)
    if (end.is === 'lost' || end.node === knownBy) return true
    const at = this.#world.clock.now()
    this.resets.push({
      at,
      ip,
      node: node.name,
      by: end.node.name,
      openedAt,
      isKnown: !!knownBy,
      isNodeUp: !!knownBy?.isConnected,
      wait,
    })
    return false
  }
}
