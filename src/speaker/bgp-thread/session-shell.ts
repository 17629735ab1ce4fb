/**
 * Runs a BgpSession on a real connection and timer: passes it what happens, performs its effects. Its BFD session, if it
 * has one, runs all the time, and can only end the BGP session, not prevent it.
 */
import { BgpSocket } from '../../adapters/sockets/bgp-socket.ts'
import type { BgpSocketEvents } from '../../adapters/sockets/bgp-socket.ts'
import { hasAddress, hasOtherTimers, needsReconnect } from '../../core/bgp/peer-settings.ts'
import type { PeerSettings } from '../../core/bgp/peer-settings.ts'
import type { RouteTable } from '../../core/bgp/route-table.ts'
import type { SessionEffect } from '../../core/bgp/session-effects.ts'
import { BgpSession } from '../../core/bgp/session.ts'
import type { CeaseReason } from '../../core/bgp/session.ts'
import type { SessionStatus, SessionView } from '../../core/bgp/session-view.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import { BfdShell } from './bfd-shell.ts'
import type { BfdShellDeps, BfdShellEvents } from './bfd-shell.ts'
import { NeighborDiscoveryShell } from './neighbor-discovery-shell.ts'

export type BgpConnection = Pick<BgpSocket, 'nextHops' | 'send' | 'close' | 'onceGone'>

export interface SessionShellDeps extends BfdShellDeps {
  /** Default: a socket of this host. */
  readonly connect?: (settings: PeerSettings, events: BgpSocketEvents) => BgpConnection
  readonly hasJustBooted?: boolean | undefined
}

export class SessionShell {
  readonly #session: BgpSession
  readonly #deps: SessionShellDeps
  readonly #timer: DeadlineTimer
  readonly #onChange: () => void
  #settings: PeerSettings
  #socket: BgpConnection | undefined
  #bfd: BfdShell | undefined
  #neighbor: NeighborDiscoveryShell | undefined
  #isEstablished = false

  /** Starts to connect. `onChange`: `status` changed. */
  constructor(
    settings: PeerSettings,
    nodeName: string,
    deps: SessionShellDeps,
    onChange: () => void,
  ) {
    const { clock, log, random, hasJustBooted } = deps
    this.#settings = settings
    this.#deps = { ...deps, log: log.child({ peer: settings.name }) }
    this.#onChange = onChange
    this.#session = new BgpSession(settings, { nodeName, random, hasJustBooted }, clock.now())
    this.#timer = new DeadlineTimer(clock, () => this.#tick())
    this.#run((session, now) => session.start(now))
    this.#updateNeighbor()
    this.#updateBfd()
  }

  get status(): SessionStatus {
    return this.#addBfd(this.#session.status)
  }

  /** The peer keeps the routes if the speaker is replaced. */
  get canRestart(): boolean {
    return this.#session.canRestart
  }

  /** Returns whether the peer would lose the routes of an established session with these settings. */
  losesRoutesWith(settings: PeerSettings): boolean {
    if (!this.#isEstablished) return false
    const before = this.#settings
    // An unnumbered session has found its address itself.
    const after = settings.interface ? { ...settings, address: before.address } : settings
    return needsReconnect(before, after) || (hasOtherTimers(before, after) && !this.canRestart)
  }

  get view(): SessionView {
    const { view } = this.#session
    const bfd = this.#reportedBfd?.counters
    return this.#addBfd(bfd ? { ...view, bfd } : view)
  }

  setRoutes(routes: RouteTable, changed?: Iterable<string>): void {
    this.#run((session) => session.setRoutes(routes, changed))
  }

  takeOver(): void {
    this.#run((session, now) => session.takeOver(now))
  }

  setSettings(settings: PeerSettings): void {
    this.#settings = settings
    this.#updateNeighbor()
    this.#applySettings()
  }

  /** Connects to the neighbor of an unnumbered session, if it is new. */
  #applySettings(): void {
    const address = this.#neighbor?.neighbor
    if (address) this.#settings = { ...this.#settings, address }
    const settings = this.#settings
    this.#run((session, now) => session.setSettings(settings, now))
    this.#updateBfd()
  }

