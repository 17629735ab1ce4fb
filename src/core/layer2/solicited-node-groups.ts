/**
 * Solicited-node multicast groups to join, so that switches with MLD snooping forward solicitations to us.
 */
import { formatIp } from '../net/ip.ts'
import { solicitedNodeGroup } from '../wire/ndp.ts'
import type { AnnouncingInterface } from './announcing-interfaces.ts'
import { allowsInterface } from './vip-table.ts'
import type { Vip } from './vip-table.ts'

export interface GroupMembership {
  readonly interface: string
  readonly index: number
  /** ff02::1:ffXX:XXXX */
  readonly group: string
}

/** Lists each group once per interface, even if several VIPs share it. */
export function listGroupMemberships(
  vips: Iterable<Vip>,
  interfaces: readonly AnnouncingInterface[],
): GroupMembership[] {
  const ipv6 = [...vips]
    .filter(({ ip }) => ip.family === 6)
    .map((vip) => ({ vip, group: solicitedNodeGroup(vip.ip).value }))
  return interfaces
    .filter(({ linkLocal }) => linkLocal !== undefined)
    .flatMap(({ name, index }) => {
      const allowed = ipv6.filter(({ vip }) => allowsInterface(vip, name))
      return [...new Set(allowed.map(({ group }) => group))].map((value) => ({
        interface: name,
        index,
        group: formatIp({ family: 6, value }),
      }))
    })
}
