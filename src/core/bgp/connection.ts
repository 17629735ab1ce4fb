/**
 * One TCP connection with the peer, from OPEN to its end: the states OpenSent, OpenConfirm and
 * Established (RFC 4271, section 8.2.2).
 */
import { formatIp } from '../net/ip.ts'
import type { Family } from '../net/ip.ts'
import type { Random } from '../random.ts'
import { Deadline } from '../timers.ts'
import type { Timers } from '../timers.ts'
import { MessageReader, encodeMessage } from '../wire/bgp/message.ts'
import type { MessageKind, RawMessage } from '../wire/bgp/message.ts'
import { decodeNotification, encodeNotification } from '../wire/bgp/notification.ts'
import type { Notification, NotificationName } from '../wire/bgp/notification.ts'
import { decodeOpen, encodeOpen } from '../wire/bgp/open.ts'
import type { Open } from '../wire/bgp/open.ts'
import { decodeRouteRefresh } from '../wire/bgp/route-refresh.ts'
import { validateUpdate } from '../wire/bgp/validate-update.ts'
import { EMPTY } from '../wire/bytes.ts'
import { AdjRibOut } from './adj-rib-out.ts'
import { withJitter } from './connect-backoff.ts'
import { isExpectedAsn, negotiate } from './negotiation.ts'
import type { PeerSettings } from './peer-settings.ts'
import type { RouteTable } from './route-table.ts'
import type { NextHops } from './session-effects.ts'
import {
  describeClosed,
  describeHoldTimeout,
  describeMalformed,
  describeNoOpen,
  describeNotification,
  describeUnexpected,
  describeWrongAsn,
} from './session-errors.ts'
import type { SessionCounters } from './session-view.ts'

export interface ConnectionOptions {
  readonly settings: PeerSettings
  readonly nextHops: NextHops
  /** OPEN message of this side. */
  readonly open: Open
  readonly random: Random
  readonly timers: Timers
  readonly counters: SessionCounters
  readonly send: (message: Uint8Array) => void
  /** The peer has sent a valid OPEN. */
  readonly onOpen: () => void
  readonly onEstablished: (now: number) => void
  /** Why some routes are not advertised; each time this changes. */
  readonly onProblems: (problems: readonly string[]) => void
  /** The connection must be closed. `notification`: the last message of the peer. */
  readonly onEnd: (error: string, now: number, notification?: Notification) => void
}

/** Time for the peer's OPEN, and for the KEEPALIVE after it if there is no hold time. */
const OPEN_TIMEOUT_MS = 10_000
/** RFC 4271, section 4.4: no more than one a second. */
const MIN_KEEPALIVE_MS = 1000
/** Highest supported version, as the data of the error that names it. */
const VERSION = Uint8Array.of(0, 4)

export class Connection {
  readonly #options: ConnectionOptions
  readonly #reader = new MessageReader()
  readonly #holdTimer: Deadline
  readonly #keepaliveTimer: Deadline
  #state: 'openSent' | 'openConfirm' | 'established' | 'closed' = 'openSent'
  #holdMs = 0
  /** Undefined until the peer's OPEN. */
  #rib: AdjRibOut | undefined
  /** Undefined: not known yet. */
  #routes: RouteTable | undefined
  #problems = ''
  /** Bytes that the kernel has not accepted yet. */
  #unwritten = 0
  /** The peer may not have the latest routes, because bytes were unwritten. */
  #isWaiting = false
  #hasCause = false

  constructor(options: ConnectionOptions, routes: RouteTable | undefined, now: number) {
    const { timers, open } = options
    this.#options = options
    this.#routes = routes
    this.#holdTimer = new Deadline(timers, (at) => this.#timeOut(at))
    this.#keepaliveTimer = new Deadline(timers, (at) => this.#keepAlive(at))
    this.#send('open', encodeOpen(open))
    this.#holdTimer.set(now + OPEN_TIMEOUT_MS)
  }

