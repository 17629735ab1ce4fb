/**
 * Draws a case from a seed. Each case uses only some of the options and faults, but these often (swarm testing): with all of
 * them at once, one fault would excuse what another one breaks.
 */
import type { Random } from '../../src/core/random.ts'
import { seeded } from '../sim/seeded.ts'
import { NAMES } from './objects.ts'
import { EIP, EIP_POOL, EXTRA_POOL, IPV4, LARGE_POOL, PREFIXES } from './pools.ts'
import type { Case } from './run.ts'
import type { Installation, ServiceOptions, Step, Target } from './steps.ts'

const ROUNDS = 5
const STEPS_PER_ROUND = [1, 3, 6, 8]
/** Longer than the product keeps anything for open connections. It takes most of the time of its case. */
const LONG_WAIT_MS = 13 * 60_000

class Dice {
  readonly #random: Random

  constructor(seed: number) {
    this.#random = seeded(seed)
  }

  chance(probability: number): boolean {
    return this.#random() < probability
  }

  pick<const T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)] as T
  }

  /** Returns each item with this probability. */
  some<T>(items: readonly T[], probability = 0.5): T[] {
    return items.filter(() => this.chance(probability))
  }
}

/** A new option of Services joins this list. */
const listOptions = (dice: Dice): (() => ServiceOptions)[] => [
  () => ({ families: dice.pick(['both', 'both', 'IPv6']) }),
  () => ({ local: true }),
  () => ({ pool: dice.pick([EXTRA_POOL, EXTRA_POOL, 'main', 'missing']) }),
  () => ({ ip: dice.pick([...IPV4.slice(0, 2), ...IPV4.slice(0, 4), 'invalid']) }),
  () => ({ sharingKey: dice.pick(['x', 'x', 'y']) }),
  () => ({ count: dice.pick([2, 3]) }),
  () => ({ allNodes: dice.chance(0.8) }),
  () => ({ egress: true }),
  () => ({ affinity: true }),
  () => (dice.chance(0.3) ? { otherClass: true } : {}),
  () => (dice.chance(0.5) ? { otherProxy: true } : {}),
]

const drawEipRequest = (dice: Dice): ServiceOptions => ({
  openelb: true,
  ...(dice.chance(0.6) ? { pool: EIP_POOL } : { ip: dice.pick(EIP) }),
})

function listChanges(dice: Dice, nodes: readonly string[], retains: boolean): (() => Step)[] {
  const layouts = ['one', 'renamed', 'byFamily', 'byFamily', 'split', 'split', 'shrunk'] as const
  const protocols = () => dice.pick(['layer2', 'bgp', 'bgp', 'both'])
  return [
    () => ({ do: 'pools', layout: dice.pick(layouts), ...(retains && { retain: true }) }),
    () => ({ do: 'limit', isOn: dice.chance(0.6) }),
    () => ({ do: 'advertise', allNodes: dice.chance(0.7) }),
    () => ({ do: 'drain', ...(dice.chance(0.7) && { node: dice.pick(nodes) }) }),
    () => ({ do: 'announce', by: protocols(), ...(dice.chance(0.2) && { six: protocols() }) }),
    () =>
      dice.chance(0.7)
        ? { do: 'addHost', ip: dice.pick(IPV4.slice(0, 2)) }
        : { do: 'addConflict', service: dice.pick(NAMES) },
  ]
}

function listFaults(dice: Dice, nodes: readonly `w${number}`[]): (() => Step)[] {
  const node = () => dice.pick(nodes)
  const target = (): Target => dice.pick(['leader', 'leader', 'standby', node(), node()])
  const ms = () => dice.pick([300, 1000, 3000, 6000, 20_000])
  return [
    () => ({ do: 'kill', target: target() }),
    () => ({ do: 'pause', target: target(), ms: ms() }),
    () => ({ do: 'replaceSpeakers', atOnce: dice.chance(0.7) }),
    () => ({ do: 'cut', node: node(), ms: ms(), keepsCarrier: dice.chance(0.5) }),
    () => ({ do: 'partition', node: node(), others: dice.some(nodes, 0.8), ms: ms() }),
    () => ({ do: 'scan', ms: 20_000 }),
    () => ({ do: 'reboot', node: node(), ms: dice.pick([6000, 20_000]) }),
    () => ({ do: 'pauseFilter', node: node(), ms: ms() }),
    () => ({
      do: 'slowApi',
      ms: 20_000,
      maxDelayMs: dice.pick([200, 2000]),
      loss: dice.pick([0, 0.2]),
    }),
    () => ({ do: 'deleteStatuses' }),
  ]
}

