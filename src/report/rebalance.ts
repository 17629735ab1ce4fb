/** `rebalance`: finds the fewest addresses to move so that all nodes have a similar number of them. */
import { compareText } from '../core/compare.ts'
import type { Service } from '../core/config/model.ts'
import { findCandidates, withoutCordoned } from '../core/election/candidates/eligibility.ts'
import { storedHomeOf } from '../core/election/candidates/service-addresses.ts'
import { groupAddresses, maxLoad } from '../core/home-nodes/bounded-loads.ts'
import { formatIp } from '../core/net/ip.ts'
import { addressesOf } from './snapshot/addresses.ts'
import { isManaged } from './snapshot/services.ts'
import { toEligibilityInput } from './snapshot/elections.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { paragraph, table } from './text/text.ts'
import type { StyledText } from './text/text.ts'

/** Services that share addresses move together. */
export interface AddressMove {
  readonly addresses: readonly string[]
  /** `namespace/name`. */
  readonly services: readonly string[]
  readonly from: string
  readonly to: string
}

export interface RebalancePlan {
  readonly moves: readonly AddressMove[]
  /** Number of addresses by node; those of one Service count as one. */
  readonly nodes: readonly {
    readonly node: string
    readonly before: number
    readonly after: number
  }[]
}

interface AddressGroup {
  readonly addresses: readonly string[]
  readonly services: readonly Service[]
}

interface PlacedGroup extends AddressGroup {
  readonly home: string
}

interface MovableGroup extends PlacedGroup {
  /** Nodes that can announce all Services of the group now, best first. */
  readonly targets: readonly string[]
}

export function planRebalance(snapshot: Snapshot): RebalancePlan {
  const groups = placeGroups(snapshot).map((group): MovableGroup => {
    const { candidates, isTarget } = findTargets(snapshot, group)
    return { ...group, targets: [...candidates].filter(isTarget) }
  })
  const before = Map.groupBy(groups, ({ home }) => home)
  const current = new Map<string, Set<MovableGroup>>()
  for (const node of groups.flatMap(({ targets }) => targets)) current.set(node, new Set())
  for (const [node, its] of before) current.set(node, new Set(its))
  for (let step = findMove(current); step; step = findMove(current)) {
    current.get(step.from)?.delete(step.group)
    current.get(step.to)?.add(step.group)
  }
  const moves = [...current].flatMap(([to, its]) =>
    [...its]
      .filter(({ home }) => home !== to)
      .map(({ addresses, services, home: from }) => {
        return { addresses, services: services.map(({ key }) => key), from, to }
      }),
  )
  const nodes = [...current].map(([node, its]) => {
    return { node, before: before.get(node)?.length ?? 0, after: its.size }
  })
  return { moves, nodes: nodes.sort((a, b) => compareText(a.node, b.node)) }
}

/**
 * Returns the fullest node that is above the limit for new addresses, and that `rebalance` can relieve. Needs no order of the
 * nodes, which costs a hash for each node and address.
 */
export function findOverloadedNode(snapshot: Snapshot): string | undefined {
  const byHome = Map.groupBy(placeGroups(snapshot), ({ home }) => home)
  const loadOf = (node: string) => byHome.get(node)?.length ?? 0
  const isAboveLimit = (group: PlacedGroup) => {
    const { candidates, isTarget } = findTargets(snapshot, group)
    const all = { load: loadOf(group.home), nodes: 1 }
    candidates.forEach((other) => {
      if (other === group.home || !isTarget(other)) return
      all.load += loadOf(other)
      all.nodes++
    })
    return loadOf(group.home) > maxLoad(all.load, all.nodes)
  }
  const minLoad = Math.min(...[...snapshot.speakers.keys()].map(loadOf))
  return [...byHome.keys()]
    .filter((node) => loadOf(node) > minLoad + 1)
    .sort((a, b) => loadOf(b) - loadOf(a))
    .find((node) => byHome.get(node)?.some(isAboveLimit))
}

export function formatRebalance({ moves, nodes }: RebalancePlan): StyledText {
  const counts = nodes.map(({ node, before, after }) => [node, `${before}`, `${after}`])
  const rows = moves.map(({ addresses, services, from, to }) => {
    return [addresses.join(', '), from, to, services.join(', ')]
  })
  return [
    table(['NODE', 'ADDRESSES', 'AFTER'], counts),
    moves.length > 0
      ? table(['ADDRESS', 'FROM', 'TO', 'SERVICES'], rows)
      : paragraph('The addresses are spread evenly.'),
  ]
}

function placeGroups(snapshot: Snapshot): PlacedGroup[] {
  const announcedBy = new Map(snapshot.l2Statuses.map(({ service, node }) => [service, node]))
  const services = snapshot.services.filter((service) => isManaged(snapshot, service))
  return groupServices(services).flatMap((group): PlacedGroup[] => {
    const stored = group.services.flatMap((it) => it.ips.map((ip) => storedHomeOf(it, ip)))
    // Several addresses of a Service are on different nodes already.
    if (stored.some(({ spread }) => spread)) return []
    const homes = stored.flatMap(({ home }) => home ?? [])
    const owners = group.services.flatMap(({ key }) => announcedBy.get(key) ?? [])
    const home = homes[0] ?? owners[0]
    return home === undefined ? [] : [{ ...group, home }]
  })
}

/** Returns the Services by common addresses, directly or through others. */
function groupServices(services: readonly Service[]): readonly AddressGroup[] {
  const groupOf = groupAddresses(services.map(({ ips }) => ({ ips: ips.map(formatIp) })))
  const groups = Map.groupBy(services, ({ ips: [first] }) => first && groupOf(formatIp(first)))
  groups.delete(undefined)
  return [...groups.values()].map((services) => {
    return { services, addresses: addressesOf(services).map(formatIp) }
  })
}

/** `isTarget`: the candidate can announce all Services of the group now. */
function findTargets(snapshot: Snapshot, { services }: AddressGroup) {
  const found = services.map((service) => findCandidates(toEligibilityInput(snapshot, service)))
  const isTarget = (node: string) =>
    snapshot.speakers.get(node)?.ready === true &&
    found.every(
      ({ homeCandidates, candidates }) =>
        homeCandidates.includes(node) &&
        candidates.every(
          (it) => withoutCordoned(it).includes(node) && it.endpointGaps?.[node] === undefined,
        ),
    )
  return { candidates: found[0]?.homeCandidates ?? [], isTarget }
}

interface GroupMove {
  readonly group: MovableGroup
  readonly from: string
  readonly to: string
}

/** Returns the move from the most to the least loaded node; undefined if none makes the spread more even. */
function findMove(groups: ReadonlyMap<string, ReadonlySet<MovableGroup>>): GroupMove | undefined {
  const loadOf = (node: string) => groups.get(node)?.size ?? 0
  const byLoad = [...groups.keys()].sort((a, b) => loadOf(b) - loadOf(a))
  const minLoad = loadOf(byLoad.at(-1) ?? '')
  for (const from of byLoad) {
    let best: GroupMove | undefined
    for (const group of groups.get(from) ?? []) {
      for (const to of group.targets) {
        const isBetter = loadOf(to) < (best ? loadOf(best.to) : loadOf(from) - 1)
        if (isBetter) best = { group, from, to }
      }
      if (best && loadOf(best.to) === minLoad) break
    }
    if (best) return best
  }
  return undefined
}
