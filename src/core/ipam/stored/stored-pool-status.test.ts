import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  requireDualStack,
  retain,
  service,
} from '../../../../test/fakes/services.ts'
import { parsePoolStatus, restoreDeleted } from './stored-pool-status.ts'

const holding = (name: string, address: string) => ({
  name,
  status: { holders: [{ address, services: ['default/a'] }] },
})

test('ipam/stored-pool-status: a status with 2^63 free IPv6 addresses is valid', () => {
  const retained = [{ service: 'd/s', addresses: ['fd00::1'], until: '2026-01-01T00:00:00.000Z' }]
  const status = { availableIPv4: 254, availableIPv6: 2 ** 63, retained }
  assert.deepEqual(parsePoolStatus(status).retained, retained)
})

test('ipam/stored-pool-status: a deleted holder gets its addresses of all pools back', () => {
  const { allocator, run } = createAllocator({ six: [['fd00::/126']], four: [['10.0.0.0/30']] })
  retain(allocator, { six: 1000, four: 1000 })
  restoreDeleted(allocator, [holding('six', 'fd00::2'), holding('four', '10.0.0.2')], 0)
  assert.deepEqual(run(service('a', requireDualStack)).ips, ['10.0.0.2', 'fd00::2'])
})

for (const [name, retains, inA] of [
  ['a pool that had its address before', { a: 1000, b: 1000 }, '10.0.1.2'],
  ['an address that no pool has any more', { a: 1000, b: 1000 }, '9.0.0.2'],
  ['its former address in a pool that retains none', { b: 1000 }, '10.0.0.2'],
] as const) {
  test(`ipam/stored-pool-status: a deleted holder that is also listed with ${name} gets its address back`, () => {
    const { allocator, run } = createAllocator({ a: [['10.0.0.0/30']], b: [['10.0.1.0/30']] })
    retain(allocator, retains)
    restoreDeleted(allocator, [holding('a', inA), holding('b', '10.0.1.2')], 0)
    assert.deepEqual(run(service('a')).ips, ['10.0.1.2'])
  })
}

test('ipam/stored-pool-status: an address that two overlapping pools list is retained once', () => {
  const { allocator } = createAllocator({ a: [['10.0.0.0/30']], b: [['10.0.0.0/29']] })
  retain(allocator, { a: 1000, b: 1000 })
  restoreDeleted(allocator, [holding('a', '10.0.0.2'), holding('b', '10.0.0.2')], 0)
  assert.equal(allocator.retained.get('default/a')?.ips.length, 1)
})
