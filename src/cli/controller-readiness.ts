/** Asks a controller why it is not ready. Without the API server, it can write neither an event nor a status. */
import { readFlag } from '../core/cluster-objects/pods.ts'
import type { PodObject } from '../core/cluster-objects/pods.ts'
import { hasStatus } from '../ports/cluster.ts'
import type { Connection } from './connection.ts'

const HEALTH_PORT = 17472
const RESPONSE_TIMEOUT_MS = 5000

/** Returns the first line of `/readyz`; undefined if a controller is ready, or the first one does not answer. */
export async function readControllerProblem(
  { podClient, metallbNamespace: namespace, requestTimeoutMs }: Connection,
  controllers: readonly PodObject[],
): Promise<string | undefined> {
  const [pod] = controllers
  if (!pod || controllers.some(({ ready }) => ready)) return undefined
  const port = Number(readFlag(pod.args, 'health-probe-port') ?? HEALTH_PORT)
  const signal = AbortSignal.timeout(Math.min(RESPONSE_TIMEOUT_MS, requestTimeoutMs))
  try {
    await podClient.fetch({ namespace, name: pod.name }, port, '/readyz', signal)
    return undefined
  } catch (error) {
    const body = error instanceof Error && hasStatus(error, 503) ? error.cause : undefined
    return typeof body === 'string' ? body.split('\n')[0] : undefined
  }
}
