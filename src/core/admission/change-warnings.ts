/**
 * Warns of the Services that the edit or deletion of an object would move or leave unannounced. The rules of the controller and
 * of the speakers run twice: on the configuration as it is, and with the change.
 */
import * as z from 'zod'
import { nameOf } from '../config/parse/object.ts'
import { mayUsePools } from '../election/candidates/service-addresses.ts'
import { countOf, formatList } from '../format-list.ts'
import { formatIps } from '../net/ip.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'
import { findConcernedPools, selectConcerned } from './concerned-objects.ts'
import { parseConfiguration } from './configuration.ts'
import type { ServiceIps } from './configuration.ts'
import { findMoved } from './moved-addresses.ts'
import { findUnannounced } from './unannounced-addresses.ts'

export interface Change {
  readonly kind: ValidatedKind
  /** Undefined or null if it is deleted. */
  readonly object?: unknown
  readonly oldObject?: unknown
}

const withUid = z.object({ metadata: z.object({ uid: z.string() }) })
const uidOf = (object: unknown) => withUid.safeParse(object).data?.metadata.uid

export function findChangeWarnings(
  { kind, object, oldObject }: Change,
  existing: ClusterObjects,
): string[] {
  const name = nameOf(oldObject)
  const known = name && existing[kind].find((it) => nameOf(it) === name)
  // Any pod can send a review. Only a client that may read the object knows its UID, and learns the names of Services.
  if (!known || uidOf(known) !== uidOf(oldObject)) return []
  const pools = findConcernedPools(kind, known, object, existing)
  if (pools.length === 0 || !existing.services?.length) return []
  const services = existing.services.filter(mayUsePools(pools))
  const objects = selectConcerned(pools, existing)
  const others = objects[kind].filter((it) => it !== known)
  const before = parseConfiguration(objects)
  const after = parseConfiguration({ ...objects, [kind]: object ? [...others, object] : others })

  const {
    lost = [],
    tolerated = [],
    returned = [],
  } = kind === 'IPAddressPool' ? findMoved(before.config, after.config, services, existing) : {}
  const lostBy = new Map(lost.map(({ service, ips }) => [service, ips]))
  const staying = services.map((service) => ({
    service,
    ips: service.ips.filter((ip) => !lostBy.get(service)?.includes(ip)),
  }))
  // Running speakers keep the last valid configuration.
  const isInvalid = after.problemCount > before.problemCount
  const unannounced = isInvalid ? [] : findUnannounced(before, after, staying, existing.nodes)
  return [
    ...describe(lost, (count) => `takes addresses from ${count}`),
    ...describe(tolerated, (count) => `moves ${count} as soon as other addresses are available`),
    ...describe(returned, (count) => `moves ${count} back to former addresses`),
    ...describe(unannounced, (count) => `leaves ${count} unannounced`),
  ]
}

function describe(all: readonly ServiceIps[], effect: (count: string) => string): string[] {
  if (all.length === 0) return []
  const names = all.map(({ service, ips }) => `${service.key} (${formatIps(ips)})`)
  return [`this change ${effect(countOf(all.length, 'Service'))}: ${formatList(names.sort())}`]
}
