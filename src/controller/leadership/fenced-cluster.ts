/**
 * API client of one term: it counts changes and writes, and rejects writes after the term has ended
 * (fencing).
 */
import { ApiError, hasStatus, interceptRequests } from '../../ports/cluster.ts'
import type { Change, Cluster, Store } from '../../ports/cluster.ts'
import type { ControllerMetrics } from '../metrics.ts'
import type { Term } from './leader-elector.ts'

/** `watchShared`: from the informers that all terms share. */
export function fenceCluster(
  cluster: Cluster,
  watchShared: Cluster['watch'],
  term: Pick<Term, 'isActive'>,
  metrics: Pick<ControllerMetrics, 'countUpdate' | 'countWrite'>,
): Cluster {
  const requests = interceptRequests(async (send, verb, { plural }) => {
    if (verb === 'get' || verb === 'list') return send(cluster)
    // Checks the clock, not the abort signal: after a process pause the signal has not aborted yet.
    if (!term.isActive()) {
      metrics.countWrite(plural, 'fenced')
      throw new ApiError(0, 'Fenced', 'not written: another controller may be the leader now')
    }
    try {
      const result = await send(cluster)
      metrics.countWrite(plural, 'ok')
      return result
    } catch (error) {
      metrics.countWrite(plural, hasStatus(error, 409) ? 'conflict' : 'failed')
      throw error
    }
  })
  return {
    ...requests,
    watch(resource, scope, onChange, signal) {
      const countAndPass = (change: Change, store: Store) => {
        if (change.kind !== 'synced') metrics.countUpdate()
        onChange(change, store)
      }
      return watchShared(resource, scope, countAndPass, signal)
    },
  }
}
