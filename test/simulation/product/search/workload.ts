/**
 * Draws a case from a seed. Each case uses only some of the options and faults, but these often (swarm testing): with all of
 * them at once, one fault would excuse what another one breaks.
 */
import { Dice } from './dice.ts'
import {
  CLOCK_OFFSETS_MS,
  drawEipRequest,
  listChanges,
  listFaults,
  listOptions,
  listServiceSteps,
  wait,
} from './draw-steps.ts'
import type { Draw, Nodes } from './draw-steps.ts'
import { NAMES } from '../world/objects.ts'
import { LARGE_POOL, PREFIXES } from '../world/pools.ts'
import type { Case } from '../run.ts'
import type { ServiceOptions, Step } from '../world/steps.ts'

const ROUNDS = 4
const RACK_CLUSTER_NODES = 12
/** Clusters of one and two nodes are drawn apart from the rest, so that the other seeds keep their cases. */
const SMALL_CLUSTER_SALT = 0x2a0de5
const STEPS_PER_ROUND = [1, 3, 6, 10]
/** Longer than the product keeps anything for open connections. It takes most of the time of its case. */
const LONG_WAIT_MS = 13 * 60_000

const nameNodes = (length: number): Nodes => Array.from({ length }, (_, i) => `w${i + 1}` as const)

type Lister = typeof listOptions | typeof listChanges | typeof listFaults | typeof listServiceSteps
type KeysOf<T> = T extends unknown ? keyof T : never

/** What a case always uses, beside a few others: some mechanisms act only when several features meet. */
const THEMES = {
  any: [],
  sharing: ['sharingKey', 'port', 'clash', 'edit', 'killController'],
  fullPool: ['sharingKey', 'pool', 'edit', 'delete', 'changeType', 'killController'],
  localSharing: ['sharingKey', 'local', 'commonPods', 'edit', 'scale'],
  retention: ['apply', 'delete', 'reinstall', 'killController'],
  pools: ['families', 'count', 'pools', 'apply', 'delete'],
  spread: ['home', 'replace', 'powerFailure', 'reboot'],
  requests: ['ip', 'apply', 'delete', 'hosts', 'conflicts', 'lateHost', 'changeType'],
  failover: [
    'families',
    'cut',
    'secondCut',
    'kill',
    'pause',
    'pauseGossip',
    'fail',
    'powerFailure',
  ],
  stalls: ['families', 'local', 'allNodes', 'home', 'stall'],
  handover: ['local', 'egress', 'rollOut', 'home', 'drain', 'replace'],
  egress: ['local', 'egress', 'replace', 'kill'],
  allNodes: ['allNodes', 'local', 'edit', 'scale', 'replace'],
  returns: ['count', 'kill', 'reboot', 'lateMove', 'shutDown'],
  routes: ['announce', 'families', 'local', 'scale', 'drain', 'reboot'],
} satisfies Record<string, KeysOf<ReturnType<Lister>>[]>

type Theme = keyof typeof THEMES

/** More addresses than all nodes can serve. */
function drawLargeSteps(dice: Dice): Step[] {
  const apply = (name: string, allNodes: boolean): Step => ({
    do: 'apply',
    name,
    pods: ['w1', 'w2'],
    options: { pool: LARGE_POOL, families: 'both', count: 16, allNodes },
  })
  const names = NAMES.slice(0, 4)
  return [
    // One namespace fills the places, and the other one must not displace it.
    ...names.slice(0, 3).map((name) => apply(name, true)),
    { do: 'check' },
    ...names.slice(3).map((name) => apply(name, true)),
    { do: 'check' },
    ...names.map((name) => apply(name, dice.chance(0.5))),
    { do: 'wait', ms: LONG_WAIT_MS },
  ]
}

/** Some of twelve nodes fail together, soon after addresses have moved. Such a case takes ten times as long as another one. */
function drawRackCase(seed: number, dice: Dice): Case {
  const nodes = nameNodes(RACK_CLUSTER_NODES)
  const { families, local, allNodes, count } = listOptions(dice)
  const services = listServiceSteps(dice, nodes, dice.some([families, local, allNodes, count]))
  const rack: Step = {
    do: 'rack',
    nodes: dice.shuffle(nodes).slice(0, dice.pick([2, 3, 4, 4])),
    loses: dice.pick(['power', 'carrier', 'frames']),
    ms: dice.pick([20_000, 60_000]),
  }
  const applies = NAMES.map((name) => services.apply(name))
  const moves = dice.some(NAMES).map(() => services.home())
  return {
    seed,
    nodes: nodes.length,
    ...(dice.chance(0.5) && { protects: true }),
    ...(dice.chance(0.5) && { twoInterfaces: true }),
    steps: [...applies, wait(30_000), ...moves, wait(10_000), rack],
  }
}

