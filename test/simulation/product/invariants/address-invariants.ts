/** Which Service has which address (docs/addresses.md). */
import { canGet, findUnused, havePortConflict, isOffered, mayShare } from './allocation-rules.ts'
import { familiesOf, familyOf, namespaceOf } from '../world/objects.ts'
import { hasSpeakerFault, holdersOf, isAnnouncedBy, listOf, poolOf } from './observation.ts'
import type { Evidence, Invariant, Observation, ObservedService } from './observation.ts'
import { ALL_ADDRESSES, EIP_POOL, GATEWAY_POOL, MAX_COUNT, isLimited } from '../world/pools.ts'
import type { ServiceOptions } from '../world/steps.ts'

/** Returns the addresses that nothing can hold. Without a history, a pool that has ever retained addresses may hold any. */
function findFree({ now, earlier, blocked }: Evidence): string[] {
  if (blocked) return findUnused(now).filter((ip) => !blocked.includes(ip))
  const steps = [...earlier, now].flatMap((it) => it.steps)
  const mayRetain =
    steps.some((it) => it.do === 'pools' && it.retain) && steps.some((it) => it.do === 'delete')
  return mayRetain ? [] : findUnused(now)
}

/** Returns all options that the Service has ever had. */
export const historyOf = ({ now, earlier }: Evidence, name: string): ServiceOptions[] =>
  [...earlier, now]
    .flatMap(({ steps }) => steps)
    .flatMap((it) => (it.do === 'apply' && it.name === name ? it.options : []))

const usesBgp = ({ steps }: Observation): boolean =>
  steps.some((it) => it.do === 'announce' && [it.by, it.six].includes('bgp'))

