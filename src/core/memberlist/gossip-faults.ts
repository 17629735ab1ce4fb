/**
 * Network and configuration faults that this member observes, each reported until it has not been
 * observed for a while. core/diagnosis/speaker-problems.ts turns them into messages for users.
 */
import { LruMap } from '../lru-map.ts'

/** Drop reasons that point to another key, or to none. */
export const KEY_MISMATCH_REASONS = [
  'cannotDecrypt',
  'encryptionVersion',
  'encryptionTruncated',
  'notEncrypted',
  'unexpectedEncryption',
] as const
type KeyMismatchReason = (typeof KEY_MISMATCH_REASONS)[number]

/** Addresses have no port. */
export type GossipFault =
  /** The member answers pings by TCP but not by UDP. */
  | { readonly kind: 'udpBlocked'; readonly address: string }
  /** The member answers pings from the gossip port, but none from another port. */
  | { readonly kind: 'answersBlocked'; readonly address: string }
  /** Nothing from the address can be decrypted. */
  | { readonly kind: 'keyMismatch'; readonly address: string; readonly reason: KeyMismatchReason }
  /** Two members have the same name. */
  | { readonly kind: 'nameConflict'; readonly name: string; readonly addresses: readonly string[] }
  /** Datagrams of this size are lost while small ones arrive. `hasPassed`: they have arrived earlier. */
  | {
      readonly kind: 'mtuTooSmall'
      readonly address: string
      readonly bytes: number
      readonly hasPassed?: true
    }
  /** Some pings are lost: only those to this `member`, or those on `allPaths` of this node. */
  | {
      readonly kind: 'packetLoss'
      readonly address: string
      readonly place: 'member' | 'allPaths' | 'unknown'
    }
  /** The member answers no ping of the failure detector. It is only evidence for other faults. */
  | { readonly kind: 'unanswered'; readonly address: string }

const MAX_OBSERVATIONS = 256

/** Faults of one kind. */
export class Observations {
  readonly #minMs: number
  /** With the first and last time without a gap. */
  readonly #byKey = new LruMap<
    string,
    { fault: GossipFault; firstAt: number; lastAt: number; expiresAt: number }
  >(MAX_OBSERVATIONS)

  /** `minMs`: a fault must be observed again, at least this much later. */
  constructor(minMs = 0) {
    this.#minMs = minMs
  }

  add(key: string, fault: GossipFault, now: number, holdMs: number): void {
    const previous = this.#byKey.get(key)
    const firstAt = previous && previous.expiresAt >= now ? previous.firstAt : now
    this.#byKey.set(key, { fault, firstAt, lastAt: now, expiresAt: now + holdMs })
  }

  delete(key: string): void {
    this.#byKey.delete(key)
  }

  current(now: number): GossipFault[] {
    return [...this.#byKey.values()]
      .filter(({ firstAt, lastAt }) => lastAt - firstAt >= this.#minMs)
      .flatMap(({ fault, expiresAt }) => (expiresAt < now ? [] : fault))
  }
}
