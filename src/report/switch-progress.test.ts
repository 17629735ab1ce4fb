/** `doctor`, `status`, `bgp` and `explain` in the middle of a switch from MetalLB, or of the way back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HEALTHY, daemonSet } from '../../test/fakes/doctor.ts'
import { INGRESS_POD, healthy, pod, state, view } from '../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../test/fakes/snapshot.ts'
import { NODE_NAME_LABEL } from '../core/config/crd/configuration-state.ts'
import { formatBgp, reportBgp } from './bgp.ts'
import { formatDoctor, runDoctor } from './doctor/doctor.ts'
import { explain, formatExplanation } from './explain/explain.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { findSwitch } from './snapshot/switch-progress.ts'
import { formatStatus, reportStatus } from './status.ts'
import { renderText } from './text/text.ts'

const NODES = ['w1', 'w2', 'w3']

const withContainer = (component: string, node: string, container: Obj): Obj => ({
  ...pod(component, node),
  spec: { nodeName: node, containers: [container] },
})
const ours = (node: string, component = 'speaker', args: string[] = []) =>
  withContainer(component, node, { image: 'a/bellwether', command: [`/app/${component}.js`], args })
const metallb = (node: string, component = 'speaker', image = `quay.io/metallb/${component}`) =>
  withContainer(component, node, { image })
const withFrr = (node: string) => ours(node, 'speaker', ['--bgp-backend=frr-k8s'])

const session = (node: string, fields: Obj = {}): Obj => ({
  metadata: { name: `speaker-${node}`, labels: { [NODE_NAME_LABEL]: node } },
  status: {
    result: 'Valid',
    bgpSessions: [{ peer: 'router', established: true, since: '2026-01-02T03:00:00Z', ...fields }],
  },
})

/** Only BGP announces `default/web`, and no node has written a status for it. */
const cluster = (pods: readonly Obj[], states: readonly Obj[] = [], parts: Parts = {}) =>
  healthy({
    pods,
    l2Advertisements: [],
    l2Statuses: [],
    bgpPeers: [
      { metadata: { name: 'router' }, spec: { myASN: 1, peerASN: 2, peerAddress: '172.18.0.1' } },
    ],
    bgpAdvertisements: [{ metadata: { name: 'all' }, spec: {} }],
    configurationStates: [state('controller'), ...states],
    ...parts,
  })

const print = (snapshot: Snapshot, environment = HEALTHY) => ({
  doctor: renderText(formatDoctor(runDoctor(snapshot, environment))),
  status: renderText(formatStatus(reportStatus(snapshot))),
  bgp: renderText(formatBgp(reportBgp(snapshot, ''))),
  explain: renderText(formatExplanation(explain(snapshot, 'web'))),
})

const beside = {
  ...metallb('w1'),
  metadata: { name: 'metallb-speaker-a', labels: { app: 'metallb', component: 'speaker' } },
}

const crashing = (it: Obj): Obj => ({ ...it, status: pod('speaker', '', false)['status'] })

for (const [what, pods, expected] of [
  ['speakers of both kinds', [ours('w1'), metallb('w2')], "MetalLB's speakers run on w2"],
  ['a mirrored image', [ours('w1'), metallb('w2', 'speaker', 'a/b')], 'run on w2'],
  ['only the controller replaced', [ours('w1', 'controller'), metallb('w1')], 'run on w1'],
  ['only the controller restored', [metallb('w1', 'controller'), ours('w1')], 'controller runs'],
  ['both backends', [ours('w1'), withFrr('w2')], 'frr-k8s has the BGP sessions of w2'],
  ['only MetalLB', [metallb('w1', 'controller'), metallb('w1')], undefined],
  ['MetalLB beside another controller', [INGRESS_POD, metallb('w1')], undefined],
  ['a dead pod of MetalLB', [crashing(metallb('w1', 'controller')), ours('w1')], undefined],
  ['only the backend frr-k8s', [withFrr('w1'), withFrr('w2')], undefined],
  ['a second DaemonSet', [ours('w1'), beside], undefined],
] as const) {
  test(`report/switch: with ${what}, ${expected ? 'a' : 'no'} switch is under way`, () => {
    const text = findSwitch(healthy({ pods }))?.text
    assert.equal(expected ? text?.slice(-expected.length) : text, expected)
  })
}

