import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAllocator, requireDualStack, retain, service } from '../../../test/fakes/services.ts'
import { parsePoolStatus, restoreRetained } from './stored-pool-status.ts'

test('ipam/stored-pool-status: a status with 2^63 free IPv6 addresses is valid', () => {
  const retained = [{ service: 'd/s', addresses: ['fd00::1'], until: '2026-01-01T00:00:00.000Z' }]
  const status = { availableIPv4: 254, availableIPv6: 2 ** 63, retained }
  assert.deepEqual(parsePoolStatus(status).retained, retained)
})

test('ipam/stored-pool-status: a deleted holder gets its addresses of all pools back', () => {
  const { allocator, run } = createAllocator({ six: [['fd00::/126']], four: [['10.0.0.0/30']] })
  retain(allocator, { six: 1000, four: 1000 })
  const holding = (name: string, address: string) => ({
    name,
    status: { holders: [{ address, services: ['default/a'] }] },
  })
  restoreRetained(allocator.retained, [holding('six', 'fd00::2'), holding('four', '10.0.0.2')], 0)
  assert.deepEqual(run(service('a', requireDualStack)).ips, ['10.0.0.2', 'fd00::2'])
})
