/** Asks a controller why it is not ready, or does not lead. Without the API server, it can write neither an event nor a status. */
import { readFlag } from '../core/cluster-objects/pod-flags.ts'
import type { PodObject } from '../core/cluster-objects/pods.ts'
import { parseLeaderView } from '../core/leader-election/leader-view.ts'
import { LEASE_NAME, SHORT_LEASE, parseLeaseSpec } from '../core/leader-election/lease-state.ts'
import { hasStatus } from '../ports/cluster.ts'
import { LEASES } from '../ports/resources.ts'
import { listContenders } from '../report/explain/leader-check.ts'
import type { OverdueLease } from '../report/snapshot/clues.ts'
import { describePermission, tryRead } from './api-reads.ts'
import type { Connection } from './connection.ts'

const HEALTH_PORT = 17472
const RESPONSE_TIMEOUT_MS = 5000

/** Returns the first line of `/readyz`; undefined if a controller is ready, or the first one does not answer. */
export async function readControllerProblem(
  connection: Connection,
  controllers: readonly PodObject[],
): Promise<string | undefined> {
  const [pod] = controllers
  if (!pod || controllers.some(({ ready }) => ready)) return undefined
  try {
    await fetchFrom(connection, pod, '/readyz')
    return undefined
  } catch (error) {
    const body = error instanceof Error && hasStatus(error, 503) ? error.cause : undefined
    return typeof body === 'string' ? body.split('\n')[0] : undefined
  }
}

/** Returns undefined while the Lease is renewed. Otherwise it asks the controllers, since a wrong clock also makes a Lease look old. */
export async function readOverdueLease(
  connection: Connection,
  controllers: readonly PodObject[],
): Promise<OverdueLease | undefined> {
  const { cluster, metallbNamespace: namespace } = connection
  const contenders = listContenders(controllers)
  if (contenders.length === 0) return undefined
  const lease = await tryRead(describePermission('get', LEASES, namespace), () =>
    cluster.get(LEASES, { namespace, name: LEASE_NAME }),
  )
  if (lease.unavailable !== undefined) return undefined
  const { renewTime } = parseLeaseSpec(lease.value ?? {})
  const ageMs = renewTime ? Date.now() - Date.parse(renewTime) : undefined
  if (ageMs !== undefined && Math.abs(ageMs) < SHORT_LEASE.durationMs) return undefined
  const answers = contenders.map(async (pod) => ({
    pod: pod.name,
    view: await fetchFrom(connection, pod, '/debug/leader').then(parseLeaderView, () => undefined),
  }))
  return { ageMs, controllers: await Promise.all(answers) }
}

function fetchFrom(
  { podClient, metallbNamespace: namespace, requestTimeoutMs }: Connection,
  { name, args }: PodObject,
  path: string,
): Promise<string> {
  const port = Number(readFlag(args, 'health-probe-port') ?? HEALTH_PORT)
  const signal = AbortSignal.timeout(Math.min(RESPONSE_TIMEOUT_MS, requestTimeoutMs))
  return podClient.fetch({ namespace, name }, port, path, signal)
}
