/** Leases of the kubelets: each one renews its own every 10 s, so they show which nodes reach the API server. */
import { parseLeaseSpec } from '../../core/leader-election/lease-state.ts'
import { parseTime } from '../../core/rfc3339.ts'
import type { Cluster, KubeObject } from '../../ports/cluster.ts'
import { LEASES } from '../../ports/resources.ts'

const NAMESPACE = 'kube-node-lease'
const DEFAULT_DURATION_SECONDS = 40

const renewTimeOf = (object: KubeObject | undefined): string | undefined =>
  (object && parseLeaseSpec(object).renewTime) ?? undefined

/** A short Lease must not make the check stricter: after a failure of its server, a kubelet renews it late. */
const MIN_AGE_LIMIT_MS = 20_000

/** A kubelet renews its Lease after a quarter of its duration. */
function isCurrent(object: KubeObject): boolean {
  const { renewTime, leaseDurationSeconds } = parseLeaseSpec(object)
  const ageMs = Math.abs(Date.now() - (parseTime(renewTime ?? undefined) ?? -Infinity))
  const halfDurationMs = 500 * (leaseDurationSeconds ?? DEFAULT_DURATION_SECONDS)
  return ageMs <= Math.max(MIN_AGE_LIMIT_MS, halfDurationMs)
}

/** Returns when the Lease of the node was renewed, and whether most others are up to date. */
export async function checkLeases(
  client: Pick<Cluster, 'list'>,
  node: string,
): Promise<{ renewTime: string | undefined; kubeletsAlive: boolean }> {
  const leases = await client.list(LEASES, { namespace: NAMESPACE })
  const others = leases.filter(({ metadata }) => metadata.name !== node)
  const alive = others.filter(isCurrent)
  return {
    renewTime: renewTimeOf(leases.find(({ metadata }) => metadata.name === node)),
    kubeletsAlive: 2 * alive.length > others.length,
  }
}

/** Rejects for a node without a Lease. */
export const readRenewTime = async (
  client: Pick<Cluster, 'get'>,
  node: string,
): Promise<string | undefined> =>
  renewTimeOf(await client.get(LEASES, { namespace: NAMESPACE, name: node }))
