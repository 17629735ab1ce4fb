/**
 * Lets this node return to its previous settings when an update overtakes its turn (core/bgp/turns.ts).
 *
 * A node without its session stops an update only after three failed probes. If the pod of another speaker is deleted before, the new
 * pod gets the edit, and a second node may lose its session. Only this one still knows the previous settings. It decides by itself,
 * because the update may replace the controllers, too.
 */
import type { PeerSettings } from '../../core/bgp/peer-settings.ts'
import type { Turn } from '../../core/config/crd/bgp-peer.ts'
import type { Pod } from '../../core/config/model.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import { SESSIONS_TIMEOUT_MS } from './start-wait.ts'

interface OwnTurn {
  /** Distinguishes two turns of one BGPPeer. */
  readonly sessionSince: string | undefined
  /** In force when it began. */
  readonly previous: PeerSettings
  readonly isOvertaken: boolean
}

export class OvertakenTurns {
  readonly #self: string
  readonly #returnTo: (peers: readonly PeerSettings[]) => void
  /** Ends the return: the router may accept only the new settings. */
  readonly #timer: DeadlineTimer
  #inForce: readonly PeerSettings[] = []
  #turns: readonly OwnTurn[] = []
  /** Names of the pods that are being deleted. */
  #deleted: ReadonlySet<string> = new Set()

  /** `returnTo`: takes the settings for sessions that are down. */
  constructor(self: string, clock: Clock, returnTo: (peers: readonly PeerSettings[]) => void) {
    this.#self = self
    this.#returnTo = returnTo
    this.#timer = new DeadlineTimer(clock, () => this.#setOvertaken(false))
  }

  setPeersInForce(peers: readonly PeerSettings[]): void {
    this.#inForce = peers
  }

  /** Takes the turns of this node by name of the BGPPeer, before it uses them. */
  setTurns(turns: ReadonlyMap<string, Turn>): void {
    this.#turns = [...turns].flatMap(([name, { sessionSince }]) => {
      const known = this.#turns.find(
        (it) => it.previous.name === name && it.sessionSince === sessionSince,
      )
      const previous = this.#inForce.find((it) => it.name === name)
      return known ?? (previous ? { sessionSince, previous, isOvertaken: false } : [])
    })
    this.#publish()
  }

  /** Takes the pods of all speakers. */
  setPods(pods: readonly Pod[]): void {
    const before = this.#deleted
    this.#deleted = new Set(pods.flatMap((it) => (it.deleted ? it.name : [])))
    if (this.#turns.length === 0 || this.#deleted.isSubsetOf(before)) return
    // An update replaces a pod that is not ready at once, and waits there.
    if (!pods.some(({ node, ready, deleted }) => node === this.#self && ready && !deleted)) return
    this.#setOvertaken(true)
    this.#timer.setDelay(SESSIONS_TIMEOUT_MS)
  }

  #setOvertaken(isOvertaken: boolean): void {
    this.#turns = this.#turns.map((it) => ({ ...it, isOvertaken }))
    this.#publish()
  }

  #publish(): void {
    this.#returnTo(this.#turns.flatMap((it) => (it.isOvertaken ? it.previous : [])))
  }
}
