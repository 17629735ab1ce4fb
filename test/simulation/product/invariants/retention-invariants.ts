/** Judges what becomes of the addresses of a deleted Service (docs/addresses.md). */
import { findChanges, findIn, isSurplus, isWaiting, requestsOthers } from './allocation-changes.ts'
import { changesType, findRetentions, isOffered, joinsByKey, mayShare } from './allocation-rules.ts'
import { findPeriods, isIn, overlaps, pairsOf, seconds, valueAt, valuesIn } from './history.ts'
import type { ApiState, AssignedService, History, Period, TimedInvariant } from './history.ts'
import { familyOf, namespaceOf } from '../world/objects.ts'
import { hasOtherHost, holdersOf, listOf, poolOf } from './observation.ts'
import { withoutPrefix } from '../world/pools.ts'

const RETURN_MS = 9 * 60_000
const WRITE_MS = 100
/** From the failure of a leader to the next term. */
const LEADERLESS_MS = 20_000

/** Returns the states whose pools the controller may have at this time: each watch has its own delay. */
function findViews({ states, steps, nodes }: History, at: number): readonly ApiState[] {
  const delays = steps.map(({ step, ...it }) =>
    step.do === 'slowApi' && overlaps(it, { at, until: at }, step.maxDelayMs) ? step.maxDelayMs : 0,
  )
  // A pool that is replaced while no controller leads takes its list of holders with it.
  const absence = findPeriods(nodes, (it) => it.controllers.length === 0).find((it) =>
    isIn(it, { at }),
  )
  const nextTerm = nodes.find((it) => it.termCount > valueAt(nodes, at).termCount)
  const since = Math.min(absence?.at ?? at, (nextTerm?.at ?? Infinity) - LEADERLESS_MS)
  return valuesIn(states, since - WRITE_MS - Math.max(0, ...delays), at)
}

/**
 * A namespace retains addresses for as many Services as it has had at once. Returns whether it has deleted so many others in
 * the period, which begins with the deletion of the Service.
 */
function mayExceedLimit(
  history: History,
  { name }: AssignedService,
  { at, until }: Period,
): boolean {
  const states = valuesIn(history.states, at, until)
  const isOwn = (it: AssignedService) =>
    namespaceOf(it.name) === namespaceOf(name) && it.name !== name && !it.options.otherClass
  const deleted = pairsOf(states).flatMap(([before, after]) =>
    before.services.filter((it) => isOwn(it) && !findIn(after, it)).map((it) => it.name),
  )
  // A new leader knows only those Services of that time that had an address.
  const isSameTerm =
    valueAt(history.nodes, at).termCount === valueAt(history.nodes, until).termCount
  const known = states[0]?.services.filter((it) => isOwn(it) && (isSameTerm || it.ips.length > 0))
  return new Set(deleted).size > (known?.length ?? 0)
}

/** Returns whether a former sharer may retain the address, too, which the Service no longer fits. */
const conflictsWithRetained = (
  history: History,
  state: ApiState,
  service: AssignedService,
  ip: string,
): boolean =>
  findRetentions(history).some(
    (it) =>
      it.ip === ip &&
      isIn(it, state) &&
      it.service.name !== service.name &&
      history.states.some(
        (past) =>
          findIn(past, it.service)?.ips.includes(ip) &&
          holdersOf(past, ip).some(({ name }) => name === service.name),
      ) &&
      !mayShare(state, service, it.service),
  )

/** Returns whether another Service with the same key may hold the address unseen. The period begins with the deletion. */
function mayBeLeftToSharer(
  history: History,
  service: AssignedService,
  ip: string,
  { at, until }: Period,
): boolean {
  const termAt = (time: number) => valueAt(history.nodes, time).termCount
  // A new leader retains a shared address for only one of its Services (../rare-cases.md).
  const wasShared = findViews(history, at).some((it) => holdersOf(it, ip).length > 1)
  if (wasShared && termAt(at) !== termAt(until)) return true
  // A waiting Service gets the address before its status shows it.
  const successor = valueAt(history.states, until).services.find((it) => it.name === service.name)
  return valuesIn(history.states, at, until).some((state) =>
    state.services.some(
      (it) =>
        it.name !== service.name &&
        it.ips.length === 0 &&
        mayShare(state, it, service) &&
        !mayShare(state, it, successor ?? service),
    ),
  )
}

