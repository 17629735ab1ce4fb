/**
 * A Service with a sharing key is renamed, and the copy gets its port on the shared address. If the Service is created again while
 * the copy exists, it is displaced (history/former-addresses.ts), so that it returns when the copy is deleted. Changes nothing.
 *
 * A deleted Service owns no address. So it owns only those that it would get without the copy, as any Service that is created again.
 */
import type { Service } from '../../config/model.ts'
import { includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { formatRequest } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { withOwn } from '../history/former-addresses.ts'
import type { AddressRecord } from '../history/former-addresses.ts'
import { commonPorts, namespaceOf, searchSharingOf, sharingOf } from '../ledger/sharing.ts'
import { AddressFinder } from './find-addresses.ts'

/** Returns the record for the first decision about a Service that is created again; for any other, the same record. */
export function withSharedAddress(
  allocator: ReadonlyAllocator,
  service: Service,
  record: AddressRecord,
): AddressRecord {
  const former = allocator.deleted.get(service.key)
  if (!former || record.own.length > 0 || allocator.ledger.get(service.key)) return record
  const last = [4, 6].flatMap((family) => former.find((ip) => ip.family === family) ?? [])
  const copies = new Set(last.flatMap((ip) => findCopies(allocator, service, ip)))
  const parsed = allocator.parseRequest(service)
  if (copies.size === 0 || !parsed.ok || parsed.request.ips.length > 0) return record
  const withoutCopies = [...copies].map((it) => ({ ...it, ips: [] }))
  const finder = new AddressFinder(allocator, service, [], withoutCopies, record)
  const found = finder.findAll(parsed.request)
  const own = found.ok ? found.ips.filter((ip) => includesIp(last, ip)) : []
  return withOwn(record, own)
}

/** A copy has the same key and request, and one of the ports. It is in the same namespace, so no tenant moves the address of another. */
function findCopies({ ledger, memory }: ReadonlyAllocator, service: Service, ip: Ip) {
  const { key, ports } = searchSharingOf(sharingOf(service))
  if (key === '') return []
  return ledger
    .existingAt(ip)
    .filter(
      (it) =>
        namespaceOf(it.service) === namespaceOf(service.key) &&
        it.sharing.key === key &&
        commonPorts(it.sharing.ports, ports).length > 0 &&
        memory.get(it.service)?.request === formatRequest(service),
    )
}
