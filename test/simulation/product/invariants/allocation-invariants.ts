/** Judges each address that a Service gets or loses (docs/addresses.md). */
import { findChanges, findIn, isSurplus, requestsOthers } from './allocation-changes.ts'
import {
  canGet,
  findBlocked,
  findRetentions,
  findUnused,
  isOffered,
  mayShare,
} from './allocation-rules.ts'
import { findPeriods, isIn, overlaps, seconds, valuesIn } from './history.ts'
import type { ApiState, AssignedService, TimedEvidence, TimedInvariant } from './history.ts'
import { familyOf } from '../world/objects.ts'
import { holdersOf, listOf, poolOf } from './observation.ts'
import { withoutPrefix } from '../world/pools.ts'

/** A Service keeps an address that no pool contains for this time. */
const GRACE_MS = 5000
/** Until a new Service has its address: with a leader, and if that fails. */
const ASSIGN_MS = { usual: 1000, failover: 20_000 }

/** An address of a new prefix belongs to the Service that has the same last 64 bits. */
const isHeldInAnyPrefix = ({ services }: ApiState, ip: string): boolean =>
  services.some(({ ips }) => ips.map(withoutPrefix).includes(withoutPrefix(ip)))

function hasConflict(state: ApiState, service: AssignedService, ips: readonly string[]): boolean {
  const own = findIn(state, service)
  return (
    !!own &&
    ips.some((ip) => holdersOf(state, ip).some((it) => it !== own && !mayShare(state, own, it)))
  )
}

/** Returns the start of the round in which the Service has come into conflict with another one on its addresses. */
function findConflict(
  { history, round }: TimedEvidence,
  service: AssignedService,
  at: number,
): number | undefined {
  const conflicts = findPeriods(history.states, (state) => hasConflict(state, service, service.ips))
  const start = conflicts.find((it) => overlaps(it, { at: round.at, until: at }))?.at
  return start === undefined ? undefined : start > round.at ? round.at : start - 30_000
}

/** Returns whether the Service is in conflict with another one on the address, and has changed there by `until`. */
function isIntruder(
  evidence: TimedEvidence,
  service: AssignedService,
  ip: string,
  { at, until }: { at: number; until: number },
): boolean {
  const from = findConflict(evidence, { ...service, ips: [ip] }, at)
  if (from === undefined) return false
  const { states } = evidence.history
  const holding = valuesIn(states, from, until).filter((state) =>
    findIn(state, service)?.ips.map(withoutPrefix).includes(withoutPrefix(ip)),
  )
  const [first] = holding
  // If the conflict begins with the status, the Service may have changed between the grant and that write.
  const unwritten =
    first && hasConflict(first, service, [ip])
      ? valuesIn(states, Math.max(from, first.at - GRACE_MS), first.at)
      : []
  const versions = [...unwritten, ...holding].flatMap((state) => {
    const it = findIn(state, service)?.options
    return it ? JSON.stringify([it.sharingKey, it.openelb, it.port, it.local, it.commonPods]) : []
  })
  return new Set(versions).size > 1
}

/** Returns a remark if another Service is about to get the address, and fits only an earlier version of its holder (../cases/open-cases.ts). */
function describeLateChange(
  { history, round }: TimedEvidence,
  holder: AssignedService,
  ip: string,
  at: number,
): string {
  const versions = valuesIn(history.states, round.at, at).flatMap((it) => findIn(it, holder) ?? [])
  const isJoined = valuesIn(history.states, at, at + GRACE_MS).some((state) =>
    holdersOf(state, ip).some(
      (other) =>
        other.id !== holder.id &&
        !mayShare(state, other, holder) &&
        versions.some((it) => it.ips.includes(ip) && mayShare(state, other, it)),
    ),
  )
  return isJoined ? ', to a Service that has joined by its former key or port' : ''
}

/** Returns whether the Service gets an address back that a pool or a conflict has taken from it. No case lasts a day. */
const isReturn = (
  { history }: TimedEvidence,
  service: AssignedService,
  gained: readonly string[],
  at: number,
): boolean =>
  valuesIn(history.states, 0, at).some((state) =>
    findIn(state, service)?.ips.some(
      (ip) =>
        state.at < at &&
        gained.includes(ip) &&
        (!poolOf(state, ip) || hasConflict(state, service, [ip])),
    ),
  )

