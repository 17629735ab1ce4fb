/** The options, changes and faults that the workload draws from. A new one joins its list here. */
import type { Dice } from './dice.ts'
import { NAMES, USER_NAMESPACES, namespaceOf } from '../world/objects.ts'
import { EIP, EIP_POOL, EXTRA_POOL, IPV4 } from '../world/pools.ts'
import { stall } from '../world/steps.ts'
import type { ServiceOptions, Step } from '../world/steps.ts'

export type Nodes = readonly `w${number}`[]
export type Draw = () => Step | Step[]

export const CLOCK_OFFSETS_MS = [-48 * 3_600_000, -30_000, 30_000, 8 * 3_600_000]

/** Longer than a handover waits for its answer. */
const LATE_MS = 8000
/** Longer than a short fault and its hold-down. */
const RECOVERY_MS = 45_000

export const wait = (ms: number): Step => ({ do: 'wait', ms })

export const listOptions = (dice: Dice) =>
  ({
    families: () =>
      dice.pick([{ families: 'both' }, { families: 'both', prefers: true }, { families: 'IPv6' }]),
    local: () => ({ local: true }),
    pool: () => ({ pool: dice.pick([EXTRA_POOL, EXTRA_POOL, EXTRA_POOL, 'main', 'missing']) }),
    ip: () => ({ ip: dice.pick([...IPV4.slice(0, 2), ...IPV4.slice(0, 4), 'invalid']) }),
    sharingKey: () => ({ sharingKey: dice.pick(['x', 'x', 'y']) }),
    port: () => ({ port: dice.pick([80, 443]) }),
    commonPods: () => ({ commonPods: true }),
    count: () => ({ count: dice.pick([2, 3]) }),
    allNodes: () => ({ allNodes: dice.chance(0.8) }),
    egress: () => ({ egress: true }),
    affinity: () => ({ affinity: true }),
    udpForwarding: () => ({ udpForwarding: false }),
    otherClass: () => (dice.chance(0.3) ? { otherClass: true } : {}),
    otherProxy: () => (dice.chance(0.5) ? { otherProxy: true } : {}),
  }) satisfies Record<string, () => ServiceOptions>

export const drawEipRequest = (dice: Dice): ServiceOptions => ({
  openelb: true,
  ...(dice.chance(0.6) ? { pool: EIP_POOL } : { ip: dice.pick(EIP) }),
})

interface Setup {
  readonly retention: { readonly retain?: true | 'briefly' }
  /** The advertisement of an Eip has no node selector. */
  readonly hasEip: boolean
}

export function listChanges(dice: Dice, nodes: Nodes, { retention, hasEip }: Setup) {
  const layouts = ['one', 'renamed', 'byFamily', 'split', 'shrunk', 'mistyped'] as const
  const protocols = () => dice.pick(['layer2', 'bgp', 'both', 'both', 'both'])
  return {
    pools: () => ({ do: 'pools', layout: dice.pick(layouts), ...retention }),
    limit: () => ({ do: 'limit', isOn: dice.chance(0.6) }),
    advertise: () => ({ do: 'advertise', allNodes: dice.chance(0.7) }),
    drain: () => ({
      do: 'drain',
      ...(dice.chance(0.7) && { node: dice.pick(nodes) }),
      ...(!hasEip && dice.chance(0.4) && { bySelector: true }),
    }),
    announce: () => ({
      do: 'announce',
      by: protocols(),
      ...(dice.chance(0.2) && { six: protocols() }),
    }),
    hosts: () =>
      dice.chance(0.8) ? { do: 'addHost', ip: dice.pick(IPV4.slice(0, 2)) } : { do: 'removeHosts' },
    conflicts: () =>
      dice.chance(0.7) ? { do: 'addConflict', service: dice.pick(NAMES) } : { do: 'removeHosts' },
  } satisfies Record<string, Draw>
}

