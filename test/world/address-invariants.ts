/** Which Service has which address (docs/addresses.md). */
import { familiesOf, familyOf } from './objects.ts'
import {
  hasOtherHost,
  hasSpeakerFault,
  hasStep,
  holdersOf,
  listOf,
  poolOf,
  wasEdited,
} from './observation.ts'
import type { Evidence, Invariant, Observation, ObservedService } from './observation.ts'
import {
  ALL_ADDRESSES,
  EIP_POOL,
  GATEWAY_POOL,
  MAX_COUNT,
  isLimited,
  assignsAutomatically,
  poolsOf,
  withoutPrefix,
} from './pools.ts'
import type { ServiceOptions } from './steps.ts'

/** Returns the addresses that nothing can hold. A pool that has ever retained addresses may hold any. */
function findFree({ now, earlier }: Evidence): string[] {
  const steps = [...earlier, now].flatMap((it) => it.steps)
  const mayRetain =
    steps.some((it) => it.do === 'pools' && it.retain) && steps.some((it) => it.do === 'delete')
  if (mayRetain) return []
  return Object.values(now.pools)
    .flat()
    .filter((ip) => holdersOf(now, ip).length === 0 && !hasOtherHost(now, ip))
}

/** Returns all options that the Service has ever had. */
const historyOf = ({ now, earlier }: Evidence, name: string): ServiceOptions[] =>
  [...earlier, now]
    .flatMap(({ steps }) => steps)
    .flatMap((it) => (it.do === 'apply' && it.name === name ? it.options : []))

/** Returns whether only a host outside has used the address: the first probe takes it from the Service. */
const isUnprobed = ({ foreign, answering, routes }: Observation, ip: string): boolean =>
  foreign.includes(ip) && !answering.get(ip)?.length && !routes.get(ip)?.length

/** Returns false if that is not certain. */
function canGetOthers(evidence: Evidence, { options }: ObservedService): boolean {
  if (options.ip ?? options.pool ?? options.otherClass) return false
  const free = findFree(evidence).filter((ip) => assignsAutomatically(poolOf(evidence.now, ip)))
  return familiesOf(options).every((family) => free.some((ip) => familyOf(ip) === family))
}

/** Returns whether a pool has contained the address all the time since the previous observation. */
export const stayedInPools = (now: Observation, ip: string): boolean =>
  now.steps.every((step) => {
    const changes = {
      ...(step.do === 'pools' && { layout: step.layout }),
      ...(step.do === 'prefix' && { prefix: step.prefix }),
      ...(step.do === 'eip' && { hasEip: step.exists }),
    }
    return Object.values(poolsOf({ ...now, ...changes })).some((ips) => ips.includes(ip))
  })

const usesBgp = ({ steps }: Observation): boolean =>
  steps.some((it) => it.do === 'announce' && it.by === 'bgp')

export const mayBeLimited = (now: Observation, { count = 1 }: ServiceOptions): boolean =>
  count > MAX_COUNT && hasStep(now, 'limit')

