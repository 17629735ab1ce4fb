/**
 * The nodes that this one asks about an unknown connection after the known owners. A speaker misses owners while it is away or
 * late, and only the kernels know where a connection is. So if the rules have room for all other nodes, they ask all of them.
 * Otherwise, they ask the previous owners that the ServiceL2Status names.
 */
import { MAX_PREVIOUS } from '../forwarding-table.ts'

/** The kernel of a node goes on returning packets while its speaker restarts. Later, its addresses expire. */
const GRACE_MS = 60_000

/** The ready nodes: each stays until GRACE_MS after it was last listed. */
export class AskedPeers {
  /** Until when each node is asked. */
  readonly #until = new Map<string, number>()

  /** Takes the members that are listed now. */
  set(nodes: readonly string[], now: number): void {
    for (const [node, until] of this.#until) {
      if (until <= now) this.#until.delete(node)
      else this.#until.set(node, Math.min(until, now + GRACE_MS))
    }
    for (const node of nodes) this.#until.set(node, Infinity)
  }

  /** A dead node boots without rules. */
  forget(dead: ReadonlySet<string>): void {
    for (const node of dead) this.#until.delete(node)
  }

  find(now: number): ReadonlySet<string> {
    return new Set([...this.#until].flatMap(([node, until]) => (until > now ? node : [])))
  }
}

/**
 * `ready`: the other members that have published that their rules work. Other nodes may keep a packet.
 * `reported`: the previous owners of the address that this speaker may have missed.
 */
export const choosePeers = (
  ready: ReadonlySet<string>,
  reported: readonly string[] = [],
): string[] =>
  ready.size <= MAX_PREVIOUS ? [...ready] : reported.filter((node) => ready.has(node))
