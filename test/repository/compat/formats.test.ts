/** Each stored format opens, whole. formats/ has the objects that a controller of each one wrote. */
import assert from 'node:assert/strict'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { GRANTED, findCondition } from '../../../src/core/config/conditions.ts'
import type { KubeObject } from '../../../src/ports/cluster.ts'
import { IP_ADDRESS_POOLS, SERVICES } from '../../../src/ports/resources.ts'
import { FakeController } from '../../fakes/controller.ts'
import { ANY_COUNT } from '../../fakes/services.ts'

const FOLDER = join(import.meta.dirname, 'formats')

/** In each one, the pool `p` retains 10.0.0.1 for the Service `deleted`. */
interface Recording {
  readonly recordedAt: string
  readonly ipaddresspools: readonly (KubeObject & { status: Readonly<Record<string, unknown>> })[]
  readonly services: readonly KubeObject[]
}

/** Returns a controller that has not started yet, at the date of the recording. */
async function load({ recordedAt, ipaddresspools, services }: Recording): Promise<FakeController> {
  const it = new FakeController()
  it.clock.dateErrorMs = Date.parse(recordedAt) - it.clock.unixMs()
  await it.namespace('d')
  for (const pool of ipaddresspools) await it.cluster.create(IP_ADDRESS_POOLS, pool)
  for (const service of services) await it.cluster.create(SERVICES, service)
  return it
}

for (const file of readdirSync(FOLDER)) {
  const recording = parse(readFileSync(join(FOLDER, file), 'utf8')) as Recording

  test(`compat/formats: ${file} keeps its addresses, prefixes and grants, without an event`, async () => {
    const it = await load(recording)
    const before = await it.addresses()
    it.start()
    await it.waitUntilIdle()
    assert.deepEqual([await it.addresses(), it.events], [before, []])
    for (const { metadata, status } of recording.ipaddresspools) {
      const { prefix, retained, kept } = await it.poolStatus(metadata.name)
      const expected = [status['prefix'], status['retained'] ?? status['kept'], undefined]
      assert.deepEqual([prefix, retained, kept], expected)
    }
    for (const stored of recording.services.filter((it) => findCondition(it, GRANTED))) {
      const present = await it.serviceObject(stored.metadata.name)
      assert.deepEqual(findCondition(present, GRANTED), findCondition(stored, GRANTED))
    }
  })

  test(`compat/formats: ${file} keeps a retained address for its Service`, async () => {
    const it = await load(recording)
    it.start()
    await it.service('requester', { loadBalancerIP: '10.0.0.1' }, { namespace: 'other' })
    await it.namespace('other')
    await it.service('new')
    await it.waitUntilIdle()
    await it.service('deleted')
    await it.waitUntilIdle()
    const { requester, deleted } = await it.addresses()
    assert.deepEqual({ requester, deleted }, { requester: [], deleted: ['10.0.0.1'] })
  })
}

test('compat/formats: the Services of 5.yaml get their addresses without a status, or else a former one', async () => {
  const recording = parse(readFileSync(join(FOLDER, '5.yaml'), 'utf8')) as Recording
  const before = await (await load(recording)).addresses()
  const services = recording.services.map(({ status: _status, ...rest }) => rest as KubeObject)
  const ipaddresspools = recording.ipaddresspools.map(({ status: { prefix }, ...rest }) => ({
    ...rest,
    status: { prefix },
  }))
  const it = await load({ ...recording, services, ipaddresspools })
  it.start()
  await it.waitUntilIdle()
  // Additional addresses return with the step of the changelog.
  await it.cluster.patch(
    IP_ADDRESS_POOLS,
    { namespace: 'metallb-system', name: 'p' },
    { metadata: { annotations: ANY_COUNT } },
  )
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), before)
  await it.deletePool('spare')
  await it.pool('lost', { addresses: ['10.0.8.0/28'] })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { ...before, moved: ['10.0.8.9'] })
})

test('compat/formats: the displaced and the deleted Service of 6.yaml return to their addresses', async () => {
  const it = await load(parse(readFileSync(join(FOLDER, '6.yaml'), 'utf8')) as Recording)
  it.start()
  await it.pool('typo', { addresses: ['10.0.7.0/28'] })
  await it.service('gone', {}, { annotations: { 'metallb.io/address-pool': 'typo' } })
  await it.waitUntilIdle()
  const { displaced, gone } = await it.addresses()
  assert.deepEqual({ displaced, gone }, { displaced: ['10.0.7.0'], gone: ['10.0.7.12'] })
})
