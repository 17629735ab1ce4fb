/** `rebalance`: finds the fewest addresses to move so that all nodes have a similar number of them. */
import { compareText } from '../core/compare.ts'
import type { Service } from '../core/config/model.ts'
import { storedHomeOf } from '../core/election/candidates/service-addresses.ts'
import { groupAddresses, maxLoad } from '../core/home-nodes/bounded-loads.ts'
import { memoize } from '../core/memoize.ts'
import { formatIp } from '../core/net/ip.ts'
import { spreadEvenly } from './even-spread.ts'
import { addressesOf } from './snapshot/addresses.ts'
import { isManaged } from './snapshot/services.ts'
import { prepareTargets } from './snapshot/move-targets.ts'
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

export function planRebalance(snapshot: Snapshot): RebalancePlan {
  const findTargets = prepareTargets(snapshot)
  const groups = placeGroups(snapshot).map((it) => ({ ...it, targets: findTargets(it.services) }))
  const before = Map.groupBy(groups, ({ home }) => home)
  const current = spreadEvenly(before)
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

/** Returns the fullest node that is above the limit for new addresses, and that `rebalance` can relieve. */
export function findOverloadedNode(snapshot: Snapshot): string | undefined {
  const byHome = Map.groupBy(placeGroups(snapshot), ({ home }) => home)
  const loadOf = (node: string) => byHome.get(node)?.length ?? 0
  const findTargets = prepareTargets(snapshot)
  const sumLoads = memoize((nodes: ReadonlySet<string>) =>
    [...nodes].reduce((sum, node) => sum + loadOf(node), 0),
  )
  const isAboveLimit = (group: PlacedGroup) => {
    const targets = findTargets(group.services)
    const [load, own] = [loadOf(group.home), targets.has(group.home) ? 0 : 1]
    return load > maxLoad(sumLoads(targets) + own * load, targets.size + own)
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
