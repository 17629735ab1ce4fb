/** Common tests of the interface `Cluster`: the adapter with a real API server, and the fake. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ApiError } from '../../../src/ports/cluster.ts'
import type { Change, Cluster, WatchOptions, Resource } from '../../../src/ports/cluster.ts'
import { LEASES, NAMESPACES, SECRETS, SERVICES } from '../../../src/ports/resources.ts'
import { FakeCluster } from '../../fakes/cluster.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import { ApiServer } from './api-server.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

let api: ApiServer
const fake = new FakeCluster()
const log = new MemoryLog()
const clusters: Record<'real' | 'fake', Cluster> = { real: fake, fake }
before(async () => {
  await fake.create(NAMESPACES, { metadata: { name: 'default' } })
  fake.unserved.add(UNSERVED.plural)
  api = await ApiServer.start()
  clusters.real = api.connect(log)
})
after(() => api.stop())

/** A kind without a CRD. */
const UNSERVED: Resource = { ...LEASES, group: 'nowhere.example', plural: 'nothings' }

const secret = (name: string, labels: Record<string, string> = {}) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace: 'default', name, labels },
  data: { value: 'eA==' },
})

const service = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'default', name },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
})

/**
 * Watches Secrets. `changes`: received changes, such as `upsert default/a` and `synced`.
 * `read` returns them as a reading.
 */
function watchSecrets(cluster: Cluster, scope: WatchOptions = { namespace: 'default' }) {
  const stop = new AbortController()
  const changes: string[] = []
  const onChange = (change: Change) =>
    changes.push(change.kind === 'synced' ? 'synced' : `${change.kind} ${change.key}`)
  const store = cluster.watch(SECRETS, scope, onChange, stop.signal)
  const read = () => {
    reading('the log', log.lines)
    return reading('the changes', changes)
  }
  return { changes, read, store, stop: () => stop.abort() }
}

/** Returns the error of a request that must fail. */
async function errorOf(call: Promise<unknown>): Promise<ApiError> {
  try {
    await call
  } catch (error) {
    assert.ok(error instanceof ApiError, String(error))
    return error
  }
  throw new Error('the request did not fail')
}

