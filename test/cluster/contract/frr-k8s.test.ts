/** The API server accepts our FRRConfiguration by the CRD of frr-k8s, with the permissions of the speaker. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { parseNodeBgp } from '../../../src/core/bgp/node-config.ts'
import type { SessionStatus } from '../../../src/core/bgp/session-view.ts'
import { frrConfigurationSpec } from '../../../src/core/frr-k8s/objects.ts'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { BGP_SESSION_STATES, FRR_CONFIGURATIONS, NODES } from '../../../src/ports/resources.ts'
import { formerFrrConfiguration } from '../../../src/speaker/bgp/former-frr-configuration.ts'
import { FrrK8sSessions } from '../../../src/speaker/bgp/frr-k8s-sessions.ts'
import { route, toPeerRoutes } from '../../fakes/bgp-routes.ts'
import { FakeClock } from '../../fakes/clock.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { installFrrK8s } from '../../support/lab/network/frr-k8s.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE, startInstalledApiServer } from './installed-manifest.ts'
import { connectAs } from './webhook-replica.ts'

const REF = { namespace: NAMESPACE, name: 'metallb-w1' }
/** Each field that a BGPPeer can set. */
const PEERS = [
  {
    myASN: 65001,
    peerASN: 65000,
    localASN: 64999,
    peerAddress: '172.18.0.1',
    peerPort: 1179,
    holdTime: '9s',
    connectTime: '10s',
    routerID: '1.2.3.4',
    sourceAddress: '172.18.0.3',
    passwordSecret: { name: 'router-password' },
    ebgpMultiHop: true,
    enableGracefulRestart: true,
    dualStackAddressFamily: true,
    bfdProfile: 'fast',
  },
  { myASN: 65001, dynamicASN: 'external', peerAddress: 'fd00:18::1' },
]
const { peers } = parseNodeBgp(
  {
    bgpPeers: PEERS.map((spec, index) => ({ metadata: { name: `p${index}` }, spec })),
    bfdProfiles: [{ metadata: { name: 'fast' }, spec: { transmitInterval: 300, minimumTtl: 254 } }],
  },
  [],
  {},
).config

let api: ApiServer
let admin: Cluster
let speaker: Cluster
const log = new MemoryLog()
const stop = new AbortController()
before(async () => {
  api = await startInstalledApiServer()
  await installFrrK8s(api)
  admin = api.connect(log)
  speaker = await connectAs(api, 'speaker')
  await admin.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } })
})
after(async () => {
  stop.abort()
  await api.stop()
})

/** Reports the session of the first peer as established, as frr-k8s does. */
async function reportSession(): Promise<void> {
  await api.apply({
    apiVersion: 'frrk8s.metallb.io/v1beta1',
    kind: 'BGPSessionState',
    metadata: { ...REF, labels: { 'frrk8s.metallb.io/node': 'w1' } },
  })
  const status = { node: 'w1', peer: '172.18.0.1', bgpStatus: 'Established', bfdStatus: 'Up' }
  await admin.patch(BGP_SESSION_STATES, REF, { status }, { subresource: 'status' })
}

test('frr-k8s: writes one object, reads the sessions, and deletes it', async () => {
  let reported: readonly SessionStatus[] = []
  const running = new AbortController()
  const sessions = new FrrK8sSessions({
    cluster: speaker,
    clock: systemClock,
    log,
    node: 'w1',
    namespace: NAMESPACE,
    hostname: () => 'w1',
    onSessions: (list) => (reported = list),
    signal: running.signal,
  })
  sessions.setPeers(peers)
  const attributes = { localPref: 200, communities: [1], largeCommunities: [[1, 2, 3]] } as const
  const routes = [route('172.30.0.10', attributes), route('fd00:30::10')]
  sessions.setRoutes(toPeerRoutes({ p0: routes }))
  await until('the written object', () => {
    reading('the log', log.lines)
    return reading('not ready', sessions.notReady()).length === 0
  })
  const written = await admin.get(FRR_CONFIGURATIONS, REF)
  assert.partialDeepStrictEqual(written['spec'], {
    bgp: { routers: [{ asn: 65001, prefixes: ['172.30.0.10/32', 'fd00:30::10/128'] }] },
  })

  await reportSession()
  await until('the session', () => {
    const [session] = reading('the sessions', reported)
    return session?.state === 'established' && session.isBfdUp
  })
  // The API server adds default values: they are no change.
  const { resourceVersion } = (await admin.get(FRR_CONFIGURATIONS, REF)).metadata
  assert.equal(resourceVersion, written.metadata.resourceVersion)

  sessions.setPeers([])
  await until('the deletion', async () => {
    return (await admin.list(FRR_CONFIGURATIONS, { namespace: NAMESPACE })).length === 0
  })
  assert.deepEqual(log.events(), [])
  running.abort()
})

test('frr-k8s: announces without asPathPrepend, and reports that, until its CRD has the field', async (t) => {
  await installFrrK8s(api, 'v0.0.25')
  let reported: readonly SessionStatus[] = []
  const clock = new FakeClock()
  const running = new AbortController()
  t.after(() => running.abort())
  const sessions = new FrrK8sSessions({
    cluster: speaker,
    clock,
    log,
    node: 'w1',
    namespace: NAMESPACE,
    hostname: () => 'w1',
    onSessions: (list) => (reported = list),
    signal: running.signal,
  })
  const prefixes = ['172.30.0.10/32']
  const reaches = (withAsPathPrepend: readonly object[], problems: RegExp) =>
    passes('the object and the report', async () => {
      await clock.advance(60_000)
      const { bgp } = frrConfigurationSpec.parse((await admin.get(FRR_CONFIGURATIONS, REF))['spec'])
      const toAdvertise = bgp.routers[0]?.neighbors[0]?.toAdvertise
      assert.deepEqual(toAdvertise?.allowed.prefixes, prefixes)
      assert.deepEqual(toAdvertise.withAsPathPrepend, withAsPathPrepend)
      assert.equal(reported[0]?.state, 'established')
      assert.match(reported[0].problems.join(), problems)
    })
  await reportSession()
  sessions.setPeers(peers)
  sessions.setRoutes(toPeerRoutes({ p0: [route('172.30.0.10', { asPathPrepend: 3 })] }))
  await reaches([], /^routes are announced without asPathPrepend/)
  await installFrrK8s(api, 'v0.0.27')
  await reaches([{ asPathPrepend: 3, prefixes }], /^$/)
  assert.deepEqual(log.events(), [])
  running.abort()
  await admin.delete(FRR_CONFIGURATIONS, REF)
})

test('frr-k8s: without it, the speaker may delete what MetalLB left', async () => {
  await api.kubectl('delete', 'role', '-n', NAMESPACE, 'metallb-system:speaker-frr-k8s')
  const { group, version, kind } = FRR_CONFIGURATIONS
  await admin.create(FRR_CONFIGURATIONS, {
    apiVersion: `${group}/${version}`,
    kind,
    metadata: REF,
    spec: {},
  })
  const options = { node: 'w1', namespace: NAMESPACE }
  formerFrrConfiguration(
    { cluster: speaker, clock: systemClock, log, signal: stop.signal },
    options,
    () => undefined,
  )()
  await until('the deletion', () => log.events().includes('frr-configuration-deleted'))
})
