/** TCP connections of the client. Each packet takes the way that core/data-path/unknown-chain.ts describes. */
import { BUCKETS } from '../../../src/core/data-path/buckets.ts'
import type { Interruption, Period, Sample } from './history.ts'
import type { Node } from './node.ts'
import { servingPodsOf } from './users.ts'
import type { UserService } from './users.ts'
import type { World } from './world.ts'

const CLIENT_BUCKETS = Array.from({ length: 8 }, (_, i) => (i * BUCKETS) / 8)
const LIFETIME_MS = 4 * 60_000
/** The manual promises no more (docs/reference/limits.md). */
const MAX_LATER_OWNERS = 4

/** Stands for all that one node has got from one bucket. */
interface Connection {
  /** Its `id`. */
  readonly service: number
  readonly bucket: number
  /** Its conntrack has the connection. */
  readonly node: Node
  readonly opened: Period
  readonly laterServers: Set<Node>
  hang?: Interruption | undefined
}

const isServedBy = (service: UserService, { name }: Node): boolean =>
  servingPodsOf(service).some((pod) => !service.options.local || pod === name)

export class Connections {
  readonly interruptions: Interruption[] = []
  readonly #world: World
  /** By address. */
  readonly #open = new Map<string, Connection[]>()

  constructor(world: World) {
    this.#world = world
  }

  /** Tries new connections. */
  connect(ip: string): Pick<Sample, 'servers' | 'failing'> {
    const owner = this.#findOwner(ip)
    if (!owner) return { servers: [], failing: [] }
    const servers = [...new Set(CLIENT_BUCKETS.map((it) => this.#findServer(owner, ip, it)))]
    const names = (nodes: Node[]) => nodes.map(({ name }) => name)
    return {
      servers: names(servers),
      failing: names(servers.filter((it) => !this.#accepts(owner, it, ip))),
    }
  }

  /** Sends a packet on each open connection, and opens new ones. */
  send(ip: string, holders: readonly UserService[]): void {
    const { clock, installation } = this.#world
    const at = clock.now()
    const owner = this.#findOwner(ip)
    // Without connection forwarding, each move resets them.
    if (!owner || installation.plain || installation.detection === 'memberlist')
      return void this.#open.delete(ip)
    const isAlive = ({ service, node, opened }: Connection) =>
      at - opened.until < LIFETIME_MS &&
      node.bootedAt < opened.at &&
      holders.some((it) => it.id === service && isServedBy(it, node))
    const open = (this.#open.get(ip) ?? []).filter(
      (it) => isAlive(it) && this.#sendPacket(owner, ip, it),
    )
    for (const bucket of CLIENT_BUCKETS) {
      const node = this.#findServer(owner, ip, bucket)
      if (open.some((it) => it.bucket === bucket && it.node === node)) continue
      const service = holders.find((it) => isServedBy(it, node))?.id
      if (service !== undefined && this.#accepts(owner, node, ip))
        open.push({ service, bucket, node, opened: { at, until: at }, laterServers: new Set() })
    }
    this.#open.set(ip, open)
  }

  /** Returns whether the connection is still open. */
  #sendPacket(owner: Node, ip: string, connection: Connection): boolean {
    const { bucket, node, opened, laterServers } = connection
    const at = this.#world.clock.now()
    const server = this.#findServer(owner, ip, bucket)
    if (server === node) {
      opened.until = at
      laterServers.clear()
    } else if (laterServers.add(server).add(owner).size > MAX_LATER_OWNERS) return false
    const obstacle = this.#findObstacle(owner, server, ip, connection)
    if (!obstacle) connection.hang = undefined
    else if (obstacle.kind === 'hang' && connection.hang?.by === obstacle.by)
      connection.hang.until = at
    else {
      connection.hang = {
        ...obstacle,
        ip,
        node: node.name,
        bucket,
        opened: { ...opened },
        at,
        until: at,
      }
      this.interruptions.push(connection.hang)
    }
    return obstacle?.kind !== 'reset'
  }

  #findObstacle(
    owner: Node,
    server: Node,
    ip: string,
    { bucket, node }: Connection,
  ): Pick<Interruption, 'kind' | 'by'> | undefined {
    if (!this.#carries(owner, server))
      return { kind: 'hang', by: (owner.isConnected ? server : owner).name }
    if (server === node) return undefined
    for (const address of server.dataPath.findPrevious(ip, bucket)) {
      const asked = this.#nodeAt(address)
      if (!asked || !this.#carries(server, asked))
        return { kind: 'hang', by: asked?.name ?? address }
      if (asked === node) return undefined
      if (!asked.dataPath.returnsTo(server.macText)) return { kind: 'reset', by: asked.name }
    }
    return { kind: 'reset', by: server.name }
  }

  #accepts(owner: Node, server: Node, ip: string): boolean {
    if (!this.#carries(owner, server) || server.proxy === 'has no rules') return false
    return this.#world.proxy.servicesAt(ip).some((it) => isServedBy(it, server))
  }

  #carries(from: Node, to: Node): boolean {
    return from.isConnected && to.isConnected && this.#world.segment.connects(from, to)
  }

  #findOwner(ip: string): Node | undefined {
    return this.#world.nodeWithMac(this.#world.client.neighbors.get(ip))
  }

  /** Returns the node whose kube-proxy gets a new connection. */
  #findServer(owner: Node, ip: string, bucket: number): Node {
    return this.#nodeAt(owner.dataPath.findServer(ip, bucket)) ?? owner
  }

  #nodeAt(address: string | undefined): Node | undefined {
    return address ? this.#world.nodes.find((it) => it.addresses.includes(address)) : undefined
  }
}
