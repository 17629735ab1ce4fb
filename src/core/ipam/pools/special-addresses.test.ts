/** Addresses that no Service can use, and those that something else uses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  createAllocator,
  ip,
  pools,
  preferDualStack,
  requireDualStack,
  service,
  sharing,
} from '../../../../test/fakes/services.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { ConvergeResult } from '../decision/converge.ts'
import { SpecialAddresses, serviceCidrRange } from './special-addresses.ts'
import type { AddressUse } from './special-addresses.ts'
import { countUsage } from '../usage.ts'

const SIX = { clusterIPs: [ip('fd00:96::7')], ipFamilies: [6] } as const
const use = (text: string, by: AddressUse['by'] = 'otherLoadBalancer') => ({
  ip: ip(text),
  description: 'in use',
  by,
})
const messages = ({ events }: ConvergeResult) => events.map(({ message }) => message).join('; ')

for (const [range, next, spec] of [
  ['0.0.0.0', '1.0.0.0', {}],
  ['127.0.0.1', '128.0.0.0', {}],
  ['224.0.0.251', '240.0.0.0', {}],
  ['255.255.255.255', undefined, {}],
  ['10.96.0.10', '10.97.0.0', {}],
  ['::', '::2', SIX],
  ['::1', '::2', SIX],
  ['fe80::1', 'fec0::1', SIX],
  ['ff02::fb', undefined, SIX],
] as const) {
  test(`ipam/special: never assigns ${range}, not even on request`, () => {
    const last = next ?? range
    const { run, allocator } = createAllocator({ p: [[`${range}-${last}`]] })
    allocator.pools.setSpecial(new SpecialAddresses([], serviceCidrRange('10.96.0.0/16')))
    assert.deepEqual(run(service('any', spec)).ips, next === undefined ? [] : [next])
    const refused = run(service('requests', { ...spec, loadBalancerIP: range }))
    assert.deepEqual(refused.ips, [])
    assert.match(messages(refused), /cannot be used by a Service \([\w -]+( [\d./]+)?\)$/)
  })
}

test('ipam/special: a Service keeps an address that turns out to be in the Service CIDR', () => {
  const { run, allocator } = createAllocator({ p: [['10.96.0.0/30']] })
  run(service('s'))
  allocator.pools.setSpecial(new SpecialAddresses([], serviceCidrRange('10.96.0.0/16')))
  assert.deepEqual(run(service('s')).ips, ['10.96.0.0'])
  assert.deepEqual(run(service('t')).ips, [])
})

test('ipam/special: skips anycast addresses of subnets, and assigns them on request with a warning', () => {
  const { run, allocator } = createAllocator({ p: [['fd00:18::/128', 'fd00:18:0:1::/127']] })
  assert.deepEqual(run(service('first', SIX)).ips, ['fd00:18:0:1::1'])
  assert.deepEqual(run(service('second', SIX)).ips, [])
  assert.equal(countUsage(allocator.ledger).get('p')?.available[6], 0n)
  const requested = run(service('second', { ...SIX, loadBalancerIP: 'fd00:18::' }))
  assert.deepEqual(requested.ips, ['fd00:18::'])
  assert.match(messages(requested), /fd00:18:: is a subnet-router anycast address/)
  assert.equal(messages(run(service('second', { ...SIX, loadBalancerIP: 'fd00:18::' }))), '')
})

test('ipam/special: assigns an address that something else uses only on request', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/31']] })
  allocator.pools.setSpecial(new SpecialAddresses([use('10.0.0.0')]))
  assert.deepEqual(run(service('a')).ips, ['10.0.0.1'])
  assert.match(messages(run(service('b'))), /1 of 2 IPv4 addresses in use, the other 1 only on req/)
  const requested = run(service('b', { loadBalancerIP: '10.0.0.0' }))
  assert.deepEqual([requested.ips, requested.events[1]?.type], [['10.0.0.0'], 'Warning'])
  assert.equal(requested.events[1]?.message, '10.0.0.0 is in use')
})

test('ipam/special: a full pool never assigns the address of a node', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/31']] })
  allocator.pools.setSpecial(new SpecialAddresses([use('10.0.0.0', 'node')]))
  assert.deepEqual(run(service('first')).ips, ['10.0.0.1'])
  assert.match(
    messages(run(service('second'))),
    /1 of 2 IPv4 addresses in use, the other 1 only on/,
  )
  assert.deepEqual(run(service('second', { loadBalancerIP: '10.0.0.0' })).ips, ['10.0.0.0'])
})

test('ipam/special: a pool of nothing but addresses of nodes is used last, without a warning', () => {
  const { run, allocator } = createAllocator({ a: [['10.0.0.0/32']], b: [['10.0.1.0/32']] })
  allocator.pools.setSpecial(new SpecialAddresses([use('10.0.0.0', 'node')]))
  assert.deepEqual(run(service('second')).ips, ['10.0.1.0'])
  const last = run(service('third', sharing('k', 80)))
  assert.deepEqual(last.ips, ['10.0.0.0'])
  assert.deepEqual(
    last.events.map(({ reason }) => reason),
    ['IPAllocated'],
  )
  assert.deepEqual(run(service('fourth', sharing('k', 81))).ips, ['10.0.0.0'])
  assert.ok(run(service('fifth')).waiting)
})

test('ipam/special: a dual-stack Service gets the address of a node if there is no other one', () => {
  for (const policy of [preferDualStack, requireDualStack]) {
    const { run, allocator } = createAllocator({ p: [['10.0.0.5/32', 'fd00::1/128']] })
    allocator.pools.setSpecial(new SpecialAddresses([use('10.0.0.5', 'node')]))
    assert.deepEqual(run(service('s', policy)).ips, ['10.0.0.5', 'fd00::1'])
  }
})

test('ipam/special: a reserved address of a node is only assigned on request', () => {
  const { run, allocator } = createAllocator({})
  const specs = pools({ p: [['10.0.0.5/32']] })
  allocator.setPools(specs, new Map([['p', { reserved: specs.get('p')?.ranges ?? [] }]]))
  allocator.pools.setSpecial(new SpecialAddresses([use('10.0.0.5', 'node')]))
  assert.deepEqual(run(service('s')).ips, [])
  assert.deepEqual(run(service('s', { loadBalancerIP: '10.0.0.5' })).ips, ['10.0.0.5'])
})

test('ipam/special: warns of an external IP in a pool that no node announces', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/29']] })
  const externalIPs = ['10.0.0.0', '10.0.0.5', '10.0.0.6', '10.9.9.9'].map(ip)
  allocator.pools.setSpecial(new SpecialAddresses([use('10.0.0.6', 'node')]))
  run(service('other'))
  const result = run(service('s', { externalIPs }))
  assert.deepEqual(result.ips, ['10.0.0.1'])
  assert.match(
    messages(result),
    /no node announces spec\.externalIPs 10\.0\.0\.5: request .* metallb\.io\/loadBalancerIPs instead$/,
  )
  const corrected = service('s', { externalIPs, loadBalancerIP: '10.0.0.5' })
  assert.doesNotMatch(messages(run(corrected)), /externalIPs/)
  assert.equal(messages(run(service('internal', { externalIPs, type: 'ClusterIP' }))), '')
})

test('ipam/special: the last resorts of a pool are the external IPs in its ranges, ascending', async () => {
  const ranges = ['10.0.0.8/30', 'fd00::4/126', '10.0.0.2-10.0.0.4', '10.0.0.6/32']
  const pool = createAllocator({ p: [ranges] }).allocator.pools.byName.get('p') ?? assert.fail()
  const texts = Array.from({ length: 14 }, (_, i) => [`10.0.0.${i}`, `fd00::${i}`]).flat()
  await fc.assert(
    fc.property(fc.shuffledSubarray(texts), fc.constantFrom(4, 6), (used, family) => {
      const special = new SpecialAddresses(used.map((it) => use(it, 'externalIp')))
      const expected = special.uses
        .map((it) => it.ip)
        .filter((it) => it.family === family && pool.ranges.some((its) => rangeContains(its, it)))
      assert.deepEqual(special.lastResorts(pool, family, 8n), expected)
    }),
  )
})
