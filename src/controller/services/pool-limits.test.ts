/** A pool limits the number of addresses of a Service, and forbids egress and all-nodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import { service } from '../../../test/fakes/services.ts'
import { parseConfig } from '../../core/config/parse/config.ts'
import { addressesOf } from '../../core/election/candidates/service-addresses.ts'

const POOL = { addresses: ['10.0.0.0/27'] }
const MAX = 'bellwether.io/max-address-count'
const GREEDY = { annotations: { 'bellwether.io/address-count': '16' } }
const BOTH = { 'bellwether.io/egress': 'true', 'bellwether.io/all-nodes': 'true' }
const FORBID = { 'bellwether.io/allow-egress': 'false', 'bellwether.io/allow-all-nodes': 'false' }

test('pool-limits: a Service gets and keeps only as many addresses as the pool allows', async () => {
  const it = await startController({ p: [POOL, { [MAX]: '2' }] })
  await it.service('web', {}, GREEDY)
  const countWith = async (annotations: Record<string, string>) => {
    await it.pool('p', POOL, annotations)
    await it.waitUntilIdle()
    await it.waitUntilIdle()
    return (await it.addresses())['web']?.length
  }
  assert.equal(await countWith({ [MAX]: '2' }), 2)
  assert.deepEqual(
    it.events.filter((text) => text.includes('ForbiddenByPool')),
    [
      `web ForbiddenByPool bellwether.io/address-count: pool "p" allows only 2 of 16 addresses (${MAX})`,
    ],
  )
  assert.equal(await countWith({ [MAX]: 'three' }), 2, 'a wrong limit neither gives nor takes')
  assert.equal(await countWith({}), 2, 'nor does a missing one')
  assert.equal(await countWith({ [MAX]: '16' }), 16)
  assert.equal(await countWith({ [MAX]: '1' }), 1)
  assert.equal(await countWith({}), 16, 'a limit that is taken back costs nothing')
})

test('pool-limits: without a limit, neither a request nor a forged record gives additional addresses', async () => {
  const it = await startController({ p: [POOL] })
  const record = JSON.stringify({ service: 'd/web', addresses: ['10.0.0.4', '10.0.0.5'] })
  const annotations = { ...GREEDY.annotations, 'bellwether.io/previous-addresses': record }
  await it.service('web', {}, { annotations })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { web: ['10.0.0.4'] })
  assert.match(it.warnings.get('web') ?? '', /allows only 1 of 16 addresses/)
})

test('pool-limits: forged previous addresses do not exceed the limit, nor does a wrong count', async () => {
  const it = await startController({ p: [POOL, { [MAX]: '2' }] })
  it.kill()
  const annotations = {
    'bellwether.io/address-count': 'x',
    'bellwether.io/previous-addresses': '10.0.0.4,10.0.0.5,10.0.0.6 until 2999-01-01T00:00:00.000Z',
  }
  await it.service('web', {}, { annotations })
  it.start()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { web: ['10.0.0.4', '10.0.0.5'] })
})

test('pool-limits: a Service with forbidden annotations gets its address, and an event for each', async () => {
  const it = await startController({ p: [POOL, FORBID] })
  await it.service('web', {}, { annotations: BOTH })
  await it.service('plain')
  await it.waitUntilIdle()
  assert.equal(Object.values(await it.addresses()).flat().length, 2)
  assert.deepEqual(
    it.events.filter((text) => text.includes('ForbiddenByPool')),
    [
      'web ForbiddenByPool bellwether.io/egress: pool "p" forbids it (bellwether.io/allow-egress)',
      'web ForbiddenByPool bellwether.io/all-nodes: pool "p" forbids it (bellwether.io/allow-all-nodes)',
    ],
  )
})

test('pool-limits: egress and all-nodes are off only for the addresses of that pool', () => {
  const ingress = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
  const misspelled = {
    'bellwether.io/allow-egress': 'fasle',
    'bellwether.io/allow-all-nodes': 'no',
  }
  const parsed = parseConfig({
    pools: [{}, FORBID, misspelled].map((annotations, i) => ({
      metadata: { name: `p${i}`, annotations },
      spec: { addresses: [`${ingress[i]}/32`] },
    })),
    l2Advertisements: [{ metadata: { name: 'all' }, spec: {} }],
  })
  assert.ok(parsed.ok)
  const addresses = addressesOf(service('web', { ingress, annotations: BOTH }), parsed.config)
  assert.deepEqual(
    addresses.map(({ egress, allNodes }) => [egress, allNodes]),
    [
      [true, true],
      [false, false],
      [false, false],
    ],
  )
})
