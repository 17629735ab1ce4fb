/** Limits for the number of objects of a kind. Only the creation of a further one is denied: existing ones stay in use. */
import { nameOf } from '../config/parse/object.ts'
import type { Remedy } from '../reasons/advice.ts'

const MAX_POOLS = 5000
const MAX_ADVERTISEMENTS = 5000
const MAX_PEERS = 2000

const POOLS = { max: MAX_POOLS, remedy: 'or let namespaces share one' }
const ADVERTISEMENTS = { max: MAX_ADVERTISEMENTS, remedy: 'or let one select several pools' }
const PEERS = { max: MAX_PEERS, remedy: 'or let one select several nodes' }

export const OBJECT_LIMITS: ReadonlyMap<string, { readonly max: number; readonly remedy: string }> =
  new Map([
    ['IPAddressPool', POOLS],
    ['L2Advertisement', ADVERTISEMENTS],
    ['BGPAdvertisement', ADVERTISEMENTS],
    ['BGPPeer', PEERS],
    ['Eip', POOLS],
    ['BgpPeer', PEERS],
  ])

/** Returns undefined if there is room for a further object beside `count` of its kind. */
export function findReachedLimit(
  kind: string,
  count: number,
): { readonly text: string; readonly remedy: Remedy } | undefined {
  const limit = OBJECT_LIMITS.get(kind)
  if (!limit || count < limit.max) return undefined
  return {
    text: `there are ${count} ${kind}s, and the limit is ${limit.max}`,
    remedy: `delete unused ones, ${limit.remedy}`,
  }
}

/** Returns the reason to deny the request, if any. `existing`: the objects of its kind. */
export function checkObjectLimit(
  request: { readonly kind: string; readonly operation: string; readonly name: string },
  existing: readonly unknown[],
): string | undefined {
  const reached = request.operation === 'CREATE' && findReachedLimit(request.kind, existing.length)
  // `kubectl replace --force` can create an object again before the watch has reported its deletion.
  if (!reached || existing.some((it) => nameOf(it) === request.name)) return undefined
  return `${reached.text}: ${reached.remedy}`
}
