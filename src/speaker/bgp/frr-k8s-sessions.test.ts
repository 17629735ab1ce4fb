/** The FRRConfiguration of w1, and what frr-k8s reports about it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { route, toPeerRoutes } from '../../../test/fakes/bgp-routes.ts'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { parseNodeBgp } from '../../core/bgp/node-config.ts'
import type { SessionStatus } from '../../core/bgp/session-view.ts'
import { ApiError } from '../../ports/cluster.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import {
  BGP_SESSION_STATES,
  FRR_CONFIGURATIONS,
  FRR_NODE_STATES,
  NODES,
} from '../../ports/resources.ts'
import { FrrK8sSessions } from './frr-k8s-sessions.ts'

const namespace = 'frr-k8s-system'
const REF = { namespace, name: 'metallb-w1' }
/** As MetalLB leaves it. */
const FORMER = { metadata: REF, spec: { bgp: { routers: [{ asn: 1 }], bfdProfiles: [{}] } } }

const peersOf = (...specs: readonly object[]) =>
  parseNodeBgp(
    {
      bfdProfiles: [{ metadata: { name: 'fast' }, spec: {} }],
      bgpPeers: specs.map((spec, index) => ({
        metadata: { name: `p${index}` },
        spec: { myASN: 1, peerASN: 2, peerAddress: `10.9.0.${index}`, ...spec },
      })),
    },
    [],
    {},
  ).config.peers

async function setUp({
  former,
  unserved = false,
}: { former?: typeof FORMER; unserved?: boolean } = {}) {
  const cluster = new FakeCluster()
  if (unserved) {
    for (const { plural } of [FRR_CONFIGURATIONS, BGP_SESSION_STATES, FRR_NODE_STATES]) {
      cluster.unserved.add(plural)
    }
  }
  const clock = new FakeClock()
  const log = new MemoryLog()
  await cluster.create(NODES, { metadata: { name: 'w1' } })
  if (former) await cluster.create(FRR_CONFIGURATIONS, former)
  let reported: readonly SessionStatus[] = []
  const sessions = new FrrK8sSessions({
    cluster,
    clock,
    log,
    node: 'w1',
    namespace,
    hostname: () => 'w1',
    onSessions: (list) => (reported = list),
    signal: new AbortController().signal,
  })
  await flushPromises()
  const configuration = async () => {
    await flushPromises()
    const [object] = await cluster.list(FRR_CONFIGURATIONS, { namespace })
    return object
  }
  const prefixes = async () => {
    const object = (await configuration()) as KubeObject & typeof FORMER
    return (object.spec.bgp.routers[0] as { prefixes?: string[] } | undefined)?.prefixes
  }
  return { cluster, clock, log, sessions, configuration, prefixes, reported: () => reported }
}

const routes = (...texts: readonly string[]) =>
  toPeerRoutes({ p0: texts.map((text) => route(text)) })

test('speaker/frr-k8s-sessions: adopts the object of MetalLB with the first routes, not before', async () => {
  const it = await setUp({ former: FORMER })
  assert.deepEqual(it.sessions.notReady(), ['BGP routes not computed yet'])
  it.sessions.setPeers(peersOf({}))
  await it.clock.advance(100_000)
  assert.deepEqual((await it.configuration())?.['spec'], FORMER.spec)
  it.sessions.setRoutes(routes('10.0.0.1'))
  assert.deepEqual(it.sessions.notReady(), ['FRRConfiguration not written yet'])
  assert.deepEqual(await it.prefixes(), ['10.0.0.1/32'])
  assert.deepEqual(it.sessions.notReady(), [])
  const { labels, ownerReferences } = (await it.configuration())?.metadata ?? {}
  assert.deepEqual(labels, { 'app.kubernetes.io/managed-by': 'bellwether' })
  assert.partialDeepStrictEqual(ownerReferences, [{ kind: 'Node', name: 'w1' }])
  assert.ok(!it.cluster.calls.some((call) => call.startsWith('delete')))
})

test('speaker/frr-k8s-sessions: a restarted speaker does not write the same object again', async () => {
  const it = await setUp()
  it.sessions.setPeers(peersOf({}))
  it.sessions.setRoutes(routes('10.0.0.1'))
  const before = await it.configuration()
  it.sessions.setPeers(peersOf({}))
  it.sessions.setRoutes(routes('10.0.0.1'))
  assert.deepEqual(await it.configuration(), before)
})

test('speaker/frr-k8s-sessions: writes many changes at most once a second', async () => {
  const it = await setUp()
  it.sessions.setPeers(peersOf({}))
  for (const last of [1, 2, 3]) {
    it.sessions.setRoutes(routes(`10.0.0.${last}`))
    assert.deepEqual(await it.prefixes(), ['10.0.0.1/32'])
  }
  await it.clock.advance(1000)
  assert.deepEqual(await it.prefixes(), ['10.0.0.3/32'])
  assert.equal(it.cluster.calls.filter((call) => call.startsWith('patch')).length, 2)
})

