/**
 * The wait for an owner.
 *
 * Services, endpoints and nodes have their own watches. Of several changes at once, a part can leave an address without an owner,
 * although the rest gives it one. So the handover of the last owner learns late that there is none. Meanwhile, that node answers
 * for the address and for handover messages, but announces nothing.
 *
 * The wait starts if this node answers for an address that loses its owner by a change of its candidates, and stays assigned.
 *
 *   it ends when                     | then this node
 *   ---------------------------------|---------------------------------------------
 *   another node is elected          | hands the address over as usual
 *   this node is elected             | gives the address up, and takes it as a new one
 *   another node has taken it        | gives it up
 *   OWNER_WAIT_MS have passed        | gives it up
 */
import { Deadlines } from '../deadlines.ts'
import type { OwnersByIp } from './owner-election.ts'

/** Far longer than two watches usually differ, and too short to matter to a client. */
export const OWNER_WAIT_MS = 200

export class OwnerWait {
  readonly #self: string
  readonly #giveUp: (ip: string, now: number) => void
  readonly #ends = new Deadlines()

  constructor(self: string, giveUp: (ip: string, now: number) => void) {
    this.#self = self
    this.#giveUp = giveUp
  }

  has(ip: string): boolean {
    return this.#ends.has(ip)
  }

  /** Does not extend a running wait. */
  start(ip: string, now: number): void {
    if (!this.has(ip)) this.#ends.set(ip, now + OWNER_WAIT_MS)
  }

  /** Takes elected owners, and returns those for the handover. */
  onElection(owners: OwnersByIp, now: number): OwnersByIp {
    if (this.nextDeadline === undefined) return owners
    for (const [ip, owner] of owners) {
      if (owner === this.#self) this.#abort(ip, now)
      else if (owner !== undefined) this.#ends.set(ip, undefined)
    }
    return new Map([...owners].filter(([ip]) => !this.has(ip)))
  }

  /** Another node has taken the address. */
  onTaken(ip: string, now: number): void {
    this.#abort(ip, now)
  }

  /** Time of the next `tick`. */
  get nextDeadline(): number | undefined {
    return this.#ends.next
  }

  tick(now: number): void {
    for (const ip of this.#ends.takeDue(now)) this.#giveUp(ip, now)
  }

  #abort(ip: string, now: number): void {
    if (!this.has(ip)) return
    this.#ends.set(ip, undefined)
    this.#giveUp(ip, now)
  }
}
