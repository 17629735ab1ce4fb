/** The rules of docs/addresses.md, written again without the code of the allocator. */
import { findPeriods, overlaps, pairsOf, valueAt, valuesIn } from './history.ts'
import type { ApiState, History, Period } from './history.ts'
import { familiesOf, familyOf, namespaceOf } from '../world/objects.ts'
import { hasOtherHost, holdersOf, poolOf } from './observation.ts'
import {
  EIP_POOL,
  EXTRA_POOL,
  GATEWAY_POOL,
  RESERVED,
  assignsAutomatically,
  inAllPrefixes,
} from '../world/pools.ts'
import { haveSamePods } from '../world/users.ts'
import type { UserService, UserState } from '../world/users.ts'

/** A new leader may be the first to notice a deletion. */
const LATE_DELETION_MS = 90_000
/** Until the status of a pool lists a new holder. */
const LISTED_MS = 1000
/** From a change of a Service to its new status: the watch and the request take up to 11 ms each (../world/api-client.ts). */
const WRITE_MS = 22
/** The address of a host that has left is avoided for this time. */
const FORMER_HOST_MS = 3_600_000

export const havePortConflict = (a: UserService, b: UserService): boolean =>
  a.options.port !== undefined && a.options.port === b.options.port

export function mayShare({ rule }: UserState, a: UserService, b: UserService): boolean {
  const keyOf = ({ options }: UserService) => options.sharingKey ?? options.openelb
  if (keyOf(a) === undefined || keyOf(a) !== keyOf(b) || havePortConflict(a, b)) return false
  if (rule === 'sharing' && namespaceOf(a.name) !== namespaceOf(b.name)) return false
  return a.options.local === b.options.local && (!a.options.local || haveSamePods(a, b))
}

/** Returns whether the Service shares the address that it gets, which comes before a former one. The other write can arrive later. */
export const joinsByKey = (
  { states }: History,
  service: ApiState['services'][number],
  ip: string,
  at: number,
): boolean =>
  valuesIn(states, at, at + WRITE_MS).some((state) =>
    holdersOf(state, ip).some((it) => it.id !== service.id && mayShare(state, service, it)),
  )

/** Returns whether the pools offer the address to the Service. */
export function isOffered(state: UserState, { name, options }: UserService, ip: string): boolean {
  const pool = poolOf(state, ip)
  if (!pool || (options.pool ?? pool) !== pool) return false
  if (state.rule === 'namespace' && pool === EXTRA_POOL && namespaceOf(name) !== 'red') return false
  if (options.ip === ip) return true
  return (
    !(state.rule === 'reserved' && ip === RESERVED) &&
    (options.pool === pool || assignsAutomatically(pool))
  )
}

/** Returns whether the free addresses are enough for the request of the Service. */
export function canGet(state: UserState, service: UserService, free: readonly string[]): boolean {
  const { options } = service
  if (options.otherClass) return false
  const offered = free.filter((ip) => isOffered(state, service, ip) && (options.ip ?? ip) === ip)
  const has = (family: number) => offered.some((ip) => familyOf(ip) === family)
  return options.prefers ? familiesOf(options).some(has) : familiesOf(options).every(has)
}

export interface Retention extends Period {
  /** As it was before its deletion. */
  readonly service: ApiState['services'][number]
  readonly ip: string
  /**
   * The end is stored as a date, so it needs the right time on the nodes of the controllers. A change of the type retains nothing,
   * unless the controller sees only the deletion that follows it.
   */
  readonly isCertain: boolean
}

function hasRightClocks({ installation, steps }: History, from: number): boolean {
  return ['w1', 'w2'].every((node, i) => {
    const changes = steps.flatMap(({ step, at }) =>
      step.do === 'setClock' && step.node === node ? { ...step, at } : [],
    )
    const offsetMs =
      changes.findLast(({ at }) => at <= from)?.offsetMs ?? installation.clockOffsetsMs?.[i]
    return !offsetMs && changes.every(({ at }) => at <= from)
  })
}

