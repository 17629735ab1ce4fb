/** The API server of the lab, as the users of the workload need it. */
import { setTimeout as delay } from 'node:timers/promises'
import { KubeConfig } from '@kubernetes/client-node'
import { KubeCluster } from '../../../src/adapters/kubernetes/cluster.ts'
import { DEFAULT_TIMEOUTS } from '../../../src/adapters/kubernetes/http.ts'
import { apiVersionOf } from '../../../src/adapters/kubernetes/paths.ts'
import { ApiError, interceptRequests, isTransient } from '../../../src/ports/cluster.ts'
import type { KubeObject, RequestClient } from '../../../src/ports/cluster.ts'
import { logTo } from '../../../src/ports/log.ts'
import { ENDPOINT_SLICES, SERVICES } from '../../../src/ports/resources.ts'
import { checkInterrupted } from '../../../tools/host/processes.ts'
import type { Lab } from '../../support/lab/lab.ts'
import { adaptService } from './backends.ts'

const RETRY_MS = 500
const MAX_TRIES = 120

/** A webhook may not have seen the previous write yet; a new namespace has no service account at first. */
const mayPassLater = (error: unknown): boolean =>
  isTransient(error) ||
  (error instanceof ApiError && /admission webhook|service ?account/.test(error.message))

/** Returns a client that repeats a request as long as a fault may be the reason for its failure. */
export function connectToApi(lab: Lab): RequestClient {
  const config = new KubeConfig()
  config.loadFromFile(lab.kubeconfig)
  const log = logTo(() => undefined)
  const cluster = new KubeCluster(config, log, DEFAULT_TIMEOUTS, 'chaos')
  return interceptRequests(async (send) => {
    for (let tries = 1; ; tries++) {
      checkInterrupted()
      try {
        return await send(cluster)
      } catch (error) {
        if (tries === MAX_TRIES || !mayPassLater(error)) throw error
      }
      await delay(RETRY_MS)
    }
  })
}

const IGNORED: KubeObject = { metadata: { name: '' } }

/** Returns a client for `Users`. Here, Kubernetes writes the EndpointSlices. */
export const forRealPods = (api: RequestClient): RequestClient => ({
  ...api,
  create(resource, object) {
    const typed = { ...object, apiVersion: apiVersionOf(resource), kind: resource.kind }
    return api.create(resource, resource === SERVICES ? adaptService(typed) : typed)
  },
  async patch(resource, ref, patch, options) {
    if (resource === ENDPOINT_SLICES) return IGNORED
    return api.patch(resource, ref, resource === SERVICES ? adaptService(patch) : patch, options)
  },
  async delete(resource, ref) {
    if (resource !== ENDPOINT_SLICES) await api.delete(resource, ref)
  },
})
