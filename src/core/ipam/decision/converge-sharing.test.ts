/** Services that share an address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  onePool,
  pools,
  preferDualStack,
  requireDualStack,
  service,
  sharing,
  twoPools,
  withAddresses,
} from '../../../../test/fakes/services.ts'
import { KEEP_INVALID_MS } from '../ledger/holds.ts'
import { countUsage } from '../usage.ts'

test('ipam: Services with the same sharing key and different ports share an address', () => {
  const { run } = createAllocator(onePool)
  assert.deepEqual(run(service('a', sharing('k', 80))).ips, ['10.0.0.0'])
  assert.deepEqual(run(service('b', sharing('k', 443))).ips, ['10.0.0.0'])
  assert.deepEqual(run(service('c', sharing('k', 80))).ips, ['10.0.0.1'])
  assert.deepEqual(run(service('d', sharing('other', 81))).ips, ['10.0.0.2'])
  assert.deepEqual(run(service('e')).ips, ['10.0.0.3'])
})

test('ipam: a Service joins the address of its sharing key, also if a lower one is free', () => {
  const { run, allocator } = createAllocator({ p: [['172.18.43.0/28']] })
  const dns = (protocol: string) => ({ ...sharing('dns', 53), ports: [{ protocol, port: 53 }] })
  run(service('a-guest'))
  assert.deepEqual(run(service('dns-tcp', dns('TCP'))).ips, ['172.18.43.1'])
  allocator.ledger.release('default/a-guest')
  assert.deepEqual(run(service('dns-udp', dns('UDP'))).ips, ['172.18.43.1'])
  assert.deepEqual(run(service('second', dns('TCP'))).ips, ['172.18.43.0'])
})

test('ipam: a Service joins the address of its sharing key, also if an earlier pool has a free one', () => {
  const { run } = createAllocator(twoPools)
  run(service('first', { ...sharing('k', 80), loadBalancerIP: '10.0.2.7' }))
  assert.deepEqual(run(service('second', sharing('k', 443))).ips, ['10.0.2.7'])
})

test('ipam: checks a new Service against every Service on a shared address', () => {
  const { run } = createAllocator(onePool)
  const at = { loadBalancerIP: '10.0.0.0' }
  run(service('a', { ...sharing('k', 80), ...at }))
  run(service('b', { ...sharing('k', 443), ...at }))
  const refused = run(service('c', { ...sharing('k', 443), ...at }))
  assert.match(refused.events[0]?.message ?? '', /in use by default\/b: port TCP\/443 is in use/)
})

test('ipam: a shared address is free after the last Service released it', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/32']] })
  run(service('a', sharing('k', 80)))
  run(service('b', sharing('k', 443)))
  assert.equal(allocator.ledger.release('default/a'), true)
  assert.equal(allocator.ledger.release('default/a'), false)
  assert.deepEqual(run(service('c')).ips, [])
  assert.equal(countUsage(allocator.ledger).get('p')?.assigned[4], 1)
  assert.equal(allocator.ledger.release('default/b'), true)
  assert.deepEqual(run(service('c')).ips, ['10.0.0.0'])
})

test('ipam: a Service keeps an address without a sharing key when the other one there gets a second address', () => {
  const four = ['10.0.0.0/32']
  const { run, allocator } = createAllocator({ four: [four] })
  const withKey = { a: sharing('k', 80), b: { ...preferDualStack, ...sharing('k', 443) } }
  const a = { ...withKey.a, annotations: {}, ingress: ['10.0.0.0'] }
  const b = { ...withKey.b, annotations: {}, ingress: ['10.0.0.0'] }
  run(service('a', withKey.a))
  run(service('b', withKey.b))
  for (const now of [0, KEEP_INVALID_MS]) {
    assert.deepEqual(run(service('a', a), {}, now).ips, ['10.0.0.0'])
    assert.deepEqual(run(service('b', b), {}, now).ips, ['10.0.0.0'])
  }
  allocator.setPools(pools({ four: [four], six: [['fd00::1/128']] }))
  assert.deepEqual(run(service('b', b), {}, KEEP_INVALID_MS).ips, ['10.0.0.0', 'fd00::1'])
  assert.deepEqual(run(service('a', a), {}, KEEP_INVALID_MS).ips, ['10.0.0.0'])
})

test('ipam: white space around a sharing key does not matter', () => {
  const { run } = createAllocator(onePool)
  run(service('a', sharing('k', 80)))
  assert.deepEqual(run(service('b', sharing('k\n', 81))).ips, ['10.0.0.0'])
})

test('ipam: usage counts a shared address once', () => {
  const { run, allocator } = createAllocator({
    p: [['10.0.0.0/24', 'fd00::/64'], { avoidBuggyIPs: true }],
  })
  run(service('a', { ...requireDualStack, ...sharing('k', 80) }))
  run(service('b', sharing('k', 443)))
  assert.deepEqual(countUsage(allocator.ledger).get('p'), {
    services: 2,
    assigned: { 4: 1, 6: 1 },
    retained: { 4: 0, 6: 0 },
    total: { 4: 254n, 6: 2n ** 64n },
    exhausted: { 4: false, 6: false },
    available: { 4: 253n, 6: 2n ** 64n - 2n },
  })
})

test('ipam: usage of shared addresses follows a renamed pool', () => {
  const { run, allocator } = createAllocator({ old: [['10.0.0.0/30']] })
  const both = [service('a', sharing('k', 80)), service('b', sharing('k', 443))]
  for (const it of both) run(it)
  allocator.setPools(pools({ renamed: [['10.0.0.0/30']] }))
  for (const it of both) run({ ...it, ...withAddresses(['10.0.0.0']) })
  const { assigned, available } = countUsage(allocator.ledger).get('renamed') ?? {}
  assert.deepEqual([assigned?.[4], available?.[4]], [1, 3n])
})
