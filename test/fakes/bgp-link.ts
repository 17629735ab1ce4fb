/** A BGP session, its peer and the network between them, in virtual time. */
import type { PeerSettings } from '../../src/core/bgp/peer-settings.ts'
import type { Route } from '../../src/core/bgp/route.ts'
import type { RouteTable } from '../../src/core/bgp/route-table.ts'
import type { NextHops, SessionEffect } from '../../src/core/bgp/session-effects.ts'
import { BgpSession } from '../../src/core/bgp/session.ts'
import type { Random } from '../../src/core/random.ts'
import { BgpPeer } from './bgp-peer.ts'
import type { PeerOptions } from './bgp-peer.ts'
import { findChanges, toRouteTable } from './bgp-routes.ts'
import { ip } from './segment.ts'

export const SETTINGS: PeerSettings = {
  name: 'router',
  address: ip('192.0.2.1'),
  port: 179,
  localAsn: 64500,
  peerAsn: 64501,
  holdTimeMs: 90_000,
  ttlSecurity: false,
  families: [4],
}

export class BgpLink {
  now = 0
  readonly session: BgpSession
  /** Peer of the current connection. */
  peer: BgpPeer | undefined
  /** Result of the next attempts to connect: a peer, a system error, or no answer. */
  network: PeerOptions | string
  nextHops: NextHops = { 4: ip('192.0.2.10'), 6: ip('2001:db8::10') }
  /** Whether the peer reads what it receives. */
  isReading = true
  /** Effects so far, without those of log. */
  readonly effects: SessionEffect[] = []
  #unread: Uint8Array[] = []
  #routes: RouteTable | undefined

  constructor(
    settings: Partial<PeerSettings> = {},
    network: PeerOptions | string = { asn: 64501 },
    random: Random = () => 0,
    hasJustBooted = false,
  ) {
    this.network = network
    const options = { nodeName: 'w1', random, hasJustBooted }
    this.session = new BgpSession({ ...SETTINGS, ...settings }, options, 0)
    this.run((session) => session.start(0))
  }

  /** Kinds of the effects since the last call. */
  takeKinds(): string[] {
    return this.effects.splice(0).map(({ kind }) => kind)
  }

  setRoutes(...routes: readonly Route[]): void {
    const table = toRouteTable(routes)
    const changed = findChanges(this.#routes, table).keys()
    this.#routes = table
    this.run((session) => session.setRoutes(table, changed))
  }

  /** A peer accepts the connection. */
  accept(peer: PeerOptions): void {
    this.peer = new BgpPeer(peer)
    this.run((session) => session.connected(this.nextHops, this.now))
  }

  /** The peer sends bytes. */
  receive(bytes: Uint8Array): void {
    this.run((session) => session.connection?.receive(bytes, this.now))
  }

  /** Gives the session an input, and performs the effects and those that follow from them. */
  run(input: (session: BgpSession) => void): void {
    input(this.session)
    for (const effect of this.session.takeEffects()) {
      if (effect.kind !== 'log') this.effects.push(effect)
      if (effect.kind === 'connect') this.#connect()
      else if (effect.kind === 'close') this.#disconnect()
      else if (effect.kind === 'send') this.#unread.push(effect.bytes)
    }
    this.#deliver()
  }

  /** The peer reads again. */
  read(): void {
    this.isReading = true
    this.#deliver()
  }

  pass(ms: number): void {
    const end = this.now + ms
    for (let next = this.session.nextDeadline; next <= end;) {
      this.now = Math.max(this.now, next)
      this.run((session) => session.tick(this.now))
      next = this.session.nextDeadline
    }
    this.now = end
  }

  #connect(): void {
    const { network } = this
    if (network === 'silence') return
    if (typeof network === 'string') {
      return this.run((session) => session.connectFailed(network, this.now))
    }
    this.accept(network)
  }

  #disconnect(): void {
    for (const bytes of this.#unread.splice(0)) this.peer?.receive(bytes)
    this.peer?.disconnect()
  }

  #deliver(): void {
    while (this.isReading) {
      const bytes = this.#unread.shift()
      if (!bytes) return
      const answer = this.peer?.receive(bytes) ?? new Uint8Array()
      this.run((session) => session.connection?.written(bytes.length))
      if (answer.length > 0) this.receive(answer)
    }
  }
}
