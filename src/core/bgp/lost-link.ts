/**
 * A node that has lost the link to the other nodes can keep a session on a second link, but does not reach their pods. It
 * then makes its routes worse (RFC 8326). It does not withdraw them, because all nodes may have lost that link.
 *
 * | state        | until                                                                      |
 * | ------------ | -------------------------------------------------------------------------- |
 * | connected    | the interface with the address of the node loses its carrier               |
 * | waiting      | routers have removed the routes of the sessions on that link, at least 1 s |
 * | stepped back | the carrier returns                                                        |
 *
 * Without the wait, a router would prefer the dead routes of the lost link to those that still work in part.
 */
import { isDirectlyConnected } from '../net/links.ts'
import type { LinkAddress } from '../net/links.ts'
import type { ServiceRoute } from './advertised-routes.ts'
import type { PeerSettings } from './peer-settings.ts'
import { prefixKey } from './route-table.ts'
import type { ServiceRoutesInput } from './service-routes.ts'

/** Interfaces that still have a carrier. */
export interface RemainingLinks {
  readonly names: readonly string[]
  readonly addresses: readonly LinkAddress[]
}

/** Each change of the routes moves open connections, which a short flap must not do. */
const MIN_WAIT_MS = 1000
/** Keepalives come each third of the hold time, so one side notices a loss after two thirds of it at the earliest. */
const ROUTER_DELAY_FACTOR = 1.5

export class LostLink {
  #established: readonly string[] = []
  #loss: { readonly at: number; readonly remaining: RemainingLinks } | undefined
  /** End of each session that was established at the loss, by BGPPeer. Infinity: it has not ended. */
  #endedAt = new Map<string, number>()

  /** `remaining`: undefined while the link has a carrier. */
  setCarrier(remaining: RemainingLinks | undefined, now: number): void {
    if (!this.#loss) this.#endedAt = new Map(this.#established.map((peer) => [peer, Infinity]))
    this.#loss = remaining && { at: this.#loss?.at ?? now, remaining }
  }

  /** Takes the names of the BGPPeers with an established session. */
  setEstablished(peers: readonly string[], now: number): void {
    this.#established = peers
    for (const [peer, at] of this.#endedAt) {
      if (!peers.includes(peer)) this.#endedAt.set(peer, Math.min(at, now))
    }
  }

  /** Returns the time from which the node steps back; Infinity if there is none yet. */
  stepsBackAt(peers: readonly PeerSettings[]): number {
    if (!this.#loss) return Infinity
    const { at, remaining } = this.#loss
    const waits = peers
      .filter((peer) => !isOnLinks(peer, remaining))
      .map(({ name, holdTimeMs }) => {
        const noticedAfterMs = (this.#endedAt.get(name) ?? at) - at
        return Math.min(holdTimeMs || Infinity, ROUTER_DELAY_FACTOR * noticedAfterMs)
      })
    return at + Math.max(MIN_WAIT_MS, ...waits)
  }
}

const isOnLinks = (peer: PeerSettings, { names, addresses }: RemainingLinks): boolean =>
  peer.interface === undefined
    ? isDirectlyConnected(peer.address, addresses)
    : names.includes(peer.interface)

/** With policy Local, or with all pods on this node, the node serves the Service as well as before. */
export const needsOtherNodes = (
  { service, endpoints }: Pick<ServiceRoutesInput, 'service' | 'endpoints'>,
  self: string,
): boolean =>
  service.externalTrafficPolicy === 'Cluster' &&
  endpoints.some(({ serving, nodeName }) => serving && nodeName !== self)

/**
 * Returns a function that makes each route worse whose prefix is among the `affected` ones. Services can share a prefix: a
 * node that kept it for one of them would attract all traffic of the others.
 */
export function stepBack(affected: readonly ServiceRoute[]): (it: ServiceRoute) => ServiceRoute {
  const prefixes = new Set(affected.map(({ route }) => prefixKey(route)))
  return (it) =>
    prefixes.size > 0 && prefixes.has(prefixKey(it.route))
      ? { ...it, route: { ...it.route, isLeaving: true } }
      : it
}
