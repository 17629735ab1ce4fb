import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { NODE_LABEL } from '../../core/config/crd/service-l2-status.ts'
import { ApiError } from '../../ports/cluster.ts'
import { SERVICE_BGP_STATUSES } from '../../ports/resources.ts'
import { writeBgpStatuses } from './bgp-status-writer.ts'

const namespace = 'metallb-system'
const web = (...peers: string[]) => new Map([['default/web', { peers, ips: ['10.0.0.1'] }]])

async function setUp(announced = web('p')) {
  const cluster = new FakeCluster()
  const clock = new FakeClock()
  for (const node of ['w1', 'w2']) {
    const metadata = { name: `bgp-old-${node}`, namespace, labels: { [NODE_LABEL]: node } }
    await cluster.create(SERVICE_BGP_STATUSES, { metadata })
  }
  const ownerReference = () => Promise.resolve({ kind: 'Pod', uid: 'u' })
  const options = { self: 'w1', namespace, ownerReference }
  const { signal } = new AbortController()
  const write = writeBgpStatuses({ cluster, clock, log: new MemoryLog(), signal }, options)
  write(announced)
  await flushPromises()
  const statuses = async () => {
    await flushPromises()
    const objects = await cluster.list(SERVICE_BGP_STATUSES, { namespace })
    return objects.map((it) => it['status'] ?? it.metadata.name)
  }
  return { cluster, clock, write, statuses }
}

const status = (...peers: string[]) => ({
  node: 'w1',
  serviceName: 'web',
  serviceNamespace: 'default',
  peers,
})

test('speaker/bgp-status-writer: keeps one object per Service, and leaves those of other nodes', async () => {
  const { cluster, write, statuses } = await setUp()
  assert.deepEqual(await statuses(), ['bgp-old-w2', status('p')])
  const writes = cluster.calls.length
  write(web('p'))
  assert.deepEqual(await statuses(), ['bgp-old-w2', status('p')])
  assert.equal(cluster.calls.length, writes + 1, 'only the list of this test')
  write(web('p', 'q'))
  assert.deepEqual(await statuses(), ['bgp-old-w2', status('p', 'q')])
  write(new Map([['default/web', undefined]]))
  assert.deepEqual(await statuses(), ['bgp-old-w2'])
})

test('speaker/bgp-status-writer: creates no second object after a lost response', async () => {
  const { cluster, clock, write, statuses } = await setUp(new Map())
  cluster.failures.push(new ApiError(0, '', 'connection reset'))
  write(web('p'))
  await flushPromises()
  await clock.advance(1000)
  assert.deepEqual(await statuses(), ['bgp-old-w2', status('p')])
})

test('speaker/bgp-status-writer: restores the labels that another program changed', async () => {
  const { cluster, clock } = await setUp()
  const find = async () => {
    const objects = await cluster.list(SERVICE_BGP_STATUSES, { namespace })
    return objects.find((it) => it['status']) ?? assert.fail()
  }
  const { metadata } = await find()
  const labels = { [NODE_LABEL]: 'w7' }
  await cluster.patch(SERVICE_BGP_STATUSES, metadata, { metadata: { labels } })
  await flushPromises()
  await clock.advance(1000)
  assert.deepEqual((await find()).metadata.labels, metadata.labels)
})
