/** `bgp`, and `explain` for Services that BGP announces. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  healthy,
  l2Status,
  node,
  pool,
  service,
  slice,
  state,
  view,
} from '../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../test/fakes/snapshot.ts'
import { NODE_NAME_LABEL } from '../core/config/crd/configuration-state.ts'
import { EXCLUDE_LABEL } from '../core/election/candidates/eligibility.ts'
import { formatBgp, reportBgp } from './bgp.ts'
import { explain } from './explain/explain.ts'
import { findProblems } from './problems.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { reportStatus } from './status.ts'
import { renderText } from './text/text.ts'

const SINCE = '2026-01-02T03:00:00Z'
const status = (name: string, nodeName: string, ...peers: string[]): Obj => ({
  metadata: { name: `bgp-${name}-${nodeName}` },
  status: { node: nodeName, serviceName: name, serviceNamespace: 'default', peers },
})
const speakerState = (nodeName: string, error?: string): Obj => ({
  metadata: { name: `speaker-${nodeName}`, labels: { [NODE_NAME_LABEL]: nodeName } },
  status: {
    result: 'Valid',
    bgpSessions: [
      { peer: 'router', established: error === undefined, since: SINCE, ...(error && { error }) },
    ],
  },
})

/** Only BGP announces `default/web`, from w1 and w2; w3 is drained. */
const bgpOnly = (changes: Parts = {}) =>
  healthy({
    nodes: [node('w1'), node('w2'), node('w3', { [EXCLUDE_LABEL]: '' })],
    l2Advertisements: [],
    l2Statuses: [],
    bgpPeers: [
      {
        metadata: { name: 'router' },
        spec: { myASN: 65001, peerASN: 65000, peerAddress: '172.18.0.1' },
      },
    ],
    bgpAdvertisements: [{ metadata: { name: 'all' }, spec: {} }],
    bgpStatuses: [status('web', 'w1', 'router'), status('web', 'w2', 'router')],
    configurationStates: [state('controller'), ...['w1', 'w2', 'w3'].map((it) => speakerState(it))],
    ...changes,
  })

test('report/bgp: lists sessions, and the nodes that announce a Service or not', () => {
  const report = reportBgp(bgpOnly(), '')
  assert.equal(report.ok, true)
  assert.equal(
    renderText(formatBgp(report)),
    `PEER     NODE   SESSION       FOR    HOLD TIME   ERROR
router   w1     established   4m5s   -
router   w2     established   4m5s   -
router   w3     established   4m5s   -

SERVICE       ADDRESSES   PEERS    ANNOUNCED BY   NOT ANNOUNCED BY
default/web   10.0.0.1    router   w1, w2         w3 (nodeLabeledExcludeBalancers)

REASON                        MEANING
nodeLabeledExcludeBalancers   the node has the label ${EXCLUDE_LABEL}
`,
  )
})

test('report/bgp: a session that is down, or not reported, is a problem', () => {
  const configurationStates = [speakerState('w1', 'connection refused'), speakerState('w2')]
  const { ok, sessions } = reportBgp(bgpOnly({ configurationStates }), '')
  assert.equal(ok, false)
  assert.deepEqual(
    sessions.map(({ node, established }) => [node, established]),
    [
      ['w1', false],
      ['w2', true],
      ['w3', false],
    ],
  )
})

test('report/bgp: a node without a session announces nothing', () => {
  const down = (...nodes: string[]) =>
    bgpOnly({
      configurationStates: ['w1', 'w2', 'w3'].map((it) =>
        speakerState(it, nodes.includes(it) ? 'connection refused' : undefined),
      ),
    })
  const announcedFrom = (snapshot: Snapshot) => reportStatus(snapshot).addresses[0]?.bgpNodes
  assert.deepEqual(announcedFrom(down('w1')), ['w2'])
  const snapshot = down('w1', 'w2')
  assert.equal(announcedFrom(snapshot), undefined)
  const report = reportBgp(snapshot, '')
  assert.equal(report.ok, false)
  assert.match(renderText(formatBgp(report)), /router +none +w1, w2 \(noSession\), w3/)
  assert.equal(explain(snapshot, 'web').status, 'error')
})

test('report/explain: names a node that has lost the other nodes, and not the router', () => {
  const members = [{ name: 'w2', state: 'dead', deathCause: 'nodeGone' }]
  const snapshot = bgpOnly({
    endpointSlices: [slice('web', [{ node: 'w1' }])],
    views: { w1: view('w1', { gossip: { members }, owners: [] }), w2: 'no route to host' },
  })
  const { checks, advice } = explain(snapshot, 'web')
  assert.equal(advice, 'repair node w2')
  const check = checks.find(({ name }) => name === 'BGP sessions')
  assert.equal(check?.text, '1 of 1 established, unknown on w2')
  const text = renderText(formatBgp(reportBgp(snapshot, '')))
  assert.match(text, /router +w2 +unknown .*node does not answer/)
})

test('report/bgp: without BGPPeers there is nothing to report', () => {
  const { message, ok } = reportBgp(healthy(), '')
  assert.deepEqual([message, ok], ['there is no BGPPeer', true])
  assert.equal(reportBgp(healthy(), 'web').ok, false)
  assert.match(reportBgp(bgpOnly(), 'nothing').message ?? '', /no Service nothing/)
})

