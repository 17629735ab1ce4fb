/** The events of costs.ts in a history, each with its time and its nodes. Here are the faults; address-causes.ts adds the others. */
import { chooseDefaultDetection } from '../../../../src/core/failure-detector/detector-profiles.ts'
import { COSTS, PATIENT_MS, STALL_MS } from './costs.ts'
import type { CostKind } from './costs.ts'
import { findPeriods, overlaps, valueAt, valuesIn } from './history.ts'
import type { History, Period } from './history.ts'
import { RETRANSMIT_MS } from '../world/stream.ts'
import type { Moment } from './timeline.ts'

/** Until the kubelet has started a speaker again, and that is ready. */
const RESTART_MS = 6000
/** Until all speakers and kernels have followed an event. */
export const REACTION_MS = 3000
/** Until the speakers agree again. */
const AFTERMATH_MS = {
  steady: REACTION_MS,
  fast: REACTION_MS,
  patient: REACTION_MS + PATIENT_MS,
  memberlist: 30_000,
}
/** Until a node checks an address again for which it had no rules. */
export const RECHECK_MS = 70_000
/** A node that was left out is asked again after its next network test, which comes within this time. */
const RETEST_MS = 60_000
/** With the 10 s that `several` may cost, the longest suspicion of memberlist among twelve nodes, and its start. */
const UNCONFIRMED_MS = 18_000
/** For this time, memberlist expects confirmations also from a node that stays down. */
const DEAD_MEMBER_MS = 40_000

export interface Cause extends Period {
  readonly kind: CostKind
  /** Of a fault: the nodes that have it. Of a change: those that the address may leave. Undefined: all. */
  readonly nodes?: readonly string[] | undefined
}

export const electsAsMetalLb = ({ installation, steps }: History, at: number): boolean =>
  installation.detection === 'memberlist' ||
  steps.some((it) => it.at <= at && 'detection' in it.step)

export const detectionOf = (history: History, at: number) =>
  electsAsMetalLb(history, at)
    ? 'memberlist'
    : (history.installation.detection ??
      chooseDefaultDetection({ forwards: !history.installation.plain }))

export const aftermathOf = (history: History, at: number): number =>
  AFTERMATH_MS[detectionOf(history, at)]

export const concerns = ({ nodes }: Cause, ...some: (string | undefined)[]): boolean =>
  !nodes || nodes.some((it) => some.includes(it))

export const isFault = ({ kind }: Cause): boolean =>
  !['change', 'podsEnd', 'podAtStart', 'newAddress', 'unchecked', 'alone', 'portFull'].includes(
    kind,
  )

/** Returns whether no frame reaches the nodes of the event. */
export const isDown = ({ kind }: Cause): boolean =>
  ['stall', 'patientStall', 'nodeDown', 'rack'].includes(kind)

/** Returns the nodes that can answer for the address. */
export const ableOf = ({ demand, working }: Moment): string[] =>
  demand.layer2.filter((it) => working.includes(it))

const joins = (node: string, at: number, ms = RESTART_MS): Cause => ({
  kind: 'nodeJoins',
  at,
  until: at + ms,
  nodes: [node],
})

function findFaultsOfStep(
  { step, at, until }: History['steps'][number],
  history: History,
): Cause[] {
  const on = (kind: CostKind, ...nodes: string[]): Cause => ({ kind, at, until, nodes })
  if ('target' in step && step.target.startsWith('w')) {
    return [
      step.do === 'pause'
        ? on('speakerHangs', step.target)
        : { ...on('speakerKilled', step.target), until: at + RESTART_MS },
    ]
  }
  if (step.do === 'cut' && step.keepsCarrier && step.ms <= STALL_MS) {
    const detection = detectionOf(history, at)
    if (detection === 'patient') return [on('patientStall', step.node)]
    if (detection === 'steady') return [on('stall', step.node), joins(step.node, until, 0)]
  }
  if (step.do === 'cut') return [on('nodeDown', step.node), joins(step.node, until, 0)]
  if (step.do === 'reboot') return [on('nodeDown', step.node), joins(step.node, until)]
  if (step.do === 'partition')
    return step.others.some((it) => it !== step.node)
      ? [on('partition', step.node, ...step.others)]
      : []
  if (step.do === 'stopSpeaker') return [on('update', step.node), joins(step.node, until)]
  if (step.do === 'pauseFilter') return [on('filterHangs', step.node)]
  if (step.do === 'loseRules') return [{ ...on('rulesLost', step.node), until: until + RECHECK_MS }]
  if (step.do === 'swallow') return [{ ...on('swallows', step.node), until: until + RETEST_MS }]
  if (step.do === 'addNode') return [joins(valueAt(history.nodes, at).all.at(-1) ?? '', at)]
  if (step.do === 'powerFailure') return [{ kind: 'several', at, until: until + RESTART_MS }]
  if (step.do !== 'replaceSpeakers') return []
  return [{ kind: step.detection ? 'several' : step.atOnce ? 'restart' : 'update', at, until }]
}

/** `steps`: those that have begun at the same time. */
function findFaultsOfSteps(steps: History['steps'], history: History): Cause[] {
  const faults = steps.flatMap((it) => findFaultsOfStep(it, history))
  const [first, ...others] = faults.filter(isDown)
  if (!first || others.length === 0) return faults
  const nodes = [first, ...others].flatMap((it) => it.nodes ?? [])
  const kind = 3 * nodes.length <= valueAt(history.nodes, first.at).all.length ? 'rack' : 'several'
  return [{ ...first, kind, nodes }, ...faults.filter((it) => !isDown(it))]
}

