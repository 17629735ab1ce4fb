/** A Service that needs an address gets a former one, and other Services get that one last (docs/addresses.md). */
import { findChanges, findIn } from './allocation-changes.ts'
import { findBlocked, findUnused, isOffered, joinsByKey } from './allocation-rules.ts'
import { seconds, valuesIn } from './history.ts'
import type { AssignedService, TimedEvidence, TimedInvariant } from './history.ts'
import { familyOf } from '../world/objects.ts'
import { holdersOf, poolOf } from './observation.ts'
import { withoutPrefix } from '../world/pools.ts'

/** The statuses show the decisions of the controller within this time, also after a change of the leader. */
const WRITTEN_MS = 20_000

/** Yields each address that a Service gets for the first time and without a request, with the others that it could have got. */
function* findChoices(evidence: TimedEvidence) {
  const { history, round } = evidence
  for (const { at, after, is, gained, versions } of findChanges(evidence)) {
    if (gained.length === 0 || versions.some(({ service }) => service.options.ip)) continue
    const earlier = history.states.filter((it) => it.at < at)
    const listHeld = (isMeant: (service: AssignedService) => boolean) =>
      new Set(earlier.flatMap(({ services }) => services.filter(isMeant).flatMap((it) => it.ips)))
    const ofName = [...listHeld(({ name }) => name === is.name)].map(withoutPrefix)
    const around = valuesIn(history.states, Math.min(round.at, at - WRITTEN_MS), at + WRITTEN_MS)
    const blocked = findBlocked(history, at)
    for (const ip of gained.filter((it) => !ofName.includes(withoutPrefix(it)))) {
      // In the pools that the controller has used, if these have changed just now.
      const recent = valuesIn(history.states, at - WRITTEN_MS, at).filter((it) => poolOf(it, ip))
      const others = findUnused(after).filter(
        (other) =>
          familyOf(other) === familyOf(ip) &&
          !blocked.includes(other) &&
          around.every((state) => holdersOf(state, other).length === 0) &&
          [after, ...recent].every(
            (state) => poolOf(state, other) === poolOf(state, ip) && isOffered(state, is, other),
          ),
      )
      yield { at, after, is, ip, others, listHeld }
    }
  }
}

export const FORMER_INVARIANTS = {
  *'a Service that needs an address gets a former one'(evidence) {
    for (const { at, is, ip, others, listHeld } of findChoices(evidence)) {
      if (joinsByKey(evidence.history, is, ip, at)) continue
      const own = listHeld(({ id }) => id === is.id)
      const former = others.find((it) => own.has(it))
      if (own.size > 0) yield !!former && `${is.name} gets ${ip}, not ${former}, at ${seconds(at)}`
    }
  },

  *'other Services get a former address last'(evidence) {
    for (const { at, after, is, ip, others, listHeld } of findChoices(evidence)) {
      if (is.options.sharingKey ?? is.options.openelb) continue
      // Only one leader remembers the addresses of a deleted Service.
      const isFormer = listHeld((it) => !it.options.otherClass && !!findIn(after, it)).has(ip)
      const used = [...listHeld(() => true)].map(withoutPrefix)
      const unused = others.filter((it) => !used.includes(withoutPrefix(it)))
      if (unused.length > 0) yield isFormer && `${is.name} gets ${ip} at ${seconds(at)}`
    }
  },
} satisfies Record<string, TimedInvariant>
