/** Keeps one session for each BGPPeer of this node, and passes the messages of the main thread to them. */
import { delay, withTimeout } from '../../adapters/process/delay.ts'
import { oncePerTurn } from '../../adapters/process/once-per-turn.ts'
import type { PeerSettings } from '../../core/bgp/peer-settings.ts'
import type { Route } from '../../core/bgp/route.ts'
import { applyRouteChanges } from '../../core/bgp/route-table.ts'
import type { RouteTable } from '../../core/bgp/route-table.ts'
import type { SessionStatus } from '../../core/bgp/session-view.ts'
import type { BgpToMain, MainToBgp, PeerRouteChanges } from '../messages/bgp-messages.ts'
import { BfdReceivers } from './bfd-receivers.ts'
import { SessionShell } from './session-shell.ts'
import type { SessionShellDeps } from './session-shell.ts'

export interface BgpLoopDeps extends Omit<SessionShellDeps, 'bfdReceivers'> {
  /** Unix time in ms. */
  readonly unixMs: () => number
  readonly toMain: (message: BgpToMain) => void
}

const CLOCK_STEP_MS = 1000
/**
 * Time in which routers use other nodes, before the routes disappear: a router that knows only the best of several paths
 * first needs another one. More would not fit into the grace period of the pod.
 */
const LEAVING_MS = 400

export class BgpLoop {
  readonly #node: string
  readonly #deps: BgpLoopDeps
  /** By name of the BGPPeer, in the order of the last `peers`. */
  #sessions = new Map<string, SessionShell>()
  /** Sessions that have marked their routes as leaving, and the settings that they get after LEAVING_MS. */
  readonly #leaving = new Map<SessionShell, PeerSettings>()
  /** Undefined before the first `routes`. */
  #routes: ReadonlyMap<string, Map<string, Route>> | undefined
  readonly #reportSessions = oncePerTurn(() => {
    const sessions = [...this.#sessions.values()].map((it) => this.#describe(it, it.status))
    this.#deps.toMain({ kind: 'sessions', sessions })
  })
  readonly #bfdReceivers = new BfdReceivers()
  #isStopping = false
  /** Difference between Unix time and that of the clock, in ms. */
  #unixOffset = 0

  constructor(node: string, deps: BgpLoopDeps) {
    this.#node = node
    this.#deps = deps
  }

  onMain(message: MainToBgp): void {
    // A late change must not announce routes again.
    if (this.#isStopping && message.kind !== 'view') return
    switch (message.kind) {
      case 'peers':
        return this.#setPeers(message.peers)
      case 'routes':
        return this.#changeRoutes(message.routes)
      case 'takeOver':
        for (const session of this.#sessions.values()) session.takeOver()
        return
      case 'view': {
        const sessions = [...this.#sessions.values()].map((it) => this.#describe(it, it.view))
        return this.#deps.toMain({ kind: 'view', sessions })
      }
      case 'stop':
        return void this.#stop(message.timeoutMs, message.isReplaced)
    }
  }

  #setPeers(peers: readonly PeerSettings[]): void {
    const before = this.#sessions
    const names = new Set(peers.map(({ name }) => name))
    // First: a renamed peer has the same address, and a router accepts only one session with this node.
    for (const [name, session] of before) {
      if (names.has(name)) continue
      this.#leaving.delete(session)
      void session.stop('peerDeconfigured')
    }
    this.#sessions = new Map()
    for (const settings of peers) {
      const session = before.get(settings.name)
      this.#sessions.set(settings.name, session ?? this.#start(settings))
      if (session) this.#edit(session, settings)
    }
    this.#reportSessions()
  }

  #edit(session: SessionShell, settings: PeerSettings): void {
    const { name } = settings
    if (this.#leaving.has(session)) return void this.#leaving.set(session, settings)
    const mustWait = session.losesRoutesWith(settings) && this.#markRoutes(name, session)
    if (!mustWait) return session.setSettings(settings)
    this.#leaving.set(session, settings)
    this.#deps.clock.after(LEAVING_MS, () => {
      const latest = this.#leaving.get(session)
      if (!latest || this.#isStopping) return
      this.#leaving.delete(session)
      session.setSettings(latest)
      session.setRoutes(this.#routesOf(name))
      this.#reportSessions()
    })
  }

  /** Marks the routes of a session as leaving. Returns false if the peer has none. */
  #markRoutes(name: string, session: SessionShell): boolean {
    const routes = [...this.#routesOf(name)]
    if (session.status.state !== 'established' || routes.length === 0) return false
    session.setRoutes(new Map(routes.map(([key, it]) => [key, { ...it, isLeaving: true }])))
    return true
  }

  #start(settings: PeerSettings): SessionShell {
    const deps = { ...this.#deps, bfdReceivers: this.#bfdReceivers }
    const session = new SessionShell(settings, this.#node, deps, () => this.#reportSessions())
    if (this.#routes) session.setRoutes(this.#routesOf(settings.name))
    return session
  }

  #changeRoutes(changes: PeerRouteChanges): void {
    this.#routes = applyRouteChanges(this.#routes, changes)
    for (const [name, session] of this.#sessions) {
      if (this.#leaving.has(session)) continue
      session.setRoutes(this.#routesOf(name), changes.get(name)?.keys())
    }
  }

  #routesOf(peer: string): RouteTable {
    return this.#routes?.get(peer) ?? new Map()
  }

  /** Returns the status with Unix times. A leaving session is still outdated, or its turn would end too early. */
  #describe<T extends SessionStatus>(session: SessionShell, status: T): T {
    const { clock, unixMs } = this.#deps
    const offset = Math.round(unixMs() - clock.now())
    // Only a step of the system's clock changes it: the same moment always gets the same Unix time.
    if (Math.abs(offset - this.#unixOffset) > CLOCK_STEP_MS) this.#unixOffset = offset
    const { since, lastError } = status
    return {
      ...status,
      since: this.#unixOffset + since,
      ...(lastError && { lastError: { ...lastError, since: this.#unixOffset + lastError.since } }),
      ...(this.#leaving.has(session) && { isOutdated: true }),
    }
  }

  async #stop(timeoutMs: number, isReplaced: boolean): Promise<void> {
    this.#isStopping = true
    const { clock, toMain } = this.#deps
    const stopped = Promise.all(
      [...this.#sessions].map(async ([name, session]) => {
        if (isReplaced && session.canRestart) return session.stop('restart')
        if (this.#markRoutes(name, session)) await delay(clock, LEAVING_MS)
        return session.stop('administrativeShutdown')
      }),
    )
    await withTimeout(clock, timeoutMs, stopped)
    toMain({ kind: 'stopped' })
  }
}
