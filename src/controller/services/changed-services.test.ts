/** A change of pools also concerns Services whose recorded pool is another one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { ALLOCATED_FROM_POOL, LOAD_BALANCER_IPS } from '../../core/config/annotations.ts'
import { SERVICES } from '../../ports/resources.ts'

const LAN = { addresses: ['10.0.0.0/24'] }
const OTHER = { addresses: ['10.0.1.0/24'] }

const poolOf = async (it: FakeController) =>
  (await it.serviceObject('web'))?.metadata.annotations?.[ALLOCATED_FROM_POOL]

test('controller/changed-services: a Service that awaits its pool joins a new one that has its address', async () => {
  const it = await startController({ lan: [LAN], other: [OTHER] })
  await it.service('web')
  await it.waitUntilIdle()
  it.kill()
  await it.deletePool('lan')
  it.start()
  await it.waitUntilIdle()
  await it.pool('renamed', LAN)
  await it.waitUntilIdle()
  assert.equal(await poolOf(it), 'renamed')
})

test('controller/changed-services: a Service that awaits any pool loses an address that the first one lacks', async () => {
  const it = await startController({})
  const status = { loadBalancer: { ingress: [{ ip: '10.0.0.1' }] } }
  await it.service('web', {}, { annotations: { [LOAD_BALANCER_IPS]: '10.0.0.1' } })
  await it.cluster.patch(
    SERVICES,
    { namespace: 'd', name: 'web' },
    { status },
    { subresource: 'status' },
  )
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { web: ['10.0.0.1'] })
  await it.pool('other', OTHER)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { web: [] })
})

test('controller/changed-services: a Service leaves an address that two other pools had in common', async () => {
  const it = await startController({ lan: [LAN], other: [OTHER] })
  await it.service('web')
  await it.waitUntilIdle()
  for (const name of ['a', 'b']) await it.pool(name, LAN)
  await it.deletePool('lan')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { web: ['10.0.0.0'] })
  for (const name of ['a', 'b']) await it.deletePool(name)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { web: ['10.0.1.0'] })
})
