/**
 * Solicited-node multicast groups to join, so that switches with MLD snooping forward solicitations to us.
 */
import { memoize } from '../memoize.ts'
import { formatIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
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

/** Each change of an address lists all groups again. */
const groupOf = memoize((ip: Ip) => formatIp(solicitedNodeGroup(ip)))

/** Lists each group once per interface, even if several VIPs share it. */
export function listGroupMemberships(
  vips: Iterable<Vip>,
  interfaces: readonly AnnouncingInterface[],
): GroupMembership[] {
  const ipv6 = [...vips].filter(({ ip }) => ip.family === 6)
  return interfaces
    .filter(({ linkLocal }) => linkLocal !== undefined)
    .flatMap(({ name, index }) => {
      const allowed = ipv6.filter((vip) => allowsInterface(vip, name))
      const groups = new Set(allowed.map(({ ip }) => groupOf(ip)))
      return Array.from(groups, (group) => ({ interface: name, index, group }))
    })
}
