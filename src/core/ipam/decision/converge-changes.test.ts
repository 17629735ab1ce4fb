/** Addresses of Services and pools that change. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  dualStackPool,
  requestIps,
  requestPool,
  ip,
  onePool,
  pools,
  preferDualStack,
  requireDualStack,
  service,
  createAllocator,
  sharing,
} from '../../../../test/fakes/services.ts'
import { finish } from '../../steps.ts'
import { KEEP_INVALID_MS } from '../ledger/holds.ts'
import { converge } from './converge.ts'
import type { ConvergeResult } from './converge.ts'
import { inRestoreOrder, restoreAllocation } from '../stored/restore.ts'
import { countUsage } from '../usage.ts'

const reasonsOf = ({ events }: ConvergeResult) => events.map(({ reason }) => reason)

test('ipam: the event lists the skipped pools with the reasons', () => {
  const { run } = createAllocator({
    a: [['10.0.1.0/24'], { autoAssign: false }],
    b: [['10.0.2.0/32'], { serviceAllocation: { namespaces: ['default'] } }],
    c: [['10.0.3.0/24'], { serviceAllocation: { namespaces: ['x'] } }],
    d: [['10.0.4.0/24']],
  })
  run(service('first'))
  assert.equal(
    run(service('s')).events[0]?.message,
    'Assigned IP ["10.0.4.0"] from pool "d"; skipped pools "a" (autoAssign is false), ' +
      '"c" (namespace "default" is not selected), "b" (all 1 IPv4 addresses in use)',
  )
})

test('ipam: lists a pool without addresses once, with all missing families', () => {
  const { run } = createAllocator({ a: [['10.0.1.0/32']], b: [['10.0.2.0/32']] })
  run(service('first'))
  assert.equal(
    run(service('s', preferDualStack)).events[0]?.message,
    'Assigned IP ["10.0.2.0"] from pool "b"; skipped pools "a" (all 1 IPv4 addresses in use and no IPv6 addresses)',
  )
  assert.match(
    run(service('late', preferDualStack)).events[0]?.message ?? '',
    /no available IPs: pool "a": all 1 IPv4 addresses in use and no IPv6 addresses; pool "b": all 1 IPv4 addresses in use and no IPv6 addresses$/,
  )
})

test('ipam: a pool whose namespaceSelectors match nothing serves no Service, even on request', () => {
  const { run } = createAllocator({
    p: [
      ['10.0.0.0/30'],
      { serviceAllocation: { namespaceSelectors: [{ matchLabels: { team: 'y' } }] } },
    ],
  })
  assert.deepEqual(run(service('s', requestPool('p'))).ips, [])
})

for (const [what, from, to, ingress, ips, reasons] of [
  [
    'gains a second family and keeps its address',
    {},
    requireDualStack,
    ['10.0.0.2'],
    ['10.0.0.2', 'fd00::1'],
    ['IPAllocated'],
  ],
  [
    'gains its primary family, and its first address stays first',
    { clusterIPs: [ip('fd00:96::7')], ipFamilies: [6] },
    preferDualStack,
    ['fd00::2'],
    ['fd00::2', '10.0.0.0'],
    ['IPAllocated'],
  ],
  [
    'loses its second family and keeps the other',
    preferDualStack,
    {},
    ['10.0.0.2', 'fd00::1'],
    ['10.0.0.2'],
    ['ClearAssignment'],
  ],
  [
    'changes its family',
    {},
    { clusterIPs: [ip('fd00:96::7')], ipFamilies: [6] },
    ['10.0.0.2'],
    ['fd00::1'],
    ['ClearAssignment', 'IPAllocated'],
  ],
] as const) {
  test(`ipam: a Service ${what}`, () => {
    const { run } = createAllocator(dualStackPool)
    run(service('s', { ...from, ingress }))
    const result = run(service('s', { ...to, ingress }))
    assert.deepEqual(result.ips, ips)
    assert.deepEqual(reasonsOf(result), reasons)
  })
}

test('ipam: RequireDualStack keeps its address until another one is available, and then gets both', () => {
  const { run, allocator } = createAllocator({ a: [['10.0.1.0/24']] })
  const it = { ...requireDualStack, ingress: ['10.0.1.7'] }
  const first = run(service('s', it))
  assert.deepEqual(first.ips, ['10.0.1.7'])
  assert.match(
    first.events[0]?.message ?? '',
    /both IPs for "default\/s", it keeps 10\.0\.1\.7 until/,
  )
  assert.ok(first.waiting)
  allocator.setPools(pools({ a: [['10.0.1.0/24']], b: [['10.0.2.0/24', 'fd00::/126']] }))
  assert.deepEqual(run(service('s', it)).ips, ['10.0.1.7', 'fd00::1'])
})

test('ipam: RequireDualStack does not report its own address as in use', () => {
  const { run } = createAllocator({ a: [['10.0.1.7/32']] })
  const [event] = run(service('s', { ...requireDualStack, ingress: ['10.0.1.7'] })).events
  assert.match(
    event?.message ?? '',
    /it keeps 10\.0\.1\.7 until .*: no available IPs: pool "a": no IPv6 addresses$/,
  )
})

for (const ingress of [
  ['10.0.0.1', '10.0.0.2'],
  ['10.0.0.1', '10.0.0.1'],
  ['203.0.113.7', '10.0.0.1'],
]) {
  test(`ipam: keeps one of several addresses in the status (${ingress.join(', ')}), also after a restart`, () => {
    const it = service('s', { ingress })
    for (const restored of [false, true]) {
      const { run, allocator } = createAllocator(onePool)
      if (restored) restoreAllocation(allocator, it, 0)
      const result = run(it, {}, KEEP_INVALID_MS)
      const isLost = restored && ingress[0] === '203.0.113.7'
      const reasons = ['ClearAssignment', ...(isLost ? ['AddressLost'] : [])]
      assert.deepEqual([result.ips, reasonsOf(result)], [['10.0.0.1'], reasons])
    }
  })
}

test('ipam: a Service with two clusterIPs of one family keeps its address, but gets no new one', () => {
  const { run } = createAllocator(onePool)
  const clusterIPs = [ip('10.96.0.1'), ip('10.96.0.2')]
  const without = run(service('s', { clusterIPs }))
  assert.deepEqual([without.ips, reasonsOf(without)], [[], ['noclusterIPsIPFamily']])
  const existing = run(service('t', { clusterIPs, ingress: ['10.0.0.1'] }))
  assert.deepEqual([existing.ips, reasonsOf(existing)], [['10.0.0.1'], ['noclusterIPsIPFamily']])
})

test('ipam: releases the address of a headless Service without an event', () => {
  const { run } = createAllocator(onePool)
  run(service('s'))
  const result = run(service('s', { clusterIPs: [], ipFamilies: [] }))
  assert.deepEqual(
    [result.ips, result.pool, result.freed, result.events],
    [[], undefined, true, []],
  )
})

test('ipam: a new sharing key moves a Service only if it shares its address', () => {
  const { run } = createAllocator(onePool)
  run(service('a', sharing('k', 80)))
  assert.deepEqual(run(service('a', sharing('new', 80))).ips, ['10.0.0.0'])
  run(service('b', sharing('new', 443)))
  const changed = service('b', sharing('other', 443))
  assert.deepEqual(run(changed).ips, ['10.0.0.0'])
  const moved = run(changed, {}, KEEP_INVALID_MS)
  assert.deepEqual(moved.ips, ['10.0.0.1'])
  assert.deepEqual(reasonsOf(moved), ['ClearAssignment', 'IPAllocated', 'AddressLost'])
})

test('ipam: Services with externalTrafficPolicy Local share an address only with the same selector', () => {
  const { run } = createAllocator(onePool)
  const local = { externalTrafficPolicy: 'Local', selector: { app: 'a' } } as const
  run(service('a', { ...sharing('k', 80), ...local }))
  assert.deepEqual(run(service('b', { ...sharing('k', 81), ...local })).ips, ['10.0.0.0'])
  assert.deepEqual(run(service('c', sharing('k', 82))).ips, ['10.0.0.1'])
  const other = { ...local, selector: { app: 'b' } }
  assert.deepEqual(run(service('d', { ...sharing('k', 83), ...other })).ips, ['10.0.0.2'])
})

test('ipam: two Services can swap their addresses', () => {
  const { run } = createAllocator(onePool)
  run(service('a', { loadBalancerIP: '10.0.0.1' }))
  run(service('b', { loadBalancerIP: '10.0.0.2' }))
  const a = service('a', { loadBalancerIP: '10.0.0.2', ingress: ['10.0.0.1'] })
  assert.ok(run(a).waiting)
  assert.deepEqual(run(service('b', { loadBalancerIP: '10.0.0.1', ingress: ['10.0.0.2'] })).ips, [
    '10.0.0.1',
  ])
  assert.deepEqual(run(a).ips, ['10.0.0.2'])
})

test('ipam: does not warn of the deprecated annotation that MetalLB wrote itself', () => {
  const { run } = createAllocator(onePool)
  const annotations = { 'metallb.universe.tf/ip-allocated-from-pool': 'p' }
  assert.deepEqual(reasonsOf(run(service('s', { annotations }))), ['IPAllocated'])
})

test('ipam: assigns a reserved address only on request', () => {
  const { run, allocator } = createAllocator({})
  const reserved = { family: 4, first: ip('10.0.0.0').value, last: ip('10.0.0.2').value } as const
  allocator.setPools(pools(onePool), new Map([['p', { reserved: [reserved] }]]))
  assert.deepEqual(run(service('a')).ips, ['10.0.0.3'])
  assert.match(
    run(service('b')).events[0]?.message ?? '',
    /1 of 4 IPv4 addresses in use, the other 3 only on request/,
  )
  assert.deepEqual(run(service('b', { loadBalancerIP: '10.0.0.1' })).ips, ['10.0.0.1'])
  const { assigned, available, total } = countUsage(allocator.ledger).get('p') ?? {}
  assert.deepEqual([assigned?.[4], available?.[4], total?.[4]], [2, 0n, 4n])
})

test('ipam: a Service shares a reserved address only on request', () => {
  const { run, allocator } = createAllocator({})
  const [reserved] = pools({ r: [['10.0.0.0/32']] }).get('r')?.ranges ?? []
  assert.ok(reserved)
  allocator.setPools(pools(onePool), new Map([['p', { reserved: [reserved] }]]))
  run(service('a', { ...sharing('k', 80), loadBalancerIP: '10.0.0.0' }))
  assert.deepEqual(run(service('b', sharing('k', 443))).ips, ['10.0.0.1'])
})

test('ipam: other ports on a shared address make room for a waiting Service', () => {
  const { run } = createAllocator({ p: [['10.0.0.0/32']] })
  run(service('a', sharing('k', 80)))
  assert.ok(run(service('b', sharing('k', 80))).waiting)
  assert.ok(run(service('a', sharing('k', 443))).freed)
  assert.deepEqual(run(service('b', sharing('k', 80))).ips, ['10.0.0.0'])
})

const local = { externalTrafficPolicy: 'Local', selector: { app: 'x' } } as const
for (const [what, [a, b], [newA, newB]] of [
  ['the policy', [{}, {}], [local, local]],
  ['the policy back', [local, local], [{}, {}]],
  [
    'the selector',
    [local, local],
    [
      { ...local, selector: { app: 'y' } },
      { ...local, selector: { app: 'y' } },
    ],
  ],
  ['the sharing key', [{}, {}], [sharing('new', 80), sharing('new', 443)]],
  ['the ports', [{}, {}], [sharing('k', 443), sharing('k', 80)]],
] as const) {
  test(`ipam: two Services that change ${what} together keep their shared address`, () => {
    const { run } = createAllocator(onePool)
    const first = { ...sharing('k', 80), ...a }
    const second = { ...sharing('k', 443), ...b }
    run(service('first', first))
    assert.deepEqual(run(service('second', second)).ips, ['10.0.0.0'])
    const changed = [
      service('first', { ...first, ...newA }),
      service('second', { ...second, ...newB }),
    ]
    for (const now of [0, KEEP_INVALID_MS - 1, KEEP_INVALID_MS, 2 * KEEP_INVALID_MS]) {
      for (const it of changed) {
        const { ips, events } = run(it, {}, now)
        assert.deepEqual([ips, events], [['10.0.0.0'], []])
      }
    }
  })
}

test('ipam: if only one of two Services changes, that one gets another address after a moment', () => {
  const { run } = createAllocator(onePool)
  run(service('first', sharing('k', 80)))
  const second = service('second', sharing('k', 443))
  run(second)
  const first = service('first', { ...sharing('k', 80), ...local })
  assert.deepEqual([run(first).ips, run(second).ips], [['10.0.0.0'], ['10.0.0.0']])
  assert.deepEqual(run(first, {}, KEEP_INVALID_MS).ips, ['10.0.0.1'])
  assert.deepEqual(run(second, {}, KEEP_INVALID_MS).ips, ['10.0.0.0'])
})

test('ipam: after a restart, the Service that dropped its sharing key moves, not the one that kept it', () => {
  for (const dropped of ['a', 'b']) {
    const { run, allocator } = createAllocator(onePool)
    const services = ['a', 'b'].map((name, index) => {
      const shared = service(name, { ...sharing('k', 80 + index), ingress: ['10.0.0.0'] })
      return name === dropped ? { ...shared, annotations: {} } : shared
    })
    for (const it of finish(inRestoreOrder(allocator, services)))
      restoreAllocation(allocator, it, 0)
    for (const now of [0, KEEP_INVALID_MS]) for (const it of services) run(it, {}, now)
    assert.deepEqual(
      services.map((it) => [it.name, ...run(it, {}, KEEP_INVALID_MS).ips]),
      ['a', 'b'].map((name) => [name, name === dropped ? '10.0.0.1' : '10.0.0.0']),
    )
  }
})

test('ipam: after a restart, a Service that waits for another address displaces none from its own', () => {
  for (const request of [requestIps('10.0.2.1'), requestPool('full')]) {
    const { run, allocator } = createAllocator({ ...onePool, full: [['10.0.2.1/32']] })
    const services = [
      service('holder', { ingress: ['10.0.2.1'] }),
      service('waiting', { ...sharing('k', 80), ...request, ingress: ['10.0.0.0'] }),
      service('staying', { ...sharing('k', 81), annotations: {}, ingress: ['10.0.0.0'] }),
    ]
    for (const it of finish(inRestoreOrder(allocator, services)))
      restoreAllocation(allocator, it, 0)
    for (const now of [0, KEEP_INVALID_MS]) {
      const ips = services.flatMap((it) => run(it, {}, now).ips)
      assert.deepEqual(ips, ['10.0.2.1', '10.0.0.0', '10.0.0.0'])
    }
  }
})

test('ipam: after a restart, another namespace takes no shared address from a Service that waits for another one', () => {
  const { run, allocator } = createAllocator({ a: [['10.0.1.1-10.0.1.2']] })
  const shared = { ...sharing('k', 80), ingress: ['10.0.1.1'] }
  const annotations = { ...shared.annotations, ...requestIps('10.0.1.2').annotations }
  const services = [
    service('holder', { ingress: ['10.0.1.2'] }),
    service('waiting', { ...shared, annotations }),
    service('changed', { ...shared, key: 'other/changed', namespace: 'other' }),
  ]
  for (const it of finish(inRestoreOrder(allocator, services))) restoreAllocation(allocator, it, 0)
  for (const it of services) run(it, {}, 0)
  assert.deepEqual(
    services.map((it) => run(it, {}, KEEP_INVALID_MS).ips),
    [['10.0.1.2'], ['10.0.1.1'], []],
  )
})

test('ipam: after a restart, a waiting Service gets the address that a later one leaves', () => {
  const { allocator } = createAllocator({ a: [['10.0.1.1/32']], b: [['10.0.2.1/32']] })
  const waiting = service('waiting', requestPool('a'))
  const leaving = service('leaving', { ...requestPool('b'), ingress: ['10.0.1.1'] })
  restoreAllocation(allocator, leaving, 0)
  assert.deepEqual(converge(allocator, waiting, 0).ips, [])
  assert.deepEqual(converge(allocator, leaving, 0).ips, ['10.0.2.1'])
  assert.ok(allocator.pools.takeFreed())
  assert.deepEqual(converge(allocator, waiting, 0).ips, ['10.0.1.1'])
})

for (const pool of ['missing', 'full']) {
  test(`ipam: a Service that waits for a ${pool} pool gets no more addresses of its former one`, () => {
    const { run } = createAllocator({ a: [['10.0.1.1-10.0.1.3']], full: [['10.0.2.1/32']] })
    run(service('other', requestPool('full')))
    run(service('web'))
    const annotations = { ...requestPool(pool).annotations, 'bellwether.io/address-count': '2' }
    for (const now of [0, KEEP_INVALID_MS]) {
      assert.deepEqual(run(service('web', { annotations }), {}, now).ips, ['10.0.1.1'])
    }
  })
}

test('ipam: an old status does not put a Service beside the one that has got its address since', () => {
  const { run } = createAllocator({ p: [['10.0.0.1/32']] })
  const stale = service('a', { ingress: ['10.0.0.1'] })
  assert.deepEqual(run(stale).ips, ['10.0.0.1'])
  assert.deepEqual(run({ ...stale, type: 'ClusterIP' }).ips, [])
  const other = service('b', { ports: [{ protocol: 'TCP', port: 443 }] })
  assert.deepEqual(run(other).ips, ['10.0.0.1'])
  assert.deepEqual(run(stale).ips, [])
})
