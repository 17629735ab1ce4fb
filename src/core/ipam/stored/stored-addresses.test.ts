/** The record of a Service is bounded, and gives a user who writes it no more than a request. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { createAllocator, ip, pools, service } from '../../../../test/fakes/services.ts'
import { ADDRESS_COUNT, PREVIOUS_ADDRESSES } from '../../config/annotations.ts'
import { parseRange } from '../../net/ip-range.ts'
import { MAX_DELETED } from '../history/deleted-services.ts'
import { MAX_FORMER } from '../history/former-addresses.ts'
import { restoreAllocation } from './restore.ts'
import { SpecialAddresses } from '../pools/special-addresses.ts'

const wide = { p: [['10.0.0.0/16']] } as const

const forge = (record: object, annotations = {}) =>
  service('s', {
    annotations: {
      [PREVIOUS_ADDRESSES]: JSON.stringify({ service: 'default/s', ...record }),
      ...annotations,
    },
  })

for (const field of ['addresses', 'former', 'givenUp']) {
  test(`ipam/record: "${field}" yields no address that is held, retained, closed or of a node`, () => {
    const closed = { serviceAllocation: { namespaces: ['other'] } }
    const { allocator, run } = createAllocator({})
    const all = pools({ ...wide, closed: [['10.1.0.0/24'], closed] })
    allocator.setPools(all, new Map([['p', { retainMs: 1000 }]]))
    allocator.pools.setSpecial(
      new SpecialAddresses([{ ip: ip('10.0.0.9'), description: '', by: 'node' }]),
    )
    for (const name of ['holder', 'deleted']) run(service(name))
    allocator.forgetService('default/deleted', 0)
    const ips = ['10.0.0.0', '10.0.0.1', '10.1.0.1', '10.0.0.9', '203.0.113.1']
    assert.deepEqual(run(forge({ [field]: ips })).ips, ['10.0.0.2'])
  })
}

for (const [field, what, expected] of [
  ['addresses', 'one reserved address, as a request does', ['10.0.1.1', '10.0.0.0']],
  ['former', 'no reserved address', ['10.0.0.0', '10.0.0.1']],
] as const) {
  test(`ipam/record: "${field}" yields ${what}`, () => {
    const { allocator, run } = createAllocator(wide)
    const range = parseRange('10.0.1.0/24')
    assert.ok(range.ok)
    allocator.setPools(allocator.pools.byName, new Map([['p', { reserved: [range.value] }]]))
    const it = forge({ [field]: ['10.0.1.1', '10.0.1.2'] }, { [ADDRESS_COUNT]: '2' })
    assert.deepEqual(run(it).ips, expected)
  })
}

test('ipam/record: it yields no more addresses than the Service may have, and reserves none', () => {
  const { run } = createAllocator({ p: [['10.0.0.0/31']] })
  assert.deepEqual(run(forge({ addresses: ['10.0.0.1', '10.0.0.0'] })).ips, ['10.0.0.1'])
  assert.deepEqual(run(service('other')).ips, ['10.0.0.0'])
})

test('ipam/record: with any text, a Service gets one address', async () => {
  const field = fc.oneof(fc.jsonValue(), fc.array(fc.oneof(fc.ipV4(), fc.constant('10.0.0.7'))))
  const fields = { addresses: field, former: field, givenUp: field, pools: field, until: field }
  const record = fc.record(fields, { requiredKeys: [] })
  const text = record.map((it) => JSON.stringify({ service: 'default/s', ...it }))
  await fc.assert(
    fc.property(fc.oneof(fc.string(), text), (value) => {
      const { allocator, run } = createAllocator(wide)
      const it = service('s', { annotations: { [PREVIOUS_ADDRESSES]: value } })
      restoreAllocation(allocator, it, 0)
      assert.equal(run(it).ips.length, 1)
    }),
  )
})

test('ipam/record: it forgets the oldest addresses, which others then get first again', () => {
  const { run } = createAllocator(wide)
  const results = Array.from({ length: MAX_FORMER + 2 }, (_, i) =>
    run(service('s', { loadBalancerIP: `10.0.0.${i}` })),
  )
  const { givenUp } = JSON.parse(results.at(-1)?.record ?? '') as { givenUp: string[] }
  assert.deepEqual([givenUp.length, givenUp.at(-1)], [MAX_FORMER, '10.0.0.1'])
  assert.deepEqual(run(service('other')).ips, ['10.0.0.0'])
})

test('ipam/record: the controller forgets the Services that were deleted first', () => {
  const { allocator, run } = createAllocator(wide)
  for (let i = 0; i <= MAX_DELETED; i++) {
    run(service(`s${i}`))
    allocator.forgetService(`default/s${i}`, 0)
  }
  assert.deepEqual(run(service('other')).ips, ['10.0.0.0'])
  assert.deepEqual(run(service('s1')).ips, ['10.0.0.1'])
})
