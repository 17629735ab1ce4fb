import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import type { KubeEvent } from '../../core/reasons/event-remedies.ts'
import { ApiError } from '../../ports/cluster.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { SERVICES } from '../../ports/resources.ts'
import { withAddresses } from './service-status.ts'
import { ServiceWriter } from './service-writer.ts'

const REF = { namespace: 'd', name: 's' }
const ONE = { ips: ['10.0.0.1'], pool: 'p' }
const TWO = { ips: ['10.0.0.2'], pool: 'p' }
const NONE = { ips: [], pool: undefined }

async function createWriter() {
  const cluster = new FakeCluster()
  const clock = new FakeClock()
  const log = new MemoryLog()
  const stop = new AbortController()
  const writer = new ServiceWriter({ cluster, clock, log, signal: stop.signal })
  const createService = () => cluster.create(SERVICES, { metadata: REF })
  const object = await createService()
  const writes = () => cluster.calls.filter((call) => call.startsWith('updateStatus')).length
  const stored = async () => summary(await cluster.get(SERVICES, REF))
  return { cluster, clock, log, stop, writer, object, createService, writes, stored }
}

function summary({ metadata, status }: KubeObject): string {
  const { loadBalancer } = status as { loadBalancer: { ingress: { ip: string }[] } }
  const pool = metadata.annotations?.['metallb.io/ip-allocated-from-pool'] ?? '-'
  return `${loadBalancer.ingress.map(({ ip }) => ip).join()} ${pool}`
}

test('service-writer: writes status and annotation at once, and only if they differ', async () => {
  const { cluster, writer, object, writes, stored } = await createWriter()
  writer.write('d/s', object, ONE)
  await flushPromises()
  assert.equal(await stored(), '10.0.0.1 p')
  writer.write('d/s', await cluster.get(SERVICES, REF), ONE)
  await flushPromises()
  assert.equal(writes(), 1)
})

for (const error of [
  new ApiError(409, 'Conflict', 'changed'),
  new ApiError(404, 'NotFound', 'namespaces "d" not found'),
]) {
  test(`service-writer: retries after ${error.status}, without a warning`, async () => {
    const { cluster, clock, log, writer, object, stored, writes } = await createWriter()
    cluster.failures.push(error)
    writer.write('d/s', object, ONE)
    await flushPromises()
    await clock.advance(999)
    assert.equal(writes(), 1)
    await clock.advance(1)
    assert.equal(await stored(), '10.0.0.1 p')
    assert.deepEqual(log.events(), ['service-status-written'])
  })
}

test('service-writer: tries to write a deleted Service until the watch reports the deletion', async () => {
  const { cluster, clock, writer, object, writes } = await createWriter()
  await cluster.delete(SERVICES, REF)
  writer.write('d/s', object, ONE)
  await flushPromises()
  await clock.advance(1000)
  assert.equal(writes(), 2)
  writer.cancel('d/s')
  await clock.advance(10_000)
  assert.equal(writes(), 2)
  assert.equal(writer.pending, 0)
})

test('service-writer: removes the annotation with the last address', async () => {
  const { cluster, writer, object, stored } = await createWriter()
  writer.write('d/s', object, ONE)
  await flushPromises()
  writer.write('d/s', await cluster.get(SERVICES, REF), NONE)
  await flushPromises()
  assert.equal(await stored(), ' -')
})

test('service-writer: writes a new decision after the write in progress', async () => {
  const { cluster, writer, object, stored, writes } = await createWriter()
  const gate = Promise.withResolvers<void>()
  cluster.gate = gate.promise
  writer.write('d/s', object, ONE)
  await flushPromises()
  writer.write('d/s', object, TWO)
  cluster.gate = undefined
  gate.resolve()
  await flushPromises()
  assert.equal(await stored(), '10.0.0.2 p')
  assert.equal(writes(), 2)
})