/** Returns whether the leader may have failed before it listed the holder, and the next one has not seen it either. */
function mayBeUnlisted(
  { states, steps, nodes }: History,
  { service, ip, at }: Omit<Retention, 'until' | 'isCertain'>,
): boolean {
  const isHeld = (state: ApiState) => holdersOf(state, ip).some(({ id }) => id === service.id)
  const since = findPeriods(states, isHeld).at(-1)?.at ?? at
  const termAt = (time: number) => valueAt(nodes, time).termCount
  const hasFault = steps.some(
    ({ step, ...it }) =>
      (['kill', 'pause', 'cut', 'reboot', 'fail', 'stopApi', 'powerFailure'].includes(step.do) ||
        (step.do === 'slowApi' && step.loss > 0)) &&
      overlaps({ at: since, until: since + LISTED_MS }, { ...it, until: it.until + LISTED_MS }),
  )
  return (
    hasFault &&
    termAt(at - LISTED_MS) <= termAt(since) &&
    termAt(at + LATE_DELETION_MS) > termAt(since)
  )
}

export const changesType = ({ steps }: History, name: string, period: Period): boolean =>
  steps.some(
    ({ step, ...it }) =>
      step.do === 'delete' && step.byType && step.name === name && overlaps(it, period),
  )

/** Returns the addresses of deleted Services in pools that retain them. */
export const findRetentions = (history: History): Retention[] =>
  pairsOf(history.states).flatMap(([before, { at, services, retainMs }]) =>
    before.services
      .filter(({ id }) => retainMs > 0 && services.every((it) => it.id !== id))
      .flatMap((service) =>
        service.ips
          .filter((ip) => ![EIP_POOL, GATEWAY_POOL].includes(poolOf(before, ip) ?? ''))
          .map((ip) => ({
            service,
            ip,
            at,
            until: at + retainMs,
            isCertain:
              hasRightClocks(history, at) &&
              !mayBeUnlisted(history, { service, ip, at }) &&
              !changesType(history, service.name, { at: before.at, until: at }),
          })),
      ),
  )

/** Returns the addresses that no Service and no host has. */
export const findUnused = (state: Omit<ApiState, 'at'>): string[] =>
  Object.values(state.pools)
    .flat()
    .filter((ip) => holdersOf(state, ip).length === 0 && !hasOtherHost(state, ip))

/** Returns the addresses that Services may have got just before their deletion, too late for their status. A pool retains these, too. */
const findUnwritten = (history: History): Retention[] =>
  pairsOf(history.states).flatMap(([before, { at, services, retainMs }]) =>
    before.services
      .filter(({ id }) => retainMs > 0 && services.every((it) => it.id !== id))
      .flatMap((service) => {
        const earlier = valueAt(history.states, at - WRITE_MS)
        const isChanged =
          earlier.layout !== before.layout ||
          earlier.hasLimits !== before.hasLimits ||
          // The Service may have waited for an address that has just become free.
          findUnused(before).some((ip) => !findUnused(earlier).includes(ip)) ||
          !earlier.services.some((it) => it.id === service.id && it.options === service.options)
        const unused = valuesIn(history.states, at - LISTED_MS, at + LISTED_MS).flatMap(findUnused)
        const isCertain = hasRightClocks(history, at)
        return [...new Set(unused)]
          .filter(
            (ip) => ip === service.options.ip || (isChanged && isOffered(before, service, ip)),
          )
          .map((ip) => ({ service, ip, at, until: at + retainMs, isCertain }))
      }),
  )

/** Returns the addresses that may be retained, or known as those of another host. */
export const findBlocked = (history: History, at: number): string[] => [
  ...[...findRetentions(history), ...findUnwritten(history)]
    .filter((it) => it.at <= at && (!it.isCertain || at < it.until + LATE_DELETION_MS))
    .flatMap((it) => inAllPrefixes(it.ip)),
  ...history.states
    .filter((it, i) => it.at <= at && (history.states[i + 1]?.at ?? at) > at - FORMER_HOST_MS)
    .flatMap((it) => [...it.foreign, ...it.conflicts]),
]
