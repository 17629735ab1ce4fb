/**
 * Packet loss and delay on the path to one monitored member, from the pings of the failure detector.
 *
 * Only a ping that follows an ack is a sample, so a silence of any length costs one. A sample is lost when a later ping has been
 * answered, not after a timeout: a busy speaker answers late, but in order.
 */

export const WINDOW_MS = 60_000
const BUCKET_MS = 5000
/** A ping may be overtaken by those that are sent within this time. */
const REORDER_MS = 1000
/** A queue stands if even the fastest ack of a bucket is this late. A busy processor can delay each one by a few ms. */
const QUEUE_DELAY_MS = 20
const MIN_BUCKET_ACKS = 10

interface Bucket {
  readonly startedAt: number
  answered: number
  lost: number
  minRttMs: number
}

/** Of the last WINDOW_MS. */
export interface PathSummary {
  readonly samples: number
  readonly lost: number
  /** All acks were late for some seconds, as behind a full link. */
  readonly hasQueue: boolean
}

export class PathStats {
  /** Times at which the samples without a result were sent. */
  #pending: number[] = []
  #buckets: Bucket[] = []
  #minRttMs = Infinity
  #lastPingAt = -Infinity
  #unansweredSince: number | undefined

  get lastPingAt(): number {
    return this.#lastPingAt
  }

  /** Time from the first to the last of the pings since the last ack. */
  get unansweredMs(): number {
    return this.#unansweredSince === undefined ? 0 : this.#lastPingAt - this.#unansweredSince
  }

  recordPing(now: number): void {
    // The first ping is no sample: its socket is still connecting.
    const isSample = this.#unansweredSince === undefined && this.#minRttMs < Infinity
    if (isSample) this.#pending.push(now)
    this.#unansweredSince ??= now
    this.#lastPingAt = now
  }

  recordAck(sentAt: number, now: number): void {
    const bucket = this.#bucketAt(now)
    const others = this.#pending.filter((at) => at !== sentAt)
    bucket.answered += this.#pending.length - others.length
    this.#pending = others.filter((at) => sentAt - at < REORDER_MS)
    bucket.lost += others.length - this.#pending.length
    bucket.minRttMs = Math.min(bucket.minRttMs, now - sentAt)
    this.#minRttMs = Math.min(this.#minRttMs, bucket.minRttMs)
    this.#unansweredSince = undefined
  }

  summarize(now: number): PathSummary {
    const buckets = this.#recentBuckets(now)
    const isLate = ({ answered, minRttMs }: Bucket) =>
      answered >= MIN_BUCKET_ACKS && minRttMs - this.#minRttMs >= QUEUE_DELAY_MS
    return {
      samples: buckets.reduce((sum, { answered, lost }) => sum + answered + lost, 0),
      lost: buckets.reduce((sum, { lost }) => sum + lost, 0),
      hasQueue: buckets.some(isLate),
    }
  }

  #recentBuckets(now: number): Bucket[] {
    return this.#buckets.filter(({ startedAt }) => now - startedAt < WINDOW_MS)
  }

  #bucketAt(now: number): Bucket {
    const last = this.#buckets.at(-1)
    if (last && now - last.startedAt < BUCKET_MS) return last
    const bucket = { startedAt: now, answered: 0, lost: 0, minRttMs: Infinity }
    this.#buckets = [...this.#recentBuckets(now), bucket]
    return bucket
  }
}
