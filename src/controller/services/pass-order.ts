/**
 * Order of the decisions in a pass: the changed Services, then those that wait for an address that has become free. One tenant can
 * have thousands of either kind, so a Service of another tenant that lacks or frees an address comes before them, or in between,
 * unless it would take an address from one of them (core/ipam/claims.ts).
 */
import type { Steps } from '../../core/steps.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { Claims, listGained } from '../../core/ipam/claims.ts'
import type { Decision } from '../../core/ipam/converge.ts'
import { formerFirst } from '../../core/ipam/decision-order.ts'
import type { Ip } from '../../core/net/ip.ts'
import type { ChangedServices } from './changed-services.ts'
import type { ServiceDecisions } from './service-decisions.ts'
import type { ServiceRecord, ServiceRecords } from './service-records.ts'
import { SERVICES_PER_STEP } from './waiting-services.ts'

/**
 * Each round can free addresses for the next one. Users can build long chains, and the same thread renews the
 * Lease: after so many rounds, other work comes first.
 */
const MAX_ROUNDS = 10
/** A pass with more Services is long: others can come in between. After a start, one decision takes over 1 ms. */
export const MAX_SHORT_PASS = 25
/** A namespace that lacks more addresses overtakes no other. */
export const MAX_IN_A_ROW = 100
/** Between two interruptions, so that no stream of changes keeps a pass from its end. */
const MIN_STEPS = 10
/** Finding one claim takes less time than reading the clock. */
const CLAIMS_PER_STEP = 100

export interface Batch {
  readonly records: readonly ServiceRecord[]
  /** In ms since 1970. One time for all, so that graces end together. */
  readonly now: number
}

interface PassDeps {
  readonly allocator: Allocator
  readonly services: ServiceRecords
  readonly changed: ChangedServices
  readonly decisions: ServiceDecisions
  /** Takes the latest changes, and prepares their Services. Undefined: there has been no pause, or nothing can be decided now. */
  readonly takeChanges: () => Steps<Batch | undefined>
}

type Permits = (decision: Decision) => boolean
type Records = Iterable<ServiceRecord | undefined>

export class Pass {
  readonly #deps: PassDeps
  /** Of the undecided Services of a long pass, and of those that have changed during the pass. */
  readonly #claims: Claims
  /** Names of the pools that have changed before the pass. */
  readonly #changedPools: ReadonlySet<string>
  /** Number of freed ranges that have been offered in between. The next round takes them again. */
  #offered = 0

  constructor(deps: PassDeps) {
    this.#deps = deps
    this.#claims = new Claims(deps.allocator)
    this.#changedPools = deps.changed.takePools()
  }

  /** Returns whether all is decided. Otherwise, another pass must follow. */
  *run(batch: Batch): Steps<boolean> {
    const { allocator, changed, decisions } = this.#deps
    const { records, now } = batch
    if (records.length > MAX_SHORT_PASS) yield* this.#convergeMany(batch)
    else yield* this.#convergeEach(formerFirst(allocator, records, now), now)
    let round = 0
    for (let freed; round < MAX_ROUNDS && (freed = allocator.takeFreed()); round++) {
      this.#offered = 0
      // No new Service overtakes the first ones that have waited.
      yield* this.#convergeLong(decisions.waiting.next(freed, now), now, { inRow: MAX_IN_A_ROW })
    }
    this.#claims.clear()
    return round < MAX_ROUNDS && changed.isEmpty
  }

  *#convergeMany(batch: Batch): Steps {
    const { allocator } = this.#deps
    const { records, now } = batch
    const first = yield* this.#addClaims(batch)
    if (records.length - first.length > MAX_IN_A_ROW) {
      yield* this.#convergeLong(formerFirst(allocator, first, now), now, { isAhead: true })
    }
    const rest = records.filter(({ service }) => this.#claims.has(service.key))
    yield* this.#convergeLong(formerFirst(allocator, rest, now), now)
  }

