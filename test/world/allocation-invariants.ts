/** Judges each address that a Service gets or loses (docs/addresses.md). */
import {
  canGet,
  changesType,
  findBlocked,
  findRetentions,
  findUnused,
  havePortConflict,
  isOffered,
  mayShare,
} from './allocation-rules.ts'
import { findPeriods, isIn, overlaps, pairsOf, seconds, valueAt, valuesIn } from './history.ts'
import type {
  ApiState,
  AssignedService,
  History,
  TimedEvidence,
  TimedInvariant,
} from './history.ts'
import { familiesOf, familyOf, namespaceOf } from './objects.ts'
import { hasOtherHost, holdersOf, listOf, poolOf } from './observation.ts'
import { MAX_COUNT, isLimited, withoutPrefix } from './pools.ts'

/** A Service keeps an address that no pool contains for this time. */
const GRACE_MS = 5000
/** Until a new Service has its address: with a leader, and if that fails. */
const ASSIGN_MS = { usual: 1000, failover: 20_000 }

const RETURN_MS = 9 * 60_000

const findIn = ({ services }: ApiState, { id }: AssignedService) =>
  services.find((it) => it.id === id)

/** Yields each change of the addresses of a Service in this round, with the states on which the controller may have acted. */
function* findChanges({ history, round }: TimedEvidence) {
  for (const [before, after] of pairsOf(history.states)) {
    for (const is of isIn(round, after) ? after.services : []) {
      const was = findIn(before, is)
      if (!was || is.options.otherClass) continue
      const lost = was.ips.filter((ip) => !is.ips.includes(ip))
      const gained = is.ips.filter((ip) => !was.ips.includes(ip))
      const versions = valuesIn(history.states, round.at, before.at).flatMap((state) => {
        const service = findIn(state, is)
        return service ? { state, service } : []
      })
      yield { at: after.at, before, after, was, is, lost, gained, versions }
    }
  }
}

function isSurplus(
  state: ApiState,
  { options }: AssignedService,
  ips: readonly string[],
  ip: string,
): boolean {
  const own = ips.filter((it) => familyOf(it) === familyOf(ip))
  const limit = own.some((it) => isLimited(state, poolOf(state, it))) ? MAX_COUNT : Infinity
  return (
    !familiesOf(options).includes(familyOf(ip)) || own.length > Math.min(options.count ?? 1, limit)
  )
}

const requestsOthers = (
  state: ApiState,
  { options }: AssignedService,
  ips: readonly string[],
): boolean =>
  (options.ip !== undefined && !ips.includes(options.ip)) ||
  (options.pool !== undefined && ips.some((ip) => poolOf(state, ip) !== options.pool)) ||
  (!options.prefers &&
    familiesOf(options).some((family) => ips.every((ip) => familyOf(ip) !== family)))

/** Returns the start of the round in which the Service has come into conflict with another one on its addresses. */
function findConflict(
  { history, round }: TimedEvidence,
  service: AssignedService,
  at: number,
): number | undefined {
  const conflicts = findPeriods(history.states, (state) => {
    const own = findIn(state, service)
    return (
      !!own &&
      service.ips.some((ip) =>
        holdersOf(state, ip).some((it) => it !== own && !mayShare(state, own, it)),
      )
    )
  })
  const start = conflicts.find((it) => overlaps(it, { at: round.at, until: at }))?.at
  return start === undefined ? undefined : start > round.at ? round.at : start - 30_000
}

function hasChanged(
  { states }: History,
  service: AssignedService,
  from: number,
  until: number,
): boolean {
  const describe = (state: ApiState) => {
    const { options: it = {}, ips } = findIn(state, service) ?? {}
    return JSON.stringify([it.sharingKey, it.openelb, it.port, it.local, it.commonPods, ips])
  }
  return new Set(valuesIn(states, from, until).map(describe)).size > 1
}

const describeLeaders = ({ nodes }: History, from: number, until: number): string =>
  new Set(valuesIn(nodes, from, until + 100).map((it) => it.termCount)).size > 1
    ? ', after a change of leader'
    : ''