test('service-writer: retries after an error with exponential back-off', async () => {
  const { cluster, clock, writer, object, stored, writes } = await createWriter()
  for (let i = 0; i < 3; i++) cluster.failures.push(new ApiError(500, '', 'unavailable'))
  writer.write('d/s', object, ONE)
  await flushPromises()
  await clock.advance(249)
  assert.equal(writes(), 1)
  await clock.advance(1)
  assert.equal(writes(), 2)
  await clock.advance(499)
  assert.equal(writes(), 2)
  await clock.advance(2000)
  assert.equal(await stored(), '10.0.0.1 p')
})

test('service-writer: after a conflict, retries at once when the watch delivers the new object', async () => {
  const { cluster, writer, object, stored } = await createWriter()
  const labels = { touched: 'yes' }
  const newer = await cluster.update(SERVICES, {
    ...object,
    metadata: { ...object.metadata, labels },
  })
  writer.write('d/s', object, ONE)
  await flushPromises()
  writer.write('d/s', newer, ONE)
  await flushPromises()
  assert.equal(await stored(), '10.0.0.1 p')
  assert.deepEqual((await cluster.get(SERVICES, REF)).metadata.labels, labels)
})

test('service-writer: writes a Service that was created again while the old write was in progress', async () => {
  const { cluster, clock, writer, object, createService, stored } = await createWriter()
  const gate = Promise.withResolvers<void>()
  cluster.gate = gate.promise
  cluster.failures.push(new ApiError(404, 'NotFound', 'deleted'))
  writer.write('d/s', object, ONE)
  await flushPromises()
  cluster.gate = undefined
  await cluster.delete(SERVICES, REF)
  writer.cancel('d/s')
  const newService = await createService()
  cluster.failures.push(new ApiError(500, '', 'unavailable'))
  writer.write('d/s', newService, TWO)
  gate.resolve()
  await flushPromises()
  await clock.advance(1000)
  assert.equal(await stored(), '10.0.0.2 p')
})

test('service-writer: after the signal aborted, the write in progress ends and no other one starts', async () => {
  const { cluster, clock, stop, writer, object, writes } = await createWriter()
  const gate = Promise.withResolvers<void>()
  cluster.gate = gate.promise
  writer.write('d/s', object, ONE)
  await flushPromises()
  stop.abort()
  let idle = false
  const done = writer.idle().then(() => (idle = true))
  await clock.advance(50)
  assert.equal(idle, false)
  cluster.gate = undefined
  gate.resolve()
  await flushPromises()
  await clock.advance(50)
  await done
  writer.write('d/s', object, TWO)
  await flushPromises()
  assert.equal(writes(), 1)
})

test('service-writer: keeps the fields of an address that is not in canonical form', async () => {
  const { cluster, writer, object } = await createWriter()
  const ingress = [{ ip: 'FD00::0:1', ipMode: 'Proxy' }]
  const stored = { ...object, status: { loadBalancer: { ingress } } }
  writer.write('d/s', await cluster.updateStatus(SERVICES, stored), { ips: ['fd00::1'], pool: 'p' })
  await flushPromises()
  assert.deepEqual((await cluster.get(SERVICES, REF))['status'], {
    loadBalancer: { ingress: [{ ip: 'fd00::1', ipMode: 'Proxy' }] },
  })
})

for (const first of ['reply', 'watch']) {
  test(`service-writer: reports another writer as long as it goes on, if the ${first} comes first`, async (t) => {
    const { cluster, clock, log, stop, object } = await createWriter()
    const reportedAt: number[] = []
    const onOverwritten = () => void reportedAt.push(clock.now())
    const writer = new ServiceWriter(
      { cluster, clock, log, signal: stop.signal },
      { onOverwritten },
    )
    const updateStatus = cluster.updateStatus.bind(cluster)
    t.mock.method(cluster, 'updateStatus', async (...args: Parameters<typeof updateStatus>) => {
      const written = await updateStatus(...args)
      if (first === 'watch') writer.write('d/s', written, ONE)
      return written
    })
    const start = clock.now()
    writer.write('d/s', object, ONE)
    for (let second = 0; second < 900; second++) {
      await clock.advance(1000)
      const cleared = await cluster.patch(
        SERVICES,
        REF,
        { status: null },
        { subresource: 'status' },
      )
      writer.write('d/s', cleared, ONE)
    }
    const minutes = reportedAt.map((at) => Math.round((at - start) / 60_000))
    assert.deepEqual(minutes, [0, 2, 7, 12])
  })
}

