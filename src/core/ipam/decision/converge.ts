/**
 * Allocates, keeps or releases the addresses of one Service. The decisions are those of MetalLB (controller/service.go,
 * convergeBalancer), except for docs/migration.md. `decide` changes nothing; `converge` records its result.
 *
 * Addresses of a Service that has A, after a change. "while": until it can get others. "…": a special case of the last row without it.
 *
 * | change                                                    | addresses                                          |
 * | --------------------------------------------------------- | -------------------------------------------------- |
 * | other Services come and go, the controller restarts       | A                                                  |
 * | it requests B                                             | B; A while B is in use                             |
 * | … and the Service at B requests A, also through others    | B: all in the ring exchange their addresses        |
 * | it requests another pool                                  | only of that pool; A while that is full or missing |
 * | it has A and an IPv6 address, and requests A, or B        | A, or B, and the IPv6 address                      |
 * | it requires both families                                 | two; A while there are no two                      |
 * | … but has only one clusterIP                              | no longer A                                        |
 * | it requests several addresses of a family                 | A and others of its pool, as many as there are     |
 * | … but it must leave A, or waits for what it requests      | no additional ones                                 |
 * | … but the number is wrong                                 | all that it has                                    |
 * | its request is invalid, or its clusterIPs are unclear     | A                                                  |
 * | it has no clusterIP of this family, or is no LoadBalancer | no longer A                                        |
 * | several pools contain A, or a node uses A, too            | A                                                  |
 * | its pool or the sharing rules no longer allow A           | A for 5 s, then another; A while there is none     |
 * | … and it would take connections of another Service        | A for 5 s, then another or none                    |
 * | … and another namespace uses one of its ports at A        | at once another or none                            |
 * | it begins to use a port that a gateway has at A           | at once another or none                            |
 * | a host outside the cluster used A before                  | at once another or none                            |
 * | the IPv6 prefix of its pool changes                       | that with the same last 64 bits                    |
 * | no pool contains A                                        | A for 5 s, then another or none                    |
 * | … and its pool has not existed since the start            | A until that pool exists                           |
 * | … but the same change has added a former address          | that one, at once                                  |
 * | it has lost A, and could have it again                    | A, unless it has had another one for a day         |
 * | it is restored without its status                         | A if it is free, unless it requests others         |
 * | it is created again                                       | A if it is free, and of the pool that it gets      |
 * | … but its renamed copy has its port at A                  | another; A when the copy is deleted within a day   |
 * | … while the pool retains A                                | A, unless it requests others                       |
 * | … but another one of the namespace has requested A        | another, and those that it had beside A            |
 *
 * holds.ts has the states of an address. If two Services may no longer share one, the one that has changed must move
 * (grants.ts). An address that it has lost is not reserved, but others get it last (former-addresses.ts).
 */
