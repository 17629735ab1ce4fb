/** Recovery from faults of the API server or the network, with one log line each. */
import assert from 'node:assert/strict'
import { cpSync, renameSync, rmSync } from 'node:fs'
import { after, afterEach, before, test } from 'node:test'
import { KubeCluster } from '../../../src/adapters/kubernetes/cluster.ts'
import { ApiError } from '../../../src/ports/cluster.ts'
import type { Change } from '../../../src/ports/cluster.ts'
import { SECRETS } from '../../../src/ports/resources.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import { ApiServer } from './api-server.ts'
import { FaultyProxy, isWatch } from './faulty-proxy.ts'
import type { Fault } from './faulty-proxy.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

/**
 * Shorter than the defaults of 15 and 90 s. With less, a short pause of a busy machine would look like an
 * unreachable API server.
 */
const TIMEOUTS = { responseMs: 6000, idleMs: 8000 }

let api: ApiServer
let proxy: FaultyProxy
/** Bypasses the proxy. */
let direct: KubeCluster
before(async () => {
  api = await ApiServer.start()
  proxy = await FaultyProxy.start(api)
  direct = api.connect(new MemoryLog())
})
after(async () => {
  proxy.close()
  await api.stop()
})
/** Ends the watches of the current test. */
let stop = new AbortController()
afterEach(() => {
  proxy.fault = { kind: 'none' }
  stop.abort()
  stop = new AbortController()
})

let created = 0

/** Watches Secrets through the proxy. */
async function watchSecrets() {
  const log = new MemoryLog()
  const cluster = new KubeCluster(proxy.kubeconfig, log, TIMEOUTS)
  const changes: string[] = []
  const onChange = (change: Change) =>
    changes.push(change.kind === 'synced' ? 'synced' : `${change.kind} ${change.key}`)
  const store = cluster.watch(SECRETS, { namespace: 'default' }, onChange, stop.signal)
  const readChanges = () => {
    reading('the log', log.lines)
    return reading('the changes', changes)
  }
  await until('the list', () => readChanges().includes('synced'))
  await until('the watch', () => proxy.requests.some((line) => line.includes('watch=true')))
  /** Creates an object and waits until the watch delivers it, once. */
  const expectDelivery = async () => {
    const name = `created-${created++}`
    await direct.create(SECRETS, { metadata: { namespace: 'default', name }, data: {} })
    const key = `upsert default/${name}`
    await until(`the delivery of ${name}`, () => readChanges().includes(key))
    assert.equal(changes.filter((line) => line === key).length, 1, changes.join())
  }
  await expectDelivery()
  return { cluster, log, store, expectDelivery, changes }
}

const simulate = (fault: Fault) => {
  proxy.requests.length = 0
  proxy.fault = fault
}

test('faults: a broken watch is detected, and no change is missed', async () => {
  const { expectDelivery, changes, log } = await watchSecrets()
  simulate({ kind: 'blackhole' })
  const name = `created-${created++}`
  await direct.create(SECRETS, { metadata: { namespace: 'default', name }, data: {} })
  await until('another watch request', () => proxy.requests.length > 0)
  proxy.fault = { kind: 'none' }
  await expectDelivery()
  assert.ok(changes.includes(`upsert default/${name}`), changes.join())
  assert.ok(
    log.events().filter((event) => event === 'api-unreachable').length <= 1,
    JSON.stringify(log.lines),
  )
})

test('faults: a relist does not depend on a broken watch', async () => {
  const { store } = await watchSecrets()
  simulate({ kind: 'blackhole' })
  const name = `created-${created++}`
  await direct.create(SECRETS, { metadata: { namespace: 'default', name }, data: {} })
  const refreshed = store.relist()
  await until('a list request', () => proxy.requests.length > 0)
  proxy.fault = { kind: 'none' }
  await refreshed
  assert.ok(store.objects.has(`default/${name}`), [...store.objects.keys()].join())
})

for (const [what, fault] of [
  ['there is no response', { kind: 'blackhole' }],
  ['every response is 500', { kind: 'respond', status: 500 }],
  ['every response is 503', { kind: 'respond', status: 503 }],
  ['every response is 429', { kind: 'respond', status: 429, headers: { 'retry-after': '1' } }],
] as const) {
  test(`faults: while ${what}, failure and recovery are logged once`, async () => {
    const { cluster, log, store, expectDelivery } = await watchSecrets()
    simulate(fault)
    // Starts a list request, with retries.
    void store.relist()
    await until('some retries', () => proxy.requests.length >= 3)
    const call = cluster.get(SECRETS, { namespace: 'default', name: 'x' })
    const status = fault.kind === 'respond' ? fault.status : 0
    await assert.rejects(call, (error) => error instanceof ApiError && error.status === status)
    proxy.fault = { kind: 'none' }
    await expectDelivery()
    await until('the recovery', () => log.events().includes('api-reachable'))
    assert.deepEqual(log.events(), ['api-unreachable', 'api-reachable'])
  })
}

test('faults: respects Retry-After', async () => {
  const { store, expectDelivery } = await watchSecrets()
  simulate({ kind: 'respond', status: 429, headers: { 'retry-after': '2' } })
  const startedAt = performance.now()
  void store.relist()
  await until('a retry', () => proxy.requests.length >= 2, { everyMs: 20 })
  const ms = performance.now() - startedAt
  assert.ok(ms >= 1990, `retried after ${ms} ms`)
  proxy.fault = { kind: 'none' }
  await expectDelivery()
})

test('faults: lists again after an expired resourceVersion, without a log line', async () => {
  const { expectDelivery, log, store } = await watchSecrets()
  simulate({ kind: 'respond', status: 410, to: isWatch })
  void store.relist()
  await until(
    'a rejected watch',
    () => proxy.requests.filter((line) => line.includes('watch=')).length >= 2,
  )
  proxy.fault = { kind: 'none' }
  await expectDelivery()
  assert.deepEqual(log.events(), [])
})

test('faults: logs a missing permission with the remedy', async () => {
  const { expectDelivery, log, store } = await watchSecrets()
  simulate({ kind: 'respond', status: 403 })
  void store.relist()
  await until('the log line', () => log.events().includes('watch-rejected'))
  assert.match(JSON.stringify(log.lines), /manifests\/bellwether.yaml/)
  proxy.fault = { kind: 'none' }
  // The existing watch can deliver the object before the next list succeeds.
  await expectDelivery()
  await until('the recovery', () => log.events().includes('watch-accepted'))
  assert.deepEqual(log.events(), ['watch-rejected', 'watch-accepted'])
})

test('faults: waits for a slow API server', async () => {
  const { expectDelivery, log } = await watchSecrets()
  simulate({ kind: 'delay', ms: 500 })
  await expectDelivery()
  assert.deepEqual(log.events(), [])
})

test('faults: after etcd was restored from a backup, a watch delivers its state', async () => {
  const { store, expectDelivery } = await watchSecrets()
  await api.restart((data) => cpSync(data, `${data}-backup`, { recursive: true }))
  const backedUp = [...store.objects.keys()]
  // The API server would report nothing until it reaches the version of the last one again.
  for (let i = 0; i < 50; i++) await expectDelivery()
  await api.restart((data) => {
    rmSync(data, { recursive: true })
    renameSync(`${data}-backup`, data)
  })
  await until(
    'the restored objects',
    () => reading('the objects', [...store.objects.keys()]).length === backedUp.length,
  )
  assert.deepEqual([...store.objects.keys()].sort(), backedUp.sort())
  await expectDelivery()
})
