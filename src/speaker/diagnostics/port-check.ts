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

export class PortCheck {
  readonly #clock: Clock
  readonly #probePort: (address: string) => Promise<TcpPortState>
  readonly #ports = new Map<string, { readonly state: TcpPortState; readonly since: number }>()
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

  /** By address. */
  states(now: number): Map<string, TcpPortStatus> {
    return new Map(
      [...this.#ports].map(([address, { state, since }]) => [
        address,
        { state, durationMs: now - since },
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
    const startedAt = this.#clock.now()
    await Promise.all(
      batch.map(async (address) => {
        const state = await this.#probePort(address)
        if (!this.#addresses.includes(address)) return
        const previous = this.#ports.get(address)
        const unchanged = previous && (previous.state === 'open') === (state === 'open')
        this.#ports.set(address, { state, since: unchanged ? previous.since : startedAt })
      }),
    )
    this.#clock.after(ROUND_INTERVAL_MS, () => void this.#probeRound())
  }
}
