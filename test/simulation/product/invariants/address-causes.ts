/** Finds the events of costs.ts for one address: its changes, and what faults mean for it. */
import {
  REACTION_MS,
  RECHECK_MS,
  ableOf,
  aftermathOf,
  concerns,
  electsAsMetalLb,
  findApiLosses,
  findApiReturn,
  findFaults,
  isDown,
} from './causes.ts'
import type { Cause } from './causes.ts'
import { COSTS } from './costs.ts'
import { findFullPorts } from './frame-invariant.ts'
import { findPeriods, overlaps, pairsOf, valueAt, valuesIn } from './history.ts'
import type { History, Period } from './history.ts'
import { withoutPrefix } from '../world/pools.ts'
import type { Demand, Moment, Timeline } from './timeline.ts'
import { servingPodsOf } from '../world/users.ts'

/** Pods and addresses are new for this time, in which kube-proxy may lack their rules. */
const NEW_MS = 2000
/** Until a change has reached the speakers. */
export const WATCH_MS = 50
const HOLD_DOWN_MS = 30_000
/** A node that is cut off for this long may declare the others dead. */
const DETECTED_CUT_MS = 600
/** Until a speaker without the API server steps back (docs/operate.md). */
const OUTDATED_MS = 70_000

const describe = ({ at: _, holders, ...rest }: Demand): string =>
  JSON.stringify([rest, holders.map(({ homes: _, ...service }) => service)])

function findChanges(history: History, demands: readonly Demand[]): Cause[] {
  const changes = pairsOf(demands).flatMap(([before, after]): Cause[] => {
    if (describe(before) === describe(after)) return []
    const period = { at: after.at, until: after.at }
    const identify = ({ holders }: Demand) => holders.map((it) => it.id).join()
    const listServed = ({ holders }: Demand) =>
      holders.map((it) => servingPodsOf(it).length > 0).join()
    // Several addresses spread over the nodes that they have. A shared one follows its oldest Service with pods, and MetalLB's its hash.
    const mayLeaveAny =
      before.isContested ||
      identify(before) !== identify(after) ||
      (after.holders.length > 1 && listServed(before) !== listServed(after)) ||
      [...before.holders, ...after.holders].some((it) => it.options.count) ||
      electsAsMetalLb(history, after.at)
    const left = (key: 'layer2' | 'bgp' | 'preferred') =>
      before[key].filter((it) => !after[key].includes(it))
    // Nodes with only terminating pods lose the address to one with a ready pod.
    const outranked =
      after.preferred.length > 0 ? after.layer2.filter((it) => !after.preferred.includes(it)) : []
    const change: Cause = {
      kind: 'change',
      ...period,
      nodes: mayLeaveAny
        ? undefined
        : [...left('layer2'), ...left('bgp'), ...left('preferred'), ...outranked],
    }
    const { working } = valueAt(history.nodes, after.at)
    const goesOn = (node: string) =>
      valuesIn(history.nodes, after.at, after.at + WATCH_MS).every((it) =>
        it.working.includes(node),
      )
    const begins = (key: 'layer2' | 'bgp') => after[key].length > 0 && !before[key].some(goesOn)
    const hasNoneOf = ({ holders }: Demand) =>
      holders.every((it) => after.holders.every(({ id }) => id !== it.id))
    const isPassedOn =
      identify(before) !== identify(after) &&
      [before, valueAt(demands, after.at - NEW_MS)].some(hasNoneOf)
    const isNew = begins('layer2') || begins('bgp') || !before.pool || isPassedOn
    const policyOf = ({ holders }: Demand) => holders.some(({ options }) => options.local)
    // A node that was just drained still has its share of an all-nodes address.
    const drained = (before.isOnAllNodes ? valueAt(demands, after.at - NEW_MS).layer2 : []).filter(
      (node) =>
        !before.layer2.includes(node) && before.holders.some((it) => it.pods.includes(node)),
    )
    const ended = [...left('layer2'), ...drained].filter(
      (node) =>
        valuesIn(demands, after.at - NEW_MS, before.at).some((it) => it.preferred.includes(node)) &&
        after.holders.every((it) => !it.pods.includes(node)),
    )
    const all = [change]
    if (policyOf(before) !== policyOf(after) && before.holders.length > 0)
      all.unshift({
        kind: 'podsEnd',
        ...period,
        // A speaker may see changes of the pods and this one of the policy in any order.
        // With Local, a node that has only new pods yields to the others (../rare-cases.md).
        nodes: before.layer2.filter((node) =>
          valuesIn(demands, after.at - (policyOf(after) ? NEW_MS : WATCH_MS), after.at + WATCH_MS)
            .flatMap((it) => it.holders)
            .some((it) => !it.pods.includes(node)),
        ),
      })
    else if (policyOf(after) && ended.length > 0)
      all.unshift({ kind: 'podsEnd', ...period, nodes: ended })
    // A speaker cannot know which pods of its first list are new.
    const starting = after.layer2.filter(
      (it) => !before.layer2.includes(it) && !working.includes(it),
    )
    if (policyOf(after) && starting.length > 0)
      all.push({ kind: 'podAtStart', ...period, nodes: starting })
    if (!isNew) return all
    const whileNew = valuesIn(demands, after.at, after.at + NEW_MS)
    const hasOtherProxy = ({ holders }: Demand) => holders.some(({ options }) => options.otherProxy)
    // kube-proxy writes the rules only when it gets the Service from another proxy.
    const isUnanswered =
      whileNew.some((it) => it.holders.some(({ pods }) => pods.length === 0)) ||
      pairsOf(whileNew).some(([a, b]) => hasOtherProxy(a) && !hasOtherProxy(b))
    const lacksRules = history.steps.some(
      (it) => it.step.do === 'loseRules' && overlaps(it, { ...period, until: after.at + NEW_MS }),
    )
    return [
      ...all,
      { kind: 'newAddress', ...period },
      ...(isUnanswered || lacksRules ? [{ kind: 'unchecked', ...period } as const] : []),
    ]
  })
  const homes = history.steps.filter(({ step, at }) =>
    valueAt(demands, at).holders.some(({ name, options }) =>
      // Without a home node, an address follows its ServiceL2Status.
      step.do === 'home' ? step.name === name : step.do === 'deleteStatuses' && options.otherClass,
    ),
  )
  // The controller spreads the addresses of a Service again while two have the same home node, or one has a drained one.
  const homesOf = ({ holders }: Demand) => holders[0]?.homes ?? []
  const needsSpread = (nodes: readonly string[], drained = '') =>
    new Set(nodes).size < nodes.length || (nodes.length > 1 && nodes.includes(drained))
  const spreads = pairsOf(demands).flatMap(([a, b]) =>
    needsSpread(homesOf(a), valueAt(history.states, a.at).drained) &&
    homesOf(a).join() !== homesOf(b).join()
      ? b
      : [],
  )
  const cordons = history.steps.filter(({ step }) => step.do === 'cordon' || step.do === 'uncordon')
  return [
    ...changes,
    ...[...homes, ...spreads, ...cordons].map(({ at }): Cause => ({
      kind: 'change',
      at,
      until: at,
    })),
  ]
}

