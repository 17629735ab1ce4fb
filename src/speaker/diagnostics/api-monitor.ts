/** Runs core/diagnosis/api-access.ts. Sends requests only while another speaker needs evidence. */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { ApiAccess } from '../../core/diagnosis/api-access.ts'
import type { PeerEvidence } from '../../core/diagnosis/peer-evidence.ts'
import type { ApiState } from '../../core/memberlist/check-results.ts'
import type { Clock } from '../../ports/clock.ts'

const CHECK_INTERVAL_MS = 2000
const REQUEST_INTERVAL_MS = 10_000
/** An answer counts until the next one is overdue. */
const ANSWER_TTL_MS = 2 * REQUEST_INTERVAL_MS

export interface ApiMonitorDeps {
  readonly clock: Clock
  readonly evidence: PeerEvidence
  readonly isFailing: () => boolean
  /** Sends any small request to the API server. */
  readonly request: () => Promise<unknown>
  /** Returns the addresses that would move. */
  readonly listOwned: () => readonly string[]
  readonly onChange: (state: ApiState | undefined) => void
}

export function monitorApi(deps: ApiMonitorDeps): void {
  const { clock, evidence } = deps
  const access = new ApiAccess()
  const publish = sendChanges(deps.onChange)
  let [requestedAt, answeredAt] = [-Infinity, -Infinity]
  const check = () => {
    const now = clock.now()
    const isFailing = deps.isFailing()
    if (!isFailing && evidence.isApiRequested && now - requestedAt >= REQUEST_INTERVAL_MS) {
      requestedAt = now
      deps.request().then(
        () => (answeredAt = now),
        () => (answeredAt = -Infinity),
      )
    }
    const isAnswered = now - answeredAt <= ANSWER_TTL_MS
    const answersElsewhere = isFailing && evidence.hasApiAccess(deps.listOwned())
    publish(access.update({ isFailing, isAnswered, answersElsewhere }, now))
    clock.after(CHECK_INTERVAL_MS, check)
  }
  clock.after(CHECK_INTERVAL_MS, check)
}
