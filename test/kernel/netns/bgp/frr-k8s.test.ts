/**
 * The daemon of frr-k8s with a real FRR on a node, configured by the speaker's part for `--bgp-backend=frr-k8s`, and another
 * FRR as its router.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { systemClock } from '../../../../src/adapters/process/clock.ts'
import { parseNodeBgp } from '../../../../src/core/bgp/node-config.ts'
import type { SessionStatus } from '../../../../src/core/bgp/session-view.ts'
import type { Cluster } from '../../../../src/ports/cluster.ts'
import { FRR_CONFIGURATIONS, NODES, SECRETS } from '../../../../src/ports/resources.ts'
import { formerFrrConfiguration } from '../../../../src/speaker/bgp/former-frr-configuration.ts'
import { FrrK8sSessions } from '../../../../src/speaker/bgp/frr-k8s-sessions.ts'
import type { ApiServer } from '../../../cluster/contract/api-server.ts'
import { NAMESPACE, startInstalledApiServer } from '../../../cluster/contract/installed-manifest.ts'
import { connectAs } from '../../../cluster/contract/webhook-replica.ts'
import { route, toPeerRoutes } from '../../../fakes/bgp-routes.ts'
import { MemoryLog } from '../../../fakes/memory-log.ts'
import { installFrrK8s, startFrrK8s } from '../../../support/lab/network/frr-k8s.ts'
import { must } from '../../../../tools/host/processes.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import { BgpSpeaker, createHosts, ipv4Of, ipv6Of, netnsOf, removeHosts } from './bgp-network.ts'

const NODE = 'w1'
const [NODE_NUMBER, ROUTER_NUMBER, SOURCE] = [3, 101, ipv4Of(33)]
const IPV4 = '172.30.0.10/32'
const IPV6 = 'fd00:30::10/128'

const ROUTER_CONFIG = `
bfd
 profile fast
  transmit-interval 300
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor ${SOURCE} remote-as 64999
 neighbor ${SOURCE} password s3cret
 neighbor ${SOURCE} bfd profile fast
 neighbor ${ipv6Of(NODE_NUMBER)} remote-as 65001
 address-family ipv6 unicast
  neighbor ${ipv6Of(NODE_NUMBER)} activate
`

const { peers } = parseNodeBgp(
  {
    bgpPeers: [
      {
        metadata: { name: 'ipv4' },
        spec: {
          myASN: 65001,
          localASN: 64999,
          peerASN: 65000,
          peerAddress: ipv4Of(ROUTER_NUMBER),
          sourceAddress: SOURCE,
          passwordSecret: { name: 'router-password' },
          holdTime: '9s',
          connectTime: '1s',
          bfdProfile: 'fast',
        },
      },
      {
        metadata: { name: 'ipv6' },
        spec: { myASN: 65001, dynamicASN: 'external', peerAddress: ipv6Of(ROUTER_NUMBER) },
      },
    ],
    bfdProfiles: [{ metadata: { name: 'fast' }, spec: { transmitInterval: 300 } }],
  },
  [],
  {},
).config

let api: ApiServer
let admin: Cluster
let speaker: Cluster
let frr: Router
let router: Router
let removeFiles = () => {}
let ownEngine: BgpSpeaker | undefined
const log = new MemoryLog()
const stop = new AbortController()
before(async () => {
  await ensureRouters('frr')
  await createHosts({ [NODE]: NODE_NUMBER, router: ROUTER_NUMBER })
  await must(['ip', '-n', netnsOf(NODE), 'addr', 'add', `${SOURCE}/16`, 'dev', 'eth0'])
  api = await startInstalledApiServer()
  await installFrrK8s(api)
  admin = api.connect(log)
  speaker = await connectAs(api, 'speaker')
  const labels = { 'kubernetes.io/hostname': NODE }
  await admin.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: NODE, labels } })
  await admin.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'router-password', namespace: NAMESPACE },
    type: 'kubernetes.io/basic-auth',
    stringData: { password: 's3cret' },
  })
  router = await Router.start('frr', netnsOf('router'), ROUTER_CONFIG)
  frr = await Router.start('frr', netnsOf(NODE), '')
  removeFiles = await startFrrK8s(frr, api, { node: NODE, namespace: NAMESPACE })
})
after(async () => {
  stop.abort()
  await ownEngine?.terminate()
  await frr?.remove()
  await router?.remove()
  removeFiles()
  await api?.stop()
  await removeHosts()
})

let reported: readonly SessionStatus[] = []

const startSessions = () =>
  new FrrK8sSessions({
    cluster: speaker,
    clock: systemClock,
    log,
    node: NODE,
    namespace: NAMESPACE,
    hostname: () => NODE,
    onSessions: (list) => (reported = list),
    signal: stop.signal,
  })

const sessionOf = async (neighbor: string) => {
  const output = await router.run('vtysh', '-c', `show bgp neighbors ${neighbor} json`)
  const [session] = Object.values(JSON.parse(output) as Record<string, object>)
  return session as { readonly connectionsEstablished: number }
}

test('frr-k8s: FRR has the session that MetalLB configured', async () => {
  const { group, version, kind } = FRR_CONFIGURATIONS
  const neighbor = {
    dynamicASN: 'external',
    address: ipv6Of(ROUTER_NUMBER),
    port: 179,
    toAdvertise: { allowed: { prefixes: [IPV6] } },
  }
  await admin.create(FRR_CONFIGURATIONS, {
    apiVersion: `${group}/${version}`,
    kind,
    metadata: { name: `metallb-${NODE}`, namespace: NAMESPACE },
    spec: {
      nodeSelector: { matchLabels: { 'kubernetes.io/hostname': NODE } },
      bgp: { routers: [{ asn: 65001, neighbors: [neighbor], prefixes: [IPV6] }] },
    },
  })
  await until('its route', async () => (await router.paths(IPV6)).length === 1)
})

test('frr-k8s: adopts that session, and the router gets all routes', async () => {
  const before = await sessionOf(ipv6Of(NODE_NUMBER))
  const sessions = startSessions()
  sessions.setPeers(peers)
  const attributes = {
    communities: [65000 * 65536 + 1],
    largeCommunities: [[65000, 1, 2]],
  } as const
  sessions.setRoutes(toPeerRoutes({ ipv4: [route(IPV4, attributes)], ipv6: [route(IPV6)] }))
  try {
    await passes('both routes', async () => {
      assert.partialDeepStrictEqual(await router.paths(IPV4), [
        {
          nextHop: SOURCE,
          asPath: '64999',
          communities: ['65000:1'],
          largeCommunities: ['65000:1:2'],
        },
      ])
      assert.equal((await router.paths(IPV6)).length, 1)
    })
  } catch (error) {
    throw new Error(frr.log, { cause: error })
  }
  const after = await sessionOf(ipv6Of(NODE_NUMBER))
  assert.equal(
    after.connectionsEstablished,
    before.connectionsEstablished,
    JSON.stringify({ before, after }),
  )
})

test('frr-k8s: reports the sessions and BFD', () =>
  passes('the sessions', () => {
    assert.partialDeepStrictEqual(reported, [
      { peer: 'ipv4', state: 'established', isBfdUp: true, problems: [] },
      { peer: 'ipv6', state: 'established', problems: [] },
    ])
  }))

test('frr-k8s: a restarted speaker ends no session, and changes routes', async () => {
  const before = await sessionOf(SOURCE)
  const sessions = startSessions()
  sessions.setPeers(peers)
  sessions.setRoutes(toPeerRoutes({ ipv4: [route('172.30.0.11')] }))
  await until('the new route', async () => (await router.paths('172.30.0.11/32')).length === 1)
  await passes('the end of the old routes', async () => {
    assert.deepEqual([await router.paths(IPV4), await router.paths(IPV6)], [[], []])
  })
  const after = await sessionOf(SOURCE)
  assert.equal(
    after.connectionsEstablished,
    before.connectionsEstablished,
    JSON.stringify({ before, after }),
  )
})

test('frr-k8s: the own engine takes the session over', async () => {
  // The speaker with the other backend has ended.
  stop.abort()
  const running = new AbortController()
  ownEngine = new BgpSpeaker(NODE)
  const [settings] = peers
  assert.ok(settings)
  // FRR still has the port of BFD.
  const { bfd: _, ...withoutBfd } = settings
  ownEngine.setPeers({ ...withoutBfd, password: 's3cret' })
  ownEngine.announce(['ipv4'], route(IPV4))
  const options = { node: NODE, namespace: NAMESPACE }
  formerFrrConfiguration(
    { cluster: speaker, clock: systemClock, log, signal: running.signal },
    options,
    () => undefined,
  )()
  await ownEngine.established('ipv4')
  await until('the route', async () => (await router.paths(IPV4)).length === 1)
  assert.deepEqual(await admin.list(FRR_CONFIGURATIONS, { namespace: NAMESPACE }), [])
  running.abort()
})
