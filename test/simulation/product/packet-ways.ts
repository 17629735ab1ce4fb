/** The way of a client's packet through the nodes, as core/data-path/rules/unknown-chain.ts describes it. */
import { BUCKETS } from '../../../src/core/data-path/forwarding-table.ts'
import type { Node } from './node.ts'
import { servingPodsOf } from './users.ts'
import type { UserService } from './users.ts'
import type { World } from './world.ts'

/** The buckets into which the ports of the client fall. */
export const CLIENT_BUCKETS = Array.from({ length: 8 }, (_, i) => (i * BUCKETS) / 8)

export interface Packet {
  readonly protocol: 'tcp' | 'udp'
  readonly ip: string
  readonly bucket: number
  /** The node whose conntrack has the connection. */
  readonly knownBy?: Node | undefined
}

export type End =
  /** To conntrack or kube-proxy of this node. */
  | { readonly is: 'delivered'; readonly node: Node }
  /** `by`: the node that it has not reached, or that has dropped it. */
  | { readonly is: 'lost'; readonly by: string }

export const isServedBy = (service: UserService, { name }: Node): boolean =>
  servingPodsOf(service).some((pod) => !service.options.local || pod === name)

export class PacketWays {
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  /** Returns the node to which the client sends. */
  findOwner(ip: string): Node | undefined {
    return this.#world.nodeWithMac(this.#world.client.neighbors.get(ip))
  }

  /** Returns the node whose kube-proxy gets a new connection. */
  findServer(owner: Node, ip: string, bucket: number): Node {
    return this.#nodeAt(owner.dataPath.findServer(ip, bucket)) ?? owner
  }

  /** Returns whether a new connection comes from `owner` to a pod of `server`. */
  accepts(owner: Node, server: Node, ip: string): boolean {
    if (!this.#carries(owner, server) || server.proxy === 'has no rules') return false
    return this.#world.proxy.servicesAt(ip).some((it) => isServedBy(it, server))
  }

  /** Follows any packet but a SYN, about which no node asks another one. */
  follow(owner: Node, { protocol, ip, bucket, knownBy }: Packet): End {
    const server = this.findServer(owner, ip, bucket)
    if (!this.#carries(owner, server))
      return { is: 'lost', by: (owner.isConnected ? server : owner).name }
    if (server === knownBy) return { is: 'delivered', node: server }
    const { nodes, dropsUnknown } = server.dataPath.findAsked(protocol, ip, bucket)
    for (const address of nodes) {
      const asked = this.#nodeAt(address)
      if (!asked || !this.#carries(server, asked)) return { is: 'lost', by: asked?.name ?? address }
      if (asked === knownBy || !asked.dataPath.returnsTo(server.macText))
        return { is: 'delivered', node: asked }
      if (!this.#carries(asked, server)) return { is: 'lost', by: asked.name }
    }
    if (dropsUnknown) return { is: 'lost', by: server.name }
    return { is: 'delivered', node: server }
  }

  #carries(from: Node, to: Node): boolean {
    return from.isConnected && to.isConnected && this.#world.segment.connects(from, to)
  }

  #nodeAt(address: string | undefined): Node | undefined {
    return address ? this.#world.nodes.find((it) => it.addresses.includes(address)) : undefined
  }
}