export const ALLOCATION_INVARIANTS = {
  *'a Service loses an address only for a change of its own, or of the pools'(evidence) {
    const { history } = evidence
    for (const { at, before, was, is, lost, gained, versions } of findChanges(evidence)) {
      if (lost.length === 0) continue
      const returns = isReturn(evidence, is, gained, at)
      // Another host that comes before the first announcement was first.
      const isUnannounced = (ip: string, until: number) => {
        const last = history.states.findLastIndex(
          (it) => it.at < at && !findIn(it, was)?.ips.includes(ip),
        )
        const since = history.states[last + 1]?.at ?? 0
        return !history.announcements.some((it) => it.ip === ip && isIn({ at: since, until }, it))
      }
      const mustLeave = (ip: string) =>
        isIntruder(evidence, was, ip, { at, until: before.at }) ||
        versions.some(
          ({ state }) =>
            !poolOf(state, ip) ||
            state.foreign.includes(ip) ||
            (state.conflicts.includes(ip) && isUnannounced(ip, state.at)),
        )
      // A Service that requires both families may need a new pair when it must leave one family.
      const staying = was.ips.filter((ip) => !mustLeave(ip))
      const moves =
        is.ips.length > 0 &&
        versions.some(({ state, service }) =>
          [was.ips, staying].some((ips) => requestsOthers(state, service, ips)),
        )
      // Only a family that the Service no longer has can leave it without any address.
      const isTooMany = (ip: string) =>
        versions.some(({ state, service }) =>
          isSurplus(state, service, is.ips.length > 0 ? was.ips : [], ip),
        )
      const taken = lost.filter((ip) => staying.includes(ip) && !isTooMany(ip))
      yield (
        taken.length > 0 &&
        !returns &&
        !moves &&
        `${is.name} loses ${listOf(taken)} at ${seconds(at)}${describeLateChange(evidence, was, taken[0] ?? '', at)}`
      )
    }
  },

  *'a Service keeps an address without a pool for 5 s'(evidence) {
    for (const { at, before, was, lost, gained, versions } of findChanges(evidence)) {
      if (isReturn(evidence, was, gained, at)) continue
      const isUnchanged = versions.every(
        ({ state, service }) =>
          service.options === was.options && !requestsOthers(state, service, was.ips),
      )
      if (!isUnchanged || was.options.count || findConflict(evidence, was, at) !== undefined)
        continue
      for (const ip of lost.filter(
        (it) => familyOf(it) === 4 && !poolOf(before, it) && !before.foreign.includes(it),
      )) {
        // A Service can get more retained addresses back than it requests. Their grace begins then.
        if (isSurplus(before, was, was.ips, ip)) continue
        const since =
          versions.find(({ state }) => was.ips.some((it) => !poolOf(state, it)))?.state.at ?? 0
        yield at - since < GRACE_MS - 100 && `${was.name} loses ${ip} at ${seconds(at)}`
      }
    }
  },

  *'with a new prefix, a Service keeps the last 64 bits of its addresses'(evidence) {
    for (const { at, before, was, is, lost, versions } of findChanges(evidence)) {
      const isUnchanged = versions.every(
        ({ state, service }) =>
          state.layout === 'prefixed' &&
          service.options === was.options &&
          !requestsOthers({ ...state, pools: {} }, service, was.ips),
      )
      if (!isUnchanged || findConflict(evidence, was, at) !== undefined) continue
      for (const ip of lost.filter((it) => withoutPrefix(it) !== it)) {
        if (isSurplus(before, was, was.ips, ip)) continue
        // A prefix can return in which another host has the address.
        if (
          before.conflicts.some(
            (it) => poolOf(before, it) && withoutPrefix(it) === withoutPrefix(ip),
          )
        )
          continue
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
    for (const { at, after, was, is, lost, gained, versions } of findChanges(evidence)) {
      for (const ip of gained) {
        const hadIt = states.some(
          (state) =>
            state.at < at &&
            state.services.some(
              (it) => it.name === is.name && it.ips.map(withoutPrefix).includes(withoutPrefix(ip)),
            ),
        )
        const isRetained = (address: string) =>
          findRetentions(evidence.history).some(
            (it) => it.ip === address && it.service.name === is.name && isIn(it, after),
          )
        const isOfItsPool = is.ips.some(
          (it) =>
            (was.ips.includes(it) || it === is.options.ip || isRetained(it)) &&
            poolOf(after, it) === poolOf(after, ip),
        )
        const isAllowed =
          hadIt ||
          isOfItsPool ||
          versions.some(({ service }) =>
            valuesIn(states, evidence.round.at, at).some((state) => isOffered(state, service, ip)),
          )
        yield !isAllowed && `${is.name} gets ${ip} at ${seconds(at)}`
        // In an exchange, the write that takes the address from the former holder may arrive later.
        const stay = holdersOf(after, ip).filter(
          (it) => it !== is && holdersOf(evidence.now, ip).some(({ id }) => id === it.id),
        )
        // That holder can get the address back before the check.
        const exchanges = (other: AssignedService) =>
          valuesIn(states, at, at + ASSIGN_MS.usual).some((state) => {
            const ips = findIn(state, other)?.ips ?? []
            return !ips.includes(ip) && ips.some((it) => lost.includes(it))
          })
        for (const other of stay.filter((it) => !exchanges(it))) {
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
              findUnused(state).filter(
                (ip) => !blocked.includes(ip) && !isHeldInAnyPrefix(state, ip),
              ),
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
