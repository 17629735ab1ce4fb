import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import { ApiError } from '../../ports/cluster.ts'
import type { Cluster } from '../../ports/cluster.ts'

/** `old` leaves 10.0.0.0, for which `next` waits. Writes of `old` fail until `repair`. */
async function passAddressOn(t: TestContext) {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/31'] }] })
  for (const name of ['old', 'next']) {
    await it.service(name, { loadBalancerIP: '10.0.0.0' })
    await it.waitUntilIdle()
  }
  const update = it.cluster.updateStatus.bind(it.cluster)
  const failing: Cluster['updateStatus'] = (resource, object) =>
    object.metadata.name === 'old'
      ? Promise.reject(new ApiError(500, '', 'unavailable'))
      : update(resource, object)
  const { mock } = t.mock.method(it.cluster, 'updateStatus', failing)
  await it.service('old', { loadBalancerIP: '10.0.0.1' })
  await it.clock.advance(1000)
  assert.deepEqual(await it.addresses(), { old: ['10.0.0.0'], next: [] })
  return { it, repair: () => mock.restore() }
}

test('write-order: a Service gets an address as soon as the former one has lost it', async (t) => {
  const { it, repair } = await passAddressOn(t)
  repair()
  await it.clock.advance(2000)
  assert.deepEqual(await it.addresses(), { old: ['10.0.0.1'], next: ['10.0.0.0'] })
})

test('write-order: a Service that cannot be written delays another one by 15 s at most', async (t) => {
  const { it } = await passAddressOn(t)
  await it.clock.advance(15_000)
  assert.deepEqual((await it.addresses())['next'], ['10.0.0.0'])
})

test('write-order: Services that exchange their addresses do not wait for each other', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/31'] }] })
  for (const names of [
    ['a', 'b'],
    ['b', 'a'],
  ]) {
    for (const [i, name] of names.entries())
      await it.service(name, { loadBalancerIP: `10.0.0.${i}` })
    await it.clock.advance(100)
  }
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.1'], b: ['10.0.0.0'] })
})

/** Each write of the Service `stuck` fails with this status, while it requests one address after the other. */
async function requestInVain(t: TestContext, status: number) {
  const it = await startController({ p: [{ addresses: ['10.0.0.0-10.0.0.2'] }] })
  const update = it.cluster.updateStatus.bind(it.cluster)
  const failing: Cluster['updateStatus'] = (resource, object) =>
    object.metadata.name === 'stuck'
      ? Promise.reject(new ApiError(status, '', 'failed'))
      : update(resource, object)
  t.mock.method(it.cluster, 'updateStatus', failing)
  for (const loadBalancerIP of ['10.0.0.0', '10.0.0.1', '10.0.0.2']) {
    await it.service('stuck', { loadBalancerIP })
    await it.clock.advance(20_000)
  }
  for (const name of ['a', 'b']) await it.service(name, {}, { namespace: 'other' })
  await it.clock.advance(100)
  return it.addresses()
}

// The user of a Service can cause both: by constant changes, and by annotations that leave no room for ours.
for (const status of [409, 422]) {
  test(`write-order: the addresses of a refused write delay no other Service (${status})`, async (t) => {
    const expected = { a: ['10.0.0.0'], b: ['10.0.0.1'], stuck: [] }
    assert.deepEqual(await requestInVain(t, status), expected)
  })
}

test('write-order: a write without an answer may have stored its addresses', async (t) => {
  assert.deepEqual(await requestInVain(t, 0), { a: [], b: [], stuck: [] })
})
