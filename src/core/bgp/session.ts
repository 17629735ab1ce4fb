/**
 * BGP session with one peer as a state machine without I/O (RFC 4271, section 8): events of the
 * connection and the time go in, effects come out. It always connects and never listens, and it
 * only advertises: received routes are checked and dropped.
 *
 * This class handles the states Idle and Connect, connection.ts the others. Times are those of `now`,
 * in ms.
 */
import { PauseGuard } from '../process-pause.ts'
import type { Random } from '../random.ts'
import { Deadline, Timers } from '../timers.ts'
import type { Capabilities } from '../wire/bgp/capabilities.ts'
import type { Notification, NotificationName } from '../wire/bgp/notification.ts'
import { ConnectBackoff, withJitter } from './connect-backoff.ts'
import type { AttemptResult } from './connect-backoff.ts'
import { Connection } from './connection.ts'
import { addError, describeErrors } from './error-history.ts'
import type { ErrorHistory } from './error-history.ts'
import { allCapabilities, chooseCapabilities, createOpen } from './negotiation.ts'
import { hasAddress, hasOtherTimers, needsReconnect } from './peer-settings.ts'
import type { PeerSettings } from './peer-settings.ts'
import type { RouteTable } from './route-table.ts'
import type { NextHops, SessionEffect, SessionLogEvent } from './session-effects.ts'
import { describeConnectError, describeNoAnswer } from './session-errors.ts'
import { nameOf } from './session-view.ts'
import type { SessionCounters, SessionStatus, SessionView } from './session-view.ts'

export interface SessionOptions {
  /** A node without an IPv4 address derives its router ID from its name. */
  readonly nodeName: string
  readonly random: Random
  /** The peer must not use its routes of before the boot: kube-proxy has no rules yet. */
  readonly hasJustBooted?: boolean | undefined
}

/** Subcodes of the NOTIFICATION Cease (RFC 4486) with which `stop` ends a session. */
export type CeaseReason = 'administrativeShutdown' | 'peerDeconfigured'

/** Longer than the kernel takes to find that no host answers ARP, which is the better error. */
const CONNECT_TIMEOUT_MS = 10_000
/** The kernel repeats a SYN after 1 s, and then ever later: a new connection starts with a new SYN. */
const NEW_SYN_MS = 2000

const noMessages = () => ({ open: 0, update: 0, notification: 0, keepalive: 0, routeRefresh: 0 })

