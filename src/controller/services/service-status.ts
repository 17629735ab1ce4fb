/** How a Service stores its assigned addresses: in its status, and in annotations that the same request writes. */
import { isDeepStrictEqual } from 'node:util'
import {
  ALLOCATED_FROM_POOL,
  DEPRECATED_ALLOCATED_FROM_POOL,
  HOME_NODE,
  PREVIOUS_ADDRESSES,
} from '../../core/config/annotations.ts'
import { GRANTED } from '../../core/config/conditions.ts'
import { formatIp, parseIp } from '../../core/net/ip.ts'
import type { KubeObject } from '../../ports/cluster.ts'

export interface AssignedAddresses {
  readonly ips: readonly string[]
  readonly pool: string | undefined
  /** As in core/ipam/stored/stored-addresses.ts. */
  readonly record?: string | undefined
  /** As in core/ipam/stored/stored-grants.ts. */
  readonly grants?: string | undefined
  readonly homeNode?: string | undefined
}

/** Entry of `status.loadBalancer.ingress`. Others may set further fields, such as `ipMode`. */
interface Ingress {
  readonly ip?: string
}

interface Condition {
  readonly type: string
  readonly message?: string
}

interface Status {
  readonly loadBalancer?: { readonly ingress?: readonly Ingress[] }
  readonly conditions?: readonly Condition[]
}

const statusOf = (object: KubeObject): Status => (object['status'] as Status | undefined) ?? {}
const ingressOf = (object: KubeObject): readonly Ingress[] =>
  statusOf(object).loadBalancer?.ingress ?? []
const grantedOf = (object: KubeObject): Condition | undefined =>
  statusOf(object).conditions?.find(({ type }) => type === GRANTED)

export const storedIpsOf = (object: KubeObject): readonly string[] =>
  ingressOf(object).flatMap((entry) => canonicalIp(entry) ?? [])

export function hasAddresses(object: KubeObject, addresses: AssignedAddresses): boolean {
  const stored = object.metadata.annotations
  return (
    stored?.[ALLOCATED_FROM_POOL] === addresses.pool &&
    stored?.[PREVIOUS_ADDRESSES] === addresses.record &&
    stored?.[HOME_NODE] === addresses.homeNode &&
    hasAddressStatus(object, addresses)
  )
}

export const hasAddressStatus = (object: KubeObject, addresses: AssignedAddresses): boolean =>
  grantedOf(object)?.message === addresses.grants && hasIngress(object, addresses)

/** Returns the annotations that are missing or have another value. Users may set another home node. */
export function findChangedAnnotations(object: KubeObject, addresses: AssignedAddresses): string[] {
  const stored = object.metadata.annotations ?? {}
  const wanted = buildAnnotations({
    ...addresses,
    homeNode: stored[HOME_NODE] ?? addresses.homeNode,
  })
  return [ALLOCATED_FROM_POOL, PREVIOUS_ADDRESSES, HOME_NODE].filter(
    (it) => stored[it] !== wanted[it],
  )
}

function hasIngress(object: KubeObject, addresses: AssignedAddresses): boolean {
  const entries = ingressOf(object)
  const { ips } = addresses
  // The usual case, without parsing an address.
  if (entries.length === ips.length && entries.every(({ ip }, i) => ip === ips[i])) return true
  return isDeepStrictEqual(entries, buildIngress(object, addresses))
}

/** Returns a function that replaces one field by what the Service has stored. */
const keeping =
  (field: keyof AssignedAddresses, read: (object: KubeObject) => string | undefined) =>
  (object: KubeObject, addresses: AssignedAddresses): AssignedAddresses => ({
    ...addresses,
    [field]: read(object),
  })

export const keepGrants = keeping('grants', (it) => grantedOf(it)?.message)
export const keepRecord = keeping('record', (it) => it.metadata.annotations?.[PREVIOUS_ADDRESSES])
export const keepHomeNode = keeping('homeNode', (it) => it.metadata.annotations?.[HOME_NODE])

/** Keeps all fields of the entries that stay, and entries without an IP that others added to ours. */
function buildIngress(object: KubeObject, { ips }: AssignedAddresses): readonly Ingress[] {
  const entries = ingressOf(object)
  const isOurs = object.metadata.annotations?.[ALLOCATED_FROM_POOL] !== undefined
  return [
    ...ips.map((ip) => ({ ...entries.find((entry) => canonicalIp(entry) === ip), ip })),
    ...entries.filter((entry) => isOurs && entry.ip === undefined),
  ]
}

function canonicalIp({ ip: text = '' }: Ingress): string | undefined {
  const ip = parseIp(text)
  return ip && formatIp(ip)
}

const buildAnnotations = ({
  pool,
  record,
  homeNode,
}: AssignedAddresses): Record<string, string> => ({
  ...(pool !== undefined && { [ALLOCATED_FROM_POOL]: pool }),
  ...(homeNode !== undefined && { [HOME_NODE]: homeNode }),
  ...(record !== undefined && { [PREVIOUS_ADDRESSES]: record }),
})

/** Keeps the conditions of other programs. The time is that of the last change of the grants, which decides between outdated ones. */
function buildConditions(object: KubeObject, { grants }: AssignedAddresses, unixMs: number) {
  const others = statusOf(object).conditions?.filter(({ type }) => type !== GRANTED) ?? []
  if (grants === undefined) return others
  const lastTransitionTime = new Date(unixMs).toISOString()
  const created = { type: GRANTED, status: 'True', reason: 'Recorded', lastTransitionTime }
  const stored = grantedOf(object)
  return [...others, stored?.message === grants ? stored : { ...created, message: grants }]
}

export function withAddresses(
  object: KubeObject,
  addresses: AssignedAddresses,
  unixMs: number,
): KubeObject {
  const {
    [ALLOCATED_FROM_POOL]: _pool,
    [DEPRECATED_ALLOCATED_FROM_POOL]: _deprecated,
    [PREVIOUS_ADDRESSES]: _previous,
    [HOME_NODE]: _homeNode,
    ...others
  } = object.metadata.annotations ?? {}
  const annotations = { ...others, ...buildAnnotations(addresses) }
  const loadBalancer = { ingress: buildIngress(object, addresses) }
  const { conditions: _conditions, ...rest } = statusOf(object)
  const conditions = buildConditions(object, addresses, unixMs)
  const status = { ...rest, loadBalancer, ...(conditions.length > 0 && { conditions }) }
  return { ...object, metadata: { ...object.metadata, annotations }, status }
}
