/** The candidates of each Service, and what new results change for the other threads and the reports. */
import { isDeepStrictEqual } from 'node:util'
import type {
  CandidateChanges,
  IndexedService,
} from '../../core/election/choice/candidate-index.ts'
import type { ServiceCandidates } from '../../core/election/candidates/eligibility.ts'
import type { NodeGroups } from '../../core/election/candidates/ranking.ts'

/** Changes since the last computation. Unchanged parts are absent. */
export interface TableChanges {
  readonly candidates?: CandidateChanges
  /**
   * Services whose reason for having no candidates, or none for one address, has changed, by key. Undefined: they have all,
   * or need none.
   */
  readonly withoutCandidates?: ReadonlyMap<string, ServiceCandidates | undefined>
}

/** Evaluation of one Service. */
export interface ServiceResult {
  readonly evaluated: ServiceCandidates
  /** Creation time and key: the order of the Services, which must be the same on all speakers. */
  readonly age: string
  /** Addresses in canonical form. */
  readonly ips: readonly string[]
}

/** Returns undefined for a Service without addresses. */
function toAddresses(
  service: string,
  result: ServiceResult | undefined,
): IndexedService | undefined {
  if (!result || result.ips.length === 0) return undefined
  const { age, ips, evaluated } = result
  const { candidates, homeCandidates } = evaluated
  return { service, age, ips, candidates, homeCandidates }
}

/** Why there are no candidates, or none for one address. Undefined: there are all, or the Service needs none. */
const noCandidateReason = (result: ServiceResult | undefined): unknown => {
  const { reason, ineligible, skipped } = result?.evaluated ?? {}
  if (skipped) return skipped
  return reason === undefined || reason === 'notLoadBalancer' ? undefined : [reason, ineligible]
}

export class ServiceResults {
  readonly #groups: NodeGroups
  readonly #results = new Map<string, ServiceResult>()

  constructor(groups: NodeGroups) {
    this.#groups = groups
  }

  /** By key. */
  get all(): ReadonlyMap<string, ServiceResult> {
    return this.#results
  }

  /** Takes the results that have changed; undefined: the Service is gone, or not ours. */
  store(results: ReadonlyMap<string, ServiceResult | undefined>, isFirst: boolean): TableChanges {
    const changed: IndexedService[] = []
    const removed: string[] = []
    const withoutCandidates = new Map<string, ServiceCandidates | undefined>()
    for (const [key, result] of results) {
      const previous = this.#results.get(key)
      if (result) this.#results.set(key, result)
      else this.#results.delete(key)
      this.#countGroups(previous, -1)
      this.#countGroups(result, 1)
      const addresses = toAddresses(key, result)
      if (addresses) changed.push(addresses)
      else if (toAddresses(key, previous)) removed.push(key)
      const reason = noCandidateReason(result)
      if (isDeepStrictEqual(noCandidateReason(previous), reason)) continue
      withoutCandidates.set(key, reason === undefined ? undefined : result?.evaluated)
    }
    const { changed: groups, freed } = this.#groups.takeChanges()
    const hasCandidates = isFirst || changed.length + removed.length + groups.length > 0
    return {
      ...(hasCandidates && {
        candidates: {
          changed,
          removed,
          ...(groups.length > 0 && { groups }),
          ...(freed.length > 0 && { freedGroups: freed }),
        },
      }),
      ...(withoutCandidates.size > 0 && { withoutCandidates }),
    }
  }

  #countGroups(result: ServiceResult | undefined, by: 1 | -1): void {
    if (!result) return
    const { homeCandidates, candidates } = result.evaluated
    this.#groups.count(homeCandidates, by)
    for (const { nodes } of candidates) this.#groups.count(nodes, by)
  }
}
