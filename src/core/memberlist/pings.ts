/**
 * Pings that wait for an ack. Each sender of pings has its own range of sequence numbers, so that
 * an ack shows which of them it is for. Numbers start at random: otherwise acks recorded before a
 * restart could be replayed for a dead member.
 */
import { LruMap } from '../lru-map.ts'
import type { Random } from '../random.ts'
import { EMPTY } from '../wire/bytes.ts'
import type { Ping } from '../wire/memberlist/messages.ts'

/** Size of one range: an eighth of all sequence numbers. */
export const SEQ_RANGE = 0x2000_0000
export const PROBER_SEQ = 0
export const RECONNECT_SEQ = SEQ_RANGE
export const QUORUM_SEQ = 2 * SEQ_RANGE
export const DETECTOR_SEQ = 3 * SEQ_RANGE
export const MTU_SEQ = 4 * SEQ_RANGE

/** The last pings of one sender. `T`: what an ack is for. */
export class PendingPings<T> {
  readonly #first: number
  readonly #pending: LruMap<number, T>
  #count: number

  /** `first`: of the range of sequence numbers. Only the last `max` pings are kept. */
  constructor(first: number, max: number, random: Random) {
    this.#first = first
    this.#pending = new LruMap(max)
    this.#count = Math.floor(random() * SEQ_RANGE)
  }

  get size(): number {
    return this.#pending.size
  }

  /** Returns the sequence number of the ping to send. */
  add(value: T): number {
    this.#count = (this.#count + 1) % SEQ_RANGE
    const seqNo = this.#first + this.#count
    this.#pending.set(seqNo, value)
    return seqNo
  }

  get(seqNo: number): T | undefined {
    return this.#pending.get(seqNo)
  }

  /** Removes the ping. Returns undefined if it is unknown or too old. */
  take(seqNo: number): T | undefined {
    const value = this.#pending.get(seqNo)
    this.#pending.delete(seqNo)
    return value
  }
}

/** Returns a ping without source fields: its ack returns to the socket that sent it. */
export const pingWithoutSource = (node: string, seqNo: number): Ping => ({
  kind: 'ping',
  node,
  seqNo,
  sourceAddr: EMPTY,
  sourceNode: '',
  sourcePort: 0,
})
