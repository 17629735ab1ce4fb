/**
 * Probes the gossip port of the other speakers over TCP: each round all closed ports and one open port.
 * Gossip alone does not detect a blocked port, since it learns of a member from other members, too.
 */
import type { TcpPortState } from '../../adapters/sockets/tcp-port-probe.ts'
import type { TcpPortStatus } from '../../core/diagnosis/speaker-problems.ts'
import type { Clock } from '../../ports/clock.ts'

const ROUND_INTERVAL_MS = 3000
/** Limit of closed ports per round; the others follow in the next rounds. */
const MAX_CLOSED_PER_ROUND = 16

interface Port {
  readonly state: TcpPortState
  readonly since: number
  readonly wasOpen: boolean
  /** Start of the probe. An earlier one that ends later does not count. */
  readonly probedAt: number
  /** That probe still runs: the state is from before the return of the speaker. */
  readonly isOutdated?: true
}

export class PortCheck {
  readonly #clock: Clock
  readonly #probePort: (address: string) => Promise<TcpPortState>
  readonly #ports = new Map<string, Port>()
  /** Next to probe first. */
  #addresses: readonly string[] = []

  constructor(clock: Clock, probePort: (address: string) => Promise<TcpPortState>) {
    this.#clock = clock
    this.#probePort = probePort
    this.#clock.after(ROUND_INTERVAL_MS, () => void this.#probeRound())
  }

  setAddresses(addresses: readonly string[]): void {
    const current = new Set(addresses)
    for (const address of this.#ports.keys()) {
      if (!current.has(address)) this.#ports.delete(address)
    }
    const known = this.#addresses.filter((address) => current.has(address))
    this.#addresses = [...new Set([...known, ...addresses])]
  }

  /** The speaker is a member again. If its port was closed, it has no state until a new probe has ended. */
  recheck(address: string): void {
    const port = this.#ports.get(address)
    if (!port || port.state === 'open') return
    this.#ports.set(address, { ...port, probedAt: this.#clock.now(), isOutdated: true })
    void this.#probe(address)
  }

  /** By address. */
  states(now: number): Map<string, TcpPortStatus> {
    return new Map(
      [...this.#ports]
        .filter(([, { isOutdated }]) => !isOutdated)
        .map(([address, { state, since, wasOpen }]) => [
          address,
          { state, durationMs: now - since, ...(wasOpen && state !== 'open' && { wasOpen }) },
        ]),
    )
  }

  async #probeRound(): Promise<void> {
    const isOpen = (address: string) => this.#ports.get(address)?.state === 'open'
    const closed = this.#addresses.filter((address) => !isOpen(address))
    const batch = [
      ...closed.slice(0, MAX_CLOSED_PER_ROUND),
      ...this.#addresses.filter(isOpen).slice(0, 1),
    ]
    this.#addresses = [...this.#addresses.filter((it) => !batch.includes(it)), ...batch]
    await Promise.all(batch.map((address) => this.#probe(address)))
    this.#clock.after(ROUND_INTERVAL_MS, () => void this.#probeRound())
  }

  async #probe(address: string): Promise<void> {
    const probedAt = this.#clock.now()
    const state = await this.#probePort(address)
    const previous = this.#ports.get(address)
    if (!this.#addresses.includes(address) || probedAt < (previous?.probedAt ?? probedAt)) return
    const unchanged = previous && (previous.state === 'open') === (state === 'open')
    const wasOpen = state === 'open' || previous?.wasOpen === true
    this.#ports.set(address, {
      state,
      since: unchanged ? previous.since : probedAt,
      probedAt,
      wasOpen,
    })
  }
}