export const ADDRESS_INVARIANTS = {
  *'a Service has as many addresses as it asks for, if they are free'(evidence) {
    const { now } = evidence
    const free = findFree(evidence)
    for (const service of now.services) {
      const { name, options, ips } = service
      const isUnbound = options.ip === undefined && options.pool === undefined
      if (ips.length === 0 && canGetOthers(evidence, service)) yield `${name} has none`
      for (const family of familiesOf(options)) {
        const own = ips.filter((ip) => familyOf(ip) === family)
        const [first] = own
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
        const more = free.filter((ip) => familyOf(ip) === family && pools.has(poolOf(now, ip)))
        if (pools.size === 1 && more.length > 0) yield `too few: ${name} has ${listOf(own)}`
      }
    }
  },

  *'a Service has the address that it requests, if that is free'(evidence) {
    const free = findFree(evidence)
    for (const { name, options, ips } of evidence.now.services) {
      const { ip, pool, families } = options
      if (ip === undefined || pool !== undefined || families !== undefined) continue
      if (free.includes(ip)) yield `${name} has ${listOf(ips)}, not ${ip}`
    }
  },

  *'each address is in a pool, and only Services with the same key share one'(evidence) {
    const { now } = evidence
    for (const ip of ALL_ADDRESSES) {
      const holders = holdersOf(now, ip)
      const names = listOf(holders.map(({ name }) => name))
      if (holders.length > 0 && poolOf(now, ip) === undefined) yield `${names} has ${ip}`
      const keys = new Set(holders.map(({ name, options }) => options.sharingKey ?? name))
      // One that may no longer share it keeps it while it can get no other (core/ipam/converge.ts).
      const histories = holders.map(({ name }) => historyOf(evidence, name))
      const haveShared = histories.every((all) => all.some((it) => it.sharingKey ?? it.openelb))
      const isWaiting = haveShared && holders.some((it) => !canGetOthers(evidence, it))
      // OpenELB needs no key, and users can replace its annotations one Service after another (docs/openelb.md).
      const isRequested =
        holders.some(({ options }) => options.openelb) &&
        histories.flat().some((it) => it.openelb && it.ip === ip)
      if (keys.size > 1 && !isWaiting && !isRequested) yield `${names} share ${ip}`
    }
  },

  *'a Service keeps its addresses'({ now, earlier }) {
    const before = earlier.at(-1)
    for (const { name, options, ips, mayReturn } of before?.services ?? []) {
      if (before && ips.some((ip) => isUnprobed(before, ip))) continue
      if (mayReturn && hasStep(now, 'pools', 'eip', 'prefix')) continue
      // It may wait for what it requests, or have to leave an address to a Service that has changed.
      if (options.ip ?? options.pool ?? options.sharingKey) continue
      if (mayBeLimited(now, options)) continue
      if (wasEdited(now, name) || !ips.every((ip) => stayedInPools(now, ip))) continue
      const lost = ips.filter((ip) => !holdersOf(now, ip).some((it) => it.name === name))
      if (lost.length > 0) yield `${name} has lost ${listOf(lost)}`
    }
  },

  *'with a new prefix, a Service keeps the last 64 bits of its addresses'({ now, earlier }) {
    if (hasStep(now, 'pools')) return
    for (const { name, options, ips } of earlier.at(-1)?.services ?? []) {
      if (mayBeLimited(now, options)) continue
      if (wasEdited(now, name) || (options.ip ?? options.pool ?? options.sharingKey)) continue
      const after = now.services.find((it) => it.name === name)?.ips.map(withoutPrefix) ?? []
      const lost = ips.map(withoutPrefix).filter((ip) => ip.startsWith('::') && !after.includes(ip))
      if (lost.length > 0) yield `${name} has ${listOf(after)}, not ${listOf(lost)}`
    }
  },

  *'no other Service gets a retained address'({ now, earlier }) {
    const before = earlier.at(-1)
    if (!before?.retains || now.steps.some((it) => it.do === 'pools')) return
    for (const { name, options, ips } of before.services) {
      const first = now.steps.find(
        (it) => 'name' in it && it.name === name && it.do !== 'scale' && it.do !== 'mistype',
      )
      const isBack = now.steps.some((it) => it.do === 'apply' && it.name === name)
      if (first?.do !== 'delete' || isBack || options.sharingKey) continue
      const [namespace] = name.split('/')
      // An Eip cannot ask for retention.
      for (const ip of ips.filter((ip) => poolOf(before, ip) !== EIP_POOL)) {
        const mayTake = (other: string) =>
          other.startsWith(`${namespace}/`) &&
          historyOf({ now, earlier }, other).some((it) => it.ip === ip)
        // It may have dropped its key, but could not leave the address.
        const hadIt = (other: string) => holdersOf(before, ip).some((it) => it.name === other)
        // Others can join one that has kept the address.
        if (holdersOf(now, ip).some((it) => hadIt(it.name))) continue
        const others = holdersOf(now, ip).filter((it) => !mayTake(it.name))
        if (others.length > 0) yield `${listOf(others.map((it) => it.name))} has ${ip} of ${name}`
      }
    }
  },

  *'no Service takes the address of another host'({ now, earlier }) {
    // Neither BGP nor a node that takes an address over probes it. Then it is a conflict like one with a later host.
    const mayBeUnprobed = [...earlier, now].some(
      (it) => hasSpeakerFault(it) || hasStep(it, 'slowApi') || usesBgp(it),
    )
    for (const ip of now.foreign) {
      const nodes = now.answering.get(ip) ?? []
      const isReported = holdersOf(now, ip).some((it) => it.warnings.includes('AddressConflict'))
      if (nodes.length > 0 && !(mayBeUnprobed && isReported))
        yield `${listOf(nodes)} answers for ${ip}`
    }
  },

  *'the status of a pool counts its assigned addresses'({ now }) {
    for (const [name, ips] of Object.entries(now.pools)) {
      const used = ips.filter((ip) => holdersOf(now, ip).length > 0).length
      const counted = now.assigned.get(name)
      if (counted !== used && name !== GATEWAY_POOL) yield `${name} counts ${counted} of ${used}`
    }
  },
} satisfies Record<string, Invariant>