/** Returns the periods in which speakers act on different objects. */
function findLateChanges(
  history: History,
  changes: readonly Cause[],
  faults: readonly Cause[],
): Cause[] {
  const late = (at: number, until: number, node?: string): Cause => ({
    kind: 'lateChange',
    at,
    until,
    nodes: node === undefined ? undefined : [node],
  })
  const during = (period: Period, all = changes) =>
    all.filter((it) => overlaps(it, period, WATCH_MS))
  const ofSteps = history.steps.flatMap(({ step, ...period }) => {
    // A watch keeps its order, so a change also waits behind the last delayed one.
    if (step.do === 'slowApi')
      return during({ ...period, until: period.until + step.maxDelayMs }).map(({ at }) => {
        const isBehind = at > period.until + WATCH_MS
        const until = isBehind ? period.until + step.maxDelayMs : at + 2 * step.maxDelayMs
        return late(at, findApiReturn(history, Math.max(at, until)))
      })
    if (step.do === 'stopApi')
      return during(period).map(({ at }) =>
        late(at, findApiReturn(history, period.until), step.node),
      )
    if (step.do !== 'cut' && !(step.do === 'pause' && step.target.startsWith('w'))) return []
    const node = step.do === 'cut' ? step.node : step.target
    // Until the others notice the fault, and when the speaker is back.
    const noticedAt = period.at + aftermathOf(history, period.at)
    return during(period).flatMap(({ at }) => [
      ...(at < noticedAt ? [late(at, at, node)] : []),
      late(period.until, findApiReturn(history, period.until), node),
    ])
  })
  // After a fault, the home nodes change. A change that is late can be lost, too.
  const all = [...changes, ...ofSteps, ...faults.filter(({ kind }) => kind !== 'apiLost')]
  const ofLosses = findApiLosses(history).flatMap((loss) => {
    // The speaker must run, and see all the time that others reach the API server.
    const since = [
      ...faults.filter(
        (it) =>
          concerns(it, loss.node) &&
          (it.kind === 'speakerHangs' || (isDown(it) && it.until - it.at >= DETECTED_CUT_MS)),
      ),
      ...history.steps.filter(({ step }) => step.do === 'stopApi' && step.node !== loss.node),
    ]
      .sort((a, b) => a.at - b.at)
      .reduce((at, it) => (it.at < at + OUTDATED_MS ? Math.max(at, it.until) : at), loss.at)
    const unnoticed = { at: loss.at, until: Math.min(loss.repairedAt, since + OUTDATED_MS) }
    return during(unnoticed, all).map(({ at }) =>
      late(at, findApiReturn(history, unnoticed.until), loss.node),
    )
  })
  return [...ofSteps, ...ofLosses]
}

