/**
 * Order of the decisions in a pass: the changed Services, then those that wait for an address that has become free. One tenant can
 * have thousands of either kind, so the Services of other tenants come before them, or in between.
 */
import type { Steps } from '../../adapters/process/slices.ts'
import type { Pool } from '../../core/config/model.ts'
import { MAX_CHANGED_POOLS } from '../../core/ipam/affected-services.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { formerFirst } from '../../core/ipam/decision-order.ts'
import { MAX_IN_A_ROW } from './changed-services.ts'
import type { ChangedServices } from './changed-services.ts'
import type { ServiceDecisions } from './service-decisions.ts'
import type { ServiceRecord, ServiceRecords } from './service-records.ts'

/**
 * Each round can free addresses for the next one. Users can build long chains, and the same thread renews the
 * Lease: after so many rounds, other work comes first.
 */
const MAX_ROUNDS = 10

export interface Batch {
  readonly records: readonly ServiceRecord[]
  /** In these, the order of the records decides who gets an address. */
  readonly changedPools: readonly Pool[]
  /** In ms since 1970. One time for all, so that graces end together. */
  readonly now: number
}

interface PassDeps {
  readonly allocator: Allocator
  readonly services: ServiceRecords
  readonly changed: ChangedServices
  readonly decisions: ServiceDecisions
  /** Takes the latest changes, and prepares the Services that `take` returns. Undefined: nothing can be decided now. */
  readonly begin: (take: () => readonly ServiceRecord[]) => Steps<Batch | undefined>
}

/** Returns whether all is decided. Otherwise, another pass must follow. */
export function* decideInOrder(deps: PassDeps, batch: Batch, isFirst: boolean): Steps<boolean> {
  const { allocator, changed, decisions } = deps
  const { records, changedPools, now } = batch
  if (isFirst || records.length <= MAX_IN_A_ROW || changedPools.length > MAX_CHANGED_POOLS) {
    yield* convergeAll(deps, formerFirst(allocator, records, now), now)
  } else {
    const keys = records.map(({ service }) => service.key)
    const contested = [...new Set([...changedPools, ...changed.claimedByMany(keys)])]
    const first = new Set(changed.pickIndependent(keys, contested))
    for (const part of [[...first], records.filter((it) => !first.has(it))]) {
      yield* convergeAll(deps, formerFirst(allocator, part, now), now, contested)
    }
  }
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const freed = allocator.takeFreed()
    if (!freed) return changed.isEmpty
    yield* convergeAll(deps, decisions.waiting.next(freed, now), now, [])
  }
  return false
}

/** With `contested`, changed Services that have no use for these pools come in between. */
function* convergeAll(
  deps: PassDeps,
  records: Iterable<ServiceRecord | undefined>,
  now: number,
  contested?: readonly Pool[],
): Steps {
  let count = 0
  for (const record of records) {
    if (record) converge(deps, record, now)
    yield
    if (!record || !contested || ++count % MAX_IN_A_ROW > 0) continue
    const batch = yield* deps.begin(() => deps.changed.takeIndependent(contested))
    if (!batch) continue
    yield* convergeAll(deps, formerFirst(deps.allocator, batch.records, batch.now), batch.now)
  }
}

function converge(deps: PassDeps, { service }: ServiceRecord, now: number): void {
  // The next pass takes a Service that has changed during a pause: the pools may have changed before it.
  const current = deps.services.byKey.get(service.key)
  if (!current || (current.service !== service && deps.changed.keys.has(service.key))) return
  deps.decisions.converge(current, now)
}