  /**
   * Withdraws all routes and closes the session; resolves when the peer has closed the connection, too. `restart`: the
   * peer may keep the routes.
   */
  async stop(reason: CeaseReason | 'restart'): Promise<void> {
    const isReplaced = reason === 'restart' && this.canRestart
    // Many routers remove the routes if BFD fails during the restart.
    if (isReplaced) await this.#bfd?.prepareReplacement()
    const [socket, bfd] = [this.#socket, this.#bfd]
    this.#bfd = undefined
    this.#run((session, now) =>
      reason === 'restart' ? session.stopForRestart(now) : session.stop(reason, now),
    )
    this.#timer.cancel()
    // Otherwise, the next session with this peer may start at once.
    const isShutdown = reason === 'administrativeShutdown'
    const bfdStopped = isShutdown ? bfd?.shutDown() : bfd?.stop(isReplaced)
    this.#neighbor?.stop()
    await new Promise<void>((resolve) => (socket ? socket.onceGone(resolve) : resolve()))
    await bfdStopped
  }

  /** Gives the session an input, performs the effects, and sets the timer for its next deadline. */
  #run(input: (session: BgpSession, now: number) => void): void {
    input(this.#session, this.#deps.clock.now())
    for (const effect of this.#session.takeEffects()) this.#perform(effect)
    this.#timer.set(this.#session.nextDeadline)
  }

  #tick(): void {
    // At least once per keepalive: often enough for new addresses of the interface.
    const nextHops = this.#socket?.nextHops()
    if (nextHops) this.#run((session) => session.connection?.setNextHops(nextHops))
    this.#run((session, now) => session.tick(now))
  }

  #perform(effect: SessionEffect): void {
    switch (effect.kind) {
      case 'connect':
        this.#neighbor?.introduce()
        this.#socket = this.#connect()
        return
      case 'send':
        return this.#socket?.send(effect.bytes)
      case 'close':
        return this.#socket?.close()
      case 'changed':
        return this.#changed()
      case 'log':
        return this.#deps.log[effect.level](effect.event, effect.fields)
    }
  }

  #changed(): void {
    const wasEstablished = this.#isEstablished
    this.#isEstablished = this.#session.status.state === 'established'
    if (this.#isEstablished && !wasEstablished) {
      // The route to the peer may have changed.
      this.#updateBfd()
      this.#bfd?.expectPeer()
    }
    if (wasEstablished && !this.#isEstablished && this.#settings.bfd?.isFormer) this.#bfd?.stop()
    this.#onChange()
  }

  #updateNeighbor(): void {
    const { interface: device } = this.#settings
    if (this.#neighbor?.interface === device) return
    this.#neighbor?.stop()
    this.#neighbor =
      device === undefined
        ? undefined
        : new NeighborDiscoveryShell(device, this.#deps.clock, this.#deps.random, {
            isEstablished: () => this.#isEstablished,
            changed: () => this.#applySettings(),
            failed: (code) => this.#run((session, now) => session.connectFailed(code, now)),
          })
  }

  #updateBfd(): void {
    const bfd = hasAddress(this.#settings) ? this.#settings.bfd : undefined
    if (this.#bfd?.setSettings(this.#settings)) return
    // The peer does not know at once that the session before has ended: resumed, it would fail.
    const canResume = this.#settings.gracefulRestart === true && !this.#bfd
    this.#bfd?.stop()
    const events: BfdShellEvents = {
      changed: this.#onChange,
      lost: (error, confirmedUntil) =>
        this.#run((session, now) => session.peerLost(error, confirmedUntil, now)),
    }
    this.#bfd = bfd && new BfdShell(this.#settings, bfd, this.#deps, events, canResume)
    if (this.#isEstablished) this.#bfd?.expectPeer()
  }

  /** Without a profile, users do not expect BFD. */
  get #reportedBfd(): BfdShell | undefined {
    return this.#settings.bfd?.isFormer ? undefined : this.#bfd
  }

  #addBfd<T extends SessionStatus>(status: T): T {
    if (!this.#reportedBfd) return status
    const { isUp, problem } = this.#reportedBfd.status
    // Without a BGP session, the reason for that matters more.
    const isMissing = problem !== undefined && status.state === 'established'
    const problems = isMissing ? [...status.problems, problem] : status.problems
    return { ...status, problems, isBfdUp: isUp }
  }

  #connect(): BgpConnection {
    const { connect = (...args) => new BgpSocket(...args) } = this.#deps
    return connect(this.#settings, {
      connected: (local) => this.#run((session, now) => session.connected(local, now)),
      connectFailed: (code) => this.#run((session, now) => session.connectFailed(code, now)),
      received: (bytes) => this.#run((session, now) => session.connection?.receive(bytes, now)),
      written: (byteCount) => this.#run((session) => session.connection?.written(byteCount)),
      closed: (code) => this.#run((session, now) => session.connection?.closed(code, now)),
    })
  }
}
