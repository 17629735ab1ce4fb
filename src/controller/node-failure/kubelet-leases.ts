/** Leases of the kubelets: each one renews its own every 10 s, so they show which nodes reach the API server. */
import { delay } from '../../adapters/process/delay.ts'
import { parseLeaseSpec } from '../../core/leader-election/lease-state.ts'
import { parseTime } from '../../core/rfc3339.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Cluster, KubeObject } from '../../ports/cluster.ts'
import { LEASES } from '../../ports/resources.ts'

const NAMESPACE = 'kube-node-lease'
const DEFAULT_DURATION_SECONDS = 40

const renewTimeOf = (object: KubeObject | undefined): string | undefined =>
  (object && parseLeaseSpec(object).renewTime) ?? undefined

/** A short Lease must not make the check stricter: after a failure of its server, a kubelet renews it late. */
const MIN_AGE_LIMIT_MS = 20_000

const LIST_INTERVAL_MS = 10_000

/** A kubelet renews its Lease after a quarter of its duration. */
const ageLimitOf = (object: KubeObject): number =>
  Math.max(
    MIN_AGE_LIMIT_MS,
    500 * (parseLeaseSpec(object).leaseDurationSeconds ?? DEFAULT_DURATION_SECONDS),
  )

type Client = Pick<Cluster, 'list'>

/** `renewTime` is a date of the kubelet, so a Lease is current if it has changed lately by the clock of this controller. */
export class KubeletLeases {
  readonly #clock: Clock
  #renewals: ReadonlyMap<string, { renewTime: string | undefined; at: number }> = new Map()
  #listedAt = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Lists the Leases until the signal aborts. A watch would be silent after its API server has failed with the node. */
  async poll(client: Client, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      // The caller of `check` reports errors.
      await this.#list(client).catch(() => undefined)
      await delay(this.#clock, LIST_INTERVAL_MS, signal)
    }
  }

  /** Returns when the Lease of the node was renewed, and whether most others are up to date. */
  async check(
    client: Client,
    node: string,
  ): Promise<{ renewTime: string | undefined; kubeletsAlive: boolean }> {
    const others = (await this.#list(client)).filter(({ metadata }) => metadata.name !== node)
    const ageOf = ({ metadata }: KubeObject) =>
      this.#listedAt - (this.#renewals.get(metadata.name)?.at ?? -Infinity)
    const alive = others.filter((it) => ageOf(it) <= ageLimitOf(it))
    return {
      renewTime: this.#renewals.get(node)?.renewTime,
      kubeletsAlive: 2 * alive.length > others.length,
    }
  }

  async #list(client: Client): Promise<readonly KubeObject[]> {
    const leases = await client.list(LEASES, { namespace: NAMESPACE })
    const now = this.#clock.now()
    // After failed lists, a change may be old.
    const changedAt = Math.min(now, this.#listedAt + LIST_INTERVAL_MS)
    const renewals = leases.map((lease) => {
      const { name } = lease.metadata
      const [last, renewTime] = [this.#renewals.get(name), renewTimeOf(lease)]
      if (last)
        return [name, last.renewTime === renewTime ? last : { renewTime, at: changedAt }] as const
      // Until the first change, the date is all that is known.
      const ageMs = Math.abs(Date.now() - (parseTime(renewTime) ?? -Infinity))
      return [name, { renewTime, at: now - ageMs }] as const
    })
    this.#renewals = new Map(renewals)
    this.#listedAt = now
    return leases
  }
}

/** Rejects for a node without a Lease. */
export const readRenewTime = async (
  client: Pick<Cluster, 'get'>,
  node: string,
): Promise<string | undefined> =>
  renewTimeOf(await client.get(LEASES, { namespace: NAMESPACE, name: node }))
