import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { pool, service } from '../../test/fakes/snapshot.ts'
import type { Obj } from '../../test/fakes/snapshot.ts'
import type { KubeObject, Resource } from '../ports/cluster.ts'
import {
  BGP_PEERS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  SECRETS,
  SERVICES,
} from '../ports/resources.ts'
import { renderText } from '../report/text/text.ts'
import { adopt } from './adopt.ts'
import { parseArguments } from './arguments.ts'
import type { Connection } from './connection.ts'

const NAMESPACE = 'metallb-system'
const OF_EIP = { 'bellwether.io/eip': 'office', 'bellwether.io/openelb-definitions': 'u1' }
const OF_PEER = { 'bellwether.io/bgp-peer': 'router' }

const managed = (object: Obj, labels: Obj): KubeObject => {
  const metadata = object['metadata'] as KubeObject['metadata']
  return { ...object, metadata: { ...metadata, namespace: NAMESPACE, labels: labels as never } }
}

const OFFICE = pool('office', ['10.0.0.0/28'], { serviceAllocation: { namespaces: ['a'] } })
const ALLOCATED = { 'metallb.io/ip-allocated-from-pool': 'office' }

/** A cluster with the objects of one Eip, one BgpPeer and of a user. */
async function start(services: readonly Obj[]) {
  const cluster = new FakeCluster()
  const create = (resource: Resource, object: KubeObject) => cluster.create(resource, object)
  await create(IP_ADDRESS_POOLS, managed(OFFICE, { ...OF_EIP, team: 'x' }))
  await create(IP_ADDRESS_POOLS, managed(pool('mine', ['10.1.0.0/28']), { team: 'x' }))
  await create(L2_ADVERTISEMENTS, managed({ metadata: { name: 'office' }, spec: {} }, OF_EIP))
  const spec = { passwordSecret: { name: 'router-password' } }
  await create(BGP_PEERS, managed({ metadata: { name: 'router' }, spec }, OF_PEER))
  await create(SECRETS, managed({ metadata: { name: 'router-password' } }, OF_PEER))
  for (const object of services) await create(SERVICES, object as unknown as KubeObject)
  const run = async (eip: string, ...flags: string[]) => {
    const parsed = parseArguments(['adopt', ...flags])
    assert.deepEqual(parsed.problems, [])
    const connection = { cluster, metallbNamespace: NAMESPACE } as unknown as Connection
    const { text, exitCode } = await adopt(connection, eip, parsed.options)
    return { text: renderText(text), exitCode }
  }
  const labelsOf = async (resource: Resource, name: string) =>
    (await cluster.get(resource, { namespace: NAMESPACE, name })).metadata.labels
  return { cluster, run, labelsOf }
}

test('cli/adopt: removes the labels of Bellwether, and keeps the pool open to its Services', async () => {
  const web = service('web', {}, { ips: ['10.0.0.1'], annotations: ALLOCATED })
  const { cluster, run, labelsOf } = await start([web])
  const { text, exitCode } = await run('')
  assert.equal(exitCode, 0, text)
  assert.match(text, /IPAddressPool\/office\nL2Advertisement\/office\nBGPPeer\/router\n/)
  assert.deepEqual(await labelsOf(IP_ADDRESS_POOLS, 'office'), { team: 'x' })
  assert.deepEqual(await labelsOf(L2_ADVERTISEMENTS, 'office'), {})
  assert.deepEqual(await labelsOf(BGP_PEERS, 'router'), {})
  assert.deepEqual(await labelsOf(SECRETS, 'router-password'), {})
  const { spec } = await cluster.get(IP_ADDRESS_POOLS, { namespace: NAMESPACE, name: 'office' })
  const { serviceAllocation } = spec as { serviceAllocation: object }
  assert.deepEqual(serviceAllocation, { namespaces: ['a', 'default'] })
  await assert.rejects(run(''), /the controller has no object for an Eip or a BgpPeer/)
})

test('cli/adopt: adopts the objects of one Eip', async () => {
  const { run, labelsOf } = await start([])
  await run('office')
  assert.deepEqual(await labelsOf(IP_ADDRESS_POOLS, 'office'), { team: 'x' })
  assert.deepEqual(await labelsOf(BGP_PEERS, 'router'), OF_PEER)
  await assert.rejects(run('router'), /the controller has no object for Eip "router"/)
})

test('cli/adopt: changes nothing while Services share an address without a key', async () => {
  const ips = ['10.0.0.1']
  const ports = [{ protocol: 'TCP', port: 443 }]
  const { cluster, run } = await start([
    service('a', {}, { ips, annotations: ALLOCATED }),
    service('b', { ports }, { ips, annotations: ALLOCATED }),
  ])
  const patches = () => cluster.calls.filter((call) => call.startsWith('patch'))
  const { text, exitCode } = await run('')
  assert.equal(exitCode, 1)
  assert.match(
    text,
    /default\/a .*kubectl annotate service --namespace default a metallb\.io\/allow/,
  )
  assert.deepEqual(patches(), [])
  assert.equal((await run('', '--force', '--dry-run')).exitCode, 0)
  assert.deepEqual(patches(), [])
  assert.equal((await run('', '--force')).exitCode, 0)
  assert.equal(patches().length, 4)
})
