/**
 * One rule: a Service that needs an address gets the most recent of its former ones that it can have, and other Services get such
 * an address last. A former address is not reserved: a request or a full pool gets it at once.
 *
 * Each Service has one record, whose `own` addresses are those at which its clients expect it:
 *
 * | state    | the Service has                             | when it can have an own address again  |
 * | -------- | ------------------------------------------- | -------------------------------------- |
 * | settled  | its own addresses                           |                                        |
 * | deprived | only some of them, or none                  | it gets it, after any time             |
 * | standIn  | another address instead, for under a minute | it moves back                          |
 * | deleted  | none, or it is no LoadBalancer              | it has no own addresses: all given up  |
 *
 * | from              | event                                                         | to                                     |
 * | ----------------- | ------------------------------------------------------------- | -------------------------------------- |
 * | no record         | the Service is created with the record of its name, no status | deprived                               |
 * | any but deleted   | a pool takes an address away, and there is no other one       | deprived                               |
 * | any but deleted   | it gets another address instead of an own one                 | standIn                                |
 * | deprived, standIn | it gets all own addresses back                                | settled                                |
 * | standIn           | the minute is over                                            | settled; the own ones become `former`  |
 * | any but deleted   | it must leave an address to another Service or a host         | settled; the own ones become `former`  |
 * | any but deleted   | it requests other addresses                                   | settled; all others become `givenUp`   |
 * | any               | it is deleted                                                 | deleted                                |
 * | deleted           | it is created again                                           | settled                                |
 *
 * In every state, a Service that needs an address looks through its whole record first (find-addresses.ts). give-back.ts returns
 * own addresses, address-memory.ts has all records, and stored-addresses.ts brings them to the next leader and into backups.
 */
import { includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { sameIps } from '../ledger/ledger.ts'

/** Time in which a Service leaves a valid address for the one that it has lost. */
export const GIVE_BACK_MS = 60_000
/** Of one Service (ADDRESS_COUNT), with both families. */
export const MAX_OWN = 32
/** Former and given-up addresses together. The oldest ones are forgotten. */
export const MAX_FORMER = 2 * MAX_OWN

export interface AddressRecord {
  readonly own: readonly Ip[]
  /** End of the state `standIn`, in ms since 1970. */
  readonly until?: number
  /** Other addresses, the most recent first. */
  readonly former: readonly Ip[]
  /**
   * Older ones, from before it was deleted or requested others. It gets them only if any new Service could: they may be of a
   * public pool that it no longer requests.
   */
  readonly givenUp: readonly Ip[]
  /** Pools of the addresses that it has. */
  readonly pools: readonly string[]
}

const NONE: readonly never[] = []
export const NO_RECORD: AddressRecord = { own: NONE, former: NONE, givenUp: NONE, pools: NONE }

/** Why a Service has left an address: a rule of a pool, its own request, or a conflict. */
export type LossCause = 'pool' | 'request' | 'conflict'

export interface AddressChange {
  readonly before: readonly Ip[]
  readonly after: readonly Ip[]
  /** Undefined if it has left none. */
  readonly cause: LossCause | undefined
  /** In ms since 1970. */
  readonly now: number
}

/** Returns all addresses, in the order in which the Service prefers them. */
export const listRecorded = ({ own, former, givenUp }: AddressRecord): readonly Ip[] =>
  former.length + givenUp.length === 0 ? own : [...own, ...former, ...givenUp]

export const withoutIps = (ips: readonly Ip[], others: readonly Ip[]): readonly Ip[] =>
  containsAll(others, ips) ? NONE : ips.filter((ip) => !includesIp(others, ip))

const containsAll = (ips: readonly Ip[], others: readonly Ip[]): boolean =>
  others.every((ip) => includesIp(ips, ip))

/**
 * Returns the record of a Service that has `ips` at `now`. It settles them if the minute is over, or if the record does not know
 * them: the status is right, also if another program has written it.
 */
export function catchUp(record: AddressRecord, ips: readonly Ip[], now: number): AddressRecord {
  const isCurrent = containsAll(record.own, ips) || now < (record.until ?? now)
  return isCurrent ? record : withOwn(record, ips)
}

/** Returns the record after a decision. `record` has caught up with `before`. */
export function nextRecord(
  record: AddressRecord,
  { before, after, cause, now }: AddressChange,
): AddressRecord {
  const isSettled = record.until === undefined && sameIps(after, record.own)
  if (isSettled && cause === undefined) return record
  if (cause === 'request') return withOwn(giveUp(record, before), after)
  if (cause === 'conflict' || containsAll(after, record.own)) return withOwn(record, after, before)
  const next = withOwn(record, record.own, after)
  const standIns = withoutIps(after, record.own)
  if (standIns.length === 0) return next
  const until = containsAll(before, standIns) ? record.until : now + GIVE_BACK_MS
  return { ...next, until: until ?? now }
}

/** Returns the same record if it has these pools. */
export function withPools(record: AddressRecord, pools: readonly string[]): AddressRecord {
  const isSame =
    pools.length === record.pools.length && pools.every((it, i) => it === record.pools[i])
  return isSame ? record : { ...record, pools }
}

/** Returns the record with all addresses given up. `ips`: those that the Service has had last. */
export function giveUp(record: AddressRecord, ips: readonly Ip[]): AddressRecord {
  return { ...NO_RECORD, givenUp: [...ips, ...withoutIps(listRecorded(record), ips)] }
}

/** Ends the minute. `recent`: addresses that come first among the former ones. */
function withOwn(
  record: AddressRecord,
  own: readonly Ip[],
  recent: readonly Ip[] = NONE,
): AddressRecord {
  const older = withoutIps([...record.own, ...record.former], recent)
  const former = withoutIps([...recent, ...older], own).slice(0, MAX_FORMER)
  const givenUp = withoutIps(record.givenUp, [...own, ...recent])
  return {
    own,
    // Most Services have no others, and need no memory for them.
    former: former.length === 0 ? NONE : former,
    givenUp: givenUp.length === 0 ? NONE : givenUp.slice(0, MAX_FORMER - former.length),
    pools: record.pools,
  }
}
