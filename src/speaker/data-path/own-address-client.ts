/**
 * Sends the connection filter the addresses that this node announces, so that it answers pings, and
 * refuses what no Service takes (core/data-path/rules/own-addresses.ts).
 */
import { isDeepStrictEqual } from 'node:util'
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { planOwnAddresses } from '../../core/data-path/plan/plan-own-addresses.ts'
import type { OwnAddressesInput } from '../../core/data-path/plan/plan-own-addresses.ts'
import { OWN_LIFETIME_S } from '../../core/data-path/rules/own-addresses.ts'
import type { OwnAddresses } from '../../core/data-path/rules/own-addresses.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import { Throttle } from '../throttle.ts'
import { TABLE_WRITES, costOfTable } from './table-writer.ts'

const REFRESH_MS = (OWN_LIFETIME_S * 1000) / 3
/**
 * Delay before a failed request is repeated. The connection filter may start later than the
 * speaker.
 */
const RETRY_MS = 2000
/**
 * The pause after an update is this many times its duration, so updates usually take at most a
 * tenth of a processor.
 */
const REST_FACTOR = 9
/** Upper limit of that pause, so that one slow answer does not delay the next change for long. */
const MAX_REST_MS = 1000

export interface OwnAddressClientDeps {
  readonly clock: Clock
  /** Returns whether all objects are known. Until then, the rules of the previous speaker stay. */
  readonly isSynced: () => boolean
  readonly read: () => OwnAddressesInput
  /**
   * Returns the number of Services in the cluster. A write costs more with each of them, because
   * `nft` reads the chains of kube-proxy whenever it starts.
   */
  readonly countServices?: () => number
  readonly filter: Pick<ConnectionFilter, 'setOwnAddresses'>
  /** Takes the error of the last attempt; undefined: it succeeded. */
  readonly onResult: (error: unknown) => void
}

/** Returns a function to call when the result of `read` may have changed. */
export function sendOwnAddresses(
  deps: OwnAddressClientDeps,
): (change?: { readonly canWait: boolean }) => void {
  const { clock, read, filter, onResult } = deps
  /** The last message, also if it has failed. */
  let last: OwnAddresses | undefined
  /** True at the start, after a failure, and when the elements must be renewed. */
  let isDue = true
  const update = async () => {
    // Addresses that move together are reported one by one, and should need only one write.
    await Promise.resolve()
    if (!deps.isSynced()) return
    const [before, own] = [last, planOwnAddresses(read())]
    // Only changes count for the rate limit, so that a refresh does not delay the next change.
    if (!isDeepStrictEqual(own, before)) {
      const added = own.addresses.length - (before ?? own).addresses.length
      updates.charge(costOfTable(deps.countServices?.() ?? 0, added))
    } else if (!isDue) return
    last = own
    isDue = false
    timer.setDelay(REFRESH_MS)
    try {
      await filter.setOwnAddresses(own)
      onResult(undefined)
    } catch (error) {
      isDue = true
      timer.setDelay(RETRY_MS)
      onResult(error)
    }
  }
  const updates = new Throttle(clock, REST_FACTOR, update, {
    maxPauseMs: MAX_REST_MS,
    budget: TABLE_WRITES,
  })
  const timer = new DeadlineTimer(clock, () => {
    isDue = true
    updates.trigger()
  })
  return (change) => (change?.canWait ? updates.triggerSoon() : updates.trigger())
}