for (const which of ['real', 'fake'] as const) {
  const it = (what: string, work: (cluster: Cluster) => Promise<void>) => {
    test(`cluster (${which}): ${what}`, () => work(clusters[which]))
  }

  it('a kind without a CRD is missing, not empty', async (cluster) => {
    const stop = new AbortController()
    const changes: Change[] = []
    const onChange = (change: Change) => changes.push(change)
    const store = cluster.watch(UNSERVED, { namespace: 'default' }, onChange, stop.signal)
    const other = watchSecrets(cluster)
    await until('both results', () => store.missing && other.store.synced)
    assert.deepEqual([store.synced, changes, other.store.missing], [false, [], false])
    stop.abort()
    other.stop()
  })

  it('a watch delivers existing objects, then `synced`, then changes', async (cluster) => {
    await cluster.create(SECRETS, secret('there'))
    const { changes, read, store, stop } = watchSecrets(cluster)
    await until('the list', () => read().includes('synced'))
    assert.deepEqual(changes, ['upsert default/there', 'synced'])
    await cluster.create(SECRETS, secret('new'))
    await until('the new object', () => read().includes('upsert default/new'))
    assert.equal(store.objects.get('default/new')?.metadata.name, 'new')
    await cluster.delete(SECRETS, { namespace: 'default', name: 'there' })
    await until('the deletion', () => read().includes('delete default/there'))
    assert.equal(store.objects.has('default/there'), false)
    stop()
    await cluster.delete(SECRETS, { namespace: 'default', name: 'new' })
  })

  it('a watch with selectors delivers only matching objects', async (cluster) => {
    await cluster.create(SECRETS, secret('chosen', { a: 'b' }))
    await cluster.create(SECRETS, secret('other'))
    const byLabel = watchSecrets(cluster, { namespace: 'default', labelSelector: 'a=b' })
    const byName = watchSecrets(cluster, {
      namespace: 'default',
      fieldSelector: 'metadata.name=chosen',
    })
    for (const { changes, read } of [byLabel, byName]) {
      await until('the list', () => read().includes('synced'))
      assert.deepEqual(changes, ['upsert default/chosen', 'synced'])
    }
    // An object that does not match any more is deleted for the watch.
    const ref = { namespace: 'default', name: 'chosen' }
    await cluster.patch(SECRETS, ref, { metadata: { labels: { a: null } } })
    await until('the deletion', () => byLabel.read().includes('delete default/chosen'))
    byLabel.stop()
    byName.stop()
    for (const name of ['chosen', 'other'])
      await cluster.delete(SECRETS, { namespace: 'default', name })
  })

  it('a relist resolves when all previous writes are known', async (cluster) => {
    const { read, store, stop } = watchSecrets(cluster)
    await until('the list', () => read().includes('synced'))
    for (let i = 0; i < 5; i++) {
      await cluster.create(SECRETS, secret(`fresh-${i}`))
      await store.relist()
      assert.ok(store.objects.has(`default/fresh-${i}`), `fresh-${i} after ${read().join()}`)
    }
    const both = await Promise.all([store.relist(), store.relist()])
    assert.equal(both.length, 2)
    stop()
    for (let i = 0; i < 5; i++)
      await cluster.delete(SECRETS, { namespace: 'default', name: `fresh-${i}` })
  })

  it('rejects missing, duplicate and outdated objects', async (cluster) => {
    const ref = { namespace: 'default', name: 'refused' }
    const missing = await errorOf(cluster.get(SECRETS, ref))
    assert.deepEqual([missing.status, missing.reason], [404, 'NotFound'])
    const first = await cluster.create(SECRETS, secret('refused'))
    const twice = await errorOf(cluster.create(SECRETS, secret('refused')))
    assert.deepEqual([twice.status, twice.reason], [409, 'AlreadyExists'])
    const labels = { touched: 'yes' }
    await cluster.update(SECRETS, { ...first, metadata: { ...first.metadata, labels } })
    const stale = await errorOf(
      cluster.update(SECRETS, { ...first, metadata: { ...first.metadata, labels: { no: 'way' } } }),
    )
    assert.deepEqual([stale.status, stale.reason], [409, 'Conflict'])
    const { resourceVersion } = first.metadata
    const patch = { metadata: { resourceVersion, labels: { no: 'way' } } }
    assert.equal((await errorOf(cluster.patch(SECRETS, ref, patch))).status, 409)
    assert.deepEqual((await cluster.get(SECRETS, ref)).metadata.labels, labels)
    await cluster.delete(SECRETS, ref)
    assert.equal((await errorOf(cluster.delete(SECRETS, ref))).status, 404)
    // Kubernetes 1.31 responds with 409 to the update of a deleted object.
    assert.ok([404, 409].includes((await errorOf(cluster.update(SECRETS, first))).status))
  })

  it('an update without changes creates no version', async (cluster) => {
    const first = await cluster.create(SECRETS, secret('same'))
    const again = await cluster.update(SECRETS, first)
    assert.equal(again.metadata.resourceVersion, first.metadata.resourceVersion)
    await cluster.delete(SECRETS, first.metadata)
  })

  it('an object that was created again is reported as deleted first', async (cluster) => {
    const ref = { namespace: 'default', name: 'again' }
    const { changes, read, stop } = watchSecrets(cluster, {
      namespace: 'default',
      fieldSelector: 'metadata.name=again',
    })
    await until('the list', () => read().includes('synced'))
    const first = await cluster.create(SECRETS, secret('again'))
    await cluster.delete(SECRETS, ref)
    const second = await cluster.create(SECRETS, secret('again'))
    assert.notEqual(second.metadata.uid, first.metadata.uid)
    const expected = [
      'synced',
      'upsert default/again',
      'delete default/again',
      'upsert default/again',
    ]
    await until('all changes', () => read().length === 4)
    assert.deepEqual(changes, expected)
    stop()
    await cluster.delete(SECRETS, ref)
  })

  it('updateStatus of a Service also writes its annotations, but not its spec', async (cluster) => {
    const object = await cluster.create(SERVICES, service('lb'))
    const status = { loadBalancer: { ingress: [{ ip: '172.18.0.10', ipMode: 'VIP' }] } }
    const written = await cluster.updateStatus(SERVICES, {
      ...object,
      metadata: { ...object.metadata, annotations: { note: 'yes' } },
      spec: { ...(object['spec'] as object), sessionAffinity: 'ClientIP' },
      status,
    })
    assert.equal(written.metadata.annotations?.['note'], 'yes')
    assert.deepEqual(written['status'], status)
    assert.notEqual((written['spec'] as { sessionAffinity?: string }).sessionAffinity, 'ClientIP')
    await cluster.delete(SERVICES, object.metadata)
  })

  it('an update of a Service does not change its status', async (cluster) => {
    const object = await cluster.create(SERVICES, service('existing'))
    const status = { loadBalancer: { ingress: [{ ip: '172.18.0.11', ipMode: 'VIP' }] } }
    const written = await cluster.updateStatus(SERVICES, { ...object, status })
    const labels = { touched: 'yes' }
    const updated = await cluster.update(SERVICES, {
      ...written,
      metadata: { ...written.metadata, labels },
      status: { loadBalancer: {} },
    })
    assert.deepEqual(updated['status'], status)
    assert.deepEqual(updated.metadata.labels, labels)
    await cluster.delete(SERVICES, object.metadata)
  })

  it('a patch merges fields, null removes them, a status patch changes only the status', async (cluster) => {
    const object = await cluster.create(SERVICES, service('patched'))
    const ref = { namespace: 'default', name: 'patched' }
    await cluster.patch(SERVICES, ref, { metadata: { labels: { a: '1', b: '2' } } })
    await cluster.patch(SERVICES, ref, { metadata: { labels: { a: null } } })
    const status = { loadBalancer: { ingress: [{ ip: '172.18.0.12', ipMode: 'VIP' }] } }
    const patch = { status, spec: { sessionAffinity: 'ClientIP' } }
    const patched = await cluster.patch(SERVICES, ref, patch, { subresource: 'status' })
    assert.deepEqual(patched['status'], status)
    assert.deepEqual(patched.metadata.labels, { b: '2' })
    assert.notEqual((patched['spec'] as { sessionAffinity?: string }).sessionAffinity, 'ClientIP')
    await cluster.delete(SERVICES, object.metadata)
  })

  it('only one of two concurrent updates of a Lease succeeds', async (cluster) => {
    const metadata = { namespace: 'default', name: 'lease' }
    const lease = await cluster.create(LEASES, {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata,
      spec: {
        holderIdentity: '',
        leaseDurationSeconds: 1,
        renewTime: '2026-01-01T00:00:00.000000Z',
      },
    })
    const take = (holderIdentity: string) =>
      cluster.update(LEASES, { ...lease, spec: { ...(lease['spec'] as object), holderIdentity } })
    const results = await Promise.allSettled([take('a'), take('b')])
    assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
    await cluster.delete(LEASES, metadata)
  })
}

