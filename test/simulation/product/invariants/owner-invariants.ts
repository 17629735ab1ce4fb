/** When and where addresses are announced, beyond the table of costs (docs/layer2.md). */
import { WATCH_MS } from './address-causes.ts'
import {
  REACTION_MS,
  ableOf,
  concerns,
  electsAsMetalLb,
  findFaults,
  isDown,
  isFault,
} from './causes.ts'
import { COSTS } from './costs.ts'
import { findPeriods, isIn, overlaps, pairsOf, seconds, valueAt, valuesIn } from './history.ts'
import type { TimedEvidence, TimedInvariant } from './history.ts'
import { PROXY_DELAY_MS } from '../world/kube-proxy.ts'
import { findEligible } from './node-invariants.ts'
import { familyOf } from '../world/objects.ts'
import { hasOtherHost, hasStep, holdersOf, listOf, ownersOf } from './observation.ts'
import type { Observation } from './observation.ts'
import { RETRANSMIT_MS } from '../world/stream.ts'
import type { Step } from '../world/steps.ts'
import { timelinesOf } from './timeline.ts'

const HOLD_DOWN_MS = 30_000
/** `--announce-refresh`, and its spread. */
const REFRESH_MS = 170_000
const REPEAT_MS = 2500
/** In a handover, the old owner waits this long for the new one. */
const RELEASE_TIMEOUT_MS = 3000
const MIN_SPREAD_SERVICES = 4

const faultsOf = ({ history, round }: TimedEvidence) =>
  findFaults(history).filter((it) => it.at > 0 && overlaps(it, round))

/** Returns the owner of each Service that may be on any node, and has one address of each family for itself. */
const findMovable = (now: Observation, services = now.services): string[] =>
  services
    .filter(
      ({ options: it, ips }) =>
        !(it.local ?? it.affinity ?? it.count ?? it.otherClass) &&
        ips.every((ip) => holdersOf(now, ip).length === 1),
    )
    .flatMap((it) => ownersOf(now, it).slice(0, 1))

const findMaxLoad = (owners: readonly string[]): number =>
  Math.max(...Array.from(Map.groupBy(owners, (it) => it).values(), ({ length }) => length))

/** Returns whether the step changes nothing that an owner depends on. */
const sparesSpeakers = (step: Step): boolean =>
  ['wait', 'scan', 'expireWatches'].includes(step.do) ||
  ('target' in step && !step.target.startsWith('w'))

