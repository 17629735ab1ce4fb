/**
 * Keeps the speaker not ready while a change has cost its node a BGP session (core/bgp/turns.ts has the rule). A rolling update then
 * stops at this node, whichever value, image or backend is the cause. The speaker holds in two cases:
 *
 * - It is new, and has had no session yet, although its node has had one (core/bgp/last-sessions.ts).
 * - It has the turn of a BGPPeer, and no session with the new settings. Only one node has that turn. A good turn is too short for the
 *   kubelet to notice, which needs three probes; waiting for an error would let an update pass for 10 s more.
 *
 * No other loss of a session counts: a rolling update would replace all speakers at once if a router made them not ready.
 * The backend has its own, limited wait (start-wait.ts), which also covers the time until the BGPPeers are listed.
 */
import { mayHaveCostSession } from '../../core/bgp/last-sessions.ts'
import type { StartedSpeaker } from '../../core/bgp/last-sessions.ts'
import type { SessionStatus } from '../../core/bgp/session-view.ts'
import type { BgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import { SESSIONS_TIMEOUT_MS } from './start-wait.ts'

const NOT_STARTED = 'not started: see the ConfigurationState and the log of this speaker'
/** Without its CRDs or the role for them, the backend cannot list the sessions. */
const NO_FRR_REPORT = 'no report from frr-k8s: if it is not installed, set --bgp-backend=native'

export interface RolloutHoldDeps {
  readonly clock: Clock
  readonly usesFrr: boolean
  readonly describeSelf: () => StartedSpeaker
  /** Takes the errors of the sessions that have been missing for SESSIONS_TIMEOUT_MS. Undefined: there are none. */
  readonly report: (errors: string | undefined) => void
}

export class RolloutHold {
  readonly #deps: RolloutHoldDeps
  readonly #timer: DeadlineTimer
  #statuses: ReadonlyMap<string, BgpPeerStatus> = new Map()
  #sessions: readonly SessionStatus[] = []
  /** False from the first session on, or once no BGPPeer expects one. */
  #isNew = true
  /** Undefined: the speaker does not hold. */
  #hold: { readonly errors: string; readonly reportAt: number } | undefined

  constructor(deps: RolloutHoldDeps) {
    this.#deps = deps
    this.#timer = new DeadlineTimer(deps.clock, () => this.#update())
  }

  /** Takes the status of each BGPPeer that selects this node, by name. That includes invalid ones, and those without their Secret. */
  setStatuses(statuses: ReadonlyMap<string, BgpPeerStatus>): void {
    const self = this.#deps.describeSelf()
    this.#statuses = statuses
    this.#isNew &&= statuses.values().some((it) => mayHaveCostSession(it, self))
    this.#update()
  }

  /** Takes all sessions of this node. */
  setSessions(sessions: readonly SessionStatus[]): void {
    this.#sessions = sessions
    this.#isNew &&= sessions.every(({ state }) => state !== 'established')
    this.#update()
  }

  notReady(): string[] {
    return this.#hold
      ? [`no BGP session, although this node has had one: ${this.#hold.errors}`]
      : []
  }

  #update(): void {
    const { clock, report } = this.#deps
    const now = clock.now()
    const errors = this.#listErrors().join('; ')
    const reportAt = this.#hold?.reportAt ?? now + SESSIONS_TIMEOUT_MS
    this.#hold = errors ? { errors, reportAt } : undefined
    this.#timer.set(errors && now < reportAt ? reportAt : Infinity)
    report(now < reportAt ? undefined : this.#hold?.errors)
  }

  #listErrors(): string[] {
    const self = this.#deps.describeSelf()
    const unreported = this.#deps.usesFrr ? NO_FRR_REPORT : NOT_STARTED
    return [...this.#statuses].flatMap(([name, status]) => {
      const session = this.#sessions.find(({ peer }) => peer === name)
      const isDownInTurn =
        status.turn?.node === self.node &&
        session &&
        session.state !== 'established' &&
        !session.isOutdated
      if (!isDownInTurn && !(this.#isNew && mayHaveCostSession(status, self))) return []
      const error = session ? (session.lastError?.text ?? 'not established yet') : unreported
      return `BGPPeer ${name}: ${error}`
    })
  }
}
