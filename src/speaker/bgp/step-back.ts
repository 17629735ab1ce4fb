/** Decides when a node that has lost the link to the others steps back (core/bgp/lost-link.ts), and logs it. */
import { isReachable } from '../../core/bgp/lost-link.ts'
import type { RemainingLinks } from '../../core/bgp/lost-link.ts'
import type { Ip } from '../../core/net/ip.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { PeerSettings } from '../messages/bgp-messages.ts'

/** Each change of the routes moves open connections, which a short flap must not do. */
const WAIT_MS = 1000

interface Deps extends Pick<ClusterDeps, 'clock' | 'log'> {
  /** Returns the index of the interface that the route to this address uses. */
  readonly findInterface: (ip: Ip) => number | undefined
}

export class StepBack {
  readonly #deps: Deps
  readonly #onChange: (isCutOff: boolean) => void
  readonly #timer: DeadlineTimer
  #peers: readonly PeerSettings[] = []
  #loss: { readonly at: number; readonly remaining: RemainingLinks } | undefined
  #isCutOff = false

  constructor(deps: Deps, onChange: (isCutOff: boolean) => void) {
    this.#deps = deps
    this.#onChange = onChange
    this.#timer = new DeadlineTimer(deps.clock, () => this.#update())
  }

  setPeers(peers: readonly PeerSettings[]): void {
    this.#peers = peers
    this.#update()
  }

  /** `remaining`: undefined while the link to the other nodes has a carrier. */
  setCarrier(remaining: RemainingLinks | undefined): void {
    this.#loss = remaining && { at: this.#loss?.at ?? this.#deps.clock.now(), remaining }
    this.#update()
  }

  #update(): void {
    const { clock, log, findInterface } = this.#deps
    const loss = this.#loss
    if (loss && clock.now() < loss.at + WAIT_MS) return this.#timer.set(loss.at + WAIT_MS)
    const isCutOff =
      loss !== undefined && this.#peers.some((it) => isReachable(it, loss.remaining, findInterface))
    if (isCutOff === this.#isCutOff) return
    this.#isCutOff = isCutOff
    if (isCutOff) log.warn('bgp-node-link-lost', {})
    else log.info('bgp-node-link-recovered', {})
    this.#onChange(isCutOff)
  }
}
