/** Problems that a speaker reads from the kernel of its node. To other nodes, both look like a firewall. */
import { rangeContains } from '../net/ip-range.ts'
import type { IpRange } from '../net/ip-range.ts'
import { formatIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'

const NEARLY_FULL = 0.9

/** Takes the texts of `nf_conntrack_count` and `nf_conntrack_max`. Returns the usage if the table is nearly full. */
export function findFullConntrack(countText: string, maxText: string): string | undefined {
  const [count, max] = [Number(countText), Number(maxText)]
  return max > 0 && count >= NEARLY_FULL * max ? `${count} of ${max}` : undefined
}

/**
 * Returns the address that has replaced `own` in its subnet. A missing address alone shows nothing: `local` lacks those of
 * interfaces without a carrier.
 */
export function findReplacement(
  own: Ip,
  local: readonly { readonly address: Ip; readonly subnet: IpRange }[],
): string | undefined {
  const neighbors = local
    .filter(({ subnet }) => rangeContains(subnet, own))
    .map(({ address }) => formatIp(address))
  return neighbors.includes(formatIp(own)) ? undefined : neighbors[0]
}
