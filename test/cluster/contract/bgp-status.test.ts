/** Status objects of BGP in a real API server, written with the permissions of speaker and controller. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import {
  ConfigurationStateWriter,
  speakerState,
} from '../../../src/adapters/kubernetes/configuration-state.ts'
import { writePeerStatuses } from '../../../src/controller/bgp/peer-status-writer.ts'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { BGP_PEERS, SECRETS, SERVICE_BGP_STATUSES } from '../../../src/ports/resources.ts'
import { writeBgpStatuses } from '../../../src/speaker/bgp/bgp-status-writer.ts'
import { watchPasswordSecrets } from '../../../src/speaker/bgp/password-secrets.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { connectAs } from './webhook-replica.ts'

let api: ApiServer
let admin: Cluster
const log = new MemoryLog()
const stop = new AbortController()
const depsOf = (cluster: Cluster) => ({ cluster, clock: systemClock, log, signal: stop.signal })
before(async () => {
  api = await takeSharedApiServer()
  admin = api.connect(log)
})
after(() => stop.abort())

test('bgp-status: a speaker keeps one ServiceBGPStatus per Service', async () => {
  const pod = { apiVersion: 'v1', kind: 'Pod', name: 'speaker-1', uid: 'uid-1' }
  const options = {
    self: 'w1',
    namespace: NAMESPACE,
    ownerReference: () => Promise.resolve(pod),
  }
  const announced = (...peers: string[]) => new Map([['default/web', { peers, ips: [] }]])
  const speaker = await connectAs(api, 'speaker')
  const write = writeBgpStatuses(depsOf(speaker), options)
  write(announced('p'))
  const hasPeers = (expected: string) =>
    until(`peers ${expected}`, async () => {
      const objects = await admin.list(SERVICE_BGP_STATUSES, { namespace: NAMESPACE })
      const peers = objects.map((it) => (it['status'] as { peers?: string[] } | undefined)?.peers)
      return peers.join(' ') === expected
    })
  await hasPeers('p')
  write(announced('p', 'q'))
  await hasPeers('p,q')
  write(new Map([['default/web', undefined]]))
  await hasPeers('')
})

test('bgp-status: the controller writes the sessions of all speakers to the BGPPeer', async () => {
  const spec = { myASN: 65001, peerASN: 65000, peerAddress: '172.18.0.1' }
  const { group, version, kind } = BGP_PEERS
  const metadata = { name: 'router', namespace: NAMESPACE }
  await admin.create(BGP_PEERS, { apiVersion: `${group}/${version}`, kind, metadata, spec })
  const speaker = await connectAs(api, 'speaker')
  const state = speakerState(NAMESPACE, 'w1', '')
  const states = new ConfigurationStateWriter(depsOf(speaker), state)
  const session = { peer: 'router', established: false, since: '2026-01-02T03:04:05Z' }
  states.set([])
  states.extend({ bgpSessions: [{ ...session, error: 'connection refused' }] })
  const controller = await connectAs(api, 'controller')
  writePeerStatuses(depsOf(controller), NAMESPACE)
  const status = await until('the status', async () => {
    const { status } = await admin.get(BGP_PEERS, metadata)
    return (status as { nodes?: number } | undefined)?.nodes === 1 && status
  })
  assert.deepEqual(status, {
    nodes: 1,
    establishedNodes: 0,
    failingNodes: [{ node: 'w1', since: session.since, error: 'connection refused' }],
    lastSessions: [],
  })
})

test('bgp-status: a speaker watches the Secrets that BGPPeers name', async () => {
  const speaker = await connectAs(api, 'speaker')
  const readSecrets = watchPasswordSecrets(depsOf(speaker), NAMESPACE, () => undefined)
  const read = () =>
    reading('the Secrets', readSecrets(new Set(['router-password'])))?.map(({ data }) => data)
  await until('the empty list', () => read()?.length === 0)
  await admin.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'router-password', namespace: NAMESPACE },
    type: 'kubernetes.io/basic-auth',
    stringData: { password: 'secret' },
  })
  await until('the password', () => read()?.length === 1)
  assert.deepEqual(read(), [{ password: btoa('secret') }])
})
