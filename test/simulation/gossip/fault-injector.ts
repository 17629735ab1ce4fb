/** Injects random faults. Their kinds and times depend on the seed only, not on the members. */
import type { Random } from '../../../src/core/random.ts'
import type { Host } from './host.ts'
import type { Network } from './network.ts'
import { seeded } from './seeded.ts'

type FaultKind =
  | 'pause'
  | 'crash'
  | 'powerOff'
  | 'unplug'
  | 'jumpClock'
  | 'oneWay'
  | 'partition'
  | 'linkQuality'

/** Faults per minute in the whole cluster, and their mean duration in ms. */
const FAULTS: Readonly<Record<FaultKind, { readonly perMinute: number; readonly meanMs: number }>> =
  {
    pause: { perMinute: 4, meanMs: 4000 },
    crash: { perMinute: 2, meanMs: 10_000 },
    powerOff: { perMinute: 1, meanMs: 30_000 },
    unplug: { perMinute: 2, meanMs: 15_000 },
    jumpClock: { perMinute: 1, meanMs: 0 },
    oneWay: { perMinute: 1, meanMs: 20_000 },
    partition: { perMinute: 0.5, meanMs: 30_000 },
    linkQuality: { perMinute: 1, meanMs: 30_000 },
  }

export class FaultInjector {
  readonly #network: Network
  readonly #random: Random
  #hasEnded = false

  constructor(network: Network, seed: number) {
    this.#network = network
    this.#random = seeded(seed ^ 0x5701)
    for (const kind of Object.keys(FAULTS) as FaultKind[]) this.#scheduleNext(kind)
  }

  /** Ends all faults. Crashed processes are restarted but have not joined the cluster. */
  end(): void {
    this.#hasEnded = true
    this.#network.heal()
    this.#network.setLinkQuality({})
    for (const host of this.#network.hosts) this.#repair(host)
  }

  #scheduleNext(kind: FaultKind): void {
    const { perMinute, meanMs } = FAULTS[kind]
    this.#network.after(this.#exponential(60_000 / perMinute), () => {
      if (this.#hasEnded) return
      const repair = this.#inject(kind)
      if (repair) {
        this.#network.after(this.#exponential(meanMs), () => {
          if (!this.#hasEnded) repair()
        })
      }
      this.#scheduleNext(kind)
    })
  }

  /** Returns a function that ends the fault; undefined if the chosen host has one already. */
  #inject(kind: FaultKind): (() => void) | undefined {
    const network = this.#network
    const host = this.#choose(network.hosts)
    const { name } = host
    if (kind === 'linkQuality') {
      network.setLinkQuality({
        loss: 0.3 * this.#random(),
        duplication: 0.3 * this.#random(),
        delayMs: 20 * this.#random(),
        jitterMs: 300 * this.#random(),
      })
      return () => network.setLinkQuality({})
    }
    if (kind === 'partition') {
      const sides = network.hosts.map(({ name }) => ({ name, isLeft: this.#random() < 0.5 }))
      const names = (left: boolean) =>
        sides.filter(({ isLeft }) => isLeft === left).map((it) => it.name)
      network.partition(names(true), names(false))
      return () => network.heal()
    }
    if (kind === 'oneWay') {
      const others = network.hosts.map((it) => it.name).filter((it) => it !== name)
      network.block([name], [this.#choose(others)])
      return () => network.heal()
    }
    if (!host.isUp) return undefined
    if (kind === 'jumpClock') network.jumpClock(name, 5000 * this.#random())
    else network[kind](name)
    return () => this.#repair(host)
  }

  #repair({ name, process, isPowered, isPluggedIn }: Host): void {
    if (!isPluggedIn) this.#network.plugIn(name)
    if (process === 'paused') this.#network.resume(name)
    if (process === 'crashed' || !isPowered) this.#network.restart(name)
  }

  /** Returns an exponentially distributed random number. */
  #exponential(mean: number): number {
    return -mean * Math.log(1 - this.#random())
  }

  #choose<T>(list: readonly T[]): T {
    const chosen = list[Math.floor(this.#random() * list.length)]
    if (chosen === undefined) throw new Error('the list is empty')
    return chosen
  }
}
