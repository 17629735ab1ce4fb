/** An API server that ends one connection in 50 requests, the most that `--goaway-chance` allows. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logTo } from '../../../src/ports/log.ts'
import { CONFIG_MAPS } from '../../../src/ports/resources.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import { ApiServer } from './api-server.ts'

const WATCHES = 12
const WRITERS = 4
const WRITES = 200

test('contract/goaway: no write fails or runs twice, and no watch fails or misses a change', async (t) => {
  const api = await ApiServer.start('--goaway-chance=0.02')
  const running = new AbortController()
  t.after(() => {
    running.abort()
    return api.stop()
  })
  const logged: unknown[] = []
  const cluster = api.connect(logTo((...entry) => void logged.push(entry)))
  const namespace = 'default'
  const stores = Array.from({ length: WATCHES }, (_, i) => {
    const options = { namespace, labelSelector: `watch=${i}` }
    return cluster.watch(CONFIG_MAPS, options, () => undefined, running.signal)
  })
  const readStores = () => {
    reading('the log', logged)
    const states = stores.map(({ synced, objects }) => ({ synced, count: objects.size }))
    return reading('the watches', states)
  }
  await until('the lists', () => readStores().every(({ synced }) => synced))
  const write = async (writer: number) => {
    for (let i = 0; i < WRITES; i++) {
      const labels = { watch: `${i % WATCHES}` }
      // A second creation would fail with AlreadyExists.
      await cluster.create(CONFIG_MAPS, {
        metadata: { namespace, name: `map-${writer}-${i}`, labels },
      })
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, (_, i) => write(i)))
  const countSeen = () => readStores().reduce((sum, { count }) => sum + count, 0)
  await until('all objects', () => countSeen() === WRITERS * WRITES)
  assert.deepEqual(logged, [])
})
