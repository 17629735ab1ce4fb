import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { ApiError } from '../../ports/cluster.ts'
import { SERVICES } from '../../ports/resources.ts'
import { CHECK_MS, monitorFreshness } from './freshness.ts'

const LOST = 'the controller has lost the API server'
const UNWATCHED = 'the controller cannot watch services'

async function start({ signal }: TestContext) {
  const [cluster, clock] = [new FakeCluster(), new FakeClock()]
  const store = { resource: SERVICES, synced: true, isFailing: false }
  const changes: (string | undefined)[] = []
  const options = { cluster, clock, namespace: 'metallb-system', stores: [store] }
  void monitorFreshness(options, (outdated) => changes.push(outdated), signal)
  await clock.advance(0)
  const check = async (times: number) => {
    for (let i = 0; i < times; i++) await clock.advance(CHECK_MS)
  }
  return { cluster, store, changes, check }
}

test('dashboard/freshness: a silent API server is noticed although no watch fails', async (t) => {
  const { cluster, changes, check } = await start(t)
  cluster.gate = new Promise(() => undefined)
  await check(2)
  assert.deepEqual(changes, [LOST])
  cluster.gate = undefined
  await check(1)
  assert.deepEqual(changes, [LOST, undefined])
})

test('dashboard/freshness: after an outage, the objects are old until the watches are back', async (t) => {
  const { cluster, store, changes, check } = await start(t)
  cluster.failures.push(new ApiError(500, 'InternalError', 'etcdserver: request timed out'))
  store.isFailing = true
  await check(2)
  assert.deepEqual(changes, [LOST, UNWATCHED])
  store.isFailing = false
  await check(1)
  assert.deepEqual(changes, [LOST, UNWATCHED, undefined])
})

test('dashboard/freshness: a watch counts only if it keeps failing', async (t) => {
  const { store, changes, check } = await start(t)
  store.isFailing = true
  await check(2)
  store.isFailing = false
  await check(1)
  assert.deepEqual(changes, [])
  store.isFailing = true
  await check(3)
  assert.deepEqual(changes, [UNWATCHED])
})
