/**
 * Allocates, keeps or releases the addresses of one Service. The decisions are those of MetalLB (controller/service.go,
 * convergeBalancer), except for docs/migration.md. Changes the allocator and returns what must be written.
 *
 * What a Service with the address A gets. "while": until it can get others. "…": a special case of the last row without it.
 *
 * | change                                                    | addresses                                          |
 * | --------------------------------------------------------- | -------------------------------------------------- |
 * | other Services come and go, the controller restarts       | A                                                  |
 * | it requests B                                             | B; A while B is in use                             |
 * | … and the Service at B requests A                         | B: the two exchange their addresses                |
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
 * | … but one does again within a minute                      | A, unless it requests others                       |
 * | … and no pool has existed since the controller started    | A until there is a pool, and for a minute          |
 * | it is deleted and created again within 10 minutes         | A if it is free, unless it requests others         |
 * | … while the pool retains A                                | A, unless it requests others                       |
 * | … but another one of the namespace has requested A        | another, and those that it had beside A            |
 *
 * In the 5 s, the next object of the same `kubectl apply` may allow the address again. If two Services may no longer share
 * an address, the one that has changed must move. Services of OpenELB always keep a shared address. A pool retains addresses
 * for the time in its annotation `retain-addresses`. address-checks.ts has what pools and sharing rules allow, and
 * current-addresses.ts decides by it which addresses stay.
 *
 * A Service holds the addresses of its `Allocation` (ledger.ts): `keptUntil` marks those that are no longer allowed, `move`
 * those that it has "while", `retainedUntil` those of a deleted Service. The two rows "within" hold nothing: others can get A
 * meanwhile (previous-addresses.ts). Before the first call, a new leader records the addresses in all statuses (restore.ts),
 * and the 5 s begin again.
 */
import type { Service } from '../config/model.ts'
import { limitMessage, quoteIps } from '../event-message.ts'
import type { KubeEvent } from '../event-message.ts'
import { formatList } from '../format-list.ts'
import { formatIp, formatIps, includesIp } from '../net/ip.ts'
import type { Family, Ip } from '../net/ip.ts'
import { addressCountOf } from './pool-limits.ts'
import { familiesOf, inFamilyOrder } from './address-request.ts'
import type { AddressRequest } from './address-request.ts'
import type { Allocator, PreviousAddresses } from './allocator.ts'
import { confirmAddresses, releaseOthers } from './current-addresses.ts'
import type { CurrentAddresses } from './current-addresses.ts'
import type { Allocation } from './ledger.ts'
import { EXCHANGED, exchange } from './exchange.ts'
import { findDeprecations, findWarnings } from './service-warnings.ts'

export interface ConvergeResult {
  /** Canonical addresses for the status of the Service; empty: none. */
  readonly ips: readonly string[]
  readonly pool: string | undefined
  /** Previous addresses, to store in an annotation of the Service. */
  readonly previous: PreviousAddresses | undefined
  readonly events: readonly KubeEvent[]
  /** The request is not fulfilled, or an address is not allowed: converge again when addresses or pools become available. */
  readonly waiting: boolean
  /** Converge again at this time (ms since 1970), even if nothing changes. */
  readonly deadline: number | undefined
}

/** `now`: ms since 1970. */
export function converge(allocator: Allocator, service: Service, now: number): ConvergeResult {
  allocator.commit()
  const convergence = new Convergence(allocator, service, now)
  convergence.run()
  return convergence.result()
}

/** Why the Service does not have all that it requests. */
interface Shortage {
  /** The Service only lacks an address of this family, and works without it. */
  readonly family?: Family
  readonly wanted?: string
  readonly reason: string
}

class Convergence {
  readonly #allocator: Allocator
  readonly #service: Service
  readonly #now: number
  readonly #events: KubeEvent[] = []
  /** What the Service had before, or what is retained since one of this name was deleted. */
  readonly #before: Allocation | undefined
  #confirmed: CurrentAddresses = { working: [], losses: [] }
  #waiting = false

  constructor(allocator: Allocator, service: Service, now: number) {
    this.#allocator = allocator
    this.#service = service
    this.#now = now
    this.#before = this.#current ?? allocator.retained.get(service.key)
  }