export const RETENTION_INVARIANTS = {
  *'a retained address goes back to its Service, and to no other'({ history, round }) {
    for (const { service, ip, at, until, isCertain } of findRetentions(history)) {
      if (!isCertain || holdersOf(valueAt(history.states, at), ip).length > 0) continue
      // The Service must leave the address to a host that was there before it.
      const assigned = history.states.find((it) => findIn(it, service)?.ips.includes(ip))
      if (assigned && hasOtherHost(assigned, ip)) continue
      // Only a pool that the controller knows at the deletion retains the address.
      const pools = new Set(findViews(history, at).map((it) => poolOf(it, ip)))
      if (pools.size > 1 || pools.has(undefined)) continue
      const states = valuesIn(history.states, at, Math.min(until, round.until))
      const successorIn = (state: ApiState) => state.services.find((it) => it.name === service.name)
      // A pool that is deleted forgets what it has retained.
      const hasPool = (state: ApiState) =>
        service.ips.every(
          (it) => (poolOf(valueAt(history.states, at), it) ?? 'main') in state.pools,
        ) && poolOf(state, ip) === poolOf(valueAt(history.states, at), ip)
      const end = states.find(
        (it) =>
          !hasPool(it) ||
          it.retainMs === 0 ||
          holdersOf(it, ip).length > 0 ||
          successorIn(it)?.ips.length,
      )
      if (!end) yield false
      if (
        !end ||
        !isIn(round, end) ||
        !hasPool(end) ||
        end.retainMs === 0 ||
        end.foreign.includes(ip)
      )
        continue
      const past = valuesIn(history.states, at - 30_000, end.at)
      const versionsOf = (name: string) =>
        past.flatMap((it) => it.services.filter((it) => it.name === name))
      const left = service.ips.filter(
        (it) =>
          it === ip ||
          (poolOf(end, it) &&
            valuesIn(states, at, end.at).every((state) =>
              holdersOf(state, it).every(({ name }) => name === service.name),
            )),
      )
      // The Service may have been about to leave the address, or ask for others than those that are left.
      if (
        versionsOf(service.name).some(
          (it) =>
            it.options.otherClass ??
            (requestsOthers(end, it, service.ips) ||
              (successorIn(end) && requestsOthers(end, it, left)) ||
              isSurplus(end, it, service.ips, ip)),
        )
      )
        continue
      const period = { at, until: end.at }
      // A successor releases the address by a change of its type, also before its status shows the address.
      if (changesType(history, service.name, period) || mayExceedLimit(history, service, period))
        continue
      // Another Service of the namespace gets the address on request. Its write may arrive later.
      const isRequestedBy = (name: string) =>
        namespaceOf(name) === namespaceOf(service.name) &&
        versionsOf(name).some((it) => it.options.ip === ip)
      const [taker] = holdersOf(end, ip)
      const isBlocked = conflictsWithRetained(history, end, successorIn(end) ?? service, ip)
      if (!taker) {
        // The address has followed a new prefix.
        if (successorIn(end)?.ips.map(withoutPrefix).includes(withoutPrefix(ip))) continue
        if (isBlocked) continue
        if (mayBeLeftToSharer(history, service, ip, period)) continue
        // A Service that is deleted a moment later can get the address, too.
        const isRequested = valuesIn(states, at, end.at)
          .flatMap((it) => it.services)
          .some(({ name }) => name !== service.name && isRequestedBy(name))
        yield !isRequested && `${service.name} does not get ${ip} back at ${seconds(end.at)}`
      } else {
        // The successor has given the address up, and its own write arrives later.
        if (isBlocked && successorIn(end)) continue
        const hasShared = history.states.some(
          (it) =>
            it.at < at &&
            holdersOf(it, ip).some(({ name }) => name === taker.name) &&
            holdersOf(it, ip).length > 1,
        )
        // The successor may have the address already: its write can arrive after that of a sharer.
        const successors = valuesIn(history.states, at, round.until).flatMap(
          (it) => successorIn(it) ?? [],
        )
        const assignedNext = successors.find((it) => it.ips.length > 0)
        const holders = successors.filter(
          ({ id, options }) =>
            assignedNext?.ips.includes(ip) ||
            assignedNext?.id !== id ||
            assignedNext.options !== options,
        )
        const mayShareWithHolder = (it: AssignedService) =>
          [service, ...holders].some((holder) => mayShare(end, it, holder))
        yield (
          taker.name !== service.name &&
          !isRequestedBy(taker.name) &&
          !hasShared &&
          !versionsOf(taker.name).some(mayShareWithHolder) &&
          `${taker.name} gets ${ip} of ${service.name} at ${seconds(end.at)}`
        )
      }
    }
  },

  *'a Service that is created again gets its former address, if that is free'(evidence) {
    const { history } = evidence
    for (const { at, after, was, is, gained } of findChanges(evidence)) {
      const isFormer = (it: AssignedService) => it.name === is.name && it.id !== is.id
      const last = history.states.findLast((it) => it.at < at && it.services.some(isFormer))
      const former = last?.services.find(isFormer)
      if (
        !last ||
        !former?.ips.length ||
        was.ips.length > 0 ||
        gained.length === 0 ||
        changesType(history, is.name, { at: last.at, until: at }) ||
        at - last.at > Math.min(RETURN_MS, last.retainMs || Infinity)
      )
        continue
      const states = valuesIn(history.states, last.at, at)
      const isUntouched = states.every((state) =>
        former.ips.every(
          (ip) =>
            isOffered(state, is, ip) &&
            !hasOtherHost(state, ip) &&
            holdersOf(state, ip).every(({ name }) => name === is.name),
        ),
      )
      const isPlain = states
        .flatMap((it) => it.services)
        .every(
          ({ name, options: it }) =>
            name !== is.name ||
            (!(it.ip ?? it.otherClass) &&
              it.pool === is.options.pool &&
              it.families === is.options.families),
        )
      const hasFault =
        valueAt(history.nodes, last.at).termCount !== valueAt(history.nodes, after.at).termCount ||
        [...findViews(history, last.at), ...states].some((it) => it.layout !== last.layout) ||
        // The controller may have given the address to a Service whose status it could not write yet.
        history.steps.some(
          ({ step, ...it }) => step.do === 'slowApi' && it.at <= at && it.until >= last.at,
        )
      const isBlocked = former.ips.some((ip) => conflictsWithRetained(history, after, is, ip))
      // Writes run in parallel: that of an earlier decision can arrive later.
      const isTaken = valueAt(history.states, at + WRITE_MS).services.some(
        (it) =>
          it.id !== is.id && findIn(after, it) && it.ips.some((ip) => former.ips.includes(ip)),
      )
      // A waiting Service has got the address, but was deleted or changed before its status showed it.
      const isTakenUnwritten = valuesIn(history.states, at - WRITE_MS, at).some((state) =>
        state.services.some(
          (it) =>
            it.name !== is.name &&
            isWaiting(state, it) &&
            findIn(valueAt(history.states, at + WRITE_MS), it)?.options !== it.options,
        ),
      )
      if (gained.some((ip) => joinsByKey(history, is, ip, at))) continue
      if (isUntouched && !isTaken && !isTakenUnwritten && isPlain && !hasFault && !isBlocked)
        yield (
          !former.ips.includes(
            gained.find((ip) => former.ips.some((it) => familyOf(it) === familyOf(ip))) ?? '',
          ) && `${is.name} gets ${listOf(gained)} at ${seconds(at)}`
        )
    }
  },
} satisfies Record<string, TimedInvariant>
