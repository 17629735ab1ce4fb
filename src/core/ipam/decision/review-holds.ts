/** First step of a decision: moves each address that a Service has to its next state (holds.ts). Changes nothing. */
import type { Service } from '../../config/model.ts'
import { quote } from '../../event-message.ts'
import { formatIps } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { checkAddresses } from './address-checks.ts'
import type { CheckedAddress } from './address-checks.ts'
import { familiesOf } from '../address-request.ts'
import type { AddressRequest } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { AddressFinder } from './find-addresses.ts'
import { findGraceEnd, ipsOf, nextState } from '../ledger/holds.ts'
import type { Hold } from '../ledger/holds.ts'
import type { Allocation } from '../ledger/ledger.ts'
import { fullSharingOf, isFullGrant } from '../ledger/sharing.ts'

export interface Review {
  /** All addresses that have not become free. */
  readonly holds: readonly Hold[]
  /** The Service looks for no other addresses yet: one is in its grace, and none has become free. */
  readonly isPostponed: boolean
  /** The addresses that have become free, or that the Service keeps only until it gets others. */
  readonly leaving: readonly CheckedAddress[]
  /** Messages of events `ClearAssignment`. */
  readonly losses: readonly string[]
}

export interface ReviewInput {
  readonly service: Service
  readonly allocation: Allocation | undefined
  /** Undefined if invalid. */
  readonly request: AddressRequest | undefined
  /** A pool of its addresses that has not existed since the controller started. */
  readonly missingPool: string | undefined
  /** As in `AddressRecord`. */
  readonly former: readonly Ip[]
  /** In ms since 1970. */
  readonly now: number
}

export function reviewHolds(allocator: ReadonlyAllocator, input: ReviewInput): Review {
  const { service, allocation, request, missingPool, now } = input
  const { key } = service
  // The allocation is newer than the status while a write is in progress.
  const current = allocation?.ips ?? service.ips
  const families = familiesOf(service)
  const ips = current.filter(({ family }) => families.includes(family))
  const others = formatIps(current.filter((ip) => !ips.includes(ip)))
  const losses = others === '' ? [] : [`released ${others}: "${key}" no longer has this IP family`]

  const hasHadPools = allocator.pools.seen.size > 0
  const all = check(allocator, input, ips).map((it) => {
    // A status can list an address twice, so a search by value could find the state of the other entry.
    const hold = allocation?.holds[current.indexOf(it.ip)]
    // The watch may still show an address that the Service has released. Drop it if it conflicts with its new holder.
    const isTaken = !hold && !isFullGrant(it.grant, fullSharingOf(service)) && hasHadPools
    const awaitsPool = !hasHadPools || (missingPool !== undefined && it.problem?.cause === 'noPool')
    const time = { now, awaitsPool }
    const isFree = isTaken || (!awaitsPool && isCorrected(allocator, input, it))
    return { ...it, state: isFree ? undefined : nextState(hold?.state, it.problem, time) }
  })
  const holds = all.flatMap(({ ip, state, grant }) => (state ? { ip, state, grant } : []))
  const isPostponed = holds.length === all.length && findGraceEnd(holds) !== undefined
  const leaving = all.filter(({ state }) => !state || state.name === 'tolerated')
  if (isPostponed || leaving.length === 0) return { holds, isPostponed, leaving: [], losses }

  const remaining = all.filter((it) => !leaving.includes(it)).map(({ ip }) => ip.family)
  const isComplete = request?.families.every((it) => remaining.includes(it)) ?? remaining.length > 0
  // Tools match the text of MetalLB.
  const next = isComplete ? '' : ', will attempt for new IP assignment'
  const reasons = leaving.map(({ problem }) => problem?.reason).join('; ')
  const lost = formatIps(ipsOf(leaving))
  losses.push(`current IP ${lost} for "${key}" not allowed by config${next}: ${reasons}`)
  return { holds, isPostponed, leaving, losses }
}

/**
 * Returns whether the pools have gained a former address of the Service instead of this one. A grace would leave that address to
 * a Service that waits.
 */
function isCorrected(
  allocator: ReadonlyAllocator,
  { service, request, former }: ReviewInput,
  { ip, problem }: CheckedAddress,
): boolean {
  if (problem?.cause !== 'noPool' || request?.ips.length !== 0) return false
  return former.some(
    (it) =>
      it.family === ip.family &&
      allocator.pools.isNew(it) &&
      allocator.pools.addresses.isAutoAssignable(it) &&
      new AddressFinder(allocator, service).mayHaveAgain(it, request.pool),
  )
}

function check(
  allocator: ReadonlyAllocator,
  { service, allocation, request }: ReviewInput,
  ips: readonly Ip[],
): readonly CheckedAddress[] {
  const pool = request?.pool
  // A Service that requests another pool than before moves without a grace.
  const checked = checkAddresses(
    allocator.ledger,
    service,
    ips,
    pool === allocation?.pool ? pool : undefined,
  )
  // A Service of OpenELB keeps its addresses until it gets others.
  if (pool === undefined || allocator.pools.byName.has(pool) || service.openelb) return checked
  // A tool that renames a pool may change the Services before it creates the pool.
  const missing = { severity: 'harmless', reason: `pool ${quote(pool)} does not exist` } as const
  return checked.map((it) => ({ ...it, problem: it.problem ?? missing }))
}