function listServiceSteps(dice: Dice, nodes: readonly string[], hasEip: boolean) {
  const options = dice.some(listOptions(dice), 0.4)
  if (hasEip) options.push(() => (dice.chance(0.6) ? drawEipRequest(dice) : {}))
  const density = dice.pick([0.5, 0.9])
  const apply = (name = dice.pick(NAMES)): Step => ({
    do: 'apply',
    name,
    pods: dice.chance(0.6) ? [dice.pick(nodes)] : dice.some(nodes, 0.7),
    options: dice.some(options, density).reduce((all, draw) => ({ ...all, ...draw() }), {}),
  })
  const scale = (): Step => ({ do: 'scale', name: dice.pick(NAMES), pods: dice.some(nodes, 0.8) })
  const remove = (): Step => ({ do: 'delete', name: dice.pick(NAMES) })
  const mistype = (): Step => ({ do: 'mistype', name: dice.pick(NAMES) })
  return {
    apply,
    all: [...dice.some([apply, apply, remove], 0.7), ...dice.some([mistype], 0.3), scale],
  }
}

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

/** MetalLB's election has one owner for each Service, so Services must share all their addresses or none (docs/layer2.md). */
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

export function drawCase(seed: number): Case {
  const dice = new Dice(seed)
  if (dice.chance(0.03)) return { seed, nodes: 3, steps: drawLargeSteps(dice) }
  const nodeCount = dice.chance(0.005)
    ? dice.pick([8, 12, 20])
    : dice.pick([3, 3, 3, 3, 3, 3, 4, 5])
  const installation: Installation = {
    ...(dice.chance(0.3) && { plain: true }),
    ...(dice.chance(0.3) && { detection: dice.chance(0.1) ? 'fast' : 'memberlist' }),
  }
  const nodes = Array.from({ length: nodeCount }, (_, i) => `w${i + 1}` as const)
  const [hasEip, hasPrefix] = [dice.chance(0.15), dice.chance(0.15)]
  const services = listServiceSteps(dice, nodes, hasEip)
  const retains = dice.chance(0.3)
  const changes = dice.some(listChanges(dice, nodes, retains), 0.4)
  const faults = dice.some(listFaults(dice, nodes), 0.35)

  const steps: Step[] = retains ? [{ do: 'pools', layout: 'one', retain: true }] : []
  steps.push(...changes.map((draw) => draw()))
  if (hasEip) {
    steps.push({ do: 'eip', exists: true })
    changes.push(() => ({ do: 'eip', exists: dice.chance(0.6) }))
  }
  if (hasPrefix) {
    steps.push({ do: 'pools', layout: 'prefixed', ...(retains && { retain: true }) })
    changes.push(() => ({ do: 'prefix', prefix: dice.pick(PREFIXES) }))
  }
  steps.push(...dice.some(NAMES, 0.7).map((name) => services.apply(name)))
  for (let round = 0; round < ROUNDS; round++) {
    steps.push({ do: 'check' })
    // A fault comes first, so that the steps of users fall into it.
    const hasFaults = faults.length > 0 && dice.chance(0.6)
    if (hasFaults) steps.push(dice.pick(faults)())
    const kinds = [...services.all, ...dice.some(changes), ...(hasFaults ? dice.some(faults) : [])]
    for (let left = dice.pick(STEPS_PER_ROUND); left > 0; left--) {
      if (dice.chance(0.2)) steps.push({ do: 'wait', ms: dice.pick([100, 500, 2000, 8000]) })
      steps.push(dice.pick(kinds)())
    }
  }
  if (dice.chance(0.05)) steps.push({ do: 'wait', ms: LONG_WAIT_MS })
  const switches = installation.detection !== 'memberlist' && dice.chance(0.05)
  if (switches) {
    const atOnce = dice.chance(0.5)
    steps.push({ do: 'check' }, { do: 'replaceSpeakers', atOnce, detection: 'memberlist' })
  }
  const electsAsMetalLb = switches || installation.detection === 'memberlist'
  const valid = electsAsMetalLb ? withoutPartlyShared(steps) : steps
  return { seed, nodes: nodeCount, ...installation, steps: valid }
}