export const ALLOCATION_INVARIANTS = {
  *'a Service loses an address only for a change of its own, or of the pools'(evidence) {
    const { history } = evidence
    for (const { at, before, was, is, lost, gained, versions } of findChanges(evidence)) {
      if (lost.length === 0) continue
      const conflictAt = findConflict(evidence, was, at)
      const isIntruder = conflictAt !== undefined && hasChanged(history, was, conflictAt, before.at)
      const returns = valuesIn(history.states, at - 120_000, at).some((state) =>
        findIn(state, is)?.ips.some((ip) => gained.includes(ip) && !poolOf(state, ip)),
      )
      // Another host that comes before the first announcement was first.
      const isUnannounced = (ip: string, until: number) => {
        const since =
          history.states.findLast((it) => it.at < at && !findIn(it, was)?.ips.includes(ip))?.at ?? 0
        return !history.announcements.some((it) => it.ip === ip && isIn({ at: since, until }, it))
      }
      const isInvalid = versions.some(({ state }) =>
        was.ips.some(
          (ip) =>
            !poolOf(state, ip) ||
            state.foreign.includes(ip) ||
            (state.conflicts.includes(ip) && isUnannounced(ip, state.at)),
        ),
      )
      const moves =
        is.ips.length > 0 &&
        versions.some(({ state, service }) => requestsOthers(state, service, was.ips))
      const hasTooMany =
        is.ips.length > 0 &&
        lost.every((ip) =>
          versions.some(({ state, service }) => isSurplus(state, service, was.ips, ip)),
        )
      const takesPort = versions.some(({ state }) =>
        lost.some((ip) =>
          holdersOf(state, ip).some((it) => it.id !== is.id && havePortConflict(it, was)),
        ),
      )
      const why =
        conflictAt === undefined
          ? ''
          : ` to a Service that has changed its ${takesPort ? 'port' : 'sharing'}${describeLeaders(history, conflictAt, at)}`
      yield (
        !(isIntruder || returns || isInvalid || moves || hasTooMany) &&
        `${is.name} loses ${listOf(lost)} at ${seconds(at)}${why}`
      )
    }
  },

  *'a Service keeps an address without a pool for 5 s'(evidence) {
    for (const { at, before, was, lost, versions } of findChanges(evidence)) {
      const isUnchanged = versions.every(
        ({ state, service }) =>
          service.options === was.options && !requestsOthers(state, service, was.ips),
      )
      if (!isUnchanged || was.options.count || findConflict(evidence, was, at) !== undefined)
        continue
      for (const ip of lost.filter(
        (it) => familyOf(it) === 4 && !poolOf(before, it) && !before.foreign.includes(it),
      )) {
        const since =
          versions.find(({ state }) => was.ips.some((it) => !poolOf(state, it)))?.state.at ?? 0
        yield at - since < GRACE_MS - 100 && `${was.name} loses ${ip} at ${seconds(at)}`
      }
    }
  },

  *'with a new prefix, a Service keeps the last 64 bits of its addresses'(evidence) {
    for (const { at, was, is, lost, versions } of findChanges(evidence)) {
      const isUnchanged = versions.every(
        ({ state, service }) =>
          state.layout === 'prefixed' &&
          service.options === was.options &&
          !requestsOthers({ ...state, pools: {} }, service, was.ips),
      )
      if (!isUnchanged || findConflict(evidence, was, at) !== undefined) continue
      for (const ip of lost.filter((it) => withoutPrefix(it) !== it)) {
        if (
          versions.some(
            ({ state }) => state.hasLimits || state.foreign.some((it) => was.ips.includes(it)),
          )
        )
          continue
        yield (
          !is.ips.map(withoutPrefix).includes(withoutPrefix(ip)) &&
          `${is.name} loses ${ip} at ${seconds(at)}`
        )
      }
    }
  },

  *'a Service gets only addresses that the pools offer it, and that it may share'(evidence) {
    const { states } = evidence.history
    for (const { at, after, was, is, gained, versions } of findChanges(evidence)) {
      for (const ip of gained) {
        const hadIt = states.some(
          (state) =>
            state.at < at &&
            state.services.some(
              (it) => it.name === is.name && it.ips.map(withoutPrefix).includes(withoutPrefix(ip)),
            ),
        )
        const isOfItsPool = is.ips.some(
          (it) =>
            (was.ips.includes(it) || it === is.options.ip) &&
            poolOf(after, it) === poolOf(after, ip),
        )
        const isAllowed =
          hadIt ||
          isOfItsPool ||
          versions.some(({ service }) =>
            valuesIn(states, evidence.round.at, at).some((state) => isOffered(state, service, ip)),
          )
        yield !isAllowed && `${is.name} gets ${ip} at ${seconds(at)}`
        // The write that takes the address from a former holder may arrive later.
        const stay = holdersOf(after, ip).filter(
          (it) => it !== is && holdersOf(evidence.now, ip).some(({ id }) => id === it.id),
        )
        for (const other of hadIt ? [] : stay) {
          const fits = versions.some(({ state, service }) =>
            mayShare(
              poolOf(state, ip) === 'eip' ? { ...state, rule: 'reserved' } : state,
              service,
              findIn(state, other) ?? other,
            ),
          )
          yield !fits && `${is.name} joins ${other.name} on ${ip} at ${seconds(at)}`
        }
      }
    }
  },

  *'a retained address goes back to its Service, and to no other'({ history, round }) {
    for (const { service, ip, at, until, isCertain } of findRetentions(history)) {
      if (!isCertain || holdersOf(valueAt(history.states, at), ip).length > 0) continue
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
      const isPartlyLost = states.some(
        (it) => it.at <= end.at && service.ips.some((ip) => !poolOf(it, ip)),
      )
      const why = isPartlyLost
        ? ', after another of its addresses has lost its pool'
        : describeLeaders(history, at, end.at)
      // It may have been about to leave the address, or ask for others now.
      if (
        versionsOf(service.name).some(
          (it) =>
            it.options.otherClass ??
            (requestsOthers(end, it, service.ips) || isSurplus(end, it, service.ips, ip)),
        )
      )
        continue
      const [taker] = holdersOf(end, ip)
      if (!taker) yield `${service.name} does not get ${ip} back at ${seconds(end.at)}${why}`
      else {
        const isRequested =
          namespaceOf(taker.name) === namespaceOf(service.name) &&
          versionsOf(taker.name).some((it) => it.options.ip === ip)
        const hasShared = history.states.some(
          (it) =>
            it.at < at &&
            holdersOf(it, ip).some(({ name }) => name === taker.name) &&
            holdersOf(it, ip).length > 1,
        )
        yield (
          taker.name !== service.name &&
          !isRequested &&
          !hasShared &&
          !versionsOf(taker.name).some((it) => mayShare(end, it, service)) &&
          `${taker.name} gets ${ip} of ${service.name} at ${seconds(end.at)}${why}`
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
        states.some((it) => it.layout !== last.layout)
      if (isUntouched && isPlain && !hasFault)
        yield (
          !former.ips.includes(gained[0] ?? '') &&
          `${is.name} gets ${listOf(gained)} at ${seconds(at)}`
        )
    }
  },

  *'a Service without an address gets a free one in time'({ history, round, now }) {
    const states = valuesIn(history.states, round.at, round.until)
    const blocked = [round, ...states].flatMap(({ at }) => findBlocked(history, at))
    for (const { id, name } of now.services) {
      const waits = (state: ApiState) =>
        state.services.some(
          (it) =>
            it.id === id &&
            it.ips.length === 0 &&
            canGet(
              state,
              it,
              findUnused(state).filter((ip) => !blocked.includes(ip)),
            ),
        )
      for (const { at, until } of findPeriods(states, waits)) {
        const period = { at: Math.max(at, round.at), until: Math.min(until, round.until) }
        const steps = history.steps
          .filter((it) => overlaps(it, period, ASSIGN_MS.failover))
          .map(({ step }) => step.do)
        const nodes = valuesIn(history.nodes, period.at - ASSIGN_MS.failover, period.until)
        if (
          steps.includes('slowApi') ||
          nodes.some((it) => it.at > 10_000 && it.controllers.length === 0)
        )
          continue
        const isUsual = !steps.some((it) =>
          ['kill', 'pause', 'cut', 'reboot', 'fail', 'stopApi', 'prefix', 'pools', 'eip'].includes(
            it,
          ),
        )
        const ms = period.until - period.at
        yield (
          ms > ASSIGN_MS[isUsual ? 'usual' : 'failover'] &&
          `${name} waits at ${seconds(at)} for ${seconds(ms)}`
        )
      }
    }
  },
} satisfies Record<string, TimedInvariant>
