/**
 * Performs the effects of VipOwners: sends the changes to the packet thread first, then handover messages to other
 * speakers, then takeovers and owners to the main thread. Throttled, except after a change of members or candidates:
 * many messages of other speakers and of the packet thread concern one address each.
 */
import { delay } from '../../adapters/process/delay.ts'
import { runInSlices } from '../../adapters/process/slices.ts'
import { isSameOwner } from '../../core/election/reports/owner-view.ts'
import type { AddressOwners, OwnerView } from '../../core/election/reports/owner-view.ts'
import type { VipOwners } from '../../core/election/vip-owners.ts'
import type { Steps } from '../../core/steps.ts'
import type { HandoverMessage } from '../../core/wire/handover.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { Log } from '../../ports/log.ts'
import type { AnnounceMessage, GossipToMain } from '../messages/messages.ts'
import { Throttle } from '../throttle.ts'

/** Pause after each run, as a multiple of its duration. Status and events can wait longer than other speakers. */
const PUBLISH_REST_FACTOR = 1
const OWNERS_REST_FACTOR = 3
/** Thousands of descriptions in one turn of the event loop would exceed the limit of 100 ms for this thread. */
const MAX_ADDRESSES_PER_TURN = 500
/**
 * The first election changes all addresses. If it takes longer, gossip gets a turn before its publication, since a turn of this
 * thread has a limit of 100 ms. A failover never waits.
 */
const LONG_ELECTION_MS = 40

export interface OwnershipPublisherDeps {
  readonly clock: Clock
  readonly log: Log
  /** Returns the Unix time. */
  readonly unixMs: () => number
  readonly toMain: (message: GossipToMain) => void
  readonly toPacket: (message: AnnounceMessage) => void
  readonly sendHandover: (to: string, message: HandoverMessage) => void
  /** Called after each publish while this node answers for no address. */
  readonly onIdle: () => void
}

export class OwnershipPublisher {
  readonly #vips: VipOwners
  readonly #deps: OwnershipPublisherDeps
  readonly #publishes: Throttle
  readonly #ownerReports: Throttle
  readonly #descriptions: Throttle
  readonly #timer: DeadlineTimer
  /** Owners that the main thread has got, by address. */
  readonly #reported = new Map<string, readonly OwnerView[]>()
  #hasElected = false
  #hasReported = false
  #isClosed = false
  #onOwnersApplied: (() => void) | undefined

  constructor(vips: VipOwners, deps: OwnershipPublisherDeps) {
    this.#vips = vips
    this.#deps = deps
    const { clock } = deps
    this.#publishes = new Throttle(clock, PUBLISH_REST_FACTOR, () => this.publish())
    this.#ownerReports = new Throttle(clock, OWNERS_REST_FACTOR, () => this.#reportOwners())
    this.#descriptions = new Throttle(clock, 0, () => runInSlices(clock, this.#describe()))
    this.#timer = new DeadlineTimer(clock, () => {
      vips.tick(clock.now())
      this.publish()
    })
  }

  /** Publishes soon, after a change of a few addresses. */
  schedule(): void {
    this.#publishes.trigger()
  }

  /** Publishes the result of an election that began at `startedAt`. */
  publishElection(startedAt: number, onPublished: () => void = () => undefined): void {
    const { clock } = this.#deps
    const publish = () => {
      if (this.#isClosed) return
      this.publish()
      onPublished()
    }
    const waits = !this.#hasElected && clock.now() - startedAt > LONG_ELECTION_MS
    this.#hasElected = true
    if (waits) clock.after(0, publish)
    else publish()
  }

  /** Publishes now. */
  publish(): void {
    const { clock, log, toMain, toPacket, unixMs, sendHandover, onIdle } = this.#deps
    const { vips, send } = this.#vips.takeEffects()
    if (vips) toPacket({ kind: 'announce', ...vips })
    for (const { to, message } of send) {
      log.debug('handover-message-sent', { to, ...message })
      sendHandover(to, message)
    }
    const takeovers = this.#vips.reports.takeCompletedTakeovers(clock.now(), unixMs())
    if (takeovers.length > 0) toMain({ kind: 'takeovers', takeovers })
    // In a later turn of the event loop: gossip must not wait for both at once.
    clock.after(0, () => this.#ownerReports.trigger())
    this.#timer.set(this.#vips.nextDeadline)
    if (this.#vips.isIdle) onIdle()
  }

  /** Sends the main thread all owners with their reasons, for its view. Requests during that work get one further answer. */
  describeAll(): void {
    this.#descriptions.trigger()
  }

  *#describe(): Steps {
    const owners = yield* this.#vips.reports.currentOwners(this.#deps.clock.now())
    this.#deps.toMain({ kind: 'currentOwners', owners })
  }

  /** The main thread has processed the last report of owners. */
  ownersApplied(): void {
    this.#onOwnersApplied?.()
  }

  /** Stops answering for all addresses. */
  close(): void {
    this.#isClosed = true
    this.#publishes.close()
    this.#ownerReports.close()
    this.#timer.cancel()
    this.#deps.toPacket({ kind: 'announce', ...this.#vips.stop() })
  }

  /** Resolves when the main thread has processed the report. */
  async #reportOwners(): Promise<void> {
    // The first report must have all addresses.
    if (this.#vips.isPreparing) return
    const owners = new Map<string, AddressOwners>()
    for (let left = this.#vips.reports.ownerChangeCount; left > 0; left -= MAX_ADDRESSES_PER_TURN) {
      for (const it of this.#vips.reports.takeOwnerChanges(MAX_ADDRESSES_PER_TURN))
        owners.set(it.ip, it)
      if (left > MAX_ADDRESSES_PER_TURN) await delay(this.#deps.clock, 0)
    }
    const changes = [...owners.values()].filter((it) => this.#isUnreported(it))
    // The first report comes also without addresses: the main thread then knows that statuses of dead nodes are obsolete.
    if (changes.length === 0 && (this.#hasReported || this.#vips.isStarting)) return
    this.#hasReported = true
    for (const { ip, owners } of changes) {
      if (owners.length > 0) this.#reported.set(ip, owners)
      else this.#reported.delete(ip)
    }
    this.#deps.toMain({ kind: 'owners', changes })
    await new Promise<void>((resolve) => {
      this.#onOwnersApplied = resolve
    })
  }

  #isUnreported({ ip, owners }: AddressOwners): boolean {
    const reported = this.#reported.get(ip) ?? []
    return (
      owners.length !== reported.length || !owners.every((it, i) => isSameOwner(it, reported[i]))
    )
  }
}
