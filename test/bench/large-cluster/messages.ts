/** Messages between the main thread, which has the API server and the scenario, and the measured threads. */
import type { ListOptions, RequestClient, Resource } from '../../../src/ports/cluster.ts'
import type { GossipToMain, MainToGossip } from '../../../src/speaker/messages/messages.ts'

/** Node.js reads so much from a socket at once. */
export const CHUNK_BYTES = 65_536

export type ApiRequest =
  /** `json`: the arguments after the resource. */
  | { readonly verb: keyof RequestClient; readonly resource: Resource; readonly json: string }
  /** Lists, and keeps the changes from then on for `readWatch`. */
  | {
      readonly verb: 'openWatch'
      readonly watch: number
      readonly resource: Resource
      readonly scope: ListOptions
    }
  | { readonly verb: 'readWatch'; readonly watch: number }

export interface ApiResponse {
  readonly id: number
  /** JSON. That of a list is in shared memory, so that the thread can read it in chunks. */
  readonly body?: string | Uint8Array
  readonly error?: readonly [status: number, reason: string, message: string]
}

/** The body of each kind. */
export interface Messages {
  request: ApiRequest & { readonly id: number }
  response: ApiResponse
  closeWatch: number
  /** As after "410 Gone" for all watches. */
  relist: void

  /** The dashboard answers with `done`. */
  report: void
  done: void

  toGossip: MainToGossip
  toMain: GossipToMain
  /** Numbers of the nodes. The first list also ends the join. */
  members: readonly number[]
  /** The failure detector has found that the kernel of the node does not answer. */
  dead: { readonly node: number; readonly speakers: number }
  /** HTTP request to the speaker. */
  get: '/metrics' | '/debug/view'
}

export type Kind = keyof Messages

export interface Message {
  readonly kind: Kind
  readonly body: unknown
  /** Virtual time at which it was sent. */
  readonly at: number
}

/** Lets a thread take one turn: for `message`, or else for its next timer. */
export interface Turn {
  readonly at: number
  readonly message: Message | undefined
}

export interface TurnEnd {
  /** Processor time since the end of the turn before. */
  readonly ms: number
  readonly nextDeadline: number
}

/** `workerData` of a measured thread. */
export interface ThreadData {
  /** Counts the turns that the thread was given. It waits for the next one. */
  readonly turns: Int32Array
  /** Unix time at the virtual time 0. */
  readonly epochMs: number
}

/** One end of the connection to another thread. Each kind has one receiver. */
export abstract class Endpoint {
  readonly #receivers = new Map<Kind, (body: never) => void>()

  abstract send<K extends Kind>(kind: K, body: Messages[K]): void

  on<K extends Kind>(kind: K, receive: (body: Messages[K]) => void): void {
    this.#receivers.set(kind, receive)
  }

  protected receive({ kind, body }: Message): void {
    const receiver = this.#receivers.get(kind)
    if (!receiver) throw new Error(`expected a receiver for "${kind}"`)
    receiver(body as never)
  }
}
