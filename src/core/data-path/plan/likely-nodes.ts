/**
 * The nodes that probably have the connections of a BGP address: those that an advertisement of it selects, and with the policy Local
 * only those of them with a pod. A search asks them first (rules/connection-search.ts). A node that is missing here is asked later.
 */
import type { Labels } from '../../config/label-selector.ts'
import type { BgpAdvertisement } from '../../config/parse/bgp-advertisement.ts'
import type { BgpPeer } from '../../config/parse/bgp-peer.ts'
import { speaksBgp } from '../../bgp/forwarded-addresses.ts'

/** With fewer other nodes, the search through all of them is as fast. */
const MIN_NODES = 5

/** What the objects of one Service say about one of its addresses. */
export interface Announcement {
  /** Names of its BGPAdvertisements. */
  readonly advertisements: readonly string[]
  /** With the policy Local, the nodes with an endpoint in any state. */
  readonly podNodes: readonly string[] | undefined
}

export class LikelyNodes {
  /** The nodes that each advertisement has ever selected. One that is no longer selected still has its connections. */
  #selected: ReadonlyMap<string, ReadonlySet<string>> = new Map()

  /** `nodes`: the labels of the nodes that the search knows. */
  update(
    nodes: ReadonlyMap<string, Labels>,
    allPeers: readonly BgpPeer[],
    advertisements: readonly BgpAdvertisement[],
  ): void {
    const select = (advertisement: BgpAdvertisement) => {
      const before = this.#selected.get(advertisement.name)
      const config = { allPeers, allAdvertisements: [advertisement] }
      return new Set(
        [...nodes].flatMap(([node, labels]) =>
          before?.has(node) || speaksBgp(labels, config) ? node : [],
        ),
      )
    }
    this.#selected = new Map(advertisements.map((it) => [it.name, select(it)]))
  }

  /** Returns those of the asked nodes that are likely, in their order; none if they are not few among them. */
  find(announcements: readonly Announcement[], asked: readonly string[]): string[] {
    if (asked.length < MIN_NODES) return []
    const announces = (node: string, { advertisements, podNodes }: Announcement) =>
      (podNodes?.includes(node) ?? true) &&
      advertisements.some((it) => this.#selected.get(it)?.has(node))
    const likely = asked.filter((node) => announcements.some((it) => announces(node, it)))
    return likely.length <= asked.length / 2 ? likely : []
  }
}
