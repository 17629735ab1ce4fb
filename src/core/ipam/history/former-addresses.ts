/**
 * One rule: a Service that loses an address without asking for another is displaced, and returns as soon as it can.
 *
 * Each Service has one record. Its `own` addresses are those at which its clients expect it, and its state follows from them:
 *
 * | state     | the Service has                                | it ends                                                  |
 * | --------- | ---------------------------------------------- | -------------------------------------------------------- |
 * | settled   | all its own addresses; a deleted one owns none | when a pool, another Service or a restore takes one away |
 * | displaced | only some of them, others instead, or none     | when it has them back, when its request changes, when a  |
 * |           |                                                | user accepts the others, or after a day with them        |
 *
 * All others that it has had are `former` addresses. They entitle it to nothing: it gets its pool as a new Service would, and only
 * prefers them there. Other Services get own and former addresses last, but a request or a full pool gets them at once.
 *
 * decision/give-back.ts returns own addresses, address-memory.ts has the records, and stored/stored-addresses.ts brings them to
 * the next leader and into backups.
 */
import { includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { sameIps } from '../ledger/ledger.ts'

/** Time in which a displaced Service leaves valid addresses for its own ones. */
export const GIVE_BACK_MS = 86_400_000
/** Of one Service (ADDRESS_COUNT), with both families. */
export const MAX_OWN = 32
/** The oldest ones are forgotten. */
export const MAX_FORMER = 2 * MAX_OWN

export interface AddressRecord {
  readonly own: readonly Ip[]
  /** The request with which it has got them (`formatRequest`). Absent: the present one. */
  readonly request?: string | undefined
  /** Only while it is displaced and has any address: when it settles, in ms since 1970. */
  readonly until?: number | undefined
  /** The most recent first. */
  readonly former: readonly Ip[]
  /** Pools of the addresses that it has, or had last. */
  readonly pools: readonly string[]
}

const NONE: readonly never[] = []
export const NO_RECORD: AddressRecord = { own: NONE, former: NONE, pools: NONE }

export interface AddressChange {
  readonly before: readonly Ip[]
  readonly after: readonly Ip[]
  /** Those of `before` that it has left against its will. */
  readonly lost: readonly Ip[]
  /** In ms since 1970. */
  readonly now: number
}

/** Returns all addresses, in the order in which the Service prefers them. */
export const listRecorded = ({ own, former }: AddressRecord): readonly Ip[] =>
  former.length === 0 ? own : [...own, ...former]

export const withoutIps = (ips: readonly Ip[], others: readonly Ip[]): readonly Ip[] =>
  containsAll(others, ips) ? NONE : ips.filter((ip) => !includesIp(others, ip))

export const containsAll = (ips: readonly Ip[], others: readonly Ip[]): boolean =>
  others.every((ip) => includesIp(ips, ip))

/** Returns whether the Service has asked for other addresses since it got its own ones. `request`: undefined if it is invalid. */
export const hasOtherRequest = (record: AddressRecord, request: string | undefined): boolean =>
  request !== undefined && request !== (record.request ?? request)

/**
 * Returns the record of a Service that has `ips` at `now`. It settles them if the request has changed, if the day is over, or if the
 * record does not know them: the status is right, also if another program has written it.
 */
export function catchUp(
  record: AddressRecord,
  ips: readonly Ip[],
  request: string | undefined,
  now: number,
): AddressRecord {
  const { own, until } = record
  const isOver = until === undefined ? !containsAll(own, ips) : ips.length > 0 && now >= until
  return isOver || hasOtherRequest(record, request) ? withOwn(record, ips) : record
}

/** Returns the record after a decision. `record` has caught up with `before`. */
export function nextRecord(
  record: AddressRecord,
  { before, after, lost, now }: AddressChange,
): AddressRecord {
  if (record.until === undefined && sameIps(after, record.own)) return record
  const own = withoutIps(record.own, withoutIps(before, [...after, ...lost]))
  if (containsAll(after, own)) return withOwn(record, after, before)
  const hasNew = !containsAll([...before, ...own], after)
  const until = (hasNew ? undefined : record.until) ?? now + GIVE_BACK_MS
  return { ...withOwn(record, own, after), ...(after.length > 0 && { until }) }
}

/** Returns the same record if it has these values. */
export function withOrigin(
  record: AddressRecord,
  pools: readonly string[],
  request: string | undefined,
): AddressRecord {
  const isSame = request === record.request && pools.join() === record.pools.join()
  return isSame ? record : { ...record, pools, request }
}

/** Returns the record with other own addresses, and without `until`. `recent`: addresses that come first among the former ones. */
export function withOwn(
  record: AddressRecord,
  own: readonly Ip[],
  recent: readonly Ip[] = NONE,
): AddressRecord {
  const older = withoutIps(listRecorded(record), recent)
  // Most Services have no former addresses, and need no memory for them.
  const former = withoutIps([...recent, ...older], own)
  const { request, pools } = record
  return { own, former: former.length > 0 ? former.slice(0, MAX_FORMER) : NONE, request, pools }
}
