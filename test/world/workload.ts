/**
 * Draws a case from a seed. Each case uses only some of the options and faults, but these often (swarm testing): with all of
 * them at once, one fault would excuse what another one breaks.
 */
import type { Random } from '../../src/core/random.ts'
import { seeded } from '../sim/seeded.ts'
import { EXTRA_POOL, IPV4, USER_NAMESPACES } from './objects.ts'
import type { Case } from './run.ts'
import type { ServiceOptions, Step, Target } from './steps.ts'

const ROUNDS = 4
const MAX_STEPS_PER_ROUND = 6
/** Longer than the product keeps anything for open connections. It takes most of the time of its case. */
const LONG_WAIT_MS = 13 * 60_000
const NAMES = USER_NAMESPACES.flatMap((namespace) =>
  ['a', 'b', 'c'].map((it) => `${namespace}/${it}`),
)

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
  () => ({ ip: dice.pick([...IPV4.slice(0, 4), 'invalid']) }),
  () => ({ sharingKey: dice.pick(['x', 'x', 'y']) }),
  () => ({ count: dice.pick([2, 3]) }),
  () => ({ allNodes: dice.chance(0.8) }),
  () => ({ egress: true }),
  () => ({ affinity: true }),
]

function listChanges(dice: Dice, nodes: readonly string[], retains: boolean): (() => Step)[] {
  const layouts = ['one', 'renamed', 'byFamily', 'byFamily', 'split', 'split', 'shrunk'] as const
  return [
    () => ({ do: 'pools', layout: dice.pick(layouts), ...(retains && { retain: true }) }),
    () => ({ do: 'advertise', allNodes: dice.chance(0.7) }),
    () => ({ do: 'drain', ...(dice.chance(0.7) && { node: dice.pick(nodes) }) }),
    () => ({ do: 'addHost', ip: dice.pick(IPV4.slice(0, 4)) }),
  ]
}

function listFaults(dice: Dice, nodes: readonly `w${number}`[]): (() => Step)[] {
  const node = () => dice.pick(nodes)
  const target = (): Target => dice.pick(['leader', 'leader', 'standby', node(), node()])
  const ms = () => dice.pick([300, 1000, 3000, 6000, 20_000])
  return [
    () => ({ do: 'kill', target: target() }),
    () => ({ do: 'pause', target: target(), ms: ms() }),
    () => ({ do: 'replaceSpeakers', atOnce: dice.chance(0.5) }),
    () => ({ do: 'cut', node: node(), ms: ms(), keepsCarrier: dice.chance(0.5) }),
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

export function drawCase(seed: number): Case {
  const dice = new Dice(seed)
  const nodeCount = dice.pick([3, 3, 3, 3, 4, 5])
  const nodes = Array.from({ length: nodeCount }, (_, i) => `w${i + 1}` as const)
  const options = dice.some(listOptions(dice))
  const retains = dice.chance(0.25)
  const changes = dice.some(listChanges(dice, nodes, retains))
  const faults = dice.some(listFaults(dice, nodes), 0.35)
  const pods = () => (dice.chance(0.5) ? [dice.pick(nodes)] : dice.some(nodes, 0.7))
  const apply = (name = dice.pick(NAMES)): Step => {
    const drawn = dice.some(options).reduce((all, draw) => ({ ...all, ...draw() }), {})
    return { do: 'apply', name, pods: pods(), options: drawn }
  }
  const usual: (() => Step)[] = [
    apply,
    apply,
    () => ({ do: 'scale', name: dice.pick(NAMES), pods: dice.some(nodes, 0.8) }),
    () => ({ do: 'delete', name: dice.pick(NAMES) }),
  ]

  const steps: Step[] = retains ? [{ do: 'pools', layout: 'one', retain: true }] : []
  steps.push(...dice.some(changes).map((draw) => draw()))
  steps.push(...dice.some(NAMES, 0.7).map((name) => apply(name)))
  for (let round = 0; round < ROUNDS; round++) {
    steps.push({ do: 'check' })
    const kinds = [...usual, ...changes, ...(dice.chance(0.7) ? [...faults, ...faults] : [])]
    for (let i = 0; i < MAX_STEPS_PER_ROUND; i++) {
      if (dice.chance(0.8)) steps.push(dice.pick(kinds)())
      if (dice.chance(0.3)) steps.push({ do: 'wait', ms: dice.pick([100, 500, 2000, 8000]) })
    }
  }
  if (dice.chance(0.1)) steps.push({ do: 'wait', ms: LONG_WAIT_MS })
  return { seed, nodes: nodeCount, steps }
}
