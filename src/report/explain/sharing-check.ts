/** Checks whether a Service may share its addresses with the other Services that have them. */
import type { Service } from '../../core/config/model.ts'
import { formatList } from '../../core/format-list.ts'
import type { AddressRequest } from '../../core/ipam/address-request.ts'
import {
  commonPorts,
  fullSharingOf,
  searchSharingOf,
  sharingConflict,
} from '../../core/ipam/ledger/sharing.ts'
import type { Sharing } from '../../core/ipam/ledger/sharing.ts'
import { memoize } from '../../core/memoize.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { error, ok, warning } from '../findings.ts'
import type { Finding, Fix } from '../findings.ts'
import { SharingConflicts } from '../snapshot/sharing-conflicts.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'

const conflictsAmong = memoize((holders: readonly Service[]) => new SharingConflicts(holders))

/** `decided`: the remedy of the Warning, if the Service waits. */
export function checkSharing(
  index: SnapshotIndex,
  service: Service,
  request: AddressRequest,
  decided: Fix | undefined,
  onlyProblems: boolean,
): Finding | undefined {
  const sharing = fullSharingOf(service)
  if (sharing.key === '') return ok('not shared (no metallb.io/allow-shared-ip)')
  const hasKey = searchSharingOf(sharing) === sharing
  const assigned = service.ips
  const ips = (assigned.length > 0 ? assigned : request.ips).map(formatIp)
  const conflicts = ips.flatMap((ip) =>
    conflictsAmong(index.holders(ip))
      .of(service)
      .map((holder) => {
        const other = fullSharingOf(holder)
        const text = `cannot share ${ip} with ${holder.key}: ${sharingConflict(other, sharing)}`
        const remedy: Remedy = `give Services ${service.key} and ${holder.key} the same key in metallb.io/allow-shared-ip, different ports, and with externalTrafficPolicy Local the same selector; or request another address for ${service.key}`
        const isError = assigned.length === 0 || (hasKey && losesConnections(sharing, other))
        return (isError ? error : warning)(text, decided ?? remedy)
      }),
  )
  const worst = conflicts.find(({ status }) => status === 'error') ?? conflicts[0]
  if (worst || onlyProblems) return worst
  const names = new Set(ips.flatMap((ip) => index.holders(ip).map(({ key }) => key)))
  names.delete(service.key)
  const partners = names.size > 0 ? `with ${formatList([...names])}` : 'with no other Service now'
  return ok(`${hasKey ? 'by its sharing key' : 'without a key, as in OpenELB'}, ${partners}`)
}

/** With policy Local, the other Service can draw the address to a node without a pod of this one. */
const losesConnections = (own: Sharing, other: Sharing): boolean =>
  commonPorts(own.ports, other.ports).length > 0 ||
  (own.backend !== '' && own.backend !== other.backend)
