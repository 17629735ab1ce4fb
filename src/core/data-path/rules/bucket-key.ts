/**
 * How the kernel finds the element of a bucket. The key of a map cannot contain the hash itself: its type has no size, and
 * nft 0.9.8 on a node aborts when it lists such elements. So a rule stores the bucket in the priority of the packet, whose
 * type has one.
 */
import { BUCKETS } from '../forwarding-table.ts'
import type { Family } from './tables.ts'

/** Queues choose their band by the lowest four bits of a priority. Those stay 0, as in any received packet. */
const STEP = 16

/**
 * Returns a statement that stores the bucket of these fields. The seed makes the result equal on all nodes. The kernel's `mod`
 * scales the hash, so this is `mod BUCKETS` times STEP.
 */
export const storeBucket = (fields: string): string =>
  `meta priority set jhash ${fields} mod ${BUCKETS * STEP} seed 1 & ${(BUCKETS - 1) * STEP}`

/** Key of a packet after `storeBucket`. */
export const bucketKey = ({ family }: Family): string => `${family} daddr . meta priority`

export const bucketKeyType = ({ address }: Family): string => `${address} . classid`

/** Key of an element. */
export const formatBucketKey = (ip: string, bucket: number): string => `${ip} . ${bucket * STEP}`

/** Returns the bucket of a priority as nft prints it: `none`, or hexadecimal as `0:50`. */
export const parseBucket = (priority: string): number =>
  Number.parseInt(priority.split(':')[1] ?? '0', 16) / STEP
