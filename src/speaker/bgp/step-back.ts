/** Runs the states of core/bgp/lost-link.ts on the clock, and logs when the node steps back or returns. */
import { LostLink } from '../../core/bgp/lost-link.ts'
import type { RemainingLinks } from '../../core/bgp/lost-link.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { PeerSettings } from '../messages/bgp-messages.ts'

type Deps = Pick<ClusterDeps, 'clock' | 'log'>

export class StepBack {
  readonly #deps: Deps
  readonly #onChange: (isCutOff: boolean) => void
  readonly #link = new LostLink()
  readonly #timer: DeadlineTimer
  #peers: readonly PeerSettings[] = []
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

  /** Takes the names of the BGPPeers with an established session. */
  setEstablished(peers: readonly string[]): void {
    this.#link.setEstablished(peers, this.#deps.clock.now())
    this.#update()
  }

  /** `remaining`: undefined while the link to the other nodes has a carrier. */
  setCarrier(remaining: RemainingLinks | undefined): void {
    this.#link.setCarrier(remaining, this.#deps.clock.now())
    this.#update()
  }

  #update(): void {
    const { clock, log } = this.#deps
    const at = this.#peers.length > 0 ? this.#link.stepsBackAt(this.#peers) : Infinity
    const isCutOff = at <= clock.now()
    this.#timer.set(isCutOff || at === Infinity ? undefined : at)
    if (isCutOff === this.#isCutOff) return
    this.#isCutOff = isCutOff
    if (isCutOff) log.warn('bgp-node-link-lost', {})
    else log.info('bgp-node-link-recovered', {})
    this.#onChange(isCutOff)
  }
}
