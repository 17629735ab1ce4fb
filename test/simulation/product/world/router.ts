/** A BGP router on the segment, and the TCP connections of the speakers to it. */
import type { BgpSocketEvents } from '../../../../src/adapters/sockets/bgp-socket.ts'
import type { Clock } from '../../../../src/ports/clock.ts'
import { DeadlineTimer } from '../../../../src/ports/deadline-timer.ts'
import type { BgpConnection } from '../../../../src/speaker/bgp-thread/session-shell.ts'
import { BgpPeer } from '../../../fakes/bgp-peer.ts'
import { ip } from '../../../fakes/segment.ts'
import { ROUTER } from './administrator.ts'
import type { Withdrawal } from '../invariants/history.ts'
import type { Node } from './node.ts'
import type { Process } from './process.ts'
import { openStream } from './stream.ts'

const LATENCY_MS = 0.5

const addressOf = (prefix: string): string => prefix.replace(/\/\d+$/, '')

export class Router {
  /** Routes that have disappeared. */
  readonly withdrawn: Withdrawal[] = []
  /** The time of the last message, by node. The hold time counts from it. */
  readonly receivedAt = new Map<string, number>()
  /** Fault of new connections. `silent`: as with a wrong password. */
  fault: 'closed' | 'silent' | undefined
  readonly #clock: Clock
  /** By node. A new session replaces the one before. */
  readonly #sessions = new Map<string, { readonly peer: BgpPeer; end(): void }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the next hops with the shortest AS path, by address. A speaker lengthens its paths before it withdraws them. */
  findRoutes(): Map<string, string[]> {
    const routes = new Map<string, string[]>()
    const shortest = new Map<string, number>()
    for (const [node, { peer }] of this.#sessions) {
      for (const [prefix, { asPath }] of peer.routes) {
        const ip = addressOf(prefix)
        const best = shortest.get(ip) ?? Infinity
        if (asPath.length === best) routes.get(ip)?.push(node)
        else if (asPath.length < best) routes.set(ip, [node])
        shortest.set(ip, Math.min(best, asPath.length))
      }
    }
    return routes
  }

  /** Ends all sessions. */
  clear(): void {
    for (const session of this.#sessions.values()) session.end()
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
      if (!events || this.fault === 'silent') return
      if (this.fault === 'closed') return toSpeaker(() => events?.connectFailed('ECONNREFUSED'))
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
          this.receivedAt.set(node.name, this.#clock.now())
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
