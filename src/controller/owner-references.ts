/**
 * References to the Deployment of the controllers, for `metadata.ownerReferences` of the objects that they
 * create: these are deleted with the Deployment. Existing objects keep their owners.
 */
import type { OwnerReference } from '../adapters/kubernetes/owned-metadata.ts'
import { delay } from '../adapters/process/delay.ts'
import type { Clock } from '../ports/clock.ts'
import { hasStatus } from '../ports/cluster.ts'
import type { Cluster } from '../ports/cluster.ts'
import type { Log } from '../ports/log.ts'
import { DEPLOYMENTS } from '../ports/resources.ts'

const RETRY_MS = 2000

type Owner = OwnerReference & { readonly uid: string; readonly blockOwnerDeletion: boolean }

/**
 * Returns the reference to the Deployment. If it is deleted, returns the last one, so that new objects are deleted, too.
 * Empty without permission to read it. Rejects if the API server does not respond.
 */
export type FindOwners = () => Promise<readonly Owner[]>

/** `name`: of the Deployment; '' if there is none. */
export function ownerFinder(
  cluster: Pick<Cluster, 'get'>,
  log: Log,
  namespace: string,
  name: string,
): FindOwners {
  let lastKnown: readonly Owner[] = []
  return async () => {
    if (name === '') return []
    try {
      const { metadata } = await cluster.get(DEPLOYMENTS, { namespace, name })
      const { uid = '' } = metadata
      const reference = { apiVersion: 'apps/v1', kind: 'Deployment', name, uid }
      lastKnown = [{ ...reference, blockOwnerDeletion: false }]
    } catch (error) {
      const isPermanent = hasStatus(error, 401, 403, 404)
      if (!isPermanent) throw error
      if (lastKnown.length === 0) log.debug('owner-reference-unknown', { deployment: name, error })
    }
    return lastKnown
  }
}

/** Reads the Deployment at the start, so that its reference is known even after its deletion. */
export async function prefetchOwners(
  findOwners: FindOwners,
  clock: Clock,
  stop: AbortSignal,
): Promise<void> {
  while (!stop.aborted) {
    try {
      return void (await findOwners())
    } catch {
      // The watches log that the API server is unreachable.
      await delay(clock, RETRY_MS, stop)
    }
  }
}
