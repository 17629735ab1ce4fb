/**
 * Performs the effects of simulated hosts: carries datagrams, host probes and TCP requests between
 * them.
 */
import type { Effect, SocketAddress } from '../../../src/core/memberlist/effects.ts'
import type { GossipNode } from '../../../src/core/gossip/node.ts'
import type { Host, Input } from './host.ts'
import type { Links } from './links.ts'
import { exchange } from './streams.ts'
import type { Received } from './streams.ts'

type EffectOf<K extends Effect['kind']> = Extract<Effect, { kind: K }>

export interface TransportDeps {
  readonly links: Links
  /** Runs `work` after `ms`. Returns a function that cancels it. */
  readonly after: (ms: number, work: () => void) => () => void
  readonly findHost: (address: SocketAddress) => Host | undefined
  /** Passes an input to the process that `node` belongs to, if it still exists. */
  readonly deliver: (
    host: Host,
    node: GossipNode,
    kind: 'datagram' | 'stream',
    input: Input,
  ) => void
}

export class Transport {
  readonly #deps: TransportDeps

  constructor(deps: TransportDeps) {
    this.#deps = deps
  }

  sendDatagram(from: Host, { to: address, bytes, connected }: EffectOf<'send'>): void {
    const { after, deliver, findHost, links } = this.#deps
    const to = findHost(address)
    if (!to || !from.isReachable) return
    const sender = from.node
    for (const ms of links.datagram(from.name, to.name)) {
      after(ms, () => {
        if (!to.isReachable) return
        const { node } = to
        if (to.process !== 'crashed' && !links.rejecting.has(to.name)) {
          deliver(to, node, 'datagram', (now) => node.receiveDatagram(bytes, from.address, now))
        } else if (connected) {
          // ICMP port unreachable.
          this.#sendPacket(to, from, () => {
            deliver(from, sender, 'datagram', (now) => sender.portUnreachable(address, now))
          })
        }
      })
    }
  }

  probeHost(from: Host, { to: address }: EffectOf<'probeHost'>): void {
    const to = this.#deps.findHost(address)
    const { node } = from
    if (!to) return
    this.#sendPacket(from, to, () => {
      this.#sendPacket(to, from, () => {
        this.#deps.deliver(from, node, 'stream', (now) => node.hostAlive(address, now))
      })
    })
  }

  /** TCP: packets are retransmitted, so requests are late or time out. */
  sendRequest(from: Host, effect: EffectOf<'streamRequest'>, now: () => number): void {
    const { after, deliver, findHost, links } = this.#deps
    const { id, to: address, timeoutMs } = effect
    const { node } = from
    const deadline = now() + timeoutMs
    let isOver = false
    const end = ({ message, derivation }: Received) => {
      if (isOver) return
      isOver = true
      cancelTimeout()
      deliver(from, node, 'stream', (at) => node.handleReply(id, message, at, derivation))
    }
    const cancelTimeout = after(timeoutMs, () => end({}))
    const to = findHost(address)
    // A connection needs both directions.
    if (!to || !links.isOpen(to.name, from.name)) return
    const sendSegment = (a: Host, b: Host, onArrival: () => void) => {
      const ms = a.isReachable ? links.segment(a.name, b.name, deadline - now()) : undefined
      if (ms === undefined) return
      after(ms, () => {
        if (b.isReachable && !isOver) onArrival()
      })
    }
    sendSegment(from, to, () => {
      if (to.process === 'crashed') return sendSegment(to, from, () => end({}))
      deliver(to, to.node, 'stream', (at) => {
        const reply = exchange(from, to, effect, at)
        sendSegment(to, from, () => end(reply))
      })
    })
  }

  /** Sends one packet between two kernels. */
  #sendPacket(from: Host, to: Host, onArrival: () => void): void {
    const { after, links } = this.#deps
    const ms = from.isReachable ? links.packet(from.name, to.name) : undefined
    if (ms === undefined) return
    after(ms, () => {
      if (to.isReachable) onArrival()
    })
  }
}
