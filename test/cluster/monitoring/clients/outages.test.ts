/** Faults in the simulation raise exactly these alerts of the shipped rules, which end after the repair. search.ts draws other cases. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { IP_ADDRESS_POOLS, L2_ADVERTISEMENTS } from '../../../../src/ports/resources.ts'
import { write } from '../../../simulation/product/world/api-writes.ts'
import { NAMESPACE } from '../../../simulation/product/world/objects.ts'
import type { ServiceOptions } from '../../../simulation/product/world/steps.ts'
import type { World } from '../../../simulation/product/world/world.ts'
import { ensurePrometheus } from '../prometheus.ts'
import { describeAlert, judge } from './judge.ts'
import { recordFaults } from './record-faults.ts'
import type { RecordedStep } from './record-faults.ts'

interface Scenario {
  /** Default: 3. */
  readonly nodes?: number
  /** Beside the Service red/a, which has a pod on each node. */
  readonly setUp?: readonly RecordedStep[]
  readonly fault: readonly RecordedStep[]
  /** Absent: the fault ends by itself. */
  readonly repair?: readonly RecordedStep[]
  /** Four minutes after the fault, without BellwetherFailover, which is only a record. */
  readonly alerts: readonly string[]
}

/** Longer than the wait for the alerts. */
const ms = 250_000
const wait = (minutes: number): RecordedStep => ({ do: 'wait', ms: minutes * 60_000 })
const apply = (name: string, options: ServiceOptions, pods = ['w1']): RecordedStep => {
  return { do: 'apply', name, pods, options }
}
const advertise =
  (spec: object): RecordedStep =>
  ({ cluster }: World) =>
    write(cluster, L2_ADVERTISEMENTS, { namespace: NAMESPACE, name: 'usual' }, { spec })
const WRONG_INTERFACE = advertise({ interfaces: ['eht0'] })
const ALL_INTERFACES = advertise({ interfaces: null })

