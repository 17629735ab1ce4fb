/**
 * The nodes that probably have the connections of a BGP address: those that an advertisement of it selects, and with the policy Local
 * only those of them with a pod. A search asks them first (rules/connection-search.ts). A node that is missing here is asked later.
 */
import type { Labels } from '../../config/label-selector.ts'
import type { BgpAdvertisement } from '../../config/parse/bgp-advertisement.ts'
import type { BgpPeer } from '../../config/parse/bgp-peer.ts'
import { groupBySessions, speaksBgp } from '../../bgp/forwarded-addresses.ts'
import { memoize } from '../../memoize.ts'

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
    const selected = new Map<string, ReadonlySet<string>>()
    for (const group of groupBySessions(advertisements).values()) {
      const config = { allPeers, allAdvertisements: group.slice(0, 1) }
      const now = new Set(
        [...nodes].flatMap(([node, labels]) => (speaksBgp(labels, config) ? node : [])),
      )
      // Advertisements with the same past share their result.
      const add = memoize((before: ReadonlySet<string>) => {
        const all = now.union(before.intersection(nodes))
        return all.size === now.size ? now : all
      })
      for (const { name } of group) selected.set(name, add(this.#selected.get(name) ?? now))
    }
    this.#selected = selected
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
