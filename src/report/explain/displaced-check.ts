/** Names a Service that works with another address than its own (core/ipam/history/former-addresses.ts). */
import type { Service } from '../../core/config/model.ts'
import type { ConvergeResult } from '../../core/ipam/decision/converge.ts'
import { AddressFinder } from '../../core/ipam/decision/find-addresses.ts'
import { withoutIps } from '../../core/ipam/history/former-addresses.ts'
import { fixDisplaced } from '../../core/ipam/messages/displaced.ts'
import { formatIps } from '../../core/net/ip.ts'
import { warning } from '../findings.ts'
import type { Finding } from '../findings.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'

/** The check `address` has the Services without an address, and those that are about to lose one. */
export function checkDisplaced(
  { allocator }: SnapshotIndex,
  service: Service,
  { displacedFrom }: ConvergeResult,
): Finding | undefined {
  const lost = withoutIps(displacedFrom, service.ips)
  if (lost.length === 0 || service.ips.length === 0) return undefined
  const found = new AddressFinder(allocator, service).findExact(lost, 'any', undefined)
  const cause = found.ok ? '' : `: ${found.message}`
  return warning(`from ${formatIps(lost)}${cause}`, fixDisplaced(service, service.ips))
}
