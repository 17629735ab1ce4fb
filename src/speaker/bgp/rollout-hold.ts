/**
 * Keeps a new speaker not ready if its node has had BGP sessions (core/bgp/last-sessions.ts), and it gets none. A rolling update then
 * stops at this node, whichever value, image or backend is the cause. Nothing else in the speaker depends on this state.
 *
 * | state    | ready | next state                                                                                    |
 * | -------- | ----- | --------------------------------------------------------------------------------------------- |
 * | unknown  | yes   | the BGPPeers are listed: waiting if one selects the node, and has had a session with it since |
 * |          |       | its boot; otherwise released                                                                  |
 * | waiting  | no    | holding after SESSIONS_TIMEOUT_MS; released with any session, or when no such BGPPeer is left |
 * | holding  | no    | released in the same ways. Until then, it reports the problem BGPSessionsLost                 |
 * | released | yes   | none: a rolling update would replace all speakers at once if a router made them not ready     |
 *
 * The backend has its own, limited wait (start-wait.ts), which also covers the state unknown.
 */
import { hadSession } from '../../core/bgp/last-sessions.ts'
import type { SessionStatus } from '../../core/bgp/session-view.ts'
import type { BgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import type { Clock } from '../../ports/clock.ts'
import { SESSIONS_TIMEOUT_MS } from './start-wait.ts'

const NOT_STARTED = 'not started: see the ConfigurationState and the log of this speaker'
/** Without its CRDs or the role for them, the backend cannot list the sessions. */
const NO_FRR_REPORT = 'no report from frr-k8s: if it is not installed, set --bgp-backend=native'

export interface RolloutHoldDeps {
  readonly clock: Clock
  /** Name of this node. */
  readonly self: string
  readonly usesFrr: boolean
  /** Returns the Unix time of its boot, in ms. */
  readonly bootedAt: () => number
  /** Takes the errors of the missing sessions. Undefined: the speaker does not hold the update. */
  readonly report: (errors: string | undefined) => void
}

export class RolloutHold {
  readonly #deps: RolloutHoldDeps
  #state: 'unknown' | 'waiting' | 'holding' | 'released' = 'unknown'
  /** Names of the BGPPeers with which the node has had a session. */
  #peers: readonly string[] = []
  #sessions: readonly SessionStatus[] = []

  constructor(deps: RolloutHoldDeps) {
    this.#deps = deps
  }

  /** Takes the status of each BGPPeer that selects this node, by name. That includes invalid ones, and those without their Secret. */
  setStatuses(statuses: ReadonlyMap<string, BgpPeerStatus>): void {
    if (this.#state === 'released') return
    const { clock, self, bootedAt } = this.#deps
    this.#peers = [...statuses].flatMap(([name, it]) =>
      hadSession(it, self, bootedAt()) ? name : [],
    )
    if (this.#peers.length === 0) this.#state = 'released'
    if (this.#state === 'unknown') {
      this.#state = 'waiting'
      clock.after(SESSIONS_TIMEOUT_MS, () => {
        if (this.#state === 'waiting') this.#state = 'holding'
        this.#report()
      })
    }
    this.#report()
  }

  /** Takes all sessions of this node. */
  setSessions(sessions: readonly SessionStatus[]): void {
    this.#sessions = sessions
    if (sessions.some(({ state }) => state === 'established')) this.#state = 'released'
    this.#report()
  }

  notReady(): string[] {
    const isHeld = this.#state === 'waiting' || this.#state === 'holding'
    return isHeld ? [`no BGP session, although this node has had one: ${this.#errors}`] : []
  }

  #report(): void {
    this.#deps.report(this.#state === 'holding' ? this.#errors : undefined)
  }

  get #errors(): string {
    const errorOf = (name: string) => {
      const session = this.#sessions.find(({ peer }) => peer === name)
      if (!session) return this.#deps.usesFrr ? NO_FRR_REPORT : NOT_STARTED
      return session.lastError?.text ?? 'not established yet'
    }
    return this.#peers.map((name) => `BGPPeer ${name}: ${errorOf(name)}`).join('; ')
  }
}
