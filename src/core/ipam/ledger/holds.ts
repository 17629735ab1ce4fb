/**
 * States of an address that a Service holds. In each state but `retained`, the address is in the status of the Service.
 *
 * | state        | meaning                                                                                       |
 * | ------------ | --------------------------------------------------------------------------------------------- |
 * | restored     | a new leader has read the address from the status, and has not checked it yet                 |
 * | valid        | pools and sharing rules allow the address                                                     |
 * | awaitingPool | its pool has not existed since the controller started, as after a reinstallation              |
 * | grace        | the address is not allowed, but the next object of the same `kubectl apply` may allow it      |
 * | tolerated    | the address is not allowed, but it works, and the Service can get no other one                |
 * | retained     | the Service is deleted, and the pool keeps the address for its name (retained-addresses.ts)   |
 *
 * Each decision about a Service checks each of its addresses (address-checks.ts). The result is one of the columns:
 * - harmless: the address is not allowed, but it reaches the Service, which takes no connections of another one.
 * - harmful: the address is in no pool, the Service has too many, or it could take connections of another Service there.
 * - urgent: the Service takes a port of another namespace or of a gateway, or the address of another host.
 *
 * | from                          | allowed | harmless       | harmful        | urgent |
 * | ----------------------------- | ------- | -------------- | -------------- | ------ |
 * | restored, valid, awaitingPool | valid   | grace, for 5 s | grace, for 5 s | free   |
 * | grace                         | valid   | grace          | grace          | free   |
 * | grace has ended               | valid   | tolerated      | free           | free   |
 * | tolerated                     | valid   | tolerated      | grace, for 5 s | free   |
 *
 * The grace of a restored address counts from the start of the leader. An address that another program writes into the status
 * counts as one whose grace has ended, and is free if it conflicts with another Service. The other transitions:
 *
 * | from      | event                                                          | to             |
 * | --------- | -------------------------------------------------------------- | -------------- |
 * | free      | the Service gets the address (assignment.ts)                   | valid          |
 * | free      | the Service gets its own address back (give-back.ts)           | valid          |
 * | any       | a check fails, also as urgent, and there has been no pool yet  | awaitingPool   |
 * | any       | no pool has the address, and its own one has not existed yet   | awaitingPool   |
 * | any       | no pool has the address, and one has just gained a former one  | free           |
 * | tolerated | the Service gets another address of the family                 | free           |
 * | any       | the Service gets other addresses on request, or needs none     | free           |
 * | any       | the Service is deleted                                         | retained, free |
 * | retained  | the Service is created again                                   | valid          |
 * | retained  | the time is over, or the Service could not get the address now | free           |
 * | retained  | a limit is exceeded, or no pool retains the address any more   | free           |
 *
 * The status of the pool stores `retained`, and that of the Service `tolerated`. For a new leader, any other address is `restored`.
 * So a grace begins again, and lasts 5 s if its pool exists. The status of the Service also stores the grant: the sharing key and ports
 * that the Service may use on the address. The grant decides which Service must leave a shared address (grants.ts).
 */
import type { Ip } from '../../net/ip.ts'
import type { Grant, Sharing } from './sharing.ts'

export const KEEP_INVALID_MS = 5000

/** Times are in ms since 1970. */
export type HoldState =
  | { readonly name: 'restored'; readonly at: number }
  | { readonly name: 'grace'; readonly until: number }
  | { readonly name: 'valid' | 'awaitingPool' | 'tolerated' | 'retained' }

export interface Hold {
  readonly ip: Ip
  readonly state: HoldState
  readonly grant: Grant
}

/** Why a Service may not keep an address. */
export interface AddressProblem {
  readonly severity: 'harmless' | 'harmful' | 'urgent'
  readonly reason: string
  /** `host`: one outside the cluster has used it before the Service. Absent: a conflict with another Service. */
  readonly cause?: 'noPool' | 'poolRule' | 'surplus' | 'host'
}

const VALID: HoldState = { name: 'valid' }
const TOLERATED: HoldState = { name: 'tolerated' }

/** Returns the state after a check; undefined: free. `state`: undefined if only the status has the address. */
export function nextState(
  state: HoldState | undefined,
  problem: AddressProblem | undefined,
  { now, awaitsPool }: { readonly now: number; readonly awaitsPool: boolean },
): HoldState | undefined {
  if (!problem) return VALID
  if (awaitsPool) return { name: 'awaitingPool' }
  if (problem.severity === 'urgent') return undefined
  const afterGrace = problem.severity === 'harmless' ? TOLERATED : undefined
  const graceUntil = (until: number): HoldState | undefined =>
    now < until ? { name: 'grace', until } : afterGrace
  switch (state?.name) {
    case 'restored':
      return graceUntil(state.at + KEEP_INVALID_MS)
    case 'valid':
    case 'awaitingPool':
      return graceUntil(now + KEEP_INVALID_MS)
    case 'grace':
      return graceUntil(state.until)
    case 'tolerated':
      return afterGrace ?? graceUntil(now + KEEP_INVALID_MS)
    case 'retained':
    case undefined:
      return afterGrace
  }
}

/** Returns the holds of addresses at which the Service fits all others, so that all of `sharing` is granted. */
export const newHolds = (ips: readonly Ip[], { ports }: Sharing, state = VALID): readonly Hold[] =>
  ips.map((ip) => ({ ip, state, grant: { hasKey: true, ports } }))

export const ipsOf = (holds: readonly Pick<Hold, 'ip'>[]): readonly Ip[] =>
  holds.map(({ ip }) => ip)

/** Returns when the first grace ends, or undefined if no hold is in its grace. */
export function findGraceEnd(holds: readonly Hold[]): number | undefined {
  const ends = holds.flatMap(({ state }) => (state.name === 'grace' ? state.until : []))
  return ends.length > 0 ? Math.min(...ends) : undefined
}