/** MetalLB's election has one owner for each Service, so Services must share all their addresses or none (docs/reference/limits.md). */
function withoutPartlyShared(steps: readonly Step[]): readonly Step[] {
  const hasSeveral = steps.some(
    (it) => it.do === 'apply' && (it.options.families === 'both' || it.options.count),
  )
  return steps.map((step) => {
    if (!hasSeveral || step.do !== 'apply') return step
    const { sharingKey: _, openelb: _openelb, ...options } = step.options
    return { ...step, options }
  })
}

/** As in MetalLB, a speaker with `memberlist` cannot publish that it has lost the API server. */
const withoutApiLoss = (step: Step): Step =>
  step.do === 'fail' && step.part === 'api' ? { ...step, part: 'kubelet' } : step

/** If the only node stays down, no program runs that a check could judge. So that node reboots instead. */
export const withoutLastingFailure = (nodeCount: number, steps: readonly Step[]): readonly Step[] =>
  steps.map((step) =>
    nodeCount === 1 && step.do === 'fail' ? { do: 'reboot', node: step.node, ms: 20_000 } : step,
  )

/** A fault alone has the strictest limits. Otherwise it comes early, so that the steps of users fall into it. */
function drawRound(dice: Dice, usual: readonly Draw[], faults: readonly Draw[]): Step[] {
  const draw = (kinds: readonly Draw[], pauses: number) =>
    Array.from({ length: dice.pick(STEPS_PER_ROUND) }, () => [
      dice.pick(kinds)(),
      dice.chance(pauses) ? wait(dice.pick([100, 500, 2000, 8000])) : [],
    ]).flat(2)
  const fault = () => dice.pick(faults)()
  const shapes = [
    () => draw(usual, 0.6),
    () => [fault()],
    () => [fault(), dice.pick(usual)(), dice.pick(usual)()],
    () => [draw(usual, 0.6), wait(dice.pick([2000, 12_000])), fault()],
    () => [fault(), draw(usual, 0.2)],
    () => [fault(), draw([...usual, ...dice.some(faults)], 0.2)],
  ]
  return dice.pick(shapes)().flat()
}

function drawSteps(dice: Dice, nodes: Nodes, theme: Theme): Step[] {
  const always: readonly string[] = THEMES[theme]
  const share = theme === 'any' ? 0.4 : dice.pick([0.05, 0.2])
  const select = <T>(all: Record<string, T>): T[] =>
    Object.entries(all).flatMap(([name, it]) =>
      always.includes(name) ? [it, it] : dice.some([it], share),
    )
  const [hasEip, hasPrefix] = [
    dice.chance(share / 2),
    dice.chance(theme === 'pools' ? 0.4 : share / 2),
  ]
  const retains = theme === 'retention' || dice.chance(theme === 'requests' ? 0.6 : share)
  const retention = retains ? { retain: dice.pick([true, true, 'briefly']) } : {}
  const options = [...new Set(select<() => ServiceOptions>(listOptions(dice)))]
  if (hasEip) options.push(() => (dice.chance(0.6) ? drawEipRequest(dice) : {}))
  const services = listServiceSteps(dice, nodes, options)
  const changes = select<Draw>(listChanges(dice, nodes, { retention, hasEip }))
  const allFaults = listFaults(dice, nodes)
  const faults = [...select<Draw>(allFaults), dice.pick<Draw>(Object.values(allFaults))]
  const ofUsers: Draw[] = [...select<Draw>(services), services.edit, services.scale]

  const steps: Step[] = retains ? [{ do: 'pools', layout: 'one', ...retention }] : []
  if (dice.chance(0.35))
    steps.push({ do: 'restrict', rule: dice.pick(['reserved', 'sharing', 'namespace']) })
  steps.push(...changes.flatMap((draw) => draw()))
  if (hasEip) {
    steps.push({ do: 'eip', exists: true })
    changes.push(() => ({ do: 'eip', exists: dice.chance(0.6) }))
  }
  if (hasPrefix) {
    steps.push({ do: 'pools', layout: 'prefixed', ...retention })
    ofUsers.push(() => ({ do: 'prefix', prefix: dice.pick(PREFIXES) }))
    options.push(() => (dice.chance(0.5) ? { families: 'both' } : {}))
  }
  steps.push(wait(500), ...dice.some(NAMES, 0.85).map((name) => services.apply(name)))
  // All addresses are unused for long, and then go to new Services.
  const reusesAfter = dice.chance(theme === 'allNodes' ? 0.3 : 0.01) ? 1 : undefined
  for (let round = 0; round < ROUNDS; round++) {
    steps.push({ do: 'check' })
    const hasFailed = steps.findLast((it) => it.do === 'fail' || it.do === 'repair')?.do === 'fail'
    if (hasFailed && dice.chance(0.6)) steps.push({ do: 'repair' }, wait(dice.pick([100, 45_000])))
    steps.push(...drawRound(dice, [...ofUsers, ...dice.some(changes)], faults))
    if (round !== reusesAfter) continue
    steps.push(wait(20_000), ...NAMES.map((name) => services.delete(name)), wait(LONG_WAIT_MS), {
      do: 'check',
    })
    steps.push(
      ...NAMES.map((name) => services.apply(name)),
      wait(8000),
      ...NAMES.map((name) => services.scale(name)),
    )
  }
  if (dice.chance(0.02)) steps.push(wait(LONG_WAIT_MS))
  return steps
}

