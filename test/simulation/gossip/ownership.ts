/** Owners of addresses in a simulated cluster, as elected by each host. */
import { assignHomeNodes } from '../../../src/core/home-nodes/bounded-loads.ts'
import type { AddressCandidates } from '../../../src/core/election/candidates/eligibility.ts'
import { electionOrder } from '../../../src/core/election/candidates/order.ts'
import { electOwners } from '../../../src/core/election/choice/common-rule.ts'
import type { ElectedOwner } from '../../../src/core/election/choice/common-rule.ts'
import { groupByAddress } from '../../../src/core/election/candidates/shared-address.ts'
import { toEligibleMembers } from '../../../src/core/election/members/eligible-members.ts'
import type { GossipNode } from '../../../src/core/gossip/node.ts'
import type { Network } from './network.ts'

const VIPS = 30

/** Returns addresses for which every host is a candidate. */
export function createCandidates(hosts: readonly string[]): AddressCandidates[] {
  const candidates = hosts.map((name) => ({ name, weight: 0 }))
  const ips = Array.from({ length: VIPS }, (_, i) => `198.51.100.${i + 1}`)
  const orders = ips.map((ip) => electionOrder(candidates, ip))
  const homes = assignHomeNodes(ips.map((ip, i) => ({ ips: [ip], nodes: orders[i] ?? [] })))
  return ips.map((ip, i) => {
    const home = homes.get(ip)
    const common = { service: `default/s${i}`, ip, nodes: orders[i] ?? [] }
    return { ...common, interfaces: 'all', ...(home && { home }) }
  })
}

export const electOwnersBy = (
  { members }: GossipNode,
  candidates: readonly AddressCandidates[],
): ElectedOwner[] => electOwners(groupByAddress(candidates), toEligibleMembers(members.usable()))

/** Returns undefined if all hosts that are up agree on one owner of each address. */
export function findOwnershipConflict(network: Network): string | undefined {
  const candidates = createCandidates(network.hosts.map(({ name }) => name))
  const views = network.hosts
    .filter(({ isUp }) => isUp)
    .map(({ name, node }) => ({ name, owned: electOwnersBy(node, candidates) }))
  for (const [i, { ip }] of candidates.entries()) {
    const owners = views.filter(({ name, owned }) => owned[i]?.owner === name)
    if (owners.length !== 1) return `${ip} is owned by [${owners.map((it) => it.name).join(' ')}]`
    const other = views.find(({ owned }) => owned[i]?.owner !== owners[0]?.name)
    if (other) return `for ${other.name} ${ip} is owned by ${other.owned[i]?.owner}`
  }
  return undefined
}