test('speaker/frr-k8s-sessions: deletes its object with the last peer', async () => {
  const it = await setUp()
  it.sessions.setPeers(peersOf({}))
  it.sessions.setRoutes(routes())
  assert.ok(await it.configuration())
  it.sessions.setPeers([])
  it.sessions.setRoutes(new Map())
  assert.equal(await it.configuration(), undefined)
})

test('speaker/frr-k8s-sessions: leaves its object when it stops', async () => {
  const it = await setUp()
  it.sessions.setPeers(peersOf({}))
  it.sessions.setRoutes(routes('10.0.0.1'))
  await it.sessions.stop()
  assert.deepEqual(await it.prefixes(), ['10.0.0.1/32'])
})

test('speaker/frr-k8s-sessions: restores its object', async () => {
  const it = await setUp()
  it.sessions.setPeers(peersOf({}))
  it.sessions.setRoutes(routes('10.0.0.1'))
  await it.configuration()
  await it.clock.advance(1000)
  await it.cluster.delete(FRR_CONFIGURATIONS, REF)
  assert.deepEqual(await it.prefixes(), ['10.0.0.1/32'])
})

const stateOf = (peer: string, bgpStatus: string, bfdStatus = 'N/A') => ({
  metadata: { name: `w1-${peer}`, namespace, labels: { 'frrk8s.metallb.io/node': 'w1' } },
  status: { node: 'w1', peer, bgpStatus, bfdStatus },
})

test('speaker/frr-k8s-sessions: reports the sessions of frr-k8s as its own', async () => {
  const it = await setUp()
  it.sessions.setPeers(
    peersOf({ bfdProfile: 'fast' }, { peerAddress: 'fd00::1' }, {}, { password: 'plain' }),
  )
  it.sessions.setRoutes(routes('10.0.0.1'))
  await it.cluster.create(BGP_SESSION_STATES, stateOf('10.9.0.0', 'Established', 'Up'))
  const ipv6 = 'fd00-0000-0000-0000-0000-0000-0000-0001'
  await it.cluster.create(BGP_SESSION_STATES, stateOf(ipv6, 'Active'))
  await flushPromises()
  assert.partialDeepStrictEqual(it.reported(), [
    { peer: 'p0', address: '10.9.0.0:179', state: 'established', isBfdUp: true, problems: [] },
    { peer: 'p1', address: '[fd00::1]:179', state: 'connect' },
    { peer: 'p2', state: 'idle' },
    { peer: 'p3', state: 'idle' },
  ])
  const errors = it.reported().map(({ lastError }) => lastError?.text ?? '')
  for (const [index, expected] of [/^$/, /state is Active/, /no session yet/, /Secret/].entries()) {
    assert.match(errors[index] ?? '', expected)
  }
  const { isRunning, sessions } = await it.sessions.fetchView()
  assert.equal(isRunning, false, 'there is no thread')
  assert.partialDeepStrictEqual(sessions?.[0], { vrf: 'default', wantedPrefixes: 1 })
})

test('speaker/frr-k8s-sessions: reports that frr-k8s is not installed', async () => {
  const it = await setUp({ unserved: true })
  it.sessions.setPeers(peersOf({}))
  it.sessions.setRoutes(routes())
  await it.clock.advance(12_000)
  assert.match(it.reported()[0]?.lastError?.text ?? '', /install frr-k8s/)
})

test('speaker/frr-k8s-sessions: reports why a change is not in use', async () => {
  const it = await setUp()
  it.sessions.setPeers(peersOf({}))
  it.sessions.setRoutes(routes())
  await it.cluster.create(BGP_SESSION_STATES, stateOf('10.9.0.0', 'Established'))
  const status = { lastConversionResult: 'failed: secret x not found' }
  await it.cluster.create(FRR_NODE_STATES, { metadata: { name: 'w1' }, status })
  await flushPromises()
  assert.match(it.reported()[0]?.problems.join() ?? '', /secret x not found/)
  await it.cluster.patch(
    FRR_NODE_STATES,
    { name: 'w1' },
    { status: { lastConversionResult: 'success' } },
  )
  await flushPromises()
  assert.deepEqual(it.reported()[0]?.problems, [])
  await it.clock.advance(1000)
  it.cluster.failures.push(new ApiError(403, 'Forbidden', 'no role'))
  it.sessions.setRoutes(routes('10.0.0.1'))
  await flushPromises()
  assert.match(it.reported()[0]?.problems.join() ?? '', /not written: .*no role/)
  assert.deepEqual(it.log.events(), ['frr-configuration-write-failed'])
})
