import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { ADDRESS_POOL, HOME_NODE, TALOS_LABELS } from '../../core/config/annotations.ts'
import * as kinds from '../../ports/resources.ts'
import { dropForeignAnnotations, updateService } from './foreign-annotations.ts'

const READ = { [ADDRESS_POOL]: 'a', 'metallb/address-pool': 'misspelled', [TALOS_LABELS]: '[]' }
const LARGE = { 'example.com/notes': 'x'.repeat(200_000) }
const SMALL = { 'example.com/notes': 'x' }

const build = (annotations: Record<string, string>, type = 'ClusterIP') => ({
  metadata: { namespace: 'shop', name: 'web', annotations },
  spec: { type },
})

test('kube/foreign-annotations: watched objects keep only the annotations that are read', () => {
  const { SERVICES, ENDPOINT_SLICES, NODES, PODS, NAMESPACES, IP_ADDRESS_POOLS } = kinds
  for (const resource of [SERVICES, ENDPOINT_SLICES, NODES, PODS, NAMESPACES, IP_ADDRESS_POOLS]) {
    const { metadata } = dropForeignAnnotations(resource, build({ ...READ, ...SMALL }))
    assert.deepEqual(metadata.annotations, READ, resource.kind)
  }
  const { metadata } = dropForeignAnnotations(SERVICES, build(LARGE, 'LoadBalancer'))
  assert.deepEqual(metadata.annotations, {})
})

test('kube/foreign-annotations: objects that are written back stay whole, and need no further request', async () => {
  const object = build(SMALL, 'LoadBalancer')
  const { SERVICES, LEASES, SECRETS, VALIDATING_WEBHOOK_CONFIGURATIONS } = kinds
  for (const resource of [SERVICES, LEASES, SECRETS, VALIDATING_WEBHOOK_CONFIGURATIONS]) {
    assert.equal(dropForeignAnnotations(resource, object), object, resource.kind)
  }
  const cluster = new FakeCluster()
  await updateService(cluster, await cluster.create(SERVICES, object))
  assert.deepEqual(cluster.calls.slice(1), ['updateStatus services shop/web'])
})

test('kube/foreign-annotations: a write changes only our annotations, and is refused after a change by the user', async () => {
  const cluster = new FakeCluster()
  const created = await cluster.create(kinds.SERVICES, build({ ...LARGE, [HOME_NODE]: 'w1' }))
  const watched = dropForeignAnnotations(kinds.SERVICES, created)
  const changed = { ...watched, metadata: { ...watched.metadata, annotations: READ } }
  const written = await updateService(cluster, changed)
  assert.deepEqual(written.metadata.annotations, { ...LARGE, ...READ })

  await cluster.patch(kinds.SERVICES, created.metadata, { metadata: { annotations: SMALL } })
  const outdated = dropForeignAnnotations(kinds.SERVICES, written)
  await assert.rejects(updateService(cluster, outdated), { status: 409 })
})
