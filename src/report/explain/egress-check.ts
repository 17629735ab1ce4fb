/** Checks that the pods of a Service with egress have its address as source (docs/egress.md). */
import type { Service } from '../../core/config/model.ts'
import { FORWARDING_OFF, explainNoEgress } from '../../core/data-path/plan/requirements.ts'
import { formatList } from '../../core/format-list.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { ok, unknown, warning } from '../findings.ts'
import type { Findings } from '../findings.ts'
import { findServiceProxy } from '../snapshot/service-proxy.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { checkReported } from './warning-checks.ts'

/** Returns nothing if it is disabled, or if no node announces the Service. */
export function checkEgress(index: SnapshotIndex, service: Service): Findings {
  const { endpoints, flags, unavailable, clues } = index.snapshot
  const addresses = index.addressesOf(service)
  const owners = index.statuses(service.key).map(({ node }) => node)
  if (!addresses.some(({ egress }) => egress) || owners.length === 0) return undefined
  // Only the speaker knows the routes and the options of its node.
  const reported = checkReported(index, service, 'EgressInactive')
  if (reported) return reported
  if (unavailable.pods !== undefined) return unknown(unavailable.pods)
  const proxy = findServiceProxy(index.speakerViews.available.values(), clues?.ciliumConfig)
  const reason = explainNoEgress(service, addresses, {
    noForwarding: flags.connectionForwarding ? undefined : FORWARDING_OFF,
    isCiliumProxy: proxy === 'cilium',
  })
  if (reason !== undefined) {
    return warning(`no pod can use the address as source: ${reason.text}`, reason.remedy)
  }
  const others = (endpoints.get(service.key) ?? []).flatMap(({ nodeName, ready }) =>
    ready && nodeName !== undefined && !owners.includes(nodeName) ? nodeName : [],
  )
  const [owning, missing] = [owners, others].map((it) => formatList([...new Set(it)].sort()))
  if (others.length === 0) return ok(`the pods on ${owning} have the address as source`)
  const remedy: Remedy = `run one replica of Service ${service.key} with externalTrafficPolicy: Local, or all its pods on ${owning}`
  return warning(`the pods on ${missing} have the address of their node as source`, remedy)
}