import type { Service } from '../../config/model.ts'
import { limitMessage } from '../../event-message.ts'
import { formatIps, includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { EventReason } from '../../reasons/event-remedies.ts'
import type { EventWithFix } from '../../reasons/warning-remedies.ts'
import { familiesOf, formatRequest } from '../address-request.ts'
import type { AddressRequest } from '../address-request.ts'
import type { Allocator, ReadonlyAllocator } from '../allocator.ts'
import { Assignment, describeAssigned } from './assignment.ts'
import { AddressFinder } from './find-addresses.ts'
import {
  catchUp,
  containsAll,
  hasOtherRequest,
  nextRecord,
  withOrigin,
  withoutIps,
} from '../history/former-addresses.ts'
import type { AddressRecord } from '../history/former-addresses.ts'
import { giveBack } from './give-back.ts'
import { findGraceEnd, newHolds } from '../ledger/holds.ts'
import { sameIps } from '../ledger/ledger.ts'
import type { NewAllocation } from '../ledger/ledger.ts'
import { findLossWarnings, listLost } from './losses.ts'
import { withSharedAddress } from './rejoin.ts'
import { reviewHolds } from './review-holds.ts'
import type { Review, ReviewInput } from './review-holds.ts'
import { findDeprecations, findWarnings } from '../messages/service-warnings.ts'
import { fullSharingOf, isFullGrant } from '../ledger/sharing.ts'
import { formatRecord, recordOf, textsOf } from '../stored/stored-addresses.ts'

export interface ConvergeResult {
  /** Canonical addresses for the status of the Service; empty: none. */
  readonly ips: readonly string[]
  readonly pool: string | undefined
  /** Value of the annotation with its addresses (stored-addresses.ts). */
  readonly record: string | undefined
  readonly events: readonly EventWithFix[]
  /** The request is not fulfilled, or an address is not allowed or taken: converge again when addresses, grants or pools become available. */
  readonly waiting: boolean
  /** The own addresses that a displaced Service lacks. */
  readonly displacedFrom: readonly Ip[]
  /** Converge again at this time (ms since 1970), even if nothing changes; Infinity: never. */
  readonly deadline: number
}

export interface Decision {
  readonly result: ConvergeResult
  /** Without holds if the Service has no address. */
  readonly allocation: NewAllocation
  /** New allocations of the other Services of an exchange. */
  readonly partners: readonly NewAllocation[]
  /** Undefined if the Service is no LoadBalancer. */
  readonly record: AddressRecord | undefined
}

/** Records the decision about the Service, and returns what must be written. `now`: ms since 1970. */
export function converge(allocator: Allocator, service: Service, now: number): ConvergeResult {
  const { result, allocation, partners, record } = decide(allocator, service, now)
  if (!record) allocator.memory.retire(allocation.service)
  allocator.ledger.put(allocation)
  for (const partner of partners) allocator.ledger.put(partner)
  if (record) allocator.memory.set(allocation.service, record)
  allocator.retained.releaseLost(allocation.holds)
  return result
}

/** `now`: ms since 1970. */
export function decide(allocator: ReadonlyAllocator, service: Service, now: number): Decision {
  const recorded = allocator.ledger.allocation(service.key)
  const request = formatRequest(service)
  const stored = withSharedAddress(allocator, service, recordOf(allocator, service, now))
  const known = catchUp(stored, recorded?.ips ?? [], request, now)
  const current = giveBack(allocator, service, known, recorded) ?? recorded
  const draft = new Assignment(allocator, service, current, known)
  if (current?.unreported !== undefined) {
    draft.events.push(describeAssigned(allocator, current.ips, current.unreported))
  }
  const missingPool = known.pools.find((it) => !allocator.pools.seen.has(it))
  const leaving = applyRules(allocator, draft, {
    service,
    allocation: current,
    missingPool,
    former: known.former,
    now,
  })
  const { holds, ips, pool, move, partners } = draft
  const sharing = fullSharingOf(service)
  const before = (current ?? allocator.ledger.retained.get(service.key))?.ips ?? []
  const outcome = { service, known, before: current?.ips ?? [], holds, leaving, missingPool }
  // A changed request stays open until the Service has what it asks for. What it leaves until then is no loss.
  const hasAsked = hasOtherRequest(known, request)
  const isOpen = hasAsked && !hasWhatItAsks(allocator, service, draft)
  const lost = hasAsked ? [] : listLost(outcome)
  const next = nextRecord(known, { before: outcome.before, after: ips, lost, now })
  const present = ips.length > 0 ? allocator.pools.poolsOf(ips) : undefined
  const pools = present?.map(({ name }) => name) ?? known.pools
  const record =
    service.type === 'LoadBalancer'
      ? withOrigin(next, pools, isOpen ? known.request : (request ?? known.request))
      : undefined
  const displacedFrom = withoutIps(record?.own ?? [], ips)
  const result = {
    ips: textsOf(sameIps(ips, next.own) ? next.own : ips),
    pool: (ips.length > 0 && pool) || undefined,
    record:
      record &&
      formatRecord(allocator, service.key, record, { pool, isDisplaced: displacedFrom.length > 0 }),
    events: [
      ...findDeprecations(service, ips, before),
      ...draft.events,
      ...findLossWarnings(allocator, outcome, displacedFrom.length > 0),
      ...findWarnings(allocator, service, ips, before, partners),
    ].map((event) => ({ ...event, message: limitMessage(event.message) })),
    waiting:
      draft.isWaiting ||
      displacedFrom.some((ip) => allocator.pools.isInPool(ip)) ||
      holds.some(({ state, grant }) => state.name === 'tolerated' || !isFullGrant(grant, sharing)),
    displacedFrom,
    deadline: findGraceEnd(holds) ?? record?.until ?? Infinity,
  }
  const { key, pendingFinalizers } = service
  const allocation = {
    service: key,
    pool,
    holds,
    sharing,
    ...(move && { move }),
    ...(pendingFinalizers && { pendingFinalizers }),
  }
  return { result, allocation, partners, record }
}

function hasWhatItAsks(allocator: ReadonlyAllocator, service: Service, draft: Assignment): boolean {
  const parsed = allocator.parseRequest(service)
  const requested = parsed.ok ? parsed.request.ips : []
  if (requested.length > 0) return containsAll(draft.ips, requested)
  return !draft.move && draft.holds.every(({ state }) => state.name === 'valid')
}

/** Fills the draft. Returns the addresses that are no longer allowed. */
function applyRules(
  allocator: ReadonlyAllocator,
  draft: Assignment,
  input: Omit<ReviewInput, 'request'>,
): Review['leaving'] {
  const { service, allocation } = input
  const { key, clusterIPs } = service
  if (service.type !== 'LoadBalancer' || clusterIPs.length === 0) return []
  if (service.ipFamilyPolicy === 'RequireDualStack' && clusterIPs.length < 2) {
    warnOfClusterIPs(draft, 'not enough clusterips', 'RequireDualStack needs two clusterIPs')
    return []
  }
  const hasClearFamilies = familiesOf(service).length === clusterIPs.length
  const parsed = hasClearFamilies ? allocator.parseRequest(service) : undefined
  const request = parsed?.ok ? parsed.request : undefined

  const review = reviewHolds(allocator, { ...input, request })
  for (const loss of review.losses) draft.addEvent('Normal', 'ClearAssignment', loss)
  const isNew = !allocation && service.ips.length === 0
  const retained = isNew ? findRetained(allocator, service, request) : []
  draft.holds = isNew ? newHolds(retained, fullSharingOf(service)) : review.holds

  if (!parsed) {
    const message = `clusterIPs ${formatIps(clusterIPs)} are not of different families`
    warnOfClusterIPs(draft, 'noclusterIPsIPFamily', message)
  } else if (parsed.ok) draft.fulfill(parsed.request, review)
  else if (draft.holds.length === 0) draft.fail('AllocationFailed', parsed.problem, [parsed])
  else draft.fail('LoadBalancerFailed', `invalid requested IPs: ${parsed.problem}`, [parsed])

  // The request may have replaced the retained addresses.
  if (retained.length > 0 && retained.every((ip) => includesIp(draft.ips, ip))) {
    draft.events.unshift(
      describeAssigned(allocator, retained, `, retained since "${key}" was deleted`),
    )
  }
  return review.leaving
}

/** The Service does not wait: no change of pools or other Services helps. */
const warnOfClusterIPs = (draft: Assignment, reason: EventReason, message: string): void =>
  draft.report({ type: 'Warning', reason, message }, [{ cause: 'clusterIPs' }])

/** Returns the addresses that are retained for the name of the Service, as far as it can get them. */
function findRetained(
  allocator: ReadonlyAllocator,
  service: Service,
  request: AddressRequest | undefined,
): readonly Ip[] {
  const finder = new AddressFinder(allocator, service)
  // Check each address alone: they can be in several pools, which `combinesPools` forbids until a new leader knows the speakers.
  return (allocator.ledger.retained.get(service.key)?.ips ?? []).filter(
    (ip) =>
      familiesOf(service).includes(ip.family) && finder.findExact([ip], 'any', request?.pool).ok,
  )
}
