/**
 * Runs the BGP thread: from the first routes to a BGPPeer of this node on, and again after a failure. Layer 2
 * does not depend on it.
 */
import { withTimeout } from '../../adapters/process/delay.ts'
import { doubleDelay } from '../../core/backoff.ts'
import { applyEdits, findLostFamily } from '../../core/bgp/peer-edits.ts'
import type { PeerEditFacts } from '../../core/bgp/peer-edits.ts'
import type { Turn } from '../../core/config/crd/bgp-peer.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type {
  BgpToMain,
  PeerRouteChanges,
  PeerRoutes,
  PeerSettings,
  SessionStatus,
  SessionView,
} from '../messages/bgp-messages.ts'
import type { BgpThread } from '../messages/bgp-thread.ts'
import { ThreadQuery } from '../messages/thread-query.ts'
import type { BgpBackend, SessionReports } from './bgp-backend.ts'
import { SESSIONS_TIMEOUT_MS, StartWait } from './start-wait.ts'

const MIN_RESTART_MS = 1000
const MAX_RESTART_MS = 60_000
/** Time for the answer after that of the thread itself. */
const STOP_MARGIN_MS = 100

export interface BgpSessionsDeps {
  readonly clock: Clock
  readonly log: Log
  readonly startThread: (receive: (message: BgpToMain) => void) => BgpThread
  /** Takes all sessions, each time one of them changes. */
  readonly onSessions: (sessions: readonly SessionStatus[]) => void
  /** Takes the settings in force, each time they may have changed. */
  readonly onSettings?: (peers: readonly PeerSettings[]) => void
}

export class BgpSessions implements BgpBackend {
  readonly #deps: BgpSessionsDeps
  readonly #view: ThreadQuery<readonly SessionView[]>
  readonly #stopped = Promise.withResolvers<void>()
  readonly #startWait: StartWait
  /** Names of the BGPPeers that have had a session. */
  readonly #established = new Set<string>()
  #thread: BgpThread | undefined
  #facts: PeerEditFacts = { wanted: [], established: new Map(), turns: new Map() }
  /** The settings in force. */
  #peers: readonly PeerSettings[] = []
  #startedAt = 0
  #restartMs = MIN_RESTART_MS
  #restartTimer: { cancel(): void } | undefined
  #stopping = false
  #requiresSession = false

  constructor(deps: BgpSessionsDeps) {
    this.#deps = deps
    this.#startWait = new StartWait(deps.clock)
    this.#view = new ThreadQuery(deps.clock, () => this.#thread?.send({ kind: 'view' }))
  }

