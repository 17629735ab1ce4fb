/**
 * States of the interfaces on which this node cannot announce, published in its gossip metadata
 * (core/memberlist/node-metadata.ts), so that an address moves away when only its interface is down. An interface
 * that returns is held down for a while, like a node that returns (core/memberlist/hold-down.ts), because each
 * move breaks connections.
 */
import { compareText } from '../compare.ts'

/** `holdDown`: up again, but not yet for long enough. Interfaces that are up have no state. */
export type InterfaceState = 'down' | 'holdDown'

export type InterfaceStates = ReadonlyMap<string, InterfaceState>

/** Name for "any interface", where an advertisement lists none; down if no interface is up. */
export const ALL_INTERFACES = '*'

export class InterfaceStateTracker {
  readonly #preemptDelayMs: number
  /** `stableAt`: end of the hold-down. */
  readonly #states = new Map<string, 'down' | { readonly stableAt: number }>()

  /** `preemptDelayMs`: length of the hold-down. */
  constructor(preemptDelayMs: number) {
    this.#preemptDelayMs = preemptDelayMs
  }

  /** `listed`: interfaces in the advertisements for this node. `up`: those that can announce now. */
  update(listed: Iterable<string>, up: ReadonlySet<string>, now: number): void {
    const names = new Set([ALL_INTERFACES, ...listed])
    for (const name of this.#states.keys()) if (!names.has(name)) this.#states.delete(name)
    for (const name of names) {
      const isUp = name === ALL_INTERFACES ? up.size > 0 : up.has(name)
      const state = this.#states.get(name)
      if (!isUp) this.#states.set(name, 'down')
      else if (state === 'down' && this.#preemptDelayMs > 0) {
        this.#states.set(name, { stableAt: now + this.#preemptDelayMs })
      } else if (state === 'down' || (state && state.stableAt <= now)) {
        this.#states.delete(name)
      }
    }
  }

  /** Sorted by name. */
  get current(): InterfaceStates {
    const states = [...this.#states].sort(([a], [b]) => compareText(a, b))
    return new Map(states.map(([name, state]) => [name, state === 'down' ? 'down' : 'holdDown']))
  }

  /** When to call `update` again if nothing changes. */
  get nextDeadline(): number {
    const deadlines = [...this.#states.values()].flatMap((state) =>
      state === 'down' ? [] : state.stableAt,
    )
    return Math.min(...deadlines)
  }
}
