/** Passes on the takeovers that have happened for clients. A node that is cut off takes all addresses, but only in its own view. */
import { withTimeout } from '../../adapters/process/delay.ts'
import type { Takeover } from '../../core/election/reports/takeover.ts'
import { PODS } from '../../ports/resources.ts'
import type { SpeakerDeps } from '../deps.ts'

/** A later answer may have waited for the cable. */
const ANSWER_MS = 3000

/** `isAlone`: this speaker has no other member. */
export function countTakeovers(
  { clock, cluster, options }: Pick<SpeakerDeps, 'clock' | 'cluster' | 'options'>,
  takeovers: readonly Takeover[],
  isAlone: boolean,
  record: (takeovers: readonly Takeover[]) => void,
): void {
  const real = takeovers.filter(({ wasCutOff }) => !wasCutOff)
  if (!isAlone || !real.some(({ cause }) => cause === 'nodeGone')) return record(real)
  // Of two nodes, each sees the other one gone. The API server answers the one that clients still reach.
  const request = cluster.get(PODS, { namespace: options.namespace, name: options.pod })
  withTimeout(clock, ANSWER_MS, request).then(
    (pod) => pod && record(real),
    () => undefined,
  )
}
