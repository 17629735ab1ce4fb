/** Properties of all reports: they accept any snapshot, however incomplete or inconsistent. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  advertisement,
  healthy,
  l2Status,
  node,
  pod,
  pool,
  service,
  slice,
  state,
  view,
} from '../../test/fakes/snapshot.ts'
import type { Parts } from '../../test/fakes/snapshot.ts'
import { explain, formatExplanation } from './explain/explain.ts'
import { buildSnapshot } from './snapshot/snapshot.ts'
import { formatStatus, reportStatus } from './status.ts'
import { renderText } from './text/text.ts'
import { formatWhere, locate } from './where.ts'

const names = fc.constantFrom('web', 'db', 'x')
const nodes = fc.constantFrom('w1', 'w2', 'w3', 'gone')
const ip = fc.constantFrom('10.0.0.1', '10.0.0.2', '10.9.9.9', 'fd00::1', 'nonsense', '')
const labels = fc.constantFrom({}, { tier: 'a' }, { tier: 'b' })
const selectors = fc.constantFrom(undefined, [], [{ matchLabels: { tier: 'a' } }])
const EXCLUDED = { 'node.kubernetes.io/exclude-from-external-load-balancers': 'bellwether-drain' }

const services = fc
  .record({
    name: names,
    spec: fc.record(
      {
        type: fc.constantFrom('LoadBalancer', 'ClusterIP'),
        loadBalancerClass: fc.constantFrom('a', 'b'),
        loadBalancerIP: ip,
        clusterIPs: fc.constantFrom(['None'], ['10.96.0.1'], ['10.96.0.1', 'fd96::1'], []),
        ipFamilyPolicy: fc.constantFrom('SingleStack', 'PreferDualStack', 'RequireDualStack'),
        externalTrafficPolicy: fc.constantFrom('Local', 'Cluster'),
        selector: fc.constantFrom({}, { app: 'web' }),
      },
      { requiredKeys: [] },
    ),
    ips: fc.array(ip, { maxLength: 3 }),
    annotations: fc.constantFrom(
      {},
      { 'metallb.io/allow-shared-ip': 'a' },
      { 'metallb.io/address-pool': 'first' },
      { 'metallb.io/loadBalancerIPs': '10.0.0.1,fd00::1' },
      { 'metallb.io/loadBalancerIPs': ',' },
    ),
    labels,
  })
  .map(({ name, spec, ...more }) => service(name, spec, more))

/** Valid objects, invalid ones, or a reason why the part is unavailable. */
const part = <T extends object>(its: fc.Arbitrary<T>) =>
  fc.oneof(
    { weight: 6, arbitrary: fc.array(its, { maxLength: 4 }) },
    { weight: 1, arbitrary: fc.constant('no permission') },
    {
      weight: 1,
      arbitrary: fc.array(fc.object() as fc.Arbitrary<unknown> as fc.Arbitrary<T>, {
        maxLength: 2,
      }),
    },
  )

const conflicts = fc.constantFrom(
  [],
  [
    {
      ip: '10.0.0.1',
      mac: '02:00:00:00:00:99',
      interface: 'eth0',
      kind: 'foreignHost',
      speaker: null,
    },
  ],
  [{ ip: '10.0.0.1', mac: '02:00:00:00:00:98', interface: 'eth0', kind: 'speaker' }],
  ['unknown to this version'],
)
const viewParts = fc.record(
  {
    packet: fc.oneof(fc.record({ conflicts }), fc.constant(null)),
    gossip: fc.constantFrom(null, { members: [] }, { members: 'other' }),
    owners: fc.constantFrom([], [{ service: 'default/web', ip: '10.0.0.1', owner: null }], 'x'),
    allNodes: fc.constantFrom(null, ['x'], [{ ip: '10.0.0.1', shares: { w1: 1, gone: 0 } }]),
    interfaces: fc.constantFrom(null, [], [{ name: 'eth1', mac: '02:00:00:00:00:07' }]),
    problems: fc.constantFrom([], [{ reason: 'GossipPortBlocked', message: 'open it' }]),
  },
  { requiredKeys: [] },
)
const views = fc.dictionary(
  nodes,
  fc.oneof(
    viewParts.map((more) => view('w1', more)),
    fc.constant('no answer from the node'),
    fc.constant({ unknown: 'schema' }),
  ),
)