export const OWNER_INVARIANTS = {
  *'a new address is announced only when kube-proxy has its rules'(evidence) {
    for (const { ip, demands, moments, causes } of timelinesOf(evidence)) {
      for (const { at } of findPeriods(demands, (it) => it.holders.length > 0)) {
        const period = { at, until: at + PROXY_DELAY_MS - 50 }
        if (
          !isIn(evidence.round, period) ||
          valuesIn(moments, at - 2000, at).some((it) => it.answering.length > 0)
        )
          continue
        // A speaker can see the pods of the next Service before the deletion of the last one.
        if (valueAt(demands, at - WATCH_MS).holders.length > 0) continue
        // To a speaker that starts or takes over, no address is new.
        if (causes.some((it) => isFault(it) && overlaps(it, period, REACTION_MS))) continue
        yield (
          valuesIn(moments, at, period.until).some((it) => it.answering.length > 0) &&
          `${ip} at ${seconds(at)}`
        )
      }
    }
  },

  *'an owner repeats its first announcement, and refreshes it'(evidence) {
    const { history, round } = evidence
    for (const { ip, moments, causes } of timelinesOf(evidence)) {
      // An owner announces nothing in a handover, which lasts until the change has reached the next owner.
      const mayBeReleasing = (at: number) =>
        causes.some(
          (it) => it.kind === 'lateChange' && overlaps(it, { at, until: at }, RETRANSMIT_MS),
        )
      // The switch may have dropped one refresh.
      const findMaxGap = (at: number, until: number) =>
        causes.some((it) => it.kind === 'lostArp' && overlaps(it, { at, until }))
          ? 2 * REFRESH_MS
          : REFRESH_MS
      for (const node of evidence.now.nodes) {
        const times = history.announcements
          .filter((it) => it.ip === ip && it.node === node)
          .map(({ at }) => at)
        const owned = findPeriods(
          moments,
          (it) =>
            it.cached === node &&
            it.answering.join() === node &&
            it.outdated !== node &&
            it.demand.layer2.includes(node) &&
            !it.demand.hasOtherHost,
        )
        for (const { at, until } of owned.filter((it) => overlaps(it, round))) {
          const end = Math.min(until, round.until)
          const later = times.filter((it) => it > at + 10 && it < end)
          const isTakeover =
            !causes.some(
              (it) =>
                it.kind === 'several' && overlaps(it, { at, until: at + REPEAT_MS }, REACTION_MS),
            ) &&
            !valueAt(moments, at - 500).answering.includes(node) &&
            valueAt(moments, at - 1).cached !== node &&
            !times.some((it) => it < at - 500 && it > at - 10_000)
          // A speaker can be elected while it starts, if no other node is as good. Its handover lasts until it is ready.
          const awaitsStart =
            until < at + REPEAT_MS + RELEASE_TIMEOUT_MS &&
            valueAt(moments, until).answering.some(
              (it) => it !== node && !valueAt(moments, at + REPEAT_MS).working.includes(it),
            )
          if (isTakeover && end > at + REPEAT_MS && !mayBeReleasing(at + REPEAT_MS) && !awaitsStart)
            yield (later[0] ?? end) > at + REPEAT_MS && `${ip} at ${seconds(at)}: only once`
          for (const [last, next] of pairsOf([at, ...later, end]))
            if (next - last > findMaxGap(last, next) && !mayBeReleasing(last + REFRESH_MS))
              yield `${ip} at ${seconds(last)}: no refresh`
        }
      }
    }
  },

  *'a speaker that has started takes no address from another in its hold-down'(evidence) {
    const faults = faultsOf(evidence).filter((it) => !isDown(it))
    const [fault] = faults
    if (
      !fault ||
      faults.length > 1 ||
      fault.at === fault.until ||
      !['nodeJoins', 'speakerKilled'].includes(fault.kind)
    )
      return
    if (electsAsMetalLb(evidence.history, fault.at)) return
    for (const { ip, moments, causes } of timelinesOf(evidence)) {
      // The hold-down ends early if no address waits for the node. A change can then send one there.
      if (
        causes.some(
          (it) =>
            it.kind === 'change' &&
            overlaps(it, { at: fault.at, until: fault.at + HOLD_DOWN_MS }, 15_000),
        )
      )
        continue
      for (const [before, { at, cached, demand, working }] of pairsOf(moments)) {
        const from = before.cached ?? ''
        if (
          !isIn({ at: fault.at + 500, until: evidence.round.until }, { at }) ||
          cached === from ||
          !concerns(fault, cached)
        )
          continue
        const couldStay = valuesIn(moments, at - REACTION_MS, at - 1).every(
          (it) => it.answering.includes(from) && it.demand.preferred.includes(from),
        )
        // A node in hold-down takes a shared address from one that cannot serve all of its Services.
        if (
          demand.holders.some(
            ({ options, pods }) =>
              options.local && !pods.includes(from) && pods.includes(cached ?? ''),
          )
        )
          continue
        const others = working.filter((it) => it !== cached)
        if (
          couldStay &&
          demand.holders.some(({ homes }) => homes.includes(cached ?? '')) &&
          demand.preferred.includes(from) &&
          working.includes(from)
        )
          yield (
            at < fault.at + HOLD_DOWN_MS &&
            `${ip} at ${seconds(at)}: ${cached}, beside ${listOf(others)}`
          )
      }
    }
  },

  *'an address leaves terminating pods before they end'(evidence) {
    if (
      faultsOf(evidence).length > 0 ||
      hasStep(evidence.now, 'slowApi', 'stopApi') ||
      evidence.now.electsAsMetalLb
    )
      return
    for (const { ip, moments, demands, causes } of timelinesOf(evidence)) {
      for (const { step, at, until } of evidence.history.steps) {
        if (step.do !== 'rollOut' || !isIn(evidence.round, { at })) continue
        // The node with the new pod may not be in the network of the address yet.
        if (causes.some((it) => it.kind === 'nodeJoins' && isIn(it, { at: until - 1000 }))) continue
        const { answering, routes, demand, working } = valueAt(moments, until - 1000)
        const { holders, preferred, layer2, bgp } = demand
        if (
          holders.length !== 1 ||
          !preferred.some((it) => working.includes(it)) ||
          [...layer2, ...bgp].every((it) => preferred.includes(it))
        )
          continue
        if (
          valuesIn(demands, at, until).some(
            (it) => listOf(it.preferred) !== listOf(preferred) || listOf(it.bgp) !== listOf(bgp),
          )
        )
          continue
        const late = [...answering, ...routes].filter((it) => !preferred.includes(it))
        yield late.length > 0 && `${ip} at ${seconds(until - 1000)}: ${listOf(late)}`
      }
    }
  },

  *'an address goes to the home node that a user has chosen'(evidence) {
    const { history, round } = evidence
    for (const { step, at } of history.steps) {
      if (step.do !== 'home' || !step.node || !isIn(round, { at }) || electsAsMetalLb(history, at))
        continue
      const period = { at, until: at + 1000 }
      for (const { ip, moments, causes } of timelinesOf(evidence)) {
        const moment = valueAt(moments, period.until)
        const {
          holders: [holder, other],
          preferred,
          hasOtherHost,
        } = moment.demand
        if (
          holder?.name !== step.name ||
          other ||
          hasOtherHost ||
          (holder.options.count ?? holder.options.otherClass)
        )
          continue
        const isAlone =
          causes.filter(
            (it) => overlaps(it, period, isFault(it) ? 3 * HOLD_DOWN_MS : REACTION_MS) && it.at > 0,
          ).length === 1
        if (isAlone && ableOf(moment).includes(step.node) && preferred.includes(step.node))
          yield (
            moment.cached !== step.node &&
            `${ip} at ${seconds(at)}: ${moment.cached}, not ${step.node}`
          )
      }
    }
  },

  *'the first addresses are spread over the nodes'(evidence) {
    const { now, earlier } = evidence
    if (
      earlier.length > 0 ||
      now.electsAsMetalLb ||
      faultsOf(evidence).length > 0 ||
      hasStep(now, 'drain', 'scale', 'home')
    )
      return
    if (now.steps.filter((it) => 'name' in it).length > now.services.length) return
    const owners = findMovable(now)
    const limit = Math.ceil((1.25 * owners.length) / now.nodes.length)
    if (owners.length === now.services.length && owners.length > 0)
      yield findMaxLoad(owners) > limit && owners.join()
    for (const service of now.services) {
      const ips = service.ips.filter((ip) => familyOf(ip) === 4)
      const nodes = ownersOf(now, { ...service, ips })
      const possible = Math.min(nodes.length, findEligible(evidence, service).length)
      if (nodes.length > 1 && !service.options.affinity)
        yield new Set(nodes).size < possible && `${service.name}: ${nodes.join()}`
    }
  },

  *'when all nodes are back, none keeps nearly all addresses'(evidence) {
    const { now, earlier } = evidence
    const before = earlier.at(-1)
    const faults = faultsOf(evidence)
    if (
      !before ||
      now.electsAsMetalLb ||
      (now.failure ?? before.failure ?? now.drained) ||
      hasStep(now, 'drain', 'home') ||
      faults.length === 0
    )
      return
    // A Service that is created while only one speaker runs has no other node to return to.
    const older = now.services.filter((it) => before.services.some(({ id }) => id === it.id))
    const [was, is] = [findMovable(before), findMovable(now, older)]
    if (Math.min(was.length, is.length) < MIN_SPREAD_SERVICES || new Set(was).size < 3) return
    // Without failback, or from the third failure of a node on, an address stays. So faults of single nodes can gather all on the one that is left.
    // A node that fails during an update may have the addresses of another one, too.
    const failsInUpdate = faults.some(
      (it) =>
        it.nodes &&
        COSTS[it.kind].isDetected &&
        faults.some((other) => other.kind === 'update' && overlaps(it, other, REACTION_MS)),
    )
    const mayGather =
      (failsInUpdate && new Set(was).size === 3) ||
      faults.every((it) => it.nodes ?? it.kind === 'several')
    const hasFailover = faults.some((it) => it.nodes && COSTS[it.kind].isDetected)
    const { installation } = evidence.history
    const failed = findFaults(evidence.history).flatMap((it) =>
      it.at > 0 && it.kind !== 'nodeJoins' ? (it.nodes ?? now.nodes) : [],
    )
    const failsBack =
      !installation.plain && !installation.disablesFailback && findMaxLoad(failed) < 3
    if (!failsBack && mayGather && (hasFailover || !hasStep(now, 'powerFailure'))) return
    yield (
      findMaxLoad(is) > Math.max(0.8 * is.length, findMaxLoad(was)) &&
      `${was.join()} → ${is.join()}`
    )
  },

  *'after a power failure or new speakers, each address is back on its node'({ now, earlier }) {
    const steps = now.steps.filter((it) => !sparesSpeakers(it))
    if (steps.length !== 1 || !hasStep(now, 'powerFailure', 'replaceSpeakers') || now.failure)
      return
    if (now.electsAsMetalLb !== earlier.at(-1)?.electsAsMetalLb) return
    for (const [ip, [was]] of earlier.at(-1)?.answering ?? []) {
      const [is] = now.answering.get(ip) ?? []
      const [holder] = holdersOf(now, ip)
      if (!was || !is || hasOtherHost(now, ip) || holder?.options.otherClass) continue
      yield is !== was && `${ip}: ${is}, not ${was}`
    }
  },
} satisfies Record<string, TimedInvariant>
