/**
 * Limits the requests by which a speaker writes events, and separately those for status objects: about as many as MetalLB
 * sends. After a node failure with thousands of Services, more would keep a small API server from other clients, such as
 * speakers that start.
 */
import { TokenBucket } from '../core/token-bucket.ts'

const PER_SECOND = 20
const BURST = 200
/** A new status takes two requests. */
export const NEW_STATUS_MS = 2000 / PER_SECOND

export const newReportRate = (): TokenBucket => new TokenBucket(PER_SECOND, BURST)
