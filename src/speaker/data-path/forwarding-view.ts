/**
 * What other features of the speaker read from connection forwarding about its addresses and nodes.
 */
import type { Node } from '../../core/config/model.ts'
import { isLost, mayAsk, maySearch, mayServe } from '../../core/data-path/plan/peer-node.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { ForwardingPlanner, ForwardingPlannerDeps } from './forwarding-planner.ts'
import type { TableWriter } from './table-writer.ts'

export interface ForwardingViewDeps extends ForwardingPlannerDeps {
  readonly nodes: ReadonlyMap<string, Pick<Node, 'addresses' | 'cordoned'>>
  readonly planner: ForwardingPlanner
  readonly writer: TableWriter
}

export class ForwardingView {
  readonly #deps: ForwardingViewDeps

  constructor(deps: ForwardingViewDeps) {
    this.#deps = deps
  }

  get hasDeadline(): boolean | undefined {
    return this.#deps.writer.hasDeadline
  }

  /** The addresses whose connections other nodes would pass to this one. */
  get addresses(): Pick<ReadonlySet<string>, 'has' | 'keys'> {
    const { records, bgp } = this.#deps
    const routed = bgp?.forwardedIps ?? new Set<string>()
    // No copy: each table asks about a few of thousands.
    return {
      has: (ip) => records.isUsed(ip) || routed.has(ip),
      *keys() {
        yield* records.listUsed()
        yield* routed.keys().filter((ip) => !records.isUsed(ip))
        return undefined
      },
    }
  }

  /**
   * The layer 2 addresses whose new connections this node gets: as their owner, or for its share.
   */
  get served(): readonly string[] {
    const { self, clock, records, writer } = this.#deps
    const shares = writer.sharesAt(clock.now())
    const shared = records.listUsed(shares.keys()).filter((ip) => shares.get(ip)?.get(self))
    return [...records.listOwn().filter((ip) => !shares.has(ip)), ...shared]
  }

  /**
   * The record of each other node with the results of its policies and network tests, for
   * /debug/view.
   */
  get peerNodes(): readonly object[] {
    const { self, clock, peers, tests, bgp } = this.#deps
    const now = clock.now()
    const others = [...peers.select(() => true)].filter((node) => node !== self)
    return others.map((node) => {
      const peer = peers.get(node)
      return {
        node,
        state: peer.dead?.state ?? 'alive',
        isMember: peer.member !== undefined,
        leftMsAgo: peer.leftAt === undefined ? undefined : Math.round(now - peer.leftAt),
        canForward: peer.lastCanForward,
        traits: peer.traits,
        macs: this.macsOf(node),
        addresses: [...new Set(peers.addressesOf(node).map(formatIp))].map((ip) => ({
          ip,
          hasPassedTest: tests.results.hasPassed(ip),
          isUsable: tests.results.isUsable(ip, now),
        })),
        mayAsk: mayAsk(peer, now),
        maySearch: bgp?.isInUse === true && maySearch(peer, bgp.isConnected, peers.isAlone),
        mayServe: mayServe(peer, true),
        isLost: isLost(peer),
      }
    })
  }

  /**
   * Returns the address of a node with rules on the segment of this address. Prefers one that will
   * probably stay, and then the owner.
   */
  findNeighbor(ip: string): string | undefined {
    const { clock, nodes, records, peers, planner } = this.#deps
    const [owner] = records.findPreviousOwners(ip)
    const rankOf = (node: string) => {
      if (!peers.get(node).member) return 3
      if (nodes.get(node)?.cordoned) return 2
      return node === owner ? 0 : 1
    }
    return [...peers.findPlanInputs(clock.now()).ready]
      .sort((a, b) => rankOf(a) - rankOf(b))
      .map((node) => planner.hops?.findOnSegment(ip, node))
      .find((hop) => hop !== undefined)
  }

  macsOf(node: string): string[] {
    return this.#deps.macs.macsOf(node)
  }
}
