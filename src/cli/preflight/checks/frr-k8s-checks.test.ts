import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from '../../../../test/fakes/preflight-cluster.ts'
import type { Case } from '../../../../test/fakes/preflight-cluster.ts'
import { pod } from '../../../../test/fakes/snapshot.ts'
import type { Obj } from '../../../../test/fakes/snapshot.ts'

const NODES = ['w1', 'w2', 'w3']

const frrK8s = (resources: Obj) => ({
  metadata: { name: 'frr-k8s-daemon' },
  spec: { template: { spec: { containers: [{ name: 'frr', resources }] } } },
})
const peer = (spec: Obj = {}) => ({
  metadata: { name: 'router' },
  spec: { myASN: 64512, peerASN: 64513, peerAddress: '10.1.0.1', ...spec },
})
const state = (node: string, bgpStatus = 'Established') => ({
  metadata: { labels: { 'frrk8s.metallb.io/node': node } },
  status: { peer: '10.1.0.1', bgpStatus },
})
const speaker = (node: string, container: Obj): Obj => ({
  ...pod('speaker', node),
  spec: { nodeName: node, containers: [container] },
})
const METALLB = { image: 'quay.io/metallb/speaker:v0.15.3' }
const BELLWETHER = { command: ['/app/speaker.js'], args: ['--bgp-backend=frr-k8s'] }

/** Healthy, with this container in the speakers. */
const runWith = (container: Obj, changes: Case = {}) =>
  run({
    container,
    pods: NODES.map((it) => speaker(it, container)),
    others: { workloads: [frrK8s({ requests: { cpu: '100m' } })] },
    parts: { bgpPeers: [peer()] },
    sessionStates: { value: NODES.map((it) => state(it)) },
    ...changes,
  })

for (const [upgrade, container] of [
  ['first', METALLB],
  ['second', BELLWETHER],
] as const) {
  test(`preflight: before the ${upgrade} upgrade, names the nodes without a session`, () => {
    const { failed, text } = runWith(container)
    assert.deepEqual(failed, [])
    assert.match(text, /ok +FRR sessions +frr-k8s reports all 3 as established/)
    const sessionStates = { value: [state('w1'), state('w2', 'Active')] }
    assert.match(
      runWith(container, { sessionStates }).text,
      /ERROR +FRR sessions +no session with router on w2, w3/,
    )
    for (const sessionStates of [{ value: [] }, { unavailable: 'no permission' }]) {
      assert.deepEqual(runWith(container, { sessionStates }).failed, ['unknown FRR sessions'])
    }
  })

  test(`preflight: before the ${upgrade} upgrade, warns of an FRR without a CPU request`, () => {
    const check = (resources: Obj) =>
      runWith(container, { others: { workloads: [frrK8s(resources)] } }).failed
    assert.deepEqual(check({ requests: { memory: '1Gi' } }), ['warning FRR resources'])
    assert.deepEqual(check({ limits: { cpu: '1' } }), [])
    assert.match(
      runWith(container, { others: { workloads: [frrK8s({})] } }).text,
      upgrade === 'first' ? /breaks most open connections/ : /open connections survive/,
    )
  })
}

test('preflight: prints no steps for a BGPPeer that the backend frr-k8s would drop', () => {
  const { steps, text } = runWith(METALLB, { parts: { bgpPeers: [peer({ password: 'a' })] } })
  assert.deepEqual(steps, [])
  assert.match(text, /ERROR +steps .* with router: .* set passwordSecret/)
})

test('preflight: names the metrics that end with frr-k8s, and their successors', () => {
  const env = [{ name: 'METALLB_BGP_TYPE', value: 'frr-k8s' }]
  const lost =
    /warn +metrics .*frrk8s_bgp_\* and frrk8s_bfd_\*.*\n.*metallb_bgp_\* and metallb_bfd_\*/
  assert.match(runWith({ ...METALLB, env }).text, lost)
  assert.doesNotMatch(runWith({ ...METALLB, env }, { parts: {} }).text, lost)
  assert.doesNotMatch(runWith(METALLB).text, lost)
})

test('preflight: on the way back, it prints no steps of a new switch', () => {
  const pods = [speaker('w1', METALLB), speaker('w2', BELLWETHER)]
  const { steps, text } = runWith(METALLB, { pods })
  assert.deepEqual(steps, [])
  assert.match(text, /ERROR +switch +a switch is under way: MetalLB's speakers run on w1/)
})

test('preflight: says that open connections break, unless the forwarding rules come first', () => {
  const cost = /expect most open connections to break/
  assert.doesNotMatch(runWith(METALLB).text, cost)
  assert.match(runWith(METALLB, { others: {} }).text, cost)
  assert.match(runWith(METALLB, { kernelVersion: '5.4.0' }).text, cost)
})

test('preflight: with BFD, an early step is about the router, and a later one frees the port', () => {
  assert.doesNotMatch(runWith(METALLB).text, /ROUTER_NEEDS_BFD/)
  const parts = { bgpPeers: [peer({ bfdProfile: 'fast' })] }
  const { steps, text } = runWith(METALLB, { parts })
  assert.match(
    steps[1]?.text ?? '',
    /FRR 10.2 or 10.3.*ROUTER_NEEDS_BFD=yes.*Do not switch BFD off/,
  )
  assert.match(text, /take the sessions over[^]*--cascade=orphan daemonset\/frr-k8s-daemon/)
})