export function drawCase(seed: number): Case {
  const dice = new Dice(seed)
  if (dice.chance(0.01)) return { seed, nodes: 3, steps: drawLargeSteps(dice) }
  if (dice.chance(0.02)) return drawRackCase(seed, dice)
  const theme = dice.pick<Theme>([
    ...(Object.keys(THEMES) as Theme[]),
    'any',
    'any',
    'sharing',
    'failover',
  ])
  const usualCount = dice.chance(0.01)
    ? dice.pick([6, 8, 12])
    : dice.pick([3, 3, 3, 3, 3, 3, 3, 4, 4, 5])
  const small = new Dice(seed ^ SMALL_CLUSTER_SALT)
  const nodeCount = small.chance(0.2) ? small.pick([1, 2, 2, 2]) : usualCount
  const nodes = nameNodes(nodeCount)
  const needsFilter = theme === 'allNodes' || theme === 'handover'
  const settings: Omit<Case, 'seed' | 'nodes' | 'steps'> = {
    ...(!needsFilter && dice.chance(0.25)
      ? { plain: true, ...(seed % 2 === 0 && { detection: 'steady' }) }
      : dice.chance(0.5) && { protects: true }),
    ...(dice.chance(theme === 'stalls' ? 0.3 : 0.05) && { detection: 'patient' }),
    ...(!needsFilter &&
      dice.chance(0.18) && { detection: dice.chance(0.15) ? 'fast' : 'memberlist' }),
    ...(dice.chance(0.5) && { onConflict: dice.pick(['defend', 'yield']) }),
    ...(dice.chance(0.15) && { twoInterfaces: true }),
    ...(dice.chance(0.2) && { stepMs: 1 }),
    ...(dice.chance(theme === 'retention' ? 0.6 : 0.15) && {
      clockOffsetsMs: nodes.map(() => dice.pick(CLOCK_OFFSETS_MS)),
    }),
  }
  const steps = drawSteps(dice, nodes, theme)
  // As NTP does after a boot.
  if (settings.clockOffsetsMs && dice.chance(0.7))
    steps.unshift(...nodes.map((node): Step => ({ do: 'setClock', node, offsetMs: 0 })))
  const switches = settings.detection !== 'memberlist' && dice.chance(0.04)
  if (switches) {
    const atOnce = dice.chance(0.5)
    // No machine boots before the others have noticed its failure.
    const last = steps.findLast(
      (it) => it.do === 'check' || (it.do === 'fail' && it.part === 'power'),
    )
    if (last?.do === 'fail') steps.push(wait(6000))
    steps.push(
      { do: 'repair' },
      { do: 'check' },
      { do: 'replaceSpeakers', atOnce, detection: 'memberlist' },
    )
  }
  const electsAsMetalLb = switches || settings.detection === 'memberlist'
  const valid = electsAsMetalLb ? withoutPartlyShared(steps).map(withoutApiLoss) : steps
  return { seed, nodes: nodeCount, ...settings, steps: withoutLastingFailure(nodeCount, valid) }
}

/**
 * Appends two failovers whose first announcements are lost to some cases of three nodes. The second one leaves a single node. The
 * earlier steps stay as they are.
 */
export function addLostArp(testCase: Case): Case {
  const { seed, nodes, detection, plain, steps } = testCase
  const dice = new Dice(~seed)
  const isSteady =
    (detection === 'steady' || (!detection && !plain)) && !steps.some((it) => 'detection' in it)
  if (nodes !== 3 || !isSteady || !dice.chance(0.2)) return testCase
  const lose = (): Step[] => [{ do: 'check' }, { do: 'loseArp', ms: dice.pick([1200, 2500]) }]
  const failovers: Step[] = [
    { do: 'check' },
    { do: 'repair' },
    ...lose(),
    { do: 'fail', node: 'w3', part: 'power' },
    // Without connection forwarding, the last node repeats its announcements only after 4 s.
    ...(plain ? [{ do: 'check' } as const] : lose()),
    { do: 'reboot', node: dice.pick(['w1', 'w2']), ms: 20_000 },
  ]
  return { ...testCase, steps: [...steps, ...failovers] }
}
