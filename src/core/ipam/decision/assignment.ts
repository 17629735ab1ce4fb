/**
 * Second step of a decision: gives a Service the addresses that it requests. It keeps those that work until it gets others.
 * An `Assignment` is a draft, and changes only itself.
 */
import { ALLOCATED_FROM_POOL } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { limitMessage, quoteIps } from '../../event-message.ts'
import { formatList } from '../../format-list.ts'
import { formatIps, includesIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import type { Remedy } from '../../reasons/advice.ts'
import type { EventReason, KubeEvent } from '../../reasons/event-remedies.ts'
import type { EventWithFix } from '../../reasons/warning-remedies.ts'
import { familiesOf } from '../address-request.ts'
import type { AddressRequest } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { EXCHANGED, findExchange } from './exchange.ts'
import { AddressFinder } from './find-addresses.ts'
import type { Failure, FoundAddresses } from './find-addresses.ts'
import { listRecorded } from '../history/former-addresses.ts'
import type { AddressRecord } from '../history/former-addresses.ts'
import { AGAIN } from './give-back.ts'
import { ipsOf, newHolds } from '../ledger/holds.ts'
import type { Hold } from '../ledger/holds.ts'
import type { Allocation } from '../ledger/ledger.ts'
import { addressCountOf } from '../pools/pool-limits.ts'
import type { Review } from './review-holds.ts'
import { claimantOf } from '../ledger/sharing-conflicts.ts'
import { fullSharingOf } from '../ledger/sharing.ts'
import { findFix } from '../messages/waiting-remedies.ts'
import type { Obstacles } from '../messages/waiting-remedies.ts'

/** Why the Service does not have all that it requests. */
interface Shortage {
  /** The Service only lacks an address of this family, and works without it. */
  readonly family?: Family
  readonly wanted?: string
  readonly failure: Failure
}

export class Assignment {
  readonly #allocator: ReadonlyAllocator
  readonly #service: Service
  readonly #before: Allocation | undefined
  readonly #record: AddressRecord
  readonly events: EventWithFix[] = []
  holds: readonly Hold[] = []
  /** The Service does not have all that it requests. */
  isWaiting = false
  move: Allocation['move']
  /** New allocations of the other Services of an exchange. */
  partners: readonly Allocation[] = []

  constructor(
    allocator: ReadonlyAllocator,
    service: Service,
    before: Allocation | undefined,
    record: AddressRecord,
  ) {
    this.#record = record
    this.#allocator = allocator
    this.#service = service
    this.#before = before
  }

  get ips(): readonly Ip[] {
    return ipsOf(this.holds)
  }

  /** Pool of the first address. The name stays during a grace, in which the pool may come back. */
  get pool(): string {
    const before = this.#before?.pool ?? this.#service.annotations[ALLOCATED_FROM_POOL]
    const first = this.ips.slice(0, 1)
    const stays =
      this.holds.some(({ state }) => state.name === 'grace') &&
      first.every((ip) => includesIp(this.#before?.ips ?? [], ip))
    return (stays ? before : this.#allocator.pools.poolOf(first)?.name) ?? before ?? ''
  }

  /** Changes `holds` to what the Service requests. Where that is impossible, the holds of the review stay. */
  fulfill(request: AddressRequest, { holds: working, isPostponed }: Review): void {
    if (isPostponed && !this.#dropUnrequested(request, true)) return
    this.holds = this.holds.filter(({ state }) => state.name !== 'tolerated')
    if (!isPostponed) this.#dropUnrequested(request, false)
    const shortage = this.#assign(request)
    this.#keepWorking(request, working)
    if (shortage) this.#wait(request, shortage)
    this.#addMore()
  }

  fail(reason: EventReason, message: string, obstacles: Obstacles, requestedPool?: string): void {
    this.report({ type: 'Warning', reason, message }, obstacles, requestedPool)
    this.isWaiting = true
  }

  /** Adds an event with the remedy for the obstacles. */
  report(event: KubeEvent, obstacles: Obstacles, requestedPool?: string): void {
    const waiting = { service: this.#service, requestedPool, ips: this.ips }
    const { object, remedy } = findFix(this.#allocator.ledger, waiting, obstacles)
    this.events.push({ ...event, fix: { object, remedy: limitMessage(remedy) as Remedy } })
  }

  addEvent(type: KubeEvent['type'], reason: EventReason, message: string): void {
    this.events.push({ type, reason, message })
  }

  /** Returns true if the Service requests other addresses or another pool. `awaitsPool`: a missing pool may come in a moment. */
  #dropUnrequested({ pool, ips }: AddressRequest, awaitsPool: boolean): boolean {
    const allocator = this.#allocator
    const isOtherPool =
      pool !== undefined &&
      pool !== this.pool &&
      (allocator.pools.byName.has(pool) ? !allocator.overlaps(pool, this.ips) : !awaitsPool)
    // A request for one of its addresses does not take the others from the Service.
    if (!isOtherPool && ips.every((ip) => includesIp(this.ips, ip))) return false
    this.holds = this.holds.filter(
      ({ ip }) =>
        (!isOtherPool || allocator.pools.poolOf([ip])?.name === pool) &&
        (ips.length === 0 || includesIp(ips, ip)),
    )
    return true
  }

  /** Assigns the missing addresses, or all if that is impossible. Returns what is still missing. */
  #assign(request: AddressRequest): Shortage | undefined {
    const missing = request.families.find((family) => this.#ipsOf(family).length === 0)
    if (missing === undefined) return undefined
    const hasOne = this.holds.length > 0
    if (hasOne && request.ips.length === 0) {
      const added = this.#addOne(missing, request.pool)
      if (added.ok) return void this.#reportAdded(added.ips)
      if (request.oneFamilySuffices) return { family: missing, failure: added }
    }
    this.holds = []
    const found = this.#finder.findAll(request)
    if (!found.ok) return { wanted: hasOne ? 'both IPs' : 'IP', failure: found }
    const skipped = found.skipped
      .filter((it) => !found.ips.some((ip) => this.#allocator.pools.poolOf([ip])?.name === it.pool))
      .map((it) => `"${it.pool}" (${it.reason})`)
    const again = found.ips.every((ip) => includesIp(listRecorded(this.#record), ip)) ? AGAIN : ''
    const suffix = skipped.length > 0 ? `; skipped pools ${formatList(skipped, 10)}` : again
    this.#replaceAll(found.ips, hasOne ? ': the Service needs both addresses' : suffix)
    return this.#assign(request)
  }

  /** Keeps the working addresses of each family of which the Service has got no other. */
  #keepWorking(request: AddressRequest, working: readonly Hold[]): void {
    const missing = working.filter(({ ip }) => this.#ipsOf(ip.family).length === 0)
    if (missing.length === 0) return
    const isAllowed =
      this.holds.length === 0 ||
      this.#allocator.pools.poolOf([...this.ips, ...ipsOf(missing)]) !== undefined ||
      this.#allocator.mayCombinePools(this.#service, request.pool)
    if (isAllowed) this.#add(missing)
  }

  /** Lets the Service wait for what it requests, unless an exchange provides that. */
  #wait(request: AddressRequest, { family, wanted, failure }: Shortage): void {
    const service = this.#service
    if (family !== undefined) {
      const current = formatIps(this.#ipsOf(family))
      const what = `IPv${family} address`
      return this.#lack(`no ${current === '' ? what : `other ${what} than ${current}`}`, failure)
    }
    if (this.holds.length === 0) this.#assignOneOfTwo(request)
    const { ips } = this
    const move = ips.length > 0 ? { service, request } : undefined
    const exchange = move && findExchange(this.#allocator, { ...claimantOf(service), ips, move })
    this.partners = exchange?.partners ?? []
    if (exchange) return this.#replaceAll(exchange.ips, EXCHANGED)
    this.move = move
    const consequence = move
      ? `, it keeps ${formatIps(ips)} until you make another IP available or undo the change`
      : ''
    const message = `Failed to allocate ${wanted} for "${service.key}"${consequence}: ${failure.message}`
    this.fail('AllocationFailed', message, failure.obstacles, request.pool)
  }

  #assignOneOfTwo({ oneFamilySuffices, ips, pool }: AddressRequest): void {
    if (!oneFamilySuffices || ips.length < 2) return
    const ip = ips.find((it) => this.#finder.findExact([it], 'requested', pool).ok)
    if (ip) this.#replaceAll([ip], '')
  }

  /** Adds more addresses of each family, of the same pool, up to the requested number. */
  #addMore(): void {
    // Shared addresses have one owner.
    if (fullSharingOf(this.#service).key !== '') return
    // A Service that must leave its addresses gets no more: their pool may be closed to it.
    if (this.holds.some(({ state }) => state.name !== 'valid')) return
    if ((this.move?.request.pool ?? this.move?.request.ips[0]) !== undefined) return
    const before = this.ips
    for (const [family, ips] of Map.groupBy(before, (ip) => ip.family)) {
      const count = addressCountOf(this.#service, this.#allocator.pools.poolOf(ips.slice(0, 1))).min
      while (this.#ipsOf(family).length < count) {
        const added = this.#addOne(family, this.pool)
        if (added.ok) continue
        this.#lack(`fewer than ${count} IPv${family} addresses`, added)
        break
      }
    }
    const added = this.ips.filter((ip) => !includesIp(before, ip))
    if (added.length > 0) this.#reportAdded(added)
  }

  #addOne(family: Family, requestedPool: string | undefined): FoundAddresses {
    // Each family can have its own pool.
    const pool =
      this.#allocator.pools.poolOf(this.#ipsOf(family).slice(0, 1)) ??
      this.#allocator.pools.byName.get(this.pool)
    const found = this.#finder.findAdditional(family, pool, requestedPool)
    if (found.ok) this.#add(newHolds(found.ips, fullSharingOf(this.#service)))
    return found
  }

  /**
   * The first family stays first, as in MetalLB, whose election hashes the first address: another one would move all addresses of the
   * Service. Without addresses so far, the primary family comes first.
   */
  #add(holds: readonly Hold[]): void {
    const all = [...this.holds, ...holds]
    const first = this.#service.ips[0]?.family
    this.holds = familiesOf(this.#service)
      .toSorted((a, b) => Number(b === first) - Number(a === first))
      .flatMap((it) => all.filter(({ ip }) => ip.family === it))
  }

  #replaceAll(ips: readonly Ip[], suffix: string): void {
    this.holds = newHolds(ips, fullSharingOf(this.#service))
    this.events.push(describeAssigned(this.#allocator, ips, suffix))
  }

  get #finder(): AddressFinder {
    return new AddressFinder(this.#allocator, this.#service, this.ips, this.partners, this.#record)
  }

  #ipsOf(family: Family): readonly Ip[] {
    return this.ips.filter((ip) => ip.family === family)
  }

  #reportAdded(ips: readonly Ip[]): void {
    this.addEvent('Normal', 'IPAllocated', `Assigned additional IP ${quoteIps(ips)}`)
  }

  #lack(what: string, { message, obstacles }: Failure): void {
    const reason = 'AdditionalAssignFailed'
    this.report({ type: 'Normal', reason, message: `${what}: ${message}` }, obstacles)
    this.isWaiting = true
  }
}

export function describeAssigned(
  allocator: ReadonlyAllocator,
  ips: readonly Ip[],
  suffix: string,
): KubeEvent {
  const pools = new Set(ips.flatMap((ip) => allocator.pools.poolOf([ip])?.name ?? []))
  const names = [...pools].map((name) => `"${name}"`).join(' and ')
  const message = `Assigned IP ${quoteIps(ips)} from ${pools.size > 1 ? 'pools' : 'pool'} ${names}`
  return { type: 'Normal', reason: 'IPAllocated', message: `${message}${suffix}` }
}
