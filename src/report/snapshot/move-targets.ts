/** Nodes to which `rebalance` can move an address. */
import type { Service } from '../../core/config/model.ts'
import { findCandidates, withoutCordoned } from '../../core/election/candidates/eligibility.ts'
import { RankedGroup } from '../../core/election/candidates/ranked-nodes.ts'
import type { NodeGroup, RankedNodes } from '../../core/election/candidates/ranked-nodes.ts'
import { toEligibilityInput } from './elections.ts'
import type { Snapshot } from './snapshot.ts'

export interface Targets {
  /** Nodes that can announce all the Services now. Most addresses have the same, and share the set. */
  readonly targets: ReadonlySet<string>
  /** These and other nodes, best first. The order costs a hash for each node. */
  readonly order: RankedNodes
}

const groupOf = (nodes: RankedNodes) => (nodes instanceof RankedGroup ? nodes.group : undefined)

/** Returns a function for the Services that move together. */
export function prepareTargets(snapshot: Snapshot): (services: readonly Service[]) => Targets {
  /** By the home candidates, and then by the eligible nodes. */
  const shared = new Map<NodeGroup | undefined, Map<NodeGroup | undefined, ReadonlySet<string>>>()
  return (services) => {
    const found = services.map((service) => findCandidates(toEligibilityInput(snapshot, service)))
    const homes = found.map(({ homeCandidates }) => homeCandidates)
    const addresses = found.flatMap(({ candidates }) => candidates)
    const order = homes[0] ?? []
    const nodes = addresses[0]?.nodes ?? order
    const isTarget = (node: string) =>
      snapshot.speakers.get(node)?.ready === true &&
      homes.every((it) => it.includes(node)) &&
      addresses.every(
        (it) => withoutCordoned(it).includes(node) && it.endpointGaps?.[node] === undefined,
      )
    const list = () => {
      const targets = new Set<string>()
      nodes.forEach((node) => isTarget(node) && targets.add(node))
      return targets
    }
    const [home, eligible] = [groupOf(order), groupOf(addresses[0]?.nodes ?? [])]
    const isUsual =
      homes.every((it) => home && groupOf(it) === home) &&
      addresses.every((it) => eligible && groupOf(it.nodes) === eligible && !it.endpointGaps)
    if (!isUsual) return { targets: list(), order }
    const known = shared.get(home) ?? new Map<NodeGroup | undefined, ReadonlySet<string>>()
    const targets = known.get(eligible) ?? list()
    shared.set(home, known.set(eligible, targets))
    return { targets, order }
  }
}