  /** Returns the Services that may overtake others. */
  *#addClaims({ records, now }: Batch): Steps<readonly ServiceRecord[]> {
    const { decisions } = this.#deps
    for (const [index, { service }] of records.entries()) {
      const isOurs = decisions.isOurs(service) && !decisions.isServedByOther(service)
      this.#claims.set(service, isOurs, now)
      if (index % CLAIMS_PER_STEP === CLAIMS_PER_STEP - 1) yield
    }
    return records.filter(({ service }) => {
      const demand = this.#claims.demandAround(service)
      return demand > 0 && demand <= MAX_IN_A_ROW
    })
  }

  #permitsAhead(decision: Decision): boolean {
    const { pools } = this.#deps.changed
    return this.#claims.permits(decision, (it) => this.#changedPools.has(it) || pools.has(it))
  }

  /** In a pool that has changed during the pass, the rest of the pass is ahead of the Services that were decided before. */
  #permitsInOrder(decision: Decision): boolean {
    const { allocator, changed } = this.#deps
    const isChanged = (ip: Ip) => changed.pools.has(allocator.addresses.poolOf(ip)?.name ?? '')
    const isAhead = changed.pools.size > 0 && listGained(allocator, decision).some(isChanged)
    return !isAhead || this.#permitsAhead(decision)
  }

  /** After `inRow` decisions, lets Services that change meanwhile come in between. They get at most half of the decisions. */
  *#convergeLong(records: Records, now: number, { inRow = 0, isAhead = false } = {}): Steps {
    const permits: Permits = (it) => (isAhead ? this.#permitsAhead(it) : this.#permitsInOrder(it))
    let [decided, stepsLeft] = [0, MIN_STEPS]
    for (const record of records) {
      if (record) this.#converge(record, now, permits)
      yield
      if (record) decided++
      if (decided < inRow || --stepsLeft > 0) continue
      const batch = yield* this.#deps.takeChanges()
      if (!batch) continue
      const first = yield* this.#addClaims(batch)
      // What the pass has freed so far belongs to those that have waited.
      const offered = first.length > 0 ? yield* this.#offerFreed(batch.now) : 0
      const ordered = formerFirst(this.#deps.allocator, first, batch.now)
      yield* this.#convergeEach(ordered, batch.now, (it) => this.#permitsAhead(it))
      stepsLeft = Math.max(MIN_STEPS, offered + first.length + (yield* this.#offerFreed(batch.now)))
    }
  }

  /** Decides ahead about the Services that wait for a freed address, if they are few. Returns the number of its steps. */
  *#offerFreed(now: number): Steps<number> {
    const { allocator, changed, decisions } = this.#deps
    let steps = 0
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const freed = allocator.listFreed(this.#offered)
      if (freed.length === 0) break
      this.#offered += freed.length
      const records = yield* decisions.waiting.findAffected(freed, MAX_IN_A_ROW)
      steps += records.length + decisions.waiting.keys.size / SERVICES_PER_STEP
      yield* this.#addClaims({ records, now })
      for (const record of formerFirst(allocator, records, now)) {
        if (record && !changed.keys.has(record.service.key))
          this.#converge(record, now, (it) => this.#permitsAhead(it))
        // The younger ones must not overtake it.
        if (record && this.#claims.has(record.service.key)) break
        yield
      }
    }
    return steps
  }

  *#convergeEach(records: Records, now: number, permits?: Permits): Steps {
    for (const record of records) {
      if (record) this.#converge(record, now, permits)
      yield
    }
  }

  #converge({ service }: ServiceRecord, now: number, permits?: Permits): void {
    const { services, changed, decisions } = this.#deps
    const { key } = service
    // A Service that has changed during a pause must be taken first: the pools may have changed before it.
    const current = services.byKey.get(key)
    if (current && current.service !== service && changed.keys.has(key)) return
    if (!current || decisions.converge(current, now, permits)) this.#claims.delete(key)
    else changed.postponed.add(key)
  }
}
