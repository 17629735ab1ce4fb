/** Addresses that pools retain for deleted Services. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  dualStackPool,
  ip,
  onePool,
  pools,
  requestIps,
  requestPool,
  requireDualStack,
  retain,
  service,
  sharing,
} from '../../../../test/fakes/services.ts'
import { parsePoolOptions } from '../../config/parse/pool-annotations.ts'
import { NOT_SHARED } from '../ledger/sharing.ts'
import { countUsage } from '../usage.ts'

test('ipam/retained: no other Service gets a retained address before it expires', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/31']] })
  retain(allocator, { p: 1000 })
  run(service('deleted'))
  allocator.retained.retainOrRelease('default/deleted', 5000)
  assert.equal(allocator.retained.nextDeadline, 6000)
  assert.deepEqual(run(service('a')).ips, ['10.0.0.1'])
  const other = service('b', { key: 'other/b', namespace: 'other', loadBalancerIP: '10.0.0.0' })
  const refused = run(other)
  assert.match(
    refused.events[0]?.message ?? '',
    /10\.0\.0\.0 is retained for the deleted Service default\/deleted/,
  )
  const usage = countUsage(allocator.ledger).get('p')
  assert.deepEqual([usage?.assigned[4], usage?.retained[4], usage?.available[4]], [1, 1, 0n])
  allocator.retained.expire(5999)
  assert.deepEqual(run(other).ips, [])
  allocator.retained.expire(6000)
  assert.deepEqual(run(other).ips, ['10.0.0.0'])
})

test('ipam/retained: a Service gets the address of a deleted one of its namespace if it requests it', () => {
  const { run, allocator } = createAllocator(dualStackPool)
  retain(allocator, { p: 1000 })
  run(service('old', requireDualStack))
  allocator.retained.retainOrRelease('default/old', 0)
  const renamed = run(service('new', { loadBalancerIP: '10.0.0.0' }))
  assert.deepEqual(renamed.ips, ['10.0.0.0'])
  assert.deepEqual(allocator.retained.get('default/old')?.ips, [ip('fd00::1')], 'the other stays')
  assert.deepEqual(run(service('old')).ips, ['10.0.0.1'])
})

test('ipam/retained: a second deletion does not extend the retention', () => {
  const { run, allocator } = createAllocator(onePool)
  retain(allocator, { p: 1000 })
  run(service('deleted'))
  allocator.retained.retainOrRelease('default/deleted', 0)
  allocator.retained.retainOrRelease('default/deleted', 500)
  assert.equal(allocator.retained.nextDeadline, 1000)
  assert.deepEqual(
    [allocator.ledger.allocation('default/deleted'), ...allocator.ledger.allocations],
    [undefined],
  )
})

test('ipam/retained: addresses follow a renamed pool; a pool without retention releases them', () => {
  const { run, allocator } = createAllocator(onePool)
  const { retained } = allocator
  retain(allocator, { p: 1000 })
  run(service('s'))
  retained.retainOrRelease('default/s', 0)
  retain(allocator, { renamed: 1000 }, pools({ renamed: onePool.p }))
  assert.deepEqual(
    retained.list('renamed').map((it) => it.service),
    ['default/s'],
  )
  retain(allocator, { renamed: 1000 }, pools({}))
  assert.equal(retained.nextDeadline, Infinity, 'its pool is gone')
  allocator.setPools(pools(onePool))
  run(service('t'))
  retained.retainOrRelease('default/t', 0)
  assert.equal(retained.get('default/t'), undefined)
})

test('ipam/retained: restores the addresses of each pool, for at most its retention time', () => {
  const { run, allocator } = createAllocator({
    p: [['10.0.0.0/24']],
    q: [['10.1.0.0/16']],
    without: [['10.2.0.0/24']],
  })
  const { retained } = allocator
  retain(allocator, { p: 1000, q: 1000 })
  const restore = (name: string, text: string, until?: number, pool = 'p') =>
    retained.restore(
      { service: `default/${name}`, pool, ips: [ip(text)], sharing: NOT_SHARED },
      0,
      until,
    )
  run(service('existing', requestPool('p')))
  restore('existing', '10.0.0.0', 500)
  restore('other-pool', '10.1.0.1', 500)
  restore('no-retention', '10.2.0.1', 500, 'without')
  restore('unknown-end', '10.0.0.3')
  restore('long', '10.0.0.4', 5000)
  restore('soon', '10.0.0.5', 500)
  for (let i = 0; i < 257; i++) restore(`many${i}`, `10.1.${i % 2}.${i >> 1}`, 600 + i, 'q')
  assert.deepEqual(
    retained.list('p').map((it) => [it.service, it.retainedUntil]),
    [
      ['default/soon', 500],
      ['default/long', 1000],
      ['default/unknown-end', 1000],
    ],
  )
  assert.equal(retained.nextDeadline, 500)
  assert.deepEqual([retained.list('q').length, retained.list('without').length], [256, 0])
  assert.ok(allocator.ledger.allocation('default/existing'))
})

test('ipam/retained: releases an address if the new Service has another family', () => {
  const { run, allocator } = createAllocator(dualStackPool)
  retain(allocator, { p: 1000 })
  run(service('s'))
  allocator.retained.retainOrRelease('default/s', 0)
  const six = { clusterIPs: [ip('fd00:96::7')], ipFamilies: [6] } as const
  const again = run(service('s', six))
  assert.deepEqual([again.ips, again.freed], [['fd00::1'], true])
  const other = service('t', { namespace: 'other', key: 'other/t', loadBalancerIP: '10.0.0.0' })
  assert.deepEqual(run(other).ips, ['10.0.0.0'])
})

test('ipam/retained: an address that an existing Service shares counts as assigned', () => {
  const { run, allocator } = createAllocator(onePool)
  retain(allocator, { p: 1000 })
  run(service('deleted', sharing('k', 80)))
  allocator.retained.retainOrRelease('default/deleted', 0)
  const counts = () => {
    const { assigned, retained } = countUsage(allocator.ledger).get('p') ?? {}
    return [assigned?.[4], retained?.[4]]
  }
  assert.deepEqual(counts(), [0, 1])
  assert.deepEqual(run(service('s', sharing('k', 443))).ips, ['10.0.0.0'])
  assert.deepEqual(counts(), [1, 0])
  allocator.retained.retainOrRelease('default/s', 0)
  assert.deepEqual(counts(), [0, 1])
})

test('ipam/retained: counts each address of a dual-stack Service for its family', () => {
  const { run, allocator } = createAllocator(dualStackPool)
  retain(allocator, { p: 1000 })
  run(service('s', requireDualStack))
  allocator.retained.retainOrRelease('default/s', 0)
  const { assigned, retained } = countUsage(allocator.ledger).get('p') ?? {}
  assert.deepEqual(
    [assigned, retained],
    [
      { 4: 0, 6: 0 },
      { 4: 1, 6: 1 },
    ],
  )
})

test('ipam/retained: a Service that is created again gets its address back, with an event', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/29']] })
  retain(allocator, { p: 1000 })
  run(service('s', { loadBalancerIP: '10.0.0.5' }))
  allocator.retained.retainOrRelease('default/s', 0)
  const result = run(service('s'))
  assert.deepEqual(result.ips, ['10.0.0.5'])
  assert.match(result.events[0]?.message ?? '', /\["10\.0\.0\.5"\] from pool "p", retained since/)
  assert.equal(allocator.retained.nextDeadline, Infinity)
})

test('ipam/retained: releases the addresses that expire first when there are too many', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/16']] })
  retain(allocator, { p: 1000 })
  for (let i = 0; i < 258; i++) run(service(`s${i}`))
  for (let i = 0; i < 258; i++) allocator.retained.retainOrRelease(`default/s${i}`, i)
  const retained = allocator.retained.list('p')
  assert.deepEqual([retained.length, retained[0]?.service], [256, 'default/s2'])
})

test('ipam/retained: does not restore an address that conflicts with an existing Service', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/30']] })
  retain(allocator, { p: 1000 })
  run(service('now', sharing('k', 80)))
  const previous = (name: string, port: number) => ({
    service: `default/${name}`,
    pool: 'p',
    ips: [ip('10.0.0.0')],
    sharing: { key: 'k', backend: '', ports: [`TCP/${port}`] },
  })
  allocator.retained.restore(previous('clashing', 80), 0, 500)
  allocator.retained.restore(previous('sharing', 443), 0, 500)
  assert.deepEqual(
    allocator.retained.list('p').map((it) => it.service),
    ['default/sharing'],
  )
  const usage = countUsage(allocator.ledger).get('p')
  assert.deepEqual([usage?.assigned[4], usage?.retained[4]], [1, 0])
})

test('ipam/retained: a waiting Service can share the address of one that is created again with its key', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/32']] })
  retain(allocator, { p: 1000 })
  run(service('s'))
  assert.ok(run(service('waits', sharing('k', 80))).waiting)
  allocator.retained.retainOrRelease('default/s', 0)
  assert.ok(run(service('s', sharing('k', 443))).freed)
  assert.deepEqual(run(service('waits', sharing('k', 80))).ips, ['10.0.0.0'])
})

test('ipam/retained: a Service that takes the port of a deleted one and moves away releases no retained address', () => {
  const { run, allocator } = createAllocator(onePool)
  retain(allocator, { p: 1000 })
  run(service('s', sharing('k', 80)))
  run(service('deleted', sharing('k', 443)))
  allocator.retained.retainOrRelease('default/deleted', 0)
  const moves = { ...sharing('k', 443), loadBalancerIP: '10.0.0.1' }
  assert.deepEqual(run(service('s', moves)).ips, ['10.0.0.1'])
  assert.deepEqual(run(service('deleted', sharing('k', 443))).ips, ['10.0.0.0'])
})

test('ipam/retained: no pool counts a retained address that several pools contain', () => {
  const { run, allocator } = createAllocator(onePool)
  retain(allocator, { p: 1000 })
  run(service('deleted'))
  allocator.retained.retainOrRelease('default/deleted', 0)
  retain(allocator, { p: 1000 }, pools({ ...onePool, other: [['10.0.0.0/32']] }))
  const usage = countUsage(allocator.ledger).get('p')
  assert.deepEqual([usage?.assigned[4], usage?.retained[4], usage?.total[4]], [0, 0, 3n])
})

test('ipam/retained: no pool counts a retained address that is in no pool any more', () => {
  const { run, allocator } = createAllocator(dualStackPool)
  const it = service('s', requireDualStack)
  run(it)
  retain(allocator, { p: 1000 }, pools(onePool))
  run(it)
  allocator.retained.retainOrRelease(it.key, 0)
  const { assigned, retained } = countUsage(allocator.ledger).get('p') ?? {}
  assert.deepEqual([assigned?.[6], retained?.[6]], [0, 0])
})

test('ipam/retained: a Service that is created again with the other family gets an address of that one', () => {
  const { run, allocator } = createAllocator(dualStackPool)
  retain(allocator, { p: 1000 })
  run(service('s'))
  allocator.retained.retainOrRelease('default/s', 0)
  const ipv6 = { clusterIPs: [ip('fd00:96::1')], ipFamilyPolicy: 'PreferDualStack' } as const
  const { ips, events } = run(service('s', ipv6))
  assert.deepEqual(ips, ['fd00::1'])
  assert.deepEqual(
    events.map(({ message }) => message),
    ['Assigned IP ["fd00::1"] from pool "p"'],
  )
})

test('ipam/retained: a Service that is created again with RequireDualStack gets two addresses or none', () => {
  const { run, allocator } = createAllocator(onePool)
  retain(allocator, { p: 1000 })
  run(service('s'))
  allocator.retained.retainOrRelease('default/s', 0)
  const { ips, events, freed } = run(service('s', requireDualStack))
  assert.deepEqual([ips, freed], [[], true])
  assert.deepEqual(
    events.map(({ reason }) => reason),
    ['AllocationFailed'],
  )
})

const RETAINED = ', retained since "default/s" was deleted'
for (const [pool, expected, messages] of [
  [
    '',
    ['10.0.0.0', 'fd00::1'],
    [`Assigned IP ["10.0.0.0","fd00::1"] from pools "a" and "b"${RETAINED}`],
  ],
  [
    'a',
    ['10.0.0.0', 'fd00:a::1'],
    [`Assigned IP ["10.0.0.0"] from pool "a"${RETAINED}`, 'Assigned additional IP ["fd00:a::1"]'],
  ],
  [
    'b',
    ['10.0.1.0', 'fd00::1'],
    [`Assigned IP ["fd00::1"] from pool "b"${RETAINED}`, 'Assigned additional IP ["10.0.1.0"]'],
  ],
] as const) {
  test(`ipam/retained: of addresses in two pools, a Service gets back those in ${pool ? `the requested pool ${pool}` : 'both'}`, () => {
    const { run, allocator } = createAllocator({
      a: [['10.0.0.0/30', 'fd00:a::/126']],
      b: [['10.0.1.0/30', 'fd00::/126']],
    })
    retain(allocator, { a: 1000, b: 1000 })
    run(service('s', { ...requireDualStack, ...requestIps('10.0.0.0,fd00::1') }))
    allocator.retained.retainOrRelease('default/s', 0)
    const { ips, events } = run(service('s', { ...requireDualStack, ...requestPool(pool) }))
    assert.deepEqual(ips, expected)
    assert.deepEqual(
      events.map(({ message }) => message),
      messages,
    )
  })
}

test('ipam/retained: a wrong share-within-namespace keeps others out, but releases no retained address', () => {
  const specs = { p: [['10.0.0.0/30']] } as const
  const { run, allocator } = createAllocator(specs)
  const of = (namespace: string, port: number) =>
    service('s', {
      key: `${namespace}/s`,
      namespace,
      annotations: { 'metallb.io/allow-shared-ip': 'k' },
      ports: [{ protocol: 'TCP', port }],
    })
  retain(allocator, { p: 1000 })
  for (const it of [of('red', 1), of('blue', 2)]) assert.deepEqual(run(it).ips, ['10.0.0.0'])
  allocator.retained.retainOrRelease('blue/s', 0)
  const annotations = {
    'bellwether.io/retain-addresses': '1s',
    'bellwether.io/share-within-namespace': 'team-a',
  }
  allocator.setPools(pools(specs), new Map([['p', parsePoolOptions('p', annotations, []).options]]))
  assert.deepEqual(run(of('green', 3)).ips, ['10.0.0.1'])
  assert.deepEqual(run(of('blue', 2)).ips, ['10.0.0.0'])
})
