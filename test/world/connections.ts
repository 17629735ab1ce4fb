/** Open TCP connections of the client. Each packet takes the way that core/data-path/unknown-chain.ts describes. */
import { BUCKETS } from '../../src/core/data-path/buckets.ts'
import type { Node } from './node.ts'
import type { World } from './world.ts'

const PER_ADDRESS = 8
const PACKET_INTERVAL_MS = 500
/** The manual promises no more (docs/open-connections.md). */
const MAX_LATER_OWNERS = 4

interface Connection {
  readonly service: string
  readonly ip: string
  readonly bucket: number
  /** Its conntrack has the connection. */
  readonly node: Node
  /** False if the node got the connection from the owner of an address that all nodes serve. */
  readonly wasOwner: boolean
}

export class Connections {
  readonly #world: World
  #open: readonly Connection[] = []
  #broken: { readonly service: string; readonly ip: string; readonly text: string }[] = []

  constructor(world: World) {
    this.#world = world
    this.#sendPackets()
  }

  /** Those that were reset since `open`. */
  get broken() {
    return this.#broken
  }

  /** Replaces all connections. */
  open(addresses: readonly { readonly service: string; readonly ip: string }[]): void {
    this.#broken = []
    this.#open = addresses.flatMap(({ service, ip }) =>
      Array.from({ length: PER_ADDRESS }, (_, i) => (i * BUCKETS) / PER_ADDRESS).flatMap(
        (bucket) => {
          const node = this.findServer(ip, bucket)
          const wasOwner = node?.macText === this.#world.client.neighbors.get(ip)
          return node ? { service, ip, bucket, node, wasOwner } : []
        },
      ),
    )
  }

  /** Returns the node whose kube-proxy gets a new connection. */
  findServer(ip: string, bucket: number): Node | undefined {
    const owner = this.#world.nodeWithMac(this.#world.client.neighbors.get(ip))
    return this.#nodeAt(owner?.dataPath.findServer(ip, bucket)) ?? owner
  }

  #sendPackets(): void {
    const { clock } = this.#world
    clock.after(PACKET_INTERVAL_MS, () => this.#sendPackets())
    this.#open = this.#open.filter((connection) => {
      const { service, ip, bucket, node } = connection
      const server = this.findServer(ip, bucket)
      // The client repeats a packet that is lost.
      if (!server?.isConnected || !this.#isReset(server, connection)) return true
      const laterOwners = this.#world.client.owners.get(ip)?.indexOf(node.macText) ?? 0
      if (connection.wasOwner && laterOwners > MAX_LATER_OWNERS) return false
      const at = (clock.now() / 1000).toFixed(1)
      const text = `at ${at} s, ${server.name} resets a connection to ${ip} that ${node.name} has`
      this.#broken.push({ service, ip, text })
      return false
    })
  }

  #isReset(server: Node, { ip, bucket, node }: Connection): boolean {
    if (server === node) return false
    for (const address of server.dataPath.findPrevious(ip, bucket)) {
      const asked = this.#nodeAt(address)
      if (asked === node || !asked?.isConnected) return false
      if (!asked.dataPath.returnsTo(server.macText)) return true
    }
    return true
  }

  #nodeAt(address: string | undefined): Node | undefined {
    return address ? this.#world.nodes.find((it) => it.addresses.includes(address)) : undefined
  }
}