  /** Routes that the peer has; undefined until its OPEN. */
  get rib(): AdjRibOut | undefined {
    return this.#rib
  }

  /** Negotiated hold time; 0: none. */
  get holdMs(): number {
    return this.#holdMs
  }

  /** True if a NOTIFICATION of either side has named the cause of the end. A missing OPEN is only a symptom. */
  get hasCause(): boolean {
    return this.#hasCause
  }

  receive(bytes: Uint8Array, now: number): void {
    this.#reader.push(bytes)
    while (this.#state !== 'closed') {
      const message = this.#reader.next()
      if (!message) return
      if (message.ok) this.#handle(message.value, now)
      else this.#refuse(message.reason, now, this.#reader.wrongField(message.reason))
    }
  }

  /**
   * The kernel accepted this number of bytes: those of one or more `send` effects, or a part. New routes
   * are sent only once it has accepted all bytes.
   */
  written(byteCount: number): void {
    this.#unwritten = Math.max(0, this.#unwritten - byteCount)
    if (this.#isWaiting) this.#advertise()
  }

  /** As that of BgpSession. */
  setRoutes(routes: RouteTable, changed?: Iterable<string>): void {
    this.#routes = routes
    this.#advertise(changed)
  }

  /** Addresses of the interface may have changed. */
  setNextHops(nextHops: NextHops): void {
    const before = this.#rib?.nextHops
    const isSame = (family: Family) => before?.[family]?.value === nextHops[family]?.value
    if (!this.#rib || (isSame(4) && isSame(6))) return
    this.#rib.nextHops = nextHops
    this.#advertise()
  }

  /** The peer closed the connection, or it failed with a system error such as `ECONNRESET`. */
  closed(code: string | undefined, now: number): void {
    const isNew = this.#state === 'openSent'
    const hadSession = this.#options.counters.received.keepalive > 0
    this.#end(describeClosed(code, isNew, hadSession, this.#source), now)
  }

  /** The address of this node in the connection. */
  get #source(): string {
    const { nextHops, settings } = this.#options
    const ip = nextHops.linkLocal ?? nextHops[settings.address.family]
    return ip ? formatIp(ip) : 'this node'
  }

  /**
   * The peer keeps the routes if the connection ends without a NOTIFICATION. Until it is established, these are still the
   * routes of the previous speaker.
   */
  get canRestart(): boolean {
    const { gracefulRestart, restartSeconds } = this.#options.open.capabilities
    const isOffered = gracefulRestart && restartSeconds !== undefined
    return isOffered && (this.#state !== 'established' || this.#rib?.options.endOfRib === true)
  }

  /** Ends without a message. */
  stop(): void {
    this.#state = 'closed'
    for (const timer of [this.#holdTimer, this.#keepaliveTimer]) timer.cancel()
  }

  /** Withdraws all routes and sends the reason for the end. */
  close(reason: NotificationName): void {
    for (const update of this.#rib?.withdrawAll() ?? []) this.#send('update', update)
    this.#send('notification', encodeNotification(reason))
    this.stop()
  }

  #handle({ kind, body }: RawMessage, now: number): void {
    const { counters, settings } = this.#options
    counters.received[kind]++
    if (kind === 'notification') {
      const notification = decodeNotification(body)
      this.#hasCause = true
      return this.#end(
        describeNotification(notification, settings, this.#source),
        now,
        notification,
      )
    }
    if (this.#state === 'openSent' && kind === 'open') return this.#handleOpen(body, now)
    if (this.#state === 'openConfirm' && kind === 'keepalive') return this.#establish(now)
    if (this.#state !== 'established' || kind === 'open') {
      return this.#fail('unexpectedMessage', describeUnexpected(kind), now)
    }
    this.#restartHoldTimer(now)
    if (kind === 'update') this.#checkUpdate(body)
    else if (kind === 'routeRefresh') this.#refresh(body)
  }

  #handleOpen(body: Uint8Array, now: number): void {
    const { settings, open, nextHops, onOpen } = this.#options
    const peer = decodeOpen(body)
    if (!peer.ok) {
      return this.#refuse(peer.reason, now, peer.reason === 'unsupportedVersion' ? VERSION : EMPTY)
    }
    const { asn, holdTimeSeconds } = peer.value
    if (!isExpectedAsn(asn, settings)) {
      return this.#fail('badPeerAs', describeWrongAsn(asn, settings), now)
    }
    this.#holdMs = 1000 * Math.min(open.holdTimeSeconds, holdTimeSeconds)
    const negotiated = negotiate(settings, open.capabilities, peer.value)
    this.#rib = new AdjRibOut(negotiated, nextHops, settings.families)
    this.#state = 'openConfirm'
    this.#keepAlive(now)
    this.#restartHoldTimer(now)
    onOpen()
  }

  #establish(now: number): void {
    this.#state = 'established'
    this.#restartHoldTimer(now)
    this.#options.onEstablished(now)
    this.#advertise()
  }

  /** Counts malformed messages. Nothing else depends on the routes of a peer, so the session goes on. */
  #checkUpdate(body: Uint8Array): void {
    const { malformed } = this.#options.counters
    const reason = validateUpdate(body, this.#rib?.options.asnSize ?? 4)
    if (reason) malformed[reason] = (malformed[reason] ?? 0) + 1
  }

  #refresh(body: Uint8Array): void {
    const family = decodeRouteRefresh(body)
    if (family) this.#rib?.refresh(family)
    this.#advertise()
  }

  /**
   * Sends what differs. Waits until the kernel has accepted everything before: a slow peer then gets
   * the latest routes, not each change. Without `changed`, as after that wait, it compares all prefixes.
   */
  #advertise(changed?: Iterable<string>): void {
    if (this.#state !== 'established' || !this.#rib || !this.#routes) return
    this.#isWaiting = this.#unwritten > 0
    if (this.#isWaiting) return
    const { messages, problems } = this.#rib.update(this.#routes, changed)
    for (const message of messages) this.#send('update', message)
    if (problems.join() === this.#problems) return
    this.#problems = problems.join()
    this.#options.onProblems(problems)
  }

  #keepAlive(now: number): void {
    // Messages that still wait to be written have the same effect.
    if (this.#unwritten === 0 || this.#state === 'openConfirm') this.#send('keepalive', EMPTY)
    if (this.#holdMs === 0) return
    const { settings, random } = this.#options
    const intervalMs = Math.min(settings.keepaliveMs || Infinity, this.#holdMs / 3)
    this.#keepaliveTimer.set(now + Math.max(MIN_KEEPALIVE_MS, withJitter(intervalMs, random)))
  }

  #restartHoldTimer(now: number): void {
    if (this.#holdMs > 0) this.#holdTimer.set(now + this.#holdMs)
    else if (this.#state === 'established') this.#holdTimer.cancel()
    else this.#holdTimer.set(now + OPEN_TIMEOUT_MS)
  }

  #timeOut(now: number): void {
    const ms = this.#holdMs || OPEN_TIMEOUT_MS
    const isNew = this.#state === 'openSent'
    const error = isNew ? describeNoOpen(ms, this.#options.settings) : describeHoldTimeout(ms)
    this.#fail('holdTimerExpired', error, now)
  }

  #send(kind: MessageKind, body: Uint8Array): void {
    const message = encodeMessage(kind, body)
    this.#options.counters.sent[kind]++
    this.#unwritten += message.length
    this.#options.send(message)
  }

  #refuse(name: NotificationName, now: number, data?: Uint8Array): void {
    this.#fail(name, describeMalformed(name), now, data)
  }

  #fail(name: NotificationName, error: string, now: number, data?: Uint8Array): void {
    this.#send('notification', encodeNotification(name, data))
    this.#hasCause = name !== 'holdTimerExpired'
    this.#end(error, now)
  }

  #end(error: string, now: number, notification?: Notification): void {
    this.stop()
    this.#options.onEnd(error, now, notification)
  }
}