test('report/explain: an established session that does not advertise all routes is a warning', () => {
  const [first, ...others] = ['w1', 'w2', 'w3'].map((it) => speakerState(it))
  const problem = { ...speakerState('w1', 'routes are not advertised: no IPv6 next hop') }
  const [session] = (problem['status'] as { bgpSessions: Obj[] }).bgpSessions
  assert.ok(first && session)
  session['established'] = true
  const snapshot = bgpOnly({ configurationStates: [state('controller'), problem, ...others] })
  const { checks } = explain(snapshot, 'web')
  const check = checks.find(({ name }) => name === 'BGP sessions')
  assert.deepEqual([check?.status, check?.text], ['warning', '2 of 2 established, 1 with an error'])
  const reasons = findProblems(snapshot).map(({ reason }) => reason)
  assert.ok(reasons.includes('BGP sessions: 2 of 2 established, 1 with an error'), reasons.join())
})

test('report/explain: the router must accept the address of a local Service beside its prefix', () => {
  for (const [externalTrafficPolicy, count] of [
    ['Local', 1],
    ['Cluster', 0],
  ] as const) {
    const snapshot = bgpOnly({
      services: [service('web', { externalTrafficPolicy }, { ips: ['10.0.0.1'] })],
      endpointSlices: [slice('web', [{ node: 'w1' }])],
      pools: [pool('first', ['10.0.0.0/28'])],
      bgpAdvertisements: [{ metadata: { name: 'all' }, spec: { aggregationLength: 28 } }],
      bgpStatuses: [status('web', 'w1', 'router')],
    })
    const check = explain(snapshot, 'web').checks.find(({ name }) => name === 'BGP routes')
    const found = check?.details?.filter((it) =>
      it.startsWith('the router must accept 10.0.0.1/32'),
    )
    assert.equal(found?.length, count, JSON.stringify(check))
  }
})

test('report/explain: BGP advertises one of two addresses, also if two pools contain it', () => {
  const snapshot = bgpOnly({
    services: [
      service('web', { clusterIPs: ['10.96.0.1', 'fd00:96::1'] }, { ips: ['10.0.0.1', 'fd00::1'] }),
    ],
    pools: [
      pool('four', ['10.0.0.0/24']),
      pool('six', ['fd00::/124']),
      pool('wide', ['fd00::/120']),
    ],
    l2Advertisements: [{ metadata: { name: 'four' }, spec: { ipAddressPools: ['four'] } }],
    bgpAdvertisements: [{ metadata: { name: 'six' }, spec: { ipAddressPools: ['six', 'wide'] } }],
  })
  const check = explain(snapshot, 'web').checks.find(({ name }) => name === 'advertisement')
  assert.equal(check?.status, 'ok', JSON.stringify(check))
})

test('report/explain: an address without a route is an error, although the other one has a route', () => {
  const four = slice('web', [{ node: 'w1' }])
  const dualStack = (changes: Parts) =>
    bgpOnly({
      services: [
        service(
          'web',
          { clusterIPs: ['10.96.0.1', 'fd00:96::1'] },
          { ips: ['10.0.0.1', 'fd00::1'] },
        ),
      ],
      endpointSlices: [four, { ...four, addressType: 'IPv6' }],
      pools: [pool('first', ['10.0.0.0/24', 'fd00::/124'])],
      ...changes,
    })
  const { status, fix, advice } = explain(dualStack({}), 'web')
  assert.deepEqual([status, fix], ['error', 'BGPPeer/router'])
  assert.match(advice, /^set dualStackAddressFamily: true in BGPPeer router/)
  const report = reportBgp(dualStack({}), '')
  assert.equal(report.ok, false)
  assert.match(report.message ?? '', /^no node announces fd00::1:/)
  const spec = { myASN: 1, peerASN: 2, peerAddress: '172.18.0.1', dualStackAddressFamily: true }
  const bgpPeers = [{ metadata: { name: 'router' }, spec }]
  for (const changes of [{ bgpPeers }, { endpointSlices: [four] }]) {
    const { checks } = explain(dualStack(changes), 'web')
    assert.equal(checks.find(({ name }) => name === 'BGP routes')?.status, 'ok')
  }
})

for (const [what, changes, expected] of [
  ['nothing, if some nodes announce the Service', {}, undefined],
  [
    'pods, if none is ready',
    { endpointSlices: [], bgpStatuses: [] },
    /^start pods|start pods with the labels/,
  ],
  [
    'the session, if none is established',
    {
      configurationStates: ['w1', 'w2', 'w3'].map((it) => speakerState(it, 'connection refused')),
    },
    /^correct BGPPeer router .*connection refused/,
  ],
  [
    'the drained nodes, if there are no others',
    { nodes: [node('w3', { [EXCLUDE_LABEL]: 'bellwether-drain' })], bgpStatuses: [] },
    /undrain w3/,
  ],
  [
    'the selectors, if no node has a peer and an advertisement',
    {
      bgpStatuses: [],
      bgpAdvertisements: [{ metadata: { name: 'all' }, spec: { peers: ['other'] } }],
    },
    /^correct nodeSelectors and peers/,
  ],
] as const satisfies readonly (readonly [string, Parts, RegExp | undefined])[]) {
  test(`report/explain: BGP alone: to fix is ${what}`, () => {
    const { checks, fix, advice } = explain(bgpOnly(changes), 'web')
    assert.ok(!checks.some(({ name }) => name === 'owner'))
    if (expected) assert.match(advice, expected)
    else assert.equal(fix, undefined, advice)
  })
}

test('report/explain: a Service with both protocols has the checks of both', () => {
  const both = bgpOnly({
    nodes: ['w1', 'w2', 'w3'].map((it) => node(it)),
    services: [service('web', {}, { ips: ['10.0.0.1'] })],
    endpointSlices: [slice('web', [{ node: 'w1' }])],
    l2Advertisements: [{ metadata: { name: 'l2' }, spec: {} }],
    l2Statuses: [l2Status('web', 'w3')],
  })
  const names = explain(both, 'web').checks.map(({ name }) => name)
  assert.ok(names.includes('owner') && names.includes('BGP routes'), names.join())
})