const [POOL, RECORD, HOME] = [
  'metallb.io/ip-allocated-from-pool',
  'bellwether.io/previous-addresses',
  'bellwether.io/home-node',
] as const
const withAnnotations = (annotations: object) => ({ metadata: { annotations } })

for (const [change, patch, reason, message] of [
  ['removes the record', withAnnotations({ [RECORD]: null }), 'AnnotationOverwritten', RECORD],
  ['pins an old record', withAnnotations({ [RECORD]: 'old' }), 'AnnotationOverwritten', RECORD],
  ['removes the home node', withAnnotations({ [HOME]: null }), 'AnnotationOverwritten', HOME],
  ['removes all annotations', { metadata: { annotations: null } }, 'AnnotationOverwritten', POOL],
  [
    'replaces the Service',
    { metadata: { annotations: null }, status: null },
    'StatusOverwritten',
    'status',
  ],
  ['sets the home node', withAnnotations({ [HOME]: 'w2' }), undefined, ''],
] as const) {
  test(`service-writer: a program that ${change} again and again gets ${reason ?? 'no event'}`, async () => {
    const { cluster, clock, log, stop, object } = await createWriter()
    const events: KubeEvent[] = []
    const writer = new ServiceWriter(
      { cluster, clock, log, signal: stop.signal },
      { onOverwritten: (_, event) => void events.push(event) },
    )
    const addresses = { ...ONE, record: '{}', homeNode: 'w1' }
    writer.write('d/s', object, addresses)
    for (let second = 0; second < 30; second++) {
      await clock.advance(1000)
      await cluster.patch(SERVICES, REF, patch)
      const changed = await cluster.patch(SERVICES, REF, patch, { subresource: 'status' })
      writer.write('d/s', changed, addresses)
    }
    assert.deepEqual(
      events.map((it) => [it.reason, it.message.includes(message)]),
      reason === undefined ? [] : [[reason, true]],
    )
  })
}

test('service-writer: the records of an upgrade delay neither a new address nor a home node', async (t) => {
  const { cluster, writer, object } = await createWriter()
  const create = async (name: string) => {
    const created = await cluster.create(SERVICES, { metadata: { namespace: 'd', name } })
    return cluster.updateStatus(SERVICES, withAddresses(created, TWO, 0))
  }
  const existing = await Promise.all(Array.from({ length: 100 }, (_, i) => create(`old${i}`)))
  const homeless = await create('homeless')
  const sent: string[] = []
  t.mock.method(cluster, 'updateStatus', (_: unknown, { metadata }: KubeObject) => {
    sent.push(metadata.name)
    return new Promise(() => undefined)
  })
  for (const it of existing) writer.write(`d/${it.metadata.name}`, it, { ...TWO, record: '{}' })
  await flushPromises()
  writer.write('d/s', object, { ...ONE, record: '{}' })
  writer.write('d/homeless', homeless, { ...TWO, record: '{}', homeNode: 'w1' })
  await flushPromises()
  assert.deepEqual(sent.toSorted(), ['homeless', 'old0', 'old1', 's'])
})

test('service-writer: writes the addresses without a record that the API server refuses', async (t) => {
  const { cluster, writer, object, stored } = await createWriter()
  const updateStatus = cluster.updateStatus.bind(cluster)
  t.mock.method(cluster, 'updateStatus', (...args: Parameters<typeof updateStatus>) =>
    args[1].metadata.annotations?.['bellwether.io/previous-addresses'] === undefined
      ? updateStatus(...args)
      : Promise.reject(new ApiError(403, 'Forbidden', 'denied by a policy')),
  )
  writer.write('d/s', object, { ...ONE, record: '{}' })
  await flushPromises()
  assert.equal(await stored(), '10.0.0.1 p')
})
