/** Services whose request is not fulfilled, and which of them to decide again when addresses become free. */
import { affectedByFreed, mayUseOne } from '../../core/ipam/affected-services.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { formerFirst } from '../../core/ipam/decision-order.ts'
import type { Freed } from '../../core/ipam/pool-table.ts'
import type { ServiceRecord, ServiceRecords } from './service-records.ts'

/** A look at one Service takes less time than reading the clock. */
export const SERVICES_PER_STEP = 100

/** With more waiting Services, none is decided again only for the text of its Warning. */
const MAX_REWORDED = 100

export class WaitingServices {
  readonly keys = new Set<string>()
  readonly #allocator: Allocator
  readonly #services: ServiceRecords
  /** Keys of the Services that were being deleted at the last `next`. */
  #terminating = ''

  constructor(allocator: Allocator, services: ServiceRecords) {
    this.#allocator = allocator
    this.#services = services
  }

  get keepsWarnings(): boolean {
    return this.keys.size > MAX_REWORDED
  }

  /**
   * Yields those that may gain by the `freed` addresses, which the caller converges one by one; undefined where it may pause.
   * Thousands can wait for an exhausted pool: those that would take any address are skipped while there is none, unless their remedy
   * may change: it names a Service that is being deleted.
   */
  *next(freed: readonly Freed[], now: number): Generator<ServiceRecord | undefined, void> {
    const allocator = this.#allocator
    const terminating = [...allocator.terminating.keys()].join()
    const hasSameRemedy = terminating === this.#terminating
    this.#terminating = terminating
    if (this.keys.size === 0) return
    const pools = allocator.addresses.poolsIn(freed)
    const waiting = yield* this.findAffected(freed)
    let withRoom = allocator.withRoom(pools)
    let skipped = 0
    for (const record of withRoom.length > 0 ? formerFirst(allocator, waiting, now) : waiting) {
      const service = record?.service
      if (
        service &&
        hasSameRemedy &&
        !mayUseOne(allocator, service, withRoom) &&
        allocator.acceptsAny(service)
      ) {
        if (++skipped % SERVICES_PER_STEP === 0) yield
        continue
      }
      yield record
      if (service && !this.keys.has(service.key)) withRoom = allocator.withRoom(withRoom)
    }
  }

  /** Returns those that may gain by the `freed` addresses, in order; none if there are more than `limit`. */
  *findAffected(
    freed: readonly Freed[],
    limit = Infinity,
  ): Generator<undefined, readonly ServiceRecord[]> {
    const allocator = this.#allocator
    const isAffected = affectedByFreed(allocator, freed, this.keepsWarnings)
    const affected: string[] = []
    for (const [index, key] of [...this.keys].entries()) {
      const record = this.#services.byKey.get(key)
      if (record && isAffected(record.service) && affected.push(key) > limit) return []
      if (index % SERVICES_PER_STEP === SERVICES_PER_STEP - 1) yield
    }
    return this.#services.inOrder(affected)
  }
}
