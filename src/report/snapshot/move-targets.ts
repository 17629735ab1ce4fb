/** Nodes to which `rebalance` can move an address. */
import type { Service } from '../../core/config/model.ts'
import { findCandidates, withoutCordoned } from '../../core/election/candidates/eligibility.ts'
import { RankedGroup } from '../../core/election/candidates/ranked-nodes.ts'
import type { NodeGroup, RankedNodes } from '../../core/election/candidates/ranked-nodes.ts'
import { toEligibilityInput } from './elections.ts'
import type { Snapshot } from './snapshot.ts'

/** Nodes that can announce some Services now. Equal sets are one object. */
export type Targets = ReadonlySet<string>

const groupOf = (nodes: RankedNodes) => (nodes instanceof RankedGroup ? nodes.group : undefined)

/** Returns a function for the Services that move together. */
export function prepareTargets(snapshot: Snapshot): (services: readonly Service[]) => Targets {
  /** By the home candidates, and then by the eligible nodes. */
  const shared = new Map<NodeGroup | undefined, Map<NodeGroup | undefined, Targets>>()
  const byNames = new Map<string, Targets>()
  return (services) => {
    const found = services.map((service) => findCandidates(toEligibilityInput(snapshot, service)))
    const homes = found.map(({ homeCandidates }) => homeCandidates)
    const addresses = found.flatMap(({ candidates }) => candidates)
    const nodes = addresses[0]?.nodes ?? homes[0] ?? []
    const isTarget = (node: string) =>
      snapshot.speakers.get(node)?.ready === true &&
      homes.every((it) => it.includes(node)) &&
      addresses.every(
        (it) => withoutCordoned(it).includes(node) && it.endpointGaps?.[node] === undefined,
      )
    const list = () => {
      const names: string[] = []
      nodes.forEach((node) => isTarget(node) && names.push(node))
      const key = names.sort().join()
      const targets = byNames.get(key) ?? new Set(names)
      byNames.set(key, targets)
      return targets
    }
    const [home, eligible] = [groupOf(homes[0] ?? []), groupOf(addresses[0]?.nodes ?? [])]
    const isUsual =
      homes.every((it) => home && groupOf(it) === home) &&
      addresses.every((it) => eligible && groupOf(it.nodes) === eligible && !it.endpointGaps)
    if (!isUsual) return list()
    const known = shared.get(home) ?? new Map<NodeGroup | undefined, Targets>()
    const targets = known.get(eligible) ?? list()
    shared.set(home, known.set(eligible, targets))
    return targets
  }
}