export const findFailures = ({ nodes }: History, part: 'power' | 'api') =>
  findPeriods(nodes, ({ failure }) => failure?.part === part).map((it) => ({
    ...it,
    node: valueAt(nodes, it.at).failure?.node ?? '',
  }))

/** Returns the end of a delay. The next stop of the API server may begin before TCP has sent the change again. */
export const findApiReturn = ({ steps }: History, until: number): number =>
  steps.reduce(
    (end, it) =>
      it.step.do === 'stopApi' && it.at <= end + RETRANSMIT_MS ? Math.max(end, it.until) : end,
    until,
  )

/** Returns the losses of the API server, each until the watches of the speaker have worked for 5 s. */
export const findApiLosses = (history: History) =>
  findFailures(history, 'api').map((loss) => ({
    ...loss,
    repairedAt: loss.until,
    until: history.steps.reduce(
      (end, it) =>
        it.step.do === 'stopApi' && it.at <= end ? Math.max(end, it.until + RESTART_MS) : end,
      loss.until + RESTART_MS,
    ),
  }))

/** A start is over when the speakers are ready, which needs the API server. */
function untilReady({ nodes }: History, fault: Cause): Cause {
  if (!['speakerKilled', 'nodeJoins', 'several'].includes(fault.kind)) return fault
  const ready = valuesIn(nodes, fault.until, Infinity).find(({ all, working, failure }) =>
    all.every((it) => working.includes(it) || it === failure?.node || !concerns(fault, it)),
  )
  return { ...fault, until: Math.max(fault.until, ready?.at ?? 0) }
}

/** Two of three monitors must agree on a failure. If two other speakers fail at the same time, its suspicion may have to expire. */
function findUnconfirmed(faults: readonly Cause[]): Cause[] {
  const failures = faults.filter(({ kind }) => COSTS[kind].isDetected && kind !== 'partition')
  return failures.flatMap(({ kind, at }): Cause[] => {
    const near = failures.filter((it) =>
      overlaps(
        it,
        { at, until: at + REACTION_MS },
        it.at === it.until ? DEAD_MEMBER_MS : REACTION_MS,
      ),
    )
    const nodes = [...new Set(near.flatMap((it) => it.nodes ?? []))]
    const isUnconfirmed = ['stall', 'nodeDown', 'speakerHangs'].includes(kind) && nodes.length > 2
    return isUnconfirmed ? [{ kind: 'several', at, until: at + UNCONFIRMED_MS, nodes }] : []
  })
}

/** Returns the time in which two faults are `several`. */
function findOverlap(history: History, a: Cause, b: Cause): Cause[] {
  const nodes = a.nodes && b.nodes && [...new Set([...a.nodes, ...b.nodes])]
  const isOfSpeaker = ({ kind }: Cause) => !['filterHangs', 'rulesLost', 'swallows'].includes(kind)
  const [at, until] = [Math.max(a.at, b.at), Math.min(a.until, b.until)]
  if (nodes?.length === 1 || ![a, b].every(isOfSpeaker) || at > until + aftermathOf(history, at))
    return []
  // A speaker that starts behind a partition joins only after it. One that hangs confirms no failure of a node.
  const hasNodeDown = isDown(a) || isDown(b)
  const lasting = [a, b].filter(
    ({ kind }) => kind === 'partition' || (kind === 'speakerHangs' && hasNodeDown),
  )
  return [
    { kind: 'several', at, until: Math.max(at, until, ...lasting.map((it) => it.until)), nodes },
  ]
}

export function findFaults(history: History): Cause[] {
  // The first speakers start as in a restart.
  const start: Cause = { kind: 'restart', at: 0, until: RESTART_MS }
  // A node that stays down excuses nothing after its failover.
  const groups = [
    ...Array.from(Map.groupBy(history.steps, (it) => it.at).values(), (it) =>
      findFaultsOfSteps(it, history),
    ),
    ...findApiLosses(history).map(({ repairedAt, until, node }) => [
      { ...joins(node, repairedAt), until },
    ]),
    ...findFailures(history, 'power').map(({ at, until, node }): Cause[] => [
      { kind: 'nodeDown', at, until: at, nodes: [node] },
      joins(node, until),
    ]),
  ].map((group) => group.map((it) => untilReady(history, it)))
  const several = groups.flatMap((group, i) =>
    group.flatMap((a) =>
      groups
        .slice(0, i)
        .flat()
        .flatMap((b) => findOverlap(history, a, b)),
    ),
  )
  const apiLosses = findApiLosses(history).map(({ node, at, until }): Cause => ({
    kind: 'apiLost',
    at,
    until,
    nodes: [node],
  }))
  // Lost announcements add to the cost of a fault, but do not make it `several`.
  const lostArp = history.steps.flatMap(({ step, at, until }): Cause[] =>
    step.do === 'loseArp' ? [{ kind: 'lostArp', at, until }] : [],
  )
  return [
    start,
    ...groups.flat(),
    ...lostArp,
    ...several,
    ...findUnconfirmed(groups.flat()),
    ...apiLosses,
  ]
}