const PAGE = 'critical BellwetherServicesNotAnnounced'
const WARNING = 'warning BellwetherServiceProblem'
const A = 'red/a 10.0.0.101'

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'a wrong interface': {
    fault: [WRONG_INTERFACE],
    repair: [ALL_INTERFACES],
    alerts: [`${PAGE} ${A} noInterface main`],
  },
  'a wrong interface on a single node': {
    nodes: 1,
    fault: [WRONG_INTERFACE],
    repair: [ALL_INTERFACES],
    alerts: [`${PAGE} ${A} noInterface main`],
  },
  'a wrong interface while the Service has no pod for 15 minutes': {
    nodes: 1,
    fault: [
      ...[{ do: 'scale', name: 'red/a', pods: [] } as const, wait(15), WRONG_INTERFACE],
      { do: 'scale', name: 'red/a', pods: ['w1'] },
    ],
    repair: [ALL_INTERFACES],
    alerts: [`${PAGE} ${A} noInterface main`],
  },
  'a new Service that no node can announce, also after 15 minutes and an update': {
    nodes: 2,
    setUp: [{ do: 'delete', name: 'red/a' }, WRONG_INTERFACE],
    fault: [apply('blue/b', {}), wait(15), { do: 'replaceSpeakers', atOnce: false }],
    repair: [ALL_INTERFACES],
    alerts: [`${WARNING} blue/b 10.0.0.102 noInterface main`],
  },
  'a mistyped range': {
    fault: [{ do: 'pools', layout: 'mistyped' }],
    repair: [{ do: 'pools', layout: 'one' }],
    alerts: [`${WARNING} ${A} displaced`],
  },
  'a deleted pool, and a new leader': {
    fault: [
      ({ cluster }) => write(cluster, IP_ADDRESS_POOLS, { namespace: NAMESPACE, name: 'main' }),
      ...[wait(1), { do: 'kill', target: 'leader' } as const],
    ],
    repair: [{ do: 'pools', layout: 'one' }],
    alerts: [`${PAGE} ${A} addressLost main`],
  },
  'a Service that requests a pool that does not exist': {
    fault: [apply('blue/b', { pool: 'missing' })],
    repair: [apply('blue/b', {})],
    alerts: [`${WARNING} blue/b pending`],
  },
  'a full pool': {
    fault: ['red/b', 'blue/a', 'blue/b'].map((name) => apply(name, { pool: 'extra' })),
    repair: ['blue/b', 'blue/a'].map((name) => ({ do: 'delete', name })),
    alerts: ['critical MetalLBAddressPoolExhausted extra', `${WARNING} blue/b pending`],
  },
  'one of three nodes without power': {
    fault: [{ do: 'fail', node: 'w1', part: 'power' }],
    repair: [{ do: 'repair' }],
    alerts: ['warning BellwetherSpeakerDown w1'],
  },
  'one of two nodes without power, with the only pod of a Service': {
    nodes: 2,
    setUp: [apply('blue/b', { local: true })],
    fault: [{ do: 'fail', node: 'w1', part: 'power' }],
    repair: [{ do: 'repair' }],
    alerts: [
      'info BellwetherServiceProblem blue/b 10.0.0.102 noEndpoints main',
      'warning BellwetherSpeakerDown w1',
    ],
  },
  'no speaker beside the only pod of a Service with the policy Local': {
    setUp: [apply('blue/b', { local: true })],
    fault: [{ do: 'stopSpeaker', node: 'w1', ms }],
    alerts: [
      `${PAGE} blue/b 10.0.0.102 noCandidateAlive main w1`,
      'warning BellwetherSpeakerDown w1',
    ],
  },
  'no speaker on a single node': {
    nodes: 1,
    fault: [{ do: 'stopSpeaker', node: 'w1', ms }],
    alerts: ['critical BellwetherNoSpeaker', 'warning BellwetherSpeakerDown w1'],
  },
  'no rules of kube-proxy on a single node': {
    nodes: 1,
    fault: [{ do: 'loseRules', node: 'w1', ms }],
    alerts: [
      `${PAGE} ${A} notForwarded main w1`,
      'warning BellwetherNetworkProblem KubeProxyRulesMissing w1',
    ],
  },
  'a speaker that Prometheus reaches, but the others do not': {
    setUp: [apply('blue/b', { local: true })],
    fault: [{ do: 'partition', node: 'w1', others: ['w2', 'w3'], ms }],
    alerts: [
      'warning BellwetherDuplicateAnnouncement 10.0.0.101',
      ...['w1', 'w2', 'w3'].flatMap((node) => [
        `warning BellwetherGossipPartition ${node}`,
        `warning BellwetherNetworkProblem GossipPortBlocked ${node}`,
      ]),
    ],
  },
  'no API server': {
    fault: [{ do: 'stopApi', ms }],
    alerts: ['warning BellwetherNoLeader'],
  },
  'another host with the address': {
    fault: [{ do: 'addConflict', service: 'red/a' }],
    repair: [{ do: 'removeHosts' }],
    alerts: [`critical BellwetherAddressConflict ${A} addressConflict main`],
  },
  'a router that refuses all sessions': {
    nodes: 2,
    setUp: [{ do: 'announce', by: 'bgp' }],
    fault: [({ router }) => Promise.resolve(((router.fault = 'closed'), router.clear()))],
    repair: [({ router }) => Promise.resolve((router.fault = undefined))],
    alerts: [
      `${PAGE} ${A} noBgpRoute main`,
      ...['w1', 'w2'].map((node) => `critical MetalLBBGPSessionDown ${node}`),
    ],
  },
  'an update of two nodes that lose datagrams': {
    nodes: 2,
    fault: [
      { do: 'loseDatagrams', ms: 60_000 },
      { do: 'replaceSpeakers', atOnce: false },
    ],
    alerts: [],
  },
}

before(ensurePrometheus)

for (const [name, scenario] of Object.entries(SCENARIOS)) {
  test(`monitoring/outages: ${name}`, async () => {
    const { nodes = 3, setUp = [], fault, repair = [], alerts } = scenario
    const pods = ['w1', 'w2', 'w3'].slice(0, nodes)
    const steps: RecordedStep[] = [apply('red/a', {}, pods), wait(0.1), ...setUp, wait(1)]
    steps.push(...fault, { do: 'look' }, ...repair, { do: 'check' })
    const { moments } = await recordFaults({ seed: 1, nodes, plain: true, steps })
    const seen = moments
      .filter(({ snapshot }) => snapshot)
      .map((it) => it.alerts.map(describeAlert).filter((it) => !it.endsWith('Failover')))
      .map((it) => it.sort())
    assert.deepEqual(
      { seen, violations: judge(moments) },
      { seen: [alerts.toSorted(), []], violations: [] },
    )
  })
}
