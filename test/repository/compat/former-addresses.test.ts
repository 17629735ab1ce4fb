/** Former addresses across an upgrade from the last release, and its rollback. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PREVIOUS_ADDRESSES } from '../../../src/core/config/annotations.ts'
import { startController } from '../../fakes/controller.ts'
import type { FakeController } from '../../fakes/controller.ts'
import { RELEASE } from '../../support/releases.ts'
import { goBack, upgrade } from './former-programs.ts'

const RIGHT = { addresses: ['10.0.0.0/28'] }

const readRecord = async (it: FakeController): Promise<string> =>
  (await it.serviceObject('web'))?.metadata.annotations?.[PREVIOUS_ADDRESSES] ?? assert.fail()

async function moveTo(it: FakeController, loadBalancerIP: string): Promise<void> {
  for (const spec of [{ loadBalancerIP }, {}]) {
    await it.service('web', spec)
    await it.waitUntilIdle()
  }
}

test(`compat: ${RELEASE} keeps the address and its record, and the next upgrade continues from there`, async () => {
  const it = await startController({ p: [RIGHT] })
  for (const ip of ['10.0.0.3', '10.0.0.5']) await moveTo(it, ip)
  const record = await readRecord(it)
  const former = await goBack(it)
  assert.deepEqual([await former.addresses(), former.events], [{ web: ['10.0.0.5'] }, []])
  assert.equal(await readRecord(former), record)
  await moveTo(former, '10.0.0.7')
  const present = await upgrade(former)
  await present.deletePool('p')
  await present.waitUntilIdle()
  await present.clock.advance(300_000)
  await present.pool('p', RIGHT)
  await present.waitUntilIdle()
  assert.deepEqual(await present.addresses(), { web: ['10.0.0.7'] })
})

test(`compat: an address that a Service has just lost under ${RELEASE} returns after the upgrade`, async () => {
  const former = await goBack(await startController({ p: [RIGHT] }))
  await moveTo(former, '10.0.0.5')
  await former.deletePool('p')
  for (const ms of [0, 6000]) await former.clock.advance(ms)
  assert.deepEqual(await former.addresses(), { web: [] })
  const present = await upgrade(former)
  await present.clock.advance(300_000)
  await present.pool('p', RIGHT)
  await present.waitUntilIdle()
  assert.deepEqual(await present.addresses(), { web: ['10.0.0.5'] })
})

test(`compat: a displaced Service loses no address under ${RELEASE}, and returns after the next upgrade`, async () => {
  const it = await startController({ p: [RIGHT] })
  await moveTo(it, '10.0.0.5')
  await it.pool('p', { addresses: ['10.0.9.0/28'] })
  for (const ms of [0, 3_600_000]) await it.clock.advance(ms)
  const former = await goBack(it)
  assert.deepEqual(await former.addresses(), { web: ['10.0.9.0'] })
  const present = await upgrade(former)
  await present.pool('p', RIGHT)
  await present.waitUntilIdle()
  assert.deepEqual(await present.addresses(), { web: ['10.0.0.5'] })
})
