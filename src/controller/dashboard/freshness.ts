/**
 * Finds out whether the objects of the dashboard are old. The watches alone do not show it: they
 * notice a silent API server after 45 s or more, and one that has lost etcd perhaps never. The
 * checks also run without a browser, so that the first report already has their result.
 */
import { delay, withTimeout } from '../../adapters/process/delay.ts'
import { formatList } from '../../core/format-list.ts'
import type { Clock } from '../../ports/clock.ts'
import { isTransient } from '../../ports/cluster.ts'
import type { Cluster, Store } from '../../ports/cluster.ts'
import { NAMESPACES } from '../../ports/resources.ts'

/** Pause between two checks, and the time that the API server has for its answer. */
export const CHECK_MS = 5000
/** A watch whose version has expired (410) is no fault, but counts as failing for two checks. */
const MAX_FAILING_CHECKS = 2

export interface FreshnessOptions {
  readonly cluster: Pick<Cluster, 'get'>
  readonly clock: Clock
  /** Each check requests this Namespace. */
  readonly namespace: string
  readonly stores: readonly Pick<Store, 'resource' | 'synced' | 'isFailing'>[]
}

/** Calls `onChange` with the reason why the objects are old, or undefined, and with their age. Ends with `signal`. */
export async function monitorFreshness(
  { cluster, clock, namespace, stores }: FreshnessOptions,
  onChange: (outdated: string | undefined, ageMs: number) => void,
  signal: AbortSignal,
): Promise<void> {
  let outdated: string | undefined
  let failingChecks = 0
  let currentAt = clock.now()
  while (!signal.aborted) {
    const answer = cluster.get(NAMESPACES, { name: namespace }).then(
      () => true,
      (error: unknown) => !isTransient(error),
    )
    const isAnswered = await withTimeout(clock, CHECK_MS, answer)
    const failing = stores.filter(({ synced, isFailing }) => synced && isFailing)
    failingChecks = failing.length > 0 ? failingChecks + 1 : 0
    if (isAnswered && failingChecks === 0) currentAt = clock.now()
    const before = outdated
    outdated = undefined
    if (!isAnswered) outdated = 'the controller has lost the API server'
    // After an outage, the objects stay old until all watches are back.
    else if (failingChecks > (before === undefined ? MAX_FAILING_CHECKS : 0)) {
      const kinds = new Set(failing.map(({ resource }) => resource.plural))
      outdated = `the controller cannot watch ${formatList([...kinds], 3)}`
    }
    if (outdated !== before) onChange(outdated, clock.now() - currentAt)
    await delay(clock, CHECK_MS, signal)
  }
}