  setPeers(wanted: readonly PeerSettings[]): void {
    if (!this.#facts.routes) this.#startWait.awaitAttempt()
    this.#applyEdits({ wanted })
  }

  setTurns(turns: ReadonlyMap<string, Turn>): void {
    this.#applyEdits({ turns })
  }

  setPrevious(previous: readonly PeerSettings[]): void {
    this.#applyEdits({ previous })
  }

  setRoutes(routes: PeerRoutes, changes: PeerRouteChanges): void {
    this.#facts = { ...this.#facts, routes }
    if (this.#peers.length === 0) this.#startWait.endWithin(0)
    if (this.#stopping) return
    if (this.#thread) this.#thread.send({ kind: 'routes', routes: changes })
    else this.#startIfNeeded()
    this.#applyEdits({})
  }

  /**
   * This speaker has ended the sessions of FRR, and is not ready before it has one itself. A router may accept only FRR, for example
   * because it requires BFD: the update must then stop here, or it would take the routes of all nodes.
   */
  takeOver(): void {
    this.#requiresSession = this.#peers.length > 0
    this.#thread?.send({ kind: 'takeOver' })
  }

  notReady(): string[] {
    const lacksSession = this.#requiresSession && this.#established.size === 0
    if (this.#startWait.isOver && !lacksSession) return []
    if (!this.#facts.routes) return ['BGP routes not computed yet']
    return this.#peers
      .filter(({ name }) => !this.#established.has(name))
      .map(({ name }) => `BGP session with ${name} not established yet`)
  }

  async fetchView(): Promise<SessionReports> {
    const isRunning = this.#peers.length > 0 && this.#facts.routes !== undefined
    const view = this.#thread && (await this.#view.fetch())
    return { isRunning, sessions: view?.answer?.map((it) => this.#markOutdated(it)) }
  }

  checkHung(): boolean {
    return this.#thread !== undefined && this.#view.checkHung()
  }

  /**
   * Withdraws all routes, then closes the sessions. If `isReplaced` returns true, peers with graceful restart keep the
   * routes for the next speaker.
   */
  async stop(timeoutMs: number, isReplaced: () => Promise<boolean>): Promise<void> {
    const canRestart = this.#peers.some(({ gracefulRestart }) => gracefulRestart)
    // Until the answer, everything goes on: routers must not lose a route because the node or the API server is busy.
    const keepsRoutes = canRestart && (await isReplaced())
    this.#stopping = true
    this.#restartTimer?.cancel()
    // It may have failed.
    const thread = this.#thread
    if (!thread) return
    thread.send({ kind: 'stop', timeoutMs, isReplaced: keepsRoutes })
    await withTimeout(this.#deps.clock, timeoutMs + STOP_MARGIN_MS, this.#stopped.promise)
    await thread.terminate()
  }

  /** The thread answers new peers with its sessions, so each edit leads to a report, also one that waits. */
  #applyEdits(changes: Partial<PeerEditFacts>): void {
    const before = this.#peers
    this.#facts = { ...this.#facts, ...changes }
    const peers = (this.#peers = applyEdits(before, this.#facts))
    if (this.#stopping || (!changes.wanted && peers.every((it, i) => it === before[i]))) return
    this.#deps.onSettings?.(peers)
    if (this.#thread) this.#thread.send({ kind: 'peers', peers })
    else this.#startIfNeeded()
  }

  #markOutdated<T extends SessionStatus>(session: T): T {
    const i = this.#peers.findIndex(({ name }) => name === session.peer)
    const peer = this.#peers[i]
    if (!peer || peer === this.#facts.wanted[i]) return session
    const family = findLostFamily(peer, this.#peers, this.#facts)
    const problem = `an edit waits, since it would withdraw the IPv${family} routes: take it back, or see docs/bgp-failures.md#changes-of-the-configuration`
    return {
      ...session,
      isOutdated: true,
      problems: session.problems.concat(family ? problem : []),
    }
  }

  /**
   * Not before the first routes: a router keeps those of the previous speaker only until a session ends that has not
   * announced them again (RFC 4724, section 4.2).
   */
  #startIfNeeded(): void {
    const { routes } = this.#facts
    if (this.#peers.length > 0 && routes && !this.#restartTimer) this.#start(routes)
  }

  #start(routes: PeerRoutes): void {
    const { clock, startThread } = this.#deps
    this.#startedAt = clock.now()
    const thread = startThread((message) => this.#receive(message))
    this.#thread = thread
    thread.exited.catch((error: unknown) => this.#onExit(error))
    thread.send({ kind: 'peers', peers: this.#peers })
    thread.send({ kind: 'routes', routes })
  }

  #onExit(error: unknown): void {
    const { clock, log, onSessions } = this.#deps
    this.#thread = undefined
    if (this.#stopping) return this.#stopped.resolve()
    this.#startWait.endWithin(SESSIONS_TIMEOUT_MS)
    const isStable = clock.now() - this.#startedAt > MAX_RESTART_MS
    const restartMs = isStable ? MIN_RESTART_MS : this.#restartMs
    log.error('bgp-thread-failed', { error, restartMs })
    this.#restartMs = doubleDelay(restartMs, { maxMs: MAX_RESTART_MS })
    this.#restartTimer = clock.after(restartMs, () => {
      this.#restartTimer = undefined
      this.#startIfNeeded()
    })
    this.#applyEdits({ established: new Map() })
    const since = Date.now()
    const lastError = { text: 'the BGP thread of the speaker failed; it starts again', since }
    onSessions(
      this.#peers.map(({ name: peer }) => ({
        peer,
        address: '',
        state: 'idle',
        since,
        lastError,
        problems: [],
      })),
    )
  }

  #receive(message: BgpToMain): void {
    const { log, onSessions } = this.#deps
    switch (message.kind) {
      case 'sessions': {
        this.#startWait.endWithin(SESSIONS_TIMEOUT_MS)
        const up = message.sessions.filter(({ state }) => state === 'established')
        for (const { peer } of up) this.#established.add(peer)
        this.#applyEdits({ established: new Map(up.map((it) => [it.peer, it])) })
        return onSessions(message.sessions.map((it) => this.#markOutdated(it)))
      }
      case 'view':
        return this.#view.resolve(message.sessions)
      case 'stopped':
        return this.#stopped.resolve()
      case 'log':
        return log[message.level](message.event, message.fields)
    }
  }
}
