/**
 * Delays announcements until the kernel of this node can forward the connections that are open on other nodes. Meanwhile, the old
 * owners answer. Usually a hold-down gives the kernel that time. The routes are those of connection forwarding, not of BGP.
 *
 *   state    | next     | when
 *   ---------|----------|-----------------------------------------------------------------------------------------
 *   starting | booting  | the node has just booted, so its kernel has no routes
 *            | started  | the first election; the routes of the previous process lack the addresses and owners since its end
 *            | none     | this speaker writes no routes
 *   none     | returned | the node was alone, and sees other members again; its routes lack the nodes that it took for dead
 *   booting  | booted   | the first election
 *   booted   | none     | the kernel has the routes; at the latest after WAIT_MS
 *   started  | none     | the same
 *            | returned | as from `none`
 *   returned | none     | after WAIT_MS: the members come back one by one, so the routes can still change;
 *            |          | at once if a member is lost, which may be the old owner
 *   any      | none     | a member is MetalLB, whose speakers stop answering at once
 *
 * After a boot, all addresses wait; in `started`, only those that another node has released. After a return, only those wait that the
 * node has given up and owns again. It still answers for its other addresses, and their doubts (doubts.ts) wait.
 */
import type { EligibleMembers } from './available-nodes.ts'

/** Shorter than RELEASE_TIMEOUT_MS (address-handover.ts). The routes may never come: the connection filter may not work. */
const WAIT_MS = 1000

type State =
  | { readonly is: 'none' | 'starting' | 'booting' }
  | { readonly is: 'booted' | 'started'; readonly until: number }
  | {
      readonly is: 'returned'
      readonly until: number
      readonly givenUp: ReadonlySet<string>
      readonly members: ReadonlySet<string>
    }

export class RouteWait {
  #state: State

  /** `waitsAfterStart`: released addresses wait after each start of the speaker, not only after a boot. */
  constructor(waitsAfterStart: boolean) {
    this.#state = { is: waitsAfterStart ? 'starting' : 'none' }
  }

  /** Time at which `tick` ends the wait; Infinity: none. */
  get deadline(): number {
    return 'until' in this.#state ? this.#state.until : Infinity
  }

  get delaysDoubts(): boolean {
    return this.#state.is === 'returned'
  }

  /** `isReleased`: a node has released the address to this one. Without a release, a wait could leave the address unanswered. */
  delays(ip: string, isReleased: boolean): boolean {
    const state = this.#state
    if (state.is === 'starting' || state.is === 'started') return isReleased
    return state.is === 'returned' ? state.givenUp.has(ip) : state.is !== 'none'
  }

  onBoot(): void {
    this.#state = { is: 'booting' }
  }

  /** `members` undefined: membership is off. Returns whether the wait has ended. */
  onElection(members: EligibleMembers | undefined, now: number): boolean {
    const state = this.#state
    if (!members?.stable) return this.#end()
    if (state.is === 'starting') this.#state = { is: 'started', until: now + WAIT_MS }
    if (state.is === 'booting') this.#state = { is: 'booted', until: now + WAIT_MS }
    if (state.is !== 'returned') return false
    this.#state = { ...state, members: members.usable }
    return !state.members.isSubsetOf(members.usable) && this.#end()
  }

  /** `givenUp`: the addresses that other nodes have owned meanwhile, and that this one owns again. */
  onReturn(givenUp: ReadonlySet<string>, members: ReadonlySet<string>, now: number): void {
    if (this.#state.is !== 'none' && this.#state.is !== 'started') return
    this.#state = { is: 'returned', until: now + WAIT_MS, givenUp, members }
  }

  /** The kernel has the routes. Returns whether the wait has ended. */
  onRoutes(): boolean {
    return this.#state.is !== 'returned' && this.#end()
  }

  /** Returns whether the wait has ended. */
  tick(now: number): boolean {
    return now >= this.deadline && this.#end()
  }

  /** Returns whether this node has waited. */
  #end(): boolean {
    const hasWaited = this.#state.is !== 'none'
    this.#state = { is: 'none' }
    return hasWaited
  }
}
