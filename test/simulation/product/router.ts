/** A BGP router on the segment, and the TCP connections of the speakers to it. */
import type { BgpSocketEvents } from '../../../src/adapters/sockets/bgp-socket.ts'
import type { Clock } from '../../../src/ports/clock.ts'
import { DeadlineTimer } from '../../../src/ports/deadline-timer.ts'
import type { BgpConnection } from '../../../src/speaker/bgp-thread/session-shell.ts'
import { BgpPeer } from '../../fakes/bgp-peer.ts'
import { ip } from '../../fakes/segment.ts'
import { ROUTER } from './administrator.ts'
import type { Withdrawal } from './history.ts'
import type { Node } from './node.ts'
import type { Process } from './process.ts'
import { openStream } from './stream.ts'

const LATENCY_MS = 0.5

const addressOf = (prefix: string): string => prefix.replace(/\/\d+$/, '')

export class Router {
  /** Routes that have disappeared. */
  readonly withdrawn: Withdrawal[] = []
  readonly #clock: Clock
  /** By node. A new session replaces the one before. */
  readonly #sessions = new Map<string, { readonly peer: BgpPeer; end(): void }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the next hops, by address. */
  findRoutes(): Map<string, string[]> {
    const routes = new Map<string, string[]>()
    for (const [node, { peer }] of this.#sessions) {
      for (const ip of peer.prefixes.map(addressOf)) {
        routes.set(ip, [...(routes.get(ip) ?? []), node])
      }
    }
    return routes
  }

  connect(node: Node, process: Process, listener: BgpSocketEvents): BgpConnection {
    let events: BgpSocketEvents | undefined = listener
    const open = () => openStream(this.#clock, () => LATENCY_MS, node)
    const [toRouter, fromRouter] = [open(), open()]
    const toSpeaker = (receive: () => void) => fromRouter(() => process.run(receive))
    const gone = Promise.withResolvers<void>()
    const peer = new BgpPeer({ asn: ROUTER.asn, holdTimeSeconds: ROUTER.holdTimeS })
    const session = {
      peer,
      end: () => {
        if (!isOpen()) return
        this.#sessions.delete(node.name)
        holdTimer.cancel()
        this.#change(node, peer, () => peer.disconnect())
        toSpeaker(() => events?.closed(undefined))
      },
    }
    const isOpen = () => this.#sessions.get(node.name) === session
    const holdTimer = new DeadlineTimer(this.#clock, session.end)
    const [own4, own6] = node.addresses.map(ip)
    const nextHops = { 4: own4, 6: own6 }
    const close = () => {
      events = undefined
      toRouter(() => {
        session.end()
        toSpeaker(gone.resolve)
      })
    }
    process.ended.addEventListener('abort', close)
    toRouter(() => {
      // The speaker has given up, and so has its kernel.
      if (!events) return
      this.#sessions.get(node.name)?.end()
      this.#sessions.set(node.name, session)
      toSpeaker(() => events?.connected(nextHops))
    })
    return {
      nextHops: () => nextHops,
      send: (bytes) => {
        process.deliver(0, () => events?.written(bytes.length))
        toRouter(() => {
          if (!isOpen()) return
          holdTimer.setDelay(ROUTER.holdTimeS * 1000)
          const answer = this.#change(node, peer, () => peer.receive(bytes))
          if (answer.length > 0) toSpeaker(() => events?.received(answer))
        })
      },
      close,
      onceGone: (done) => void gone.promise.then(done),
    }
  }

  #change<T>({ name: node }: Node, peer: BgpPeer, work: () => T): T {
    const before = [...peer.routes.keys()]
    const result = work()
    const lost = before.filter((prefix) => !peer.routes.has(prefix))
    this.withdrawn.push(
      ...lost.map((prefix) => ({ ip: addressOf(prefix), node, at: this.#clock.now() })),
    )
    return result
  }
}
