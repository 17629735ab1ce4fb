import assert from 'node:assert/strict'
import { test } from 'node:test'
import { countIdleRequests } from './idle-requests.ts'

test('bench/requests: after the start, idle speakers only renew their watches', async () => {
  const { start, perMinute } = await countIdleRequests({ speakers: 4, services: 8, minutes: 40 })
  // The leader renews its Lease. Each controller reads the Secret of the speakers twice a minute.
  assert.deepEqual(Object.keys(perMinute).sort(), ['get', 'update', 'watch'])
  assert.equal(Math.round(perMinute['update'] ?? 0), 60)
  assert.equal(Math.round(perMinute['get'] ?? 0), 4)
  assert.ok((start['list'] ?? 0) >= 4 * 10, JSON.stringify(start))
  // Without BGP, each speaker lists its ServiceBGPStatuses once, and does not watch them.
  assert.equal(start['list'], (start['watch'] ?? 0) + 4)
})
