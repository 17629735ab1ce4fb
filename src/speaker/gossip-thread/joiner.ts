/**
 * Joins the speakers that the API lists until each is a member. Retries often at first, because a whole cluster
 * may be starting, then less often, to repair network partitions.
 *
 * MetalLB's speakers hand nothing over: they stop answering for the VIPs of a member as soon as they learn of it. So a
 * new speaker first learns VIPs and members, and only then makes itself known. A new speaker of MetalLB does that, too, but it
 * accepts joins from its start, and would be elected before it answers. So a new pod (NEW_POD_MS) gets time to join by itself.
 *
 *   state   | this node                                                    | until
 *   --------|--------------------------------------------------------------|-----------------------------------
 *   hidden  | neither joins other speakers nor lets them join              | it knows the VIPs
 *   joining | pulls the members from a few speakers, then joins each one   | each speaker has replied or failed
 *   joined  | joins those that are no members, except new pods             |
 */
import { anySucceeds } from '../../adapters/process/delay.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { Log } from '../../ports/log.ts'

const FAST_RETRY_MS = 2000
const FAST_RETRY_PERIOD_MS = 60_000
const RETRY_MS = 10_000
/** Longest wait for the API's list of speakers. Within RETRY_MS, those that run join this node themselves. */
const LIST_TIMEOUT_MS = 15_000
/** Longest wait for their replies. */
const FIRST_ROUND_MS = 3000
/** Speakers from which the members are pulled first; one reply is enough. */
const PULL_SPEAKERS = 3
const PULL_TIMEOUT_MS = 2000
/** A speaker that refuses the join may still be hidden. If it follows within this time, it needs no hold-down. */
const HIDDEN_SPREAD_MS = 100
/** A pod is new while it is pending, and for this time. A speaker of MetalLB needs 0.4 to 1.3 s in the lab. */
const NEW_POD_MS = 5000

export interface JoinerDeps {
  readonly clock: Clock
  readonly log: Log
  /** Own address, which is skipped. */
  readonly self: string
  /** Returns the addresses of all members. */
  readonly members: () => ReadonlySet<string>
  /** Resolves with true if the speaker has sent its members. It does not learn of this node. */
  readonly pull: (address: string) => Promise<boolean>
  /** Resolves with true if the speaker accepted the join. */
  readonly join: (address: string) => Promise<boolean>
  /** Called once, after the first round: every speaker that is reachable knows this node. */
  onJoined(): void
}

export class Joiner {
  readonly #deps: JoinerDeps
  readonly #timer: DeadlineTimer
  readonly #firstRoundEnd: DeadlineTimer
  readonly #joining = new Set<string>()
  /** Undefined until the API has listed the speakers. */
  #addresses: readonly string[] | undefined
  /** By address: until when its pod is new; Infinity while it is pending. */
  readonly #newUntil = new Map<string, number>()
  #state: 'hidden' | 'joining' | 'joined' = 'hidden'
  #startedAt = 0
  #pulled: Promise<void> | undefined
  #closed = false

  constructor(deps: JoinerDeps) {
    this.#deps = deps
    this.#timer = new DeadlineTimer(deps.clock, () => void this.#joinMissing())
    this.#firstRoundEnd = new DeadlineTimer(deps.clock, () => this.#finishFirstRound())
  }

  get isHidden(): boolean {
    return this.#state === 'hidden'
  }

  get joined(): boolean {
    return this.#state === 'joined'
  }

  /** `pending`: those whose pod has not started. */
  setAddresses(addresses: readonly string[], pending: readonly string[] = []): void {
    const latest = this.#deps.clock.now() + NEW_POD_MS
    for (const [address, until] of this.#newUntil)
      this.#newUntil.set(address, Math.min(until, latest))
    for (const address of pending) this.#newUntil.set(address, Infinity)
    this.#addresses = addresses.filter((address) => address !== this.#deps.self)
    void this.#joinMissing()
  }

  /** Starts to join: this node knows the VIPs. */
  start(): void {
    if (!this.isHidden || this.#closed) return
    this.#state = 'joining'
    this.#startedAt = this.#deps.clock.now()
    this.#firstRoundEnd.setDelay(LIST_TIMEOUT_MS)
    void this.#joinMissing()
  }

  close(): void {
    this.#closed = true
    this.#firstRoundEnd.cancel()
    this.#timer.cancel()
  }

  async #joinMissing(): Promise<void> {
    if (this.isHidden || !this.#addresses) return
    this.#timer.cancel()
    const { clock, log, join } = this.#deps
    const members = this.#deps.members()
    for (const [address, until] of this.#newUntil)
      if (until <= clock.now()) this.#newUntil.delete(address)
    const missing = this.#addresses
      .filter((it) => !members.has(it) && !this.#joining.has(it))
      .filter((it) => !this.joined || !this.#newUntil.has(it))
    this.#pulled ??= this.#startFirstRound(missing)
    const results = await Promise.all(
      missing.map(async (address) => {
        this.#joining.add(address)
        await this.#pulled
        const joined = await join(address)
        this.#joining.delete(address)
        log[joined ? 'info' : 'debug'](joined ? 'gossip-joined' : 'gossip-join-failed', { address })
        return joined
      }),
    )
    if (this.#closed) return
    if (this.#joining.size === 0 && !this.joined) {
      const endsAt = results.includes(false) ? this.#startedAt + HIDDEN_SPREAD_MS : -Infinity
      if (clock.now() < endsAt) this.#firstRoundEnd.set(endsAt)
      else this.#finishFirstRound()
    }
    const isStarting = clock.now() - this.#startedAt < FAST_RETRY_PERIOD_MS
    const retryAt = clock.now() + (isStarting ? FAST_RETRY_MS : RETRY_MS)
    this.#timer.set(Math.min(retryAt, ...this.#newUntil.values()))
  }

  /** Resolves when a speaker has sent its members, or none does. */
  async #startFirstRound(addresses: readonly string[]): Promise<void> {
    const { clock, pull } = this.#deps
    this.#firstRoundEnd.setDelay(FIRST_ROUND_MS)
    for (const group of [addresses.slice(0, PULL_SPEAKERS), addresses.slice(PULL_SPEAKERS)]) {
      if (await anySucceeds(clock, PULL_TIMEOUT_MS, group.map(pull))) return
    }
  }

  #finishFirstRound(): void {
    if (this.joined || this.#closed) return
    this.#state = 'joined'
    this.#deps.onJoined()
  }
}
