/** On a healthy lab, its own invariants cannot show that they notice anything. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Container } from './containers.ts'
import type { Flow } from './flows.ts'
import { LAB_INVARIANTS, isFinal } from './invariants.ts'
import type { LabKernel } from './kernels.ts'
import type { LabObservation } from './observe.ts'
import type { Probe } from './probes.ts'

const AT = 100_000
const target = { service: 'red/a', ip: '10.0.0.101', port: 8001 }
const reply = { service: 'red/a', node: 'w1', source: '10.0.0.250' }
const flow: Flow = { ...target, clientPort: 4000, answeredAt: AT - 500, reply }
const kernel: LabKernel = { own: [], egress: [], servers: new Map(), moved: [], deadEndpoints: [] }
const probe: Probe = {
  ...target,
  tcp: [reply],
  udp: [reply],
  egress: { ...reply, source: '10.244.1.7' },
  closedPort: 'ECONNREFUSED',
  answersPing: true,
}

function speaker({ restarts = 0, memoryMib = 50, openFiles = 30, busyMs = 0 } = {}): Container {
  const threads = new Map([['1', { busyMs, wakeUps: 0 }]])
  const process = { id: 'a', pid: 1, memoryMib, openFiles, threads }
  return {
    key: 'speaker-a/speaker',
    pod: 'speaker-a',
    name: 'speaker',
    node: 'w1',
    restarts,
    process,
  }
}

/** Has only what these invariants read. */
const HEALTHY = {
  at: AT,
  steps: [],
  announced: { by: 'layer2' },
  round: { recoveredAt: 0, killed: [], containers: [speaker()] },
  rest: { at: AT - 12_000, containers: [speaker()] },
  services: [{ name: 'red/a', id: 1, options: { local: true }, pods: ['w1'], ips: [target.ip] }],
  answering: new Map([[target.ip, ['w1']]]),
  kernels: new Map([['w1', kernel]]),
  probes: [probe],
  connections: [flow],
  udpFlows: [flow],
  containers: [speaker()],
  firstSeen: new Map([['a', speaker().process]]),
} as unknown as LabObservation

type Name = keyof typeof LAB_INVARIANTS
type Change = Partial<LabObservation>

const withProbe = (change: Partial<Probe>): Change => ({ probes: [{ ...probe, ...change }] })
const withKernel = (change: Partial<LabKernel>): Change => ({
  kernels: new Map([['w1', { ...kernel, ...change }]]),
})
const silentFor = (ms: number) => [{ ...flow, answeredAt: AT - ms }]

const FAULTS: Record<Name, readonly Change[]> = {
  'TCP and UDP reach the pods of the Service': [
    withProbe({ tcp: [reply, 'timeout'] }),
    withProbe({ udp: [{ ...reply, service: 'blue/a' }] }),
  ],
  'with policy Local, the nodes that serve an address reply, and see the client': [
    withProbe({ tcp: [{ ...reply, source: '10.244.1.1' }] }),
    withKernel({ servers: new Map([[target.ip, ['w1', 'w2']]]) }),
  ],
  'pings are answered, and closed ports refused': [
    withProbe({ answersPing: false }),
    withProbe({ closedPort: 'timeout' }),
  ],
  'exactly the pods with egress send from an address of their Service': [
    withKernel({ egress: ['10.244.1.1'] }),
    withProbe({ egress: { ...reply, source: target.ip } }),
  ],
  'no open connection hangs without a failure of a node': [{ connections: silentFor(6000) }],
  'a UDP client that keeps its port is served': [{ udpFlows: silentFor(6000) }],
  'a UDP client that keeps its port is served again within 30 s': [{ udpFlows: silentFor(31_000) }],
  'no kernel drops connections to an endpoint of a live node': [
    withKernel({ deadEndpoints: ['10.244.2.7'] }),
  ],
  'no container restarts by itself': [{ containers: [speaker({ restarts: 1 })] }],
  'memory and open files stay bounded': [
    { containers: [speaker({ memoryMib: 150 })] },
    { containers: [speaker({ openFiles: 100 })] },
  ],
  'at rest, no thread is busy': [{ containers: [speaker({ busyMs: 6000 })] }],
}

for (const [name, changes] of Object.entries(FAULTS)) {
  test(`chaos: notices a violation of "${name}"`, () => {
    const find = (change: Change) => [
      ...LAB_INVARIANTS[name as Name]({ now: { ...HEALTHY, ...change }, earlier: [HEALTHY] }),
    ]
    assert.deepEqual(find({}), [])
    for (const change of changes) assert.equal(find(change).length, 1)
  })
}

test('chaos: waits for an end state, but not after a loss', () => {
  assert.equal(isFinal({ invariant: 'ServiceL2Status names the owners', text: '' }), false)
  assert.equal(isFinal({ invariant: 'a Service keeps its addresses', text: '' }), true)
})