const parts: fc.Arbitrary<Parts> = fc.record(
  {
    services: part(services),
    endpointSlices: part(
      fc
        .record({ of: names, on: nodes, ready: fc.boolean() })
        .map(({ of, on, ready }) => slice(of, [{ node: on, ready }])),
    ),
    nodes: part(
      fc
        .record({
          name: nodes,
          more: fc.constantFrom({}, { tier: 'a' }, EXCLUDED),
          ok: fc.boolean(),
        })
        .map(({ name, more, ok }) => node(name, more, ok)),
    ),
    namespaces: part(fc.constant({ metadata: { name: 'default' } })),
    pods: part(
      fc
        .record({ what: fc.constantFrom('speaker', 'controller'), on: nodes, ok: fc.boolean() })
        .chain((it) => fc.constantFrom([], ['--lb-class=a']).map((args) => ({ ...it, args })))
        .map(({ what, on, ok, args }) => pod(what, on, ok, args)),
    ),
    pools: part(
      fc
        .record({
          name: fc.constantFrom('first', 'second'),
          addresses: fc.constantFrom(['10.0.0.1/32'], ['10.0.0.0/24', 'fd00::/120'], ['error'], []),
          autoAssign: fc.boolean(),
          serviceSelectors: selectors,
        })
        .map(({ name, addresses, autoAssign, serviceSelectors }) =>
          pool(name, addresses, { autoAssign, serviceAllocation: { serviceSelectors } }),
        ),
    ),
    l2Advertisements: part(
      fc
        .record({
          ipAddressPools: fc.constantFrom([], ['first']),
          nodeSelectors: selectors,
          serviceSelectors: selectors,
          interfaces: fc.constantFrom([], ['eth0'], ['bond7']),
        })
        .map((spec) => advertisement('ad', spec)),
    ),
    l2Statuses: part(
      fc
        .record({ of: names, on: nodes, since: fc.constantFrom('2026-01-02T03:00:00Z', 'error') })
        .map(({ of, on, since }) => l2Status(of, on, { since })),
    ),
    configurationStates: part(
      fc.constantFrom('', 'BGPPeer/x: wrong', 'x').map((errors) => state('controller', errors)),
    ),
    events: part(
      fc
        .record({
          reason: fc.constantFrom('announceFailed', 'AddressConflict', 'DuplicateAnnouncement'),
          lastTimestamp: fc.constantFrom('2026-01-02T03:00:00Z', 'never', null),
        })
        .map((it) => ({
          involvedObject: { kind: 'Service', namespace: 'default', name: 'web' },
          message: 'event',
          ...it,
        })),
    ),
    views,
  },
  { requiredKeys: [] },
)

/** Texts that a bug produces from missing values. */
const PLACEHOLDER = /(?<!received )undefined|NaN|\[object/

test('reports: explain returns each remedy in one line for any snapshot', async () => {
  const queries = fc.constantFrom('web', 'default/web', 'default/db', '?')
  await fc.assert(
    fc.property(parts, queries, (changes, query) => {
      const explanation = explain(healthy(changes), query)
      const hasError = explanation.checks.some(({ status }) => status === 'error')
      assert.ok(!hasError || explanation.fix !== undefined, 'an error has a fix')
      assert.doesNotMatch(explanation.advice, PLACEHOLDER)
      assert.doesNotMatch(explanation.advice, /\n|^$/)
      const lines = renderText(formatExplanation(explanation)).trimEnd().split('\n')
      const advice = lines.filter((line) => /^(Fix: |nothing to fix)/.test(line))
      const remedies = explanation.remedies.map((remedy) => `Fix: ${remedy}`)
      assert.deepEqual(advice, remedies.length > 0 ? remedies : [explanation.advice])
      assert.equal(advice.at(-1), lines.at(-1))
      assert.deepEqual(JSON.parse(JSON.stringify(explanation)), explanation, 'it is plain data')
    }),
    { numRuns: 500 },
  )
})

test('reports: where and status accept any snapshot', async () => {
  const queries = fc.constantFrom('web', '10.0.0.1', '10.0.0.7', 'x/y', '')
  await fc.assert(
    fc.property(parts, queries, (changes, query) => {
      const snapshot = healthy(changes)
      const where = locate(snapshot, query)
      assert.equal(where.addresses.length === 0, where.message !== undefined)
      const status = reportStatus(snapshot)
      const text = renderText([...formatWhere(where), ...formatStatus(status)])
      assert.doesNotMatch(text, PLACEHOLDER)
      assert.doesNotThrow(() => JSON.stringify({ status, where }), 'it is plain data')
    }),
    { numRuns: 300 },
  )
})

test('reports: name what an empty snapshot lacks, and no problem', () => {
  const context = { namespace: 'metallb-system', takenAt: 0, views: [] }
  const empty = buildSnapshot({}, context)
  assert.equal(explain(empty, 'web').checks[0]?.text, 'not checked: it was not requested')
  assert.equal(locate(empty, 'web').message, 'cannot read the Services: it was not requested')
  assert.deepEqual(reportStatus(empty).problems, [])
})