test("report/switch: on the way back, with MetalLB's CRDs and roles, only the next step is advised", () => {
  const pods = [metallb('w1', 'controller'), metallb('w1'), ours('w2'), ours('w3')]
  const views = {
    w2: view('w2', { bgp: [{ peer: 'router', state: 'idle', since: 0, problems: [] }] }),
  }
  const snapshot = { ...cluster(pods, [], { views }), clues: { missingKinds: ['BGPPeer'] } }
  const outputs = print(snapshot, {
    ...HEALTHY,
    crds: { value: [] },
    missingPermissions: { value: ['speaker: patch nodes'] },
    workloads: { value: [daemonSet('metallb-system', 'speaker', 'quay.io/metallb/speaker')] },
  })
  for (const output of Object.values(outputs)) {
    assert.match(output, /a switch is under way/)
    assert.doesNotMatch(output, /ERROR {2}(?! *\n)|0 of 3|\bdown\b|apply |remove |correct /)
  }
  assert.equal(outputs.bgp.match(/^router +w\d +unknown/gm)?.length, 3)
  assert.match(outputs.status, /BGP of w1, w2, w3 +not reported/)
  assert.match(outputs.doctor, /run the next of the steps/)
})

test("report/switch: after the last node of the way back, MetalLB's sessions are unknown, not down", () => {
  const { status, bgp, explain } = print(
    cluster([metallb('w1', 'controller'), ...NODES.map((it) => metallb(it))]),
  )
  for (const output of [status, bgp, explain]) {
    assert.match(output, /not reported by MetalLB's speakers/)
    assert.doesNotMatch(output, /0 of 3|\bdown\b|correct |under way/)
  }
})

test("report/switch: a session that is reported as down stays an error, unless its node is MetalLB's again", () => {
  const down = { established: false, error: 'refused' }
  const states = [session('w1'), session('w2', down), session('w3', down)]
  const { doctor } = print(cluster([ours('w1'), ours('w2'), metallb('w3')], states))
  assert.match(
    doctor,
    /ERROR +BGP sessions +1 of 2 established, unknown on w3; router: refused \(w2\)/,
  )
})

test('report/switch: during the second upgrade, the FRRConfigurations in use are not to be deleted', () => {
  const labels = { 'app.kubernetes.io/managed-by': 'bellwether' }
  const value = NODES.map((it) => ({ name: `metallb-${it}`, namespace: 'lb', labels }))
  const snapshot = cluster([withFrr('w1'), ours('w2'), withFrr('w3')])
  const { doctor } = print(snapshot, { ...HEALTHY, frrConfigurations: { value } })
  assert.match(doctor, /delete frrconfiguration metallb-w2$/m)
  const stuck = cluster([withFrr('w1'), crashing(ours('w2')), withFrr('w3')])
  assert.doesNotMatch(
    print(stuck, { ...HEALTHY, frrConfigurations: { value } }).doctor,
    /delete frrconfiguration/,
  )
})

test('report/switch: while frr-k8s has the port of BFD, the remedy is the step that removes it', () => {
  const error = 'BFD: another program on this node uses UDP port 3784, such as FRR, BIRD or Cilium'
  const pods = [ours('w1', 'controller'), ...NODES.map((it) => ours(it))]
  const { doctor, status } = print(
    cluster(
      pods,
      NODES.map((it) => session(it, { error })),
    ),
  )
  for (const output of [doctor, status]) {
    assert.match(output, /run the remaining steps .* they remove frr-k8s/)
    assert.doesNotMatch(output, /correct BGPPeer/)
  }
})

test("report/switch: the controller of another program does not make MetalLB's sessions count as down", () => {
  const pods = [metallb('w1', 'controller'), ...NODES.map((it) => metallb(it))]
  const [alone, beside] = [print(cluster(pods)), print(cluster([...pods, INGRESS_POD]))]
  assert.deepEqual([beside.bgp, beside.doctor], [alone.bgp, alone.doctor])
  const { doctor } = print(cluster([ours('w1', 'controller'), metallb('w1')]))
  assert.match(doctor, /a switch is under way/)
})

test('report/switch: an ended pod changes no report', () => {
  for (const phase of ['Succeeded', 'Failed']) {
    for (const [running, former] of [
      [ours, metallb],
      [metallb, ours],
    ] as const) {
      const pods = [running('w1', 'controller'), ...NODES.map((it) => running(it))]
      const ended = [former('w2', 'controller'), ours('w0', 'controller', ['--lb-class=old'])].map(
        (it) => ({ ...it, status: { phase } }),
      )
      assert.deepEqual(print(cluster([...pods, ...ended])), print(cluster(pods)))
    }
  }
})
