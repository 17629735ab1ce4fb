/** Services with addresses of both families. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  dualStackPool,
  pools,
  preferDualStack,
  requestIps,
  requestPool,
  requireDualStack,
  service,
} from '../../../../test/fakes/services.ts'
import { KEEP_INVALID_MS } from '../ledger/holds.ts'
import { countUsage } from '../usage.ts'

test('ipam: a request for one address does not take the other one from a Service', () => {
  const { run } = createAllocator(dualStackPool)
  const ingress = ['10.0.0.0', 'fd00::1']
  run(service('s', preferDualStack))
  const unchanged = run(service('s', { ...preferDualStack, ...requestIps('10.0.0.0'), ingress }))
  assert.deepEqual([unchanged.ips, unchanged.events], [ingress, []])
  const moved = run(service('s', { ...preferDualStack, ...requestIps('10.0.0.2'), ingress }))
  assert.deepEqual([moved.ips, moved.waiting], [['10.0.0.2', 'fd00::1'], false])
})

test('ipam: a Service that gets a second address keeps the first one, also if two pools contain it now', () => {
  const { run, allocator } = createAllocator(dualStackPool)
  run(service('s', requestPool('p')))
  allocator.setPools(pools({ ...dualStackPool, q: [['10.0.0.0/31']] }))
  const it = { ...preferDualStack, ...requestPool('p') }
  for (const ingress of [['10.0.0.0'], ['10.0.0.0', 'fd00::1']]) {
    assert.deepEqual(run(service('s', { ...it, ingress })).ips, ['10.0.0.0', 'fd00::1'])
  }
})

test('ipam: PreferDualStack gets one of two requested addresses if the other one is not available', () => {
  const { run } = createAllocator(dualStackPool)
  const holder = service('holder', { loadBalancerIP: '10.0.0.2' })
  run(holder)
  const it = { ...preferDualStack, ...requestIps('10.0.0.2,fd00::2') }
  const first = run(service('s', it))
  assert.deepEqual([first.ips, first.waiting], [['fd00::2'], true])
  assert.match(
    first.events.at(-1)?.message ?? '',
    /it keeps fd00::2 until .*: 10\.0\.0\.2 is in use by default\/holder/,
  )
  run({ ...holder, type: 'ClusterIP' })
  assert.deepEqual(run(service('s', { ...it, ingress: first.ips })).ips, ['10.0.0.2', 'fd00::2'])
})

test('ipam: PreferDualStack with two requested addresses gets that of its only family', () => {
  const { run } = createAllocator(dualStackPool)
  const spec = { ipFamilyPolicy: 'PreferDualStack', ...requestIps('fd00::2,10.0.0.2') } as const
  assert.deepEqual(run(service('s', spec)).ips, ['10.0.0.2'])
})

test('ipam: a Service that requests a pool leaves the other one with both addresses', () => {
  const { run } = createAllocator({ ...dualStackPool, q: [['10.5.0.0/30'], { autoAssign: false }] })
  const ingress = run(service('s', preferDualStack)).ips
  assert.deepEqual(ingress, ['10.0.0.0', 'fd00::1'])
  const moved = run(service('s', { ...preferDualStack, ...requestPool('q'), ingress }))
  assert.deepEqual(moved.ips, ['10.5.0.0'])
})

test('ipam: adds the second family of PreferDualStack when a pool has it', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/30']] })
  const first = run(service('s', preferDualStack))
  assert.ok(first.waiting)
  allocator.setPools(pools({ p: [['10.0.0.0/30', 'fd00::/126']] }))
  const second = run(service('s', { ...preferDualStack, ingress: ['10.0.0.0'] }))
  assert.deepEqual(second.ips, ['10.0.0.0', 'fd00::1'])
  assert.equal(second.waiting, false)
})

const apart = { four: [['10.0.1.0/30']], six: [['fd00::/126']] } as const

test('ipam/dual-stack: ClearAssignment announces a new address only if the Service needs one', () => {
  for (const [request, next] of [
    [{}, ', will attempt for new IP assignment'],
    [requestIps('fd00::1'), ''],
  ] as const) {
    const { run, allocator } = createAllocator(apart)
    const it = service('s', { ...preferDualStack, ...request, ingress: ['10.0.1.0', 'fd00::1'] })
    run(it)
    allocator.setPools(pools({ six: apart.six }))
    run(it)
    const [event] = run(it, {}, KEEP_INVALID_MS).events
    assert.equal(
      event?.message,
      `current IP 10.0.1.0 for "default/s" not allowed by config${next}: 10.0.1.0 is in no pool`,
    )
  }
})

for (const [what, specs, spec, ips, pool] of [
  ['PreferDualStack', apart, preferDualStack, ['10.0.1.0', 'fd00::1'], 'four'],
  ['RequireDualStack', apart, requireDualStack, ['10.0.1.0', 'fd00::1'], 'four'],
  [
    'the primary family IPv6',
    apart,
    { ...requireDualStack, ipFamilies: [6, 4] },
    ['fd00::1', '10.0.1.0'],
    'six',
  ],
  [
    'a request for both addresses',
    apart,
    { ...requireDualStack, ...requestIps('10.0.1.2,fd00::2') },
    ['10.0.1.2', 'fd00::2'],
    'four',
  ],
  [
    'a request for one of the pools: only from that one',
    apart,
    { ...preferDualStack, ...requestPool('six') },
    ['fd00::1'],
    'six',
  ],
  [
    'a pool with both families: only from that one',
    { ...apart, zoo: [['10.0.9.0/30', 'fd00:9::/126']] },
    preferDualStack,
    ['10.0.9.0', 'fd00:9::1'],
    'zoo',
  ],
  [
    'priorities: each family from its best pool',
    {
      ...apart,
      first: [['10.0.7.0/30'], { serviceAllocation: { priority: 1, namespaces: ['default'] } }],
      other: [['fd00:8::/126'], { serviceAllocation: { priority: 1, namespaces: ['x'] } }],
    },
    requireDualStack,
    ['10.0.7.0', 'fd00::1'],
    'first',
  ],
] as const) {
  test(`ipam/dual-stack: addresses from a pool for each family, with ${what}`, () => {
    const { run } = createAllocator(specs)
    const result = run(service('s', spec))
    assert.deepEqual([result.ips, result.pool], [ips, pool], JSON.stringify(result.events))
    const again = run(service('s', { ...spec, ingress: ips }))
    assert.deepEqual(again.ips, ips)
  })
}

test('ipam/dual-stack: the event names both pools, and each one counts the Service', () => {
  const { run, allocator } = createAllocator(apart)
  const { events } = run(service('s', preferDualStack))
  assert.equal(events[0]?.message, 'Assigned IP ["10.0.1.0","fd00::1"] from pools "four" and "six"')
  const counts = () =>
    [...countUsage(allocator.ledger).values()].map(({ services, assigned }) => [services, assigned])
  assert.deepEqual(counts(), [
    [1, { 4: 1, 6: 0 }],
    [1, { 4: 0, 6: 1 }],
  ])
  allocator.ledger.release('default/s')
  assert.deepEqual(counts(), [
    [0, { 4: 0, 6: 0 }],
    [0, { 4: 0, 6: 0 }],
  ])
})

test('ipam/dual-stack: while MetalLB runs, nothing is assigned from two pools, and nothing taken away', () => {
  const { run, allocator } = createAllocator(apart)
  allocator.combinesPools = false
  const both = requestIps('10.0.1.2,fd00::2')
  assert.match(
    run(service('pair', { ...requireDualStack, ...both })).events[0]?.message ?? '',
    /10\.0\.1\.2, fd00::2 are not in one pool/,
  )
  assert.deepEqual(run(service('strict', requireDualStack)).ips, [])
  const first = run(service('s', preferDualStack))
  assert.deepEqual([first.ips, first.waiting], [['10.0.1.0'], true])
  allocator.combinesPools = true
  const complete = service('s', { ...preferDualStack, ingress: first.ips })
  assert.deepEqual(run(complete).ips, ['10.0.1.0', 'fd00::1'])
  allocator.combinesPools = false
  assert.deepEqual(run(complete).ips, ['10.0.1.0', 'fd00::1'])
})