/** Returns the periods in which clients use a node without the API server because another speaker has failed or stopped. */
const findOutdatedTakeovers = (moments: readonly Moment[], faults: readonly Cause[]): Cause[] =>
  findPeriods(moments, (it) => !!it.outdated && it.cached === it.outdated).flatMap((period) => {
    const { at } = period
    const node = valueAt(moments, at).outdated ?? ''
    // The speaker that has stopped need not be the owner: by the old objects of `node`, any former candidate can be.
    const wasCandidate = (other: string) =>
      other !== node && moments.some((it) => it.at <= at && it.demand.layer2.includes(other))
    const hasStopped = pairsOf(valuesIn(moments, at - REACTION_MS, at)).some(([before, after]) =>
      before.working.some((it) => !after.working.includes(it) && wasCandidate(it)),
    )
    const isFailover =
      valueAt(moments, at - 1).cached !== node &&
      faults.some(
        (it) =>
          (COSTS[it.kind].isDetected || (it.kind === 'update' && hasStopped)) &&
          it.nodes?.join() !== node &&
          overlaps(it, { at, until: at }, REACTION_MS),
      )
    return isFailover ? { kind: 'outdatedOwner', ...period, nodes: [node] } : []
  })

/** Returns what faults mean for this address alone. */
function findConsequences(
  history: History,
  { ip, moments }: Omit<Timeline, 'causes'>,
  faults: readonly Cause[],
): Cause[] {
  const firstSpeakers = findPeriods(moments, (it) => ableOf(it).length > 0).map(
    ({ at }): Cause => ({ kind: 'newAddress', at, until: at }),
  )
  const afterOutdated = firstSpeakers.filter(({ at }) => {
    const { demand, outdated = '', working } = valueAt(moments, at)
    const hasStarted = working.length > valueAt(moments, at - 1).working.length
    return hasStarted && demand.layer2.includes(outdated)
  })
  const alone = findPeriods(moments, (it) => it.working.length === 1).map((it): Cause => ({
    ...it,
    kind: 'alone',
  }))
  const losses = faults
    .filter(({ kind }) => kind === 'rulesLost')
    .map((it) => ({ ...it, until: it.until - RECHECK_MS }))
  const missed = losses.filter(
    (loss) =>
      electsAsMetalLb(history, loss.at) ||
      faults.some((it) => it.at !== loss.at && overlaps(it, loss, REACTION_MS)) ||
      valuesIn(moments, loss.at, loss.until).some(
        (it) =>
          it.demand.isOnAllNodes ||
          ableOf(it).length < 2 ||
          it.demand.holders.some(({ options, pods }) => options.otherProxy ?? pods.length === 0),
      ),
  )
  // The nodes join the network of a new prefix one after another.
  const prefixes = history.steps.filter(
    ({ step }) => step.do === 'prefix' && withoutPrefix(ip) !== ip,
  )
  return [
    ...firstSpeakers,
    ...afterOutdated.map((it): Cause => ({ ...it, kind: 'afterOutdated' })),
    ...alone,
    ...missed.map((it): Cause => ({ ...it, kind: 'rulesMissed' })),
    // A network that returns is in hold-down.
    ...prefixes.map(({ at, until }, i): Cause => {
      const mayReturn = at - (prefixes[i - 1]?.until ?? -Infinity) < HOLD_DOWN_MS
      return { kind: 'nodeJoins', at, until: until + (mayReturn ? HOLD_DOWN_MS : 0) }
    }),
    ...findOutdatedTakeovers(moments, faults),
  ]
}

export function findCauses(history: History, timeline: Omit<Timeline, 'causes'>): Cause[] {
  const [faults, changes] = [findFaults(history), findChanges(history, timeline.demands)]
  return [
    ...faults,
    ...changes,
    ...findLateChanges(history, changes, faults),
    ...findConsequences(history, timeline, faults),
    ...findFullPorts(history, timeline.ip),
  ]
}