export class BgpSession {
  /** Takes what happens on the TCP connection. Undefined in the states Idle and Connect. */
  connection: Connection | undefined
  readonly #options: SessionOptions
  readonly #timers = new Timers()
  /** After a process pause, messages of the peer wait in the socket: they are read before timers fire. */
  readonly #pauseGuard = new PauseGuard(this.#timers, () => undefined)
  /** Idle: time of the next attempt. Connect: of the next SYN, or of the timeout. */
  readonly #connectTimer: Deadline
  readonly #backoff: ConnectBackoff
  readonly #counters: SessionCounters = {
    sent: noMessages(),
    received: noMessages(),
    malformed: {},
  }
  #effects: SessionEffect[] = []
  #settings: PeerSettings
  /** Offered to the peer. */
  #capabilities: Capabilities
  #wasEstablished = false
  #errors: ErrorHistory = {}
  #connectDeadline = 0
  /** Time of the last `connect` effect. */
  #lastSynAt = 0
  #routes: RouteTable | undefined
  #status: SessionStatus
  /** That of the last `changed` effect. */
  #reported: SessionStatus

  constructor(settings: PeerSettings, options: SessionOptions, now: number) {
    this.#options = options
    this.#settings = settings
    this.#capabilities = allCapabilities(settings)
    this.#backoff = new ConnectBackoff(options.random)
    this.#connectTimer = new Deadline(this.#timers, (at) => {
      if (this.#status.state === 'idle') return this.#connect(at)
      if (at >= this.#connectDeadline) return this.#end(describeNoAnswer(this.#settings), at)
      this.#effects.push({ kind: 'close' })
      this.#sendSyn(at)
    })
    this.#status = { ...nameOf(settings), state: 'idle', since: now, problems: [] }
    this.#reported = this.#status
  }

  /** Connects for the first time. */
  start(now: number): void {
    this.#connect(now)
  }

  /** FRR is about to end its session with this peer, which refuses ours until then. From then on, the node has no routes. */
  takeOver(now: number): void {
    if (this.#wasEstablished) return
    this.#backoff.startTakeover(now)
    if (this.#status.state === 'idle' && this.#connectTimer.isSet)
      this.#connectLater('refused', now)
  }

  /** The TCP connection is open. */
  connected(nextHops: NextHops, now: number): void {
    if (this.#status.state !== 'connect') return
    this.#connectTimer.cancel()
    this.#change({ state: 'openSent' })
    this.connection = this.#createConnection(nextHops, now)
  }

  /** There is no connection. `code`: name of the system error, such as `ECONNREFUSED`. */
  connectFailed(code: string, now: number): void {
    if (this.#status.state !== 'connect') return
    this.#end(describeConnectError(code, this.#settings), now)
  }

  /**
   * BFD lost the peer, which it had confirmed until `confirmedUntil`. It may mean an earlier session: a restarted
   * router connects before BFD notices.
   */
  peerLost(error: string, confirmedUntil: number, now: number): void {
    if (this.#status.state !== 'established' || confirmedUntil < this.#status.since) return
    this.connection?.close('bfdDown')
    this.#end(error, now)
  }

  /**
   * All routes to advertise; the last call applies. Sends only differences, and never resets the
   * session. Before the first call the session advertises nothing, not even End-of-RIB. Call it after
   * each change of the table. `changed`: the only prefixes that differ from the last call.
   */
  setRoutes(routes: RouteTable, changed?: Iterable<string>): void {
    this.#routes = routes
    this.connection?.setRoutes(routes, changed)
  }

  /**
   * Applies new settings of the same BGPPeer. Reconnects only if the connection depends on a changed
   * one; the adapter must then use the new settings.
   */
  setSettings(settings: PeerSettings, now: number): void {
    const before = this.#settings
    this.#settings = settings
    if (!needsReconnect(before, settings)) return this.#setTimers(before, now)
    this.#capabilities = allCapabilities(settings)
    this.#close('configurationChange', now)
    this.#errors = {}
    this.#change(nameOf(settings))
    this.#backoff.reset()
    // Not at once: the peer may still be removing the old routes.
    if (hasAddress(before)) this.#connectLater(0, now)
    else this.#connect(now)
  }

  /** With graceful restart, the peer keeps the routes until the next connection has the new timers. */
  #setTimers(before: PeerSettings, now: number): void {
    const settings = this.#settings
    if (this.connection && hasOtherTimers(before, settings)) {
      this.stopForRestart(now, 'configurationChange')
      this.#backoff.reset()
      return this.#connectLater(0, now)
    }
    // A corrected timer must not wait for the next attempt by the old one.
    const { connectRetryMs, holdTimeMs } = before
    const isSame = connectRetryMs === settings.connectRetryMs && holdTimeMs === settings.holdTimeMs
    if (isSame || this.#status.state !== 'idle' || !this.#connectTimer.isSet) return
    this.#backoff.reset()
    this.#connectLater(connectRetryMs === settings.connectRetryMs ? 0 : 'refused', now)
  }

  /** Withdraws all routes and ends the session for good. Everything is in the returned effects. */
  stop(reason: CeaseReason, now: number): void {
    this.#close(reason, now)
  }

  /** The peer keeps the routes after `stopForRestart`. */
  get canRestart(): boolean {
    return this.connection?.canRestart ?? this.#settings.gracefulRestart === true
  }

  /**
   * Ends the session so that the peer keeps the routes until it has those of the next session or
   * speaker. Peers without graceful restart get a withdrawal, and the `reason`.
   */
  stopForRestart(now: number, reason: NotificationName = 'administrativeShutdown'): void {
    if (!this.canRestart) return this.#close(reason, now)
    this.connection?.stop()
    this.#disconnect(now)
  }

  /** Fires due timers. */
  tick(now: number): void {
    this.#pauseGuard.run(now)
  }

  /** Returns the effects since the last call, in order. Call it after each input. */
  takeEffects(): SessionEffect[] {
    if (this.#status !== this.#reported) this.#effects.push({ kind: 'changed' })
    this.#reported = this.#status
    const effects = this.#effects
    this.#effects = []
    return effects
  }

  /** Time of the next call of `tick`. It can change with each input. */
  get nextDeadline(): number {
    return this.#pauseGuard.nextDeadline
  }

  get status(): SessionStatus {
    return this.#status
  }

  get view(): SessionView {
    const rib = this.connection?.rib
    const { families } = this.#settings
    const routes = new Map(
      [...(this.#routes ?? [])].filter(([, { prefix }]) => families.includes(prefix.family)),
    )
    return {
      ...this.#status,
      ...this.#counters,
      vrf: this.#settings.vrf ?? 'default',
      wantedPrefixes: routes.size,
      advertisedPrefixes: rib?.size ?? 0,
      pendingPrefixes: rib?.countPending(routes) ?? routes.size,
    }
  }

  #connect(now: number): void {
    this.#change({ state: 'connect' })
    this.#connectDeadline = now + CONNECT_TIMEOUT_MS
    this.#sendSyn(now)
  }

  #sendSyn(now: number): void {
    this.#lastSynAt = now
    const nextSynAt = now + withJitter(NEW_SYN_MS, this.#options.random)
    this.#connectTimer.set(Math.min(nextSynAt, this.#connectDeadline))
    if (hasAddress(this.#settings)) this.#effects.push({ kind: 'connect' })
  }

  #createConnection(nextHops: NextHops, now: number): Connection {
    const settings = this.#settings
    const { nodeName, random, hasJustBooted = false } = this.#options
    const hasRestarted = !this.#wasEstablished
    // After the first session, the peer has no routes from before the boot.
    const forwardingLost = hasRestarted && hasJustBooted
    const capabilities = { ...this.#capabilities, hasRestarted, forwardingLost }
    return new Connection(
      {
        settings,
        nextHops,
        open: createOpen(settings, nextHops[4], nodeName, capabilities),
        random,
        timers: this.#timers,
        counters: this.#counters,
        send: (bytes) => this.#effects.push({ kind: 'send', bytes }),
        onOpen: () => this.#change({ state: 'openConfirm' }),
        onEstablished: (at) => this.#established(at),
        onProblems: (problems) => this.#change({ problems }),
        onEnd: (error, at, notification) => this.#end(error, at, notification),
      },
      this.#routes,
      now,
    )
  }

  /** Ends a connection or an attempt, and connects again later. */
  #end(error: string, now: number, notification?: Notification): void {
    const { state, since, lastError, address } = this.#status
    const wasUp = state === 'established'
    this.#capabilities = chooseCapabilities(this.#capabilities, notification, this.#settings)
    if (wasUp) this.#log('warn', 'bgp-session-down', { address, error })
    else if (!Object.values(this.#errors).includes(error)) {
      this.#log('warn', 'bgp-session-failed', { address, error })
    }
    const kind = wasUp ? 'session' : this.connection?.hasCause ? 'notification' : 'symptom'
    this.#errors = addError(this.#errors, kind, error)
    this.#disconnect(now)
    const text = describeErrors(this.#errors)
    this.#change({ lastError: { text, since: lastError?.text === text ? lastError.since : now } })
    if (wasUp) this.#connectLater(now - since, now)
    else this.#connectLater(state === 'connect' ? 'unreachable' : 'refused', now)
  }

  #connectLater(result: AttemptResult, now: number): void {
    const delayMs = this.#backoff.next(result, this.#settings.connectRetryMs, now)
    // The time without an answer counts.
    const from = result === 'unreachable' ? this.#lastSynAt : now
    this.#connectTimer.set(Math.max(now, from + delayMs))
  }

  #close(reason: NotificationName, now: number): void {
    this.connection?.close(reason)
    this.#disconnect(now)
  }

  #disconnect(now: number): void {
    const { holdTimeMs, ...status } = this.#status
    const { state, since } = (this.#status = status)
    if (state !== 'idle') this.#effects.push({ kind: 'close' })
    this.connection = undefined
    this.#connectTimer.cancel()
    this.#change({ state: 'idle', since: state === 'established' ? now : since, problems: [] })
  }

  #established(now: number): void {
    const { lastError, ...status } = this.#status
    const holdTimeMs = this.connection?.holdMs ?? 0
    this.#status = { ...status, state: 'established', since: now, holdTimeMs }
    this.#wasEstablished = true
    this.#errors = {}
    this.#log('info', 'bgp-session-up', { address: status.address })
  }

  #log(level: 'info' | 'warn', event: SessionLogEvent, fields: object): void {
    this.#effects.push({ kind: 'log', level, event, fields })
  }

  #change(changes: Partial<SessionStatus>): void {
    this.#status = { ...this.#status, ...changes }
  }
}