test('cluster: after an outage of the API server, a watch delivers only the differences; the outage is logged once', async () => {
  const cluster = clusters.real
  await cluster.create(SECRETS, secret('existing'))
  const { changes, read, store, stop } = watchSecrets(cluster)
  const other = watchSecrets(cluster, {})
  await until('the lists', () => store.synced && other.store.synced)
  log.lines.length = 0
  await api.pause()
  assert.ok(
    store.objects.has('default/existing'),
    'objects stay known while the API server is unreachable',
  )
  await until('the detected outage', () => log.events().includes('api-unreachable'))
  await api.resume()
  await cluster.create(SECRETS, secret('later'))
  await until('the new object', () => read().includes('upsert default/later'))
  assert.equal(
    changes.filter((line) => line === 'upsert default/existing').length,
    1,
    changes.join(),
  )
  await until('the logged recovery', () => log.events().includes('api-reachable'))
  assert.deepEqual(log.events(), ['api-unreachable', 'api-reachable'], JSON.stringify(log.lines))
  stop()
  other.stop()
  for (const name of ['existing', 'later'])
    await cluster.delete(SECRETS, { namespace: 'default', name })
})

test('cluster: an unreachable API server causes an ApiError with status 0 and the request', async () => {
  await api.pause()
  try {
    const error = await errorOf(clusters.real.get(NAMESPACES, { name: 'default' }))
    assert.equal(error.status, 0)
    assert.match(error.message, /GET \/api\/v1\/namespaces\/default: /)
  } finally {
    await api.resume()
  }
})
