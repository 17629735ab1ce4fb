/** The deadlines of the TCP connections that one kernel forwards, with the states of core/data-path/rules/deadline.ts. */
import { AWAITED_S, CONFIRMED_S, DEADLINE_S } from '../../../src/core/data-path/rules/deadline.ts'

interface Deadline {
  /** True until a node confirms the connection. */
  readonly isAwaited: boolean
  /** Packets before this time are passed on, and start no new deadline. */
  readonly until: number
}

/** Each method takes any object that stands for the addresses and ports of one connection. */
export class Deadlines {
  /** The number of packets that came after their deadline. */
  overdue = 0
  #byConnection = new WeakMap<object, Deadline>()
  /** The number of packets since the last confirmation. The third one begins the deadline. */
  #asked = new WeakMap<object, { readonly packets: number; readonly until: number }>()

  /** Takes a packet of the client. Returns false if it is overdue, and goes to kube-proxy. */
  admit(connection: object): boolean {
    if (performance.now() >= (this.#asked.get(connection)?.until ?? Infinity)) this.end(connection)
    const deadline = this.#byConnection.get(connection)
    if (deadline && performance.now() < deadline.until) return true
    if (deadline?.isAwaited) {
      this.overdue++
      return false
    }
    const packets = (this.#asked.get(connection)?.packets ?? 0) + 1
    this.#asked.set(connection, { packets, until: performance.now() + AWAITED_S * 1000 })
    if (packets >= 3) this.#set(connection, true, DEADLINE_S)
    return true
  }

  confirm(connection: object): void {
    this.#asked.delete(connection)
    this.#set(connection, false, CONFIRMED_S)
  }

  end(connection: object): void {
    this.#asked.delete(connection)
    this.#byConnection.delete(connection)
  }

  restart(): void {
    this.#byConnection = new WeakMap()
    this.#asked = new WeakMap()
  }

  #set(connection: object, isAwaited: boolean, seconds: number): void {
    this.#byConnection.set(connection, { isAwaited, until: performance.now() + seconds * 1000 })
  }
}