  get #current(): Allocation | undefined {
    return this.#allocator.allocation(this.#service.key)
  }

  get #ips(): readonly Ip[] {
    return this.#current?.ips ?? []
  }

  run(): void {
    const service = this.#service
    const { previous } = this.#allocator
    const { unreported } = this.#current ?? {}
    if (unreported !== undefined) this.#reportAssigned(unreported)
    if ((previous.get(service.key)?.until ?? Infinity) <= this.#now) previous.delete(service.key)
    if (service.type !== 'LoadBalancer' || service.clusterIPs.length === 0) return this.#forget()
    if (familiesOf(service).length < service.clusterIPs.length) {
      // The requested families are unclear: keep the current addresses.
      this.#confirm()
      const message = `clusterIPs ${formatIps(service.clusterIPs)} are not of different families`
      return this.#addEvent('Warning', 'noclusterIPsIPFamily', message)
    }
    if (service.ipFamilyPolicy === 'RequireDualStack' && familiesOf(service).length < 2) {
      this.#addEvent('Warning', 'not enough clusterips', 'RequireDualStack needs two clusterIPs')
      return this.#forget()
    }
    const parsed = this.#allocator.parseRequest(service)
    this.#confirm(parsed.ok ? parsed.request : undefined)
    const isKept = this.#confirmed.deadline !== undefined
    const isMoving = parsed.ok && releaseOthers(this.#allocator, service, parsed.request, isKept)
    if (isKept && !isMoving) return
    if (!parsed.ok) {
      return this.#restore().length > 0
        ? this.#fail('LoadBalancerFailed', `invalid requested IPs: ${parsed.problem}`)
        : this.#fail('AllocationFailed', parsed.problem)
    }
    const shortage = this.#assign(parsed.request)
    // With PreferDualStack, a request for one address does not take the other one from the Service.
    this.#restore(parsed.request)
    if (shortage) this.#stay(parsed.request, shortage)
    this.#addMore()
  }

  result(): ConvergeResult {
    const { ips = [], pool, keptUntil } = this.#current ?? {}
    const before = this.#before?.ips ?? []
    let previous = this.#allocator.previous.get(this.#service.key)
    // It has got others in the meantime, and keeps them.
    if (previous?.isDeleted && ips.length > 0) this.#allocator.previous.delete(this.#service.key)
    if (previous?.isDeleted) previous = undefined
    // Deleted Services lose an address only after all rules have run: other ports may have moved this Service off it.
    if (keptUntil === undefined) this.#allocator.retained.releaseLost(ips)
    return {
      ips: ips.map(formatIp),
      pool: pool || undefined,
      previous,
      events: [
        ...findDeprecations(this.#service, ips, before),
        ...this.#describeReturn(ips),
        ...this.#events,
        ...findWarnings(this.#allocator, this.#service, ips, before),
      ].map((event) => ({ ...event, message: limitMessage(event.message) })),
      // It must release an invalid address as soon as another Service there uses one of its ports.
      waiting: this.#waiting || keptUntil === 0,
      deadline: this.#confirmed.deadline ?? previous?.until,
    }
  }

  /** Reports retained addresses only if the Service still has them: it may need others, or two. */
  #describeReturn(ips: readonly Ip[]): readonly KubeEvent[] {
    const { returned = [] } = this.#confirmed
    if (returned.length === 0 || !returned.every((ip) => includesIp(ips, ip))) return []
    const message = `${this.#describeAssigned(returned)}, retained since "${this.#service.key}" was deleted`
    return [{ type: 'Normal', reason: 'IPAllocated', message }]
  }

  /** `request`: undefined if invalid. */
  #confirm(request?: AddressRequest): void {
    this.#confirmed = confirmAddresses(this.#allocator, this.#service, request, this.#now)
    for (const it of this.#confirmed.losses) this.#addEvent('Normal', 'ClearAssignment', it)
  }

  /** Releases the addresses, also previous ones. */
  #forget(): void {
    this.#allocator.previous.delete(this.#service.key)
    this.#allocator.release(this.#service.key)
  }

  /** Gives back what works if the Service got no address of the same family. Returns all that it has then. */
  #restore(request?: AddressRequest): readonly Ip[] {
    const ips = this.#ips
    const { working, keptUntil, conflictingIps } = this.#confirmed
    const missing = working.filter(({ family }) => !ips.some((ip) => ip.family === family))
    const all = inFamilyOrder(this.#service, [...ips, ...missing])
    const isAllowed =
      ips.length === 0 ||
      this.#allocator.poolOf(all) !== undefined ||
      this.#allocator.mayCombinePools(this.#service, request?.pool)
    if (missing.length === 0 || !isAllowed) return ips
    this.#allocator.keep(this.#service, all)
    // Invalid addresses keep their mark. Without it, the other Services on a shared address would count as invalid.
    if (keptUntil !== undefined)
      this.#allocator.keep(
        this.#service,
        all,
        keptUntil,
        conflictingIps?.filter((ip) => includesIp(all, ip)),
      )
    return all
  }

  /** Assigns the missing addresses, or all if that is impossible. Returns what is still missing. */
  #assign(request: AddressRequest): Shortage | undefined {
    const missing = request.families.find((family) => !this.#ips.some((ip) => ip.family === family))
    if (missing === undefined) return undefined
    const hasOne = this.#current !== undefined
    if (hasOne && request.ips.length === 0) {
      const added = this.#allocator.addFamily(this.#service, missing, request.pool)
      if (added.ok) {
        const ips = quoteIps(this.#ips.filter((ip) => ip.family === missing))
        this.#addEvent('Normal', 'IPAllocated', `Assigned additional IP ${ips}`)
        return undefined
      }
      if (request.oneFamilySuffices) return { family: missing, reason: added.message }
    }
    this.#allocator.release(this.#service.key)
    const result = this.#allocator.allocate(this.#service, request)
    if (!result.ok) return { wanted: hasOne ? 'both IPs' : 'IP', reason: result.message }
    const skipped = result.skipped
      .filter((it) => !this.#ips.some((ip) => this.#allocator.poolOf([ip])?.name === it.pool))
      .map((it) => `"${it.pool}" (${it.reason})`)
    const suffix = skipped.length > 0 ? `; skipped pools ${formatList(skipped, 10)}` : ''
    this.#reportAssigned(hasOne ? ': the Service needs both addresses' : suffix)
    return this.#assign(request)
  }

  /** Adds more addresses of each family, of the same pool, up to the requested number. */
  #addMore(): void {
    const { sharing, keptUntil, move } = this.#current ?? {}
    // Shared addresses have one owner.
    if (sharing?.key !== '') return
    // It must leave its addresses, and the pool may not be for it.
    if (keptUntil !== undefined || (move?.request.pool ?? move?.request.ips[0]) !== undefined)
      return
    const before = this.#ips
    for (const [family, ips] of Map.groupBy(before, (ip) => ip.family)) {
      const count = addressCountOf(this.#service, this.#allocator.poolOf(ips.slice(0, 1))).min
      while (this.#ips.filter((ip) => ip.family === family).length < count) {
        const pool = this.#current?.pool
        const result = this.#allocator.addFamily(this.#service, family, pool)
        if (result.ok) continue
        const message = `fewer than ${count} IPv${family} addresses: ${result.message}`
        this.#addEvent('Normal', 'AdditionalAssignFailed', message)
        this.#waiting = true
        break
      }
    }
    const added = this.#ips.filter((ip) => !includesIp(before, ip))
    if (added.length === 0) return
    this.#addEvent('Normal', 'IPAllocated', `Assigned additional IP ${quoteIps(added)}`)
  }

  /** The Service keeps its working addresses, and waits for those that it requests. */
  #stay(request: AddressRequest, { family, wanted, reason }: Shortage): void {
    if (family !== undefined) {
      const current = formatIps(this.#ips.filter((ip) => ip.family === family))
      const what = `IPv${family} address`
      const message = `no ${current === '' ? what : `other ${what} than ${current}`}: ${reason}`
      this.#addEvent('Normal', 'AdditionalAssignFailed', message)
      return void (this.#waiting = true)
    }
    if (!this.#current) this.#allocateOne(request)
    const move = { service: this.#service, request }
    const moving = this.#current && { ...this.#current, move }
    if (moving && exchange(this.#allocator, moving)) return this.#reportAssigned(EXCHANGED)
    if (moving) this.#allocator.put(moving)
    const consequence = moving
      ? `, it keeps ${formatIps(moving.ips)} until you make another IP available or undo the change`
      : ''
    const message = `Failed to allocate ${wanted} for "${this.#service.key}"${consequence}: ${reason}`
    this.#fail('AllocationFailed', message)
  }

  /** Assigns one of two requested addresses if one is enough. */
  #allocateOne(request: AddressRequest): void {
    if (!request.oneFamilySuffices || request.ips.length < 2) return
    for (const ip of request.ips) {
      const one = { ...request, families: [ip.family], ips: [ip] }
      const result = this.#allocator.allocate(this.#service, one)
      if (result.ok) return this.#reportAssigned()
    }
  }

  #reportAssigned(suffix = ''): void {
    this.#addEvent('Normal', 'IPAllocated', `${this.#describeAssigned(this.#ips)}${suffix}`)
  }

  #describeAssigned(ips: readonly Ip[]): string {
    const pools = new Set(ips.flatMap((ip) => this.#allocator.poolOf([ip])?.name ?? []))
    const names = [...pools].map((name) => `"${name}"`).join(' and ')
    return `Assigned IP ${quoteIps(ips)} from ${pools.size > 1 ? 'pools' : 'pool'} ${names}`
  }

  #fail(reason: string, message: string): void {
    this.#addEvent('Warning', reason, message)
    this.#waiting = true
  }

  #addEvent(type: KubeEvent['type'], reason: string, message: string): void {
    this.#events.push({ type, reason, message })
  }
}