export const ADDRESS_INVARIANTS = {
  *'a Service has as many addresses as it asks for, if they are free'(evidence) {
    const { now } = evidence
    const free = findFree(evidence)
    for (const service of now.services) {
      const { name, options, ips } = service
      const isUnbound = options.ip === undefined && options.pool === undefined
      if (canGet(now, service, free)) yield ips.length === 0 && `${name} has none`
      const isOffer = (ip: string) => isOffered(now, service, ip)
      for (const family of familiesOf(options)) {
        const own = ips.filter((ip) => familyOf(ip) === family)
        const [first] = own
        const isInAutomaticPools = isUnbound && ips.every(isOffer)
        if (
          options.prefers &&
          isInAutomaticPools &&
          free.some((ip) => isOffer(ip) && familyOf(ip) === family)
        )
          yield !first && `${name} has no IPv${family} address`
        // The two families can come from pools with different limits.
        const limit = own.some((ip) => isLimited(now, poolOf(now, ip))) ? MAX_COUNT : Infinity
        const count = Math.min(options.count ?? 1, limit)
        const wanted = options.sharingKey === undefined ? count : 1
        // With a sharing key, it gets no additional addresses, but keeps those that it has.
        const allowed = historyOf(evidence, name).some((it) => !it.sharingKey) ? count : wanted
        // A wrong count keeps what it finds.
        if (own.length > allowed && !service.isMistyped)
          yield `too many: ${name} has ${listOf(own)}`
        if (first === undefined || own.length >= wanted || !isUnbound || service.isMistyped)
          continue
        const pools = new Set(own.map((ip) => poolOf(now, ip)))
        const more = free.filter(
          (ip) => isOffer(ip) && familyOf(ip) === family && pools.has(poolOf(now, ip)),
        )
        if (pools.size === 1 && more.length > 0) yield `too few: ${name} has ${listOf(own)}`
      }
    }
  },

  *'a Service has the address or pool that it requests, if that is free'(evidence) {
    const free = findFree(evidence)
    const { now } = evidence
    for (const service of now.services) {
      const {
        name,
        options: { ip, pool },
        ips,
      } = service
      if (ip === undefined && pool === undefined) continue
      const hasIt = ip === undefined ? ips.some((it) => poolOf(now, it) === pool) : ips.includes(ip)
      yield !hasIt && canGet(now, service, free) && `${name} has ${listOf(ips)}, not ${ip ?? pool}`
    }
  },

  *'each address is in a pool, and only Services that fit together share one'(evidence) {
    const { now } = evidence
    for (const ip of ALL_ADDRESSES) {
      const holders = holdersOf(now, ip)
      const names = listOf(holders.map(({ name }) => name))
      if (holders.length > 0 && poolOf(now, ip) === undefined) yield `${names} has ${ip}`
      // The pool of an Eip has no rule.
      const { rule: _, ...unruled } = now
      const pairs = holders.flatMap((a, i) => holders.slice(0, i).map((b) => [a, b] as const))
      for (const [a, b] of pairs) {
        // A Service of OpenELB keeps a shared address, also when users replace the annotations one after another.
        const takesPort = havePortConflict(a, b) && namespaceOf(a.name) !== namespaceOf(b.name)
        if ((a.options.openelb ?? b.options.openelb) && !takesPort) continue
        // One that may no longer share it keeps it while it can get no other, unless it takes connections (core/ipam/decision/converge.ts).
        const haveShared = [a, b].every(({ name }) =>
          historyOf(evidence, name).some((it) => it.sharingKey ?? it.openelb),
        )
        const isWaiting =
          haveShared &&
          !havePortConflict(a, b) &&
          [a, b].some((it) => !canGet(now, it, findFree(evidence)))
        yield (
          !mayShare(poolOf(now, ip) === EIP_POOL ? unruled : now, a, b) &&
          !isWaiting &&
          `${a.name} and ${b.name} share ${ip}`
        )
      }
    }
  },

  *'Services with the same key begin on the same address'({ now, earlier }) {
    if (
      earlier.length > 0 ||
      now.foreign.length > 0 ||
      now.steps.filter((it) => 'name' in it).length > now.services.length
    )
      return
    const isPlain = ({ options }: ObservedService) =>
      options.sharingKey && !(options.ip ?? options.pool ?? options.families)
    const alone = now.services.filter(
      (it) => isPlain(it) && it.ips.some((ip) => holdersOf(now, ip).length === 1),
    )
    for (const service of now.services.filter(isPlain)) {
      const other = alone.find((it) => it !== service && mayShare(now, it, service))
      yield alone.includes(service) && !!other && `${service.name} and ${other.name} have two`
    }
  },

  *'no Service takes the address of another host'({ now, earlier }) {
    // BGP probes no address, nor does a speaker that has missed its assignment. Then it is a conflict like one with a later host.
    const all = [...earlier, now]
    for (const ip of now.foreign) {
      // Only from its assignment to its first announcement.
      const first =
        all.find(
          (it) => it.foreign.includes(ip) && (it.answering.get(ip)?.length || it.routes.has(ip)),
        ) ?? now
      const isAssigned = (it: typeof now) => it === first || holdersOf(it, ip).length > 0
      const waiting = all.slice(0, all.indexOf(first) + 1).filter(isAssigned)
      const before = all[all.indexOf(first) - 1]
      const hasHadOnlyBgp = usesBgp(first) || (!!before && !isAnnouncedBy(before, ip, 'layer2'))
      const mayBeUnprobed = waiting.some(hasSpeakerFault) || hasHadOnlyBgp || first.routes.has(ip)
      const nodes = now.answering.get(ip) ?? []
      const isReported = holdersOf(now, ip).some((it) => it.warnings.includes('AddressConflict'))
      yield (
        nodes.length > 0 && !(mayBeUnprobed && isReported) && `${listOf(nodes)} answers for ${ip}`
      )
    }
  },

  *'the status of a pool counts its assigned addresses'({ now }) {
    for (const [name, ips] of Object.entries(now.pools)) {
      const used = ips.filter((ip) => holdersOf(now, ip).length > 0).length
      const counted = now.assigned.get(name)
      if (name !== GATEWAY_POOL) yield counted !== used && `${name} counts ${counted} of ${used}`
    }
  },
} satisfies Record<string, Invariant>