export function listFaults(dice: Dice, nodes: Nodes) {
  const node = () => dice.pick(nodes)
  const ms = () => dice.pick([300, 1000, 3000, 6000, 20_000])
  return {
    killController: () => ({
      do: 'kill',
      target: dice.pick(['leader', 'leader', 'leader', 'standby']),
    }),
    pauseController: () => ({
      do: 'pause',
      target: dice.pick(['leader', 'leader', 'standby']),
      ms: ms(),
    }),
    kill: () => ({ do: 'kill', target: node() }),
    pause: () => ({ do: 'pause', target: node(), ms: ms() }),
    pauseGossip: () => ({
      do: 'pause',
      target: node(),
      ms: dice.pick([1000, 6000]),
      onlyGossip: true,
    }),
    lateHost: () => [wait(4000), { do: 'addConflict', service: dice.pick(NAMES) }, wait(4000)],
    lateMove: () => {
      const late = node()
      const moves = dice.some(NAMES).map((name): Step => ({ do: 'home', name, node: late }))
      return [{ do: 'stopApi', node: late, ms: LATE_MS }, ...moves, wait(LATE_MS + 4000)]
    },
    replace: () => ({ do: 'replaceSpeakers', atOnce: dice.chance(0.5) }),
    cut: () => ({ do: 'cut', node: node(), ms: ms(), keepsCarrier: dice.chance(0.5) }),
    stall: () =>
      stall(node(), dice.pick([500, 1000, 2000, 3000, 4000]), { frozen: dice.chance(0.5) }),
    /** A node that has had a fault must detect the next one. */
    secondCut: () =>
      dice
        .shuffle(nodes)
        .slice(0, 2)
        .flatMap((node): Step[] => [
          { do: 'cut', node, ms: 3000, keepsCarrier: dice.chance(0.3) },
          wait(RECOVERY_MS),
        ]),
    partition: () => ({
      do: 'partition',
      node: node(),
      others: dice.some(nodes, 0.8),
      ms: ms(),
      ...(dice.chance(0.25) && { oneWay: true }),
    }),
    reboot: () => ({ do: 'reboot', node: node(), ms: dice.pick([6000, 20_000]) }),
    fail: () => ({
      do: 'fail',
      node: node(),
      part: dice.pick(['power', 'power', 'api', 'api', 'kubelet']),
    }),
    membership: () =>
      dice.chance(0.4)
        ? { do: 'addNode' }
        : [{ do: 'fail', node: node(), part: 'power' }, wait(ms()), { do: 'deleteNode' }],
    powerFailure: () => ({
      do: 'powerFailure',
      order: dice.shuffle(nodes),
      gapMs: dice.pick([0, 2000, 10_000]),
      apiLateMs: dice.pick([0, 0, 30_000]),
    }),
    kernel: () =>
      dice.chance(0.5)
        ? { do: 'pauseFilter', node: node(), ms: ms() }
        : { do: 'loseRules', node: node(), ms: 50_000 },
    slowApi: () => ({
      do: 'slowApi',
      ms: 20_000,
      maxDelayMs: dice.pick([200, 2000]),
      ...dice.pick([{ loss: 0 }, { loss: 0.2 }, { loss: 0, refusals: 0.3 }]),
    }),
    api: () =>
      dice.pick<Step>([
        { do: 'stopApi', ms: dice.pick([6000, 70_000]) },
        { do: 'expireWatches' },
        { do: 'deleteStatuses' },
      ]),
    noise: () =>
      dice.pick<Step>([
        { do: 'scan', ms: 20_000 },
        { do: 'loseDatagrams', ms: 20_000 },
        { do: 'setClock', node: node(), offsetMs: dice.pick(CLOCK_OFFSETS_MS) },
      ]),
  } satisfies Record<string, Draw>
}

export function listServiceSteps(
  dice: Dice,
  nodes: Nodes,
  options: readonly (() => ServiceOptions)[],
) {
  const density = dice.pick([0.5, 0.9])
  const written = new Map<string, ServiceOptions>()
  const anyName = () => dice.pick(NAMES)
  const pods = () => (dice.chance(0.5) ? [dice.pick(nodes)] : dice.some(nodes, 0.8))
  const write = (name: string, options: ServiceOptions): Step => {
    written.set(name, options)
    return { do: 'apply', name, pods: pods(), options }
  }
  return {
    apply: (name = anyName()) =>
      write(
        name,
        dice.some(options, density).reduce((all, draw) => ({ ...all, ...draw() }), {}),
      ),
    /** Sets one option, or removes it if it has that value. */
    edit: (name = anyName()) => {
      const before: Record<string, unknown> = { ...written.get(name) }
      const change: Record<string, unknown> = options.length > 0 ? { ...dice.pick(options)() } : {}
      const entries = Object.entries({ ...before, ...change })
      return write(name, Object.fromEntries(entries.filter(([key]) => before[key] !== change[key])))
    },
    scale: (name = anyName()) => ({ do: 'scale', name, pods: dice.some(nodes, 0.8) }),
    rollOut: () => ({ do: 'rollOut', name: anyName(), pods: [dice.pick(nodes)] }),
    shutDown: () => ({ do: 'rollOut', name: anyName(), pods: [] }),
    home: () => ({ do: 'home', name: anyName(), node: dice.pick(nodes) }),
    delete: (name = anyName()) => ({ do: 'delete', name }),
    /** Two Services with one key ask for the same port. */
    clash: () =>
      dice
        .shuffle(NAMES)
        .slice(0, 2)
        .flatMap((name): Step[] => [
          { do: 'delete', name },
          write(name, { sharingKey: 'z', port: 80 }),
        ]),
    changeType: () => ({ do: 'delete', name: anyName(), byType: true }),
    /** One namespace deletes its Services, and creates them again. Meanwhile, the other one asks for more addresses. */
    reinstall: () => {
      const namespace = dice.pick(USER_NAMESPACES)
      const own = NAMES.filter((it) => namespaceOf(it) === namespace)
      return [
        ...own.map((name): Step => ({ do: 'delete', name })),
        wait(2000),
        ...NAMES.filter((it) => !own.includes(it)).map((it) => write(it, { count: 3 })),
        wait(2000),
        ...dice.shuffle(own).map((it) => write(it, written.get(it) ?? {})),
      ]
    },
    mistype: () => ({ do: 'mistype', name: anyName() }),
  } satisfies Record<string, Draw>
}
