/** Addresses of new Services, and the events if there is none. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  dualStackPool,
  requestPool,
  ip,
  onePool,
  pools,
  preferDualStack,
  requireDualStack,
  service,
  createAllocator,
  twoPools,
  requestIps,
} from '../../../../test/fakes/services.ts'
import { withRemedy } from '../../reasons/warning-remedies.ts'
import { KEEP_INVALID_MS } from '../ledger/holds.ts'

for (const [what, specs, it, ips] of [
  ['the lowest address', onePool, service('s'), ['10.0.0.0']],
  ['the lowest address of the first pool by name', twoPools, service('s'), ['10.0.1.0']],
  ['ranges in spec order', { p: [['10.0.9.0/24', '10.0.1.0/24']] }, service('s'), ['10.0.9.0']],
  [
    'no address that ends in .0 if the pool avoids it',
    { p: [['10.0.0.0/30'], { avoidBuggyIPs: true }] },
    service('s'),
    ['10.0.0.1'],
  ],
  ['the requested pool', twoPools, service('s', requestPool('b')), ['10.0.2.0']],
  [
    'the requested pool, also if its autoAssign is false',
    { p: [['10.0.0.0/30'], { autoAssign: false }] },
    service('s', requestPool('p')),
    ['10.0.0.0'],
  ],
  ['spec.loadBalancerIP', twoPools, service('s', { loadBalancerIP: '10.0.2.9' }), ['10.0.2.9']],
  ['the annotation loadBalancerIPs', twoPools, service('s', requestIps('10.0.2.9')), ['10.0.2.9']],
  [
    'two requested addresses',
    dualStackPool,
    service('s', { ...requireDualStack, ...requestIps('fd00::2, 10.0.0.2') }),
    ['fd00::2', '10.0.0.2'],
  ],
  [
    'only the requested address with PreferDualStack',
    dualStackPool,
    service('s', { ...preferDualStack, ...requestIps('10.0.0.2') }),
    ['10.0.0.2'],
  ],
  [
    'only the requested address of the second family with PreferDualStack',
    dualStackPool,
    service('s', { ...preferDualStack, loadBalancerIP: 'fd00::2' }),
    ['fd00::2'],
  ],
  ['both families', dualStackPool, service('s', requireDualStack), ['10.0.0.0', 'fd00::1']],
  [
    'both families, the primary family first',
    dualStackPool,
    service('s', { ...requireDualStack, ipFamilies: [6, 4] }),
    ['fd00::1', '10.0.0.0'],
  ],
  [
    'both families with PreferDualStack',
    dualStackPool,
    service('s', preferDualStack),
    ['10.0.0.0', 'fd00::1'],
  ],
  [
    'one family with PreferDualStack if the pools have one',
    onePool,
    service('s', preferDualStack),
    ['10.0.0.0'],
  ],
  [
    'the other family with PreferDualStack if no pool has the primary one',
    { p: [['fd00::/126']] },
    service('s', preferDualStack),
    ['fd00::1'],
  ],
  [
    'the pool with both families, rather than an earlier one with the primary family',
    { a: [['10.0.1.0/24']], b: [['10.0.2.0/24', 'fd00::/126']] },
    service('s', preferDualStack),
    ['10.0.2.0', 'fd00::1'],
  ],
  [
    'a pool that selects its namespace, rather than an unrestricted one',
    {
      a: [['10.0.1.0/24']],
      b: [['10.0.2.0/24'], { serviceAllocation: { namespaces: ['default'] } }],
    },
    service('s'),
    ['10.0.2.0'],
  ],
  [
    'a pool with one matching namespace selector and one matching service selector',
    {
      a: [['10.0.1.0/24']],
      b: [
        ['10.0.2.0/24'],
        {
          serviceAllocation: {
            namespaceSelectors: [{ matchLabels: { team: 'x' } }, {}],
            serviceSelectors: [{ matchLabels: { tier: 'x' } }, {}],
          },
        },
      ],
    },
    service('s'),
    ['10.0.2.0'],
  ],
  [
    'any pool if the address-pool annotation is empty',
    onePool,
    service('s', requestPool('')),
    ['10.0.0.0'],
  ],
  [
    'the pool with the lowest priority number; 0 comes last',
    {
      a: [['10.0.1.0/24'], { serviceAllocation: { priority: 0 } }],
      b: [['10.0.2.0/24'], { serviceAllocation: { priority: 7 } }],
      c: [['10.0.3.0/24'], { serviceAllocation: { priority: 5 } }],
    },
    service('s'),
    ['10.0.3.0'],
  ],
] as const) {
  test(`ipam: assigns ${what}`, () => {
    const result = createAllocator(specs).run(it)
    assert.deepEqual(result.ips, ips, JSON.stringify(result.events))
    assert.equal(result.events[0]?.reason, 'IPAllocated')
  })
}

for (const [what, specs, it, message] of [
  [
    'an address in no pool',
    onePool,
    service('s', { loadBalancerIP: '10.9.9.9' }),
    /10\.9\.9\.9 is in no pool/,
  ],
  [
    'an invalid loadBalancerIP',
    onePool,
    service('s', { loadBalancerIP: '10.0.0.030' }),
    /invalid spec\.loadBalancerIP "10\.0\.0\.030": .*; expected numbers without leading zeros/,
  ],
  [
    'an invalid entry in loadBalancerIPs',
    onePool,
    service('s', requestIps('10.0.0.1,x')),
    /expected one address, or two of different families, got "x": not an IP address/,
  ],
  [
    'an invisible character in loadBalancerIPs',
    onePool,
    service('s', requestIps('10.0.0.1\u200b')),
    /: not an IP address; it contains the invisible character U\+200B/,
  ],
  [
    'two addresses of one family',
    onePool,
    service('s', requestIps('10.0.0.1,10.0.0.2')),
    /two of different families/,
  ],
  [
    'three addresses',
    dualStackPool,
    service('s', { ...requireDualStack, ...requestIps('10.0.0.1,fd00::1,10.0.0.2') }),
    /two of different families/,
  ],
  [
    'different addresses in spec.loadBalancerIP and the annotation',
    onePool,
    service('s', { ...requestIps('10.0.0.1'), loadBalancerIP: '10.0.0.2' }),
    /can not have both/,
  ],
  [
    'an address of another family',
    dualStackPool,
    service('s', { loadBalancerIP: 'fd00::1' }),
    /IPv6 requested, but the service has IPv4/,
  ],
  [
    'one address for a Service that requires two',
    dualStackPool,
    service('s', { ...requireDualStack, loadBalancerIP: '10.0.0.1' }),
    /IPv4 requested, but the service has IPv4 and IPv6/,
  ],
  [
    'an address outside the requested pool',
    twoPools,
    service('s', { ...requestPool('a'), loadBalancerIP: '10.0.2.1' }),
    /is in pool "b", but pool "a" is requested/,
  ],
  [
    'an unknown pool',
    twoPools,
    service('s', requestPool('x')),
    /"default\/s": pool "x": does not exist\. Change .* or create IPAddressPool "x" .*ConfigMap .* is not read/,
  ],
  ['an unknown pool without pools', {}, service('s', requestPool('x')), /create IPAddressPool "x"/],
  [
    'an address if there are no pools',
    {},
    service('s', { loadBalancerIP: '10.0.2.1' }),
    /is in no pool\. Create an IPAddressPool .*ConfigMap .* is not read/,
  ],
  [
    'any address if there are no pools',
    {},
    service('s'),
    /there is no IPAddressPool\. .*is not read.*convert metallb/,
  ],
  [
    'any address if no pool has autoAssign',
    { p: [['10.0.0.0/30'], { autoAssign: false }] },
    service('s'),
    /pool "p": autoAssign is false/,
  ],
  [
    'any address if the pool is for other namespaces',
    { p: [['10.0.0.0/30'], { serviceAllocation: { namespaces: ['x'] } }] },
    service('s'),
    /namespace "default" is not selected/,
  ],
  [
    'an address that the pool avoids',
    { p: [['10.0.0.0/30'], { avoidBuggyIPs: true }] },
    service('s', { loadBalancerIP: '10.0.0.0' }),
    /10\.0\.0\.0 is excluded by avoidBuggyIPs of pool "p"/,
  ],
  [
    'an IPv6 address if no pool has one',
    onePool,
    service('s', { clusterIPs: [ip('fd00:96::7')], ipFamilies: [6] }),
    /pool "p": no IPv6 addresses/,
  ],
  [
    'both families if the pool has one',
    onePool,
    service('s', requireDualStack),
    /no available IPs: pool "p": no IPv6 addresses\. Add IPv6 addresses to [^,]*$/,
  ],
] as const) {
  test(`ipam: explains why it cannot assign ${what}`, () => {
    const result = createAllocator(specs).run(it)
    assert.deepEqual(result.ips, [])
    assert.ok(result.waiting)
    assert.equal(result.events[0]?.reason, 'AllocationFailed')
    assert.equal(result.events[0].type, 'Warning')
    assert.match(withRemedy(result.events[0], 'Service s'), message)
  })
}

test('ipam: names the Service that uses a requested address', () => {
  const { run } = createAllocator(onePool)
  run(service('first', { loadBalancerIP: '10.0.0.1' }))
  const result = run(service('second', { loadBalancerIP: '10.0.0.1' }))
  assert.match(
    result.events[0]?.message ?? '',
    /10\.0\.0\.1 is in use by default\/first: not shared/,
  )
})

test('ipam: reports a full pool; a released address goes to the next Service', () => {
  const { run } = createAllocator(onePool)
  for (const name of ['a', 'b', 'c', 'd']) assert.equal(run(service(name)).ips.length, 1)
  assert.match(run(service('e')).events[0]?.message ?? '', /pool "p": all 4 IPv4 addresses in use/)
  const released = run(service('b', { type: 'ClusterIP' }))
  assert.ok(released.freed)
  assert.deepEqual(run(service('e')).ips, ['10.0.0.1'])
})

test('ipam: keeps the address in the status, even if a lower one is available', () => {
  const { run } = createAllocator(onePool)
  assert.deepEqual(run(service('existing', { ingress: ['10.0.0.2'] })).ips, ['10.0.0.2'])
  assert.deepEqual(run(service('existing', { ingress: ['10.0.0.2'] })).events, [])
  assert.deepEqual(run(service('new')).ips, ['10.0.0.0'])
})

test('ipam: keeps a new address while the status is still empty', () => {
  const { run } = createAllocator(onePool)
  assert.deepEqual(run(service('s')).ips, ['10.0.0.0'])
  const again = run(service('s'))
  assert.deepEqual(again.ips, ['10.0.0.0'])
  assert.deepEqual(again.events, [])
})

test('ipam: replaces an address that is in no pool any more', () => {
  const { run, allocator } = createAllocator(onePool)
  run(service('s'))
  allocator.setPools(pools({ q: [['10.5.0.0/30']] }))
  const it = service('s', { ingress: ['10.0.0.0'] })
  assert.equal(run(it).deadline, KEEP_INVALID_MS)
  const result = run(it, {}, KEEP_INVALID_MS)
  assert.deepEqual(result.ips, ['10.5.0.0'])
  assert.deepEqual(
    result.events.map(({ reason }) => reason),
    ['ClearAssignment', 'IPAllocated', 'AddressLost'],
  )
})

for (const [what, request, ips] of [
  ['another pool', requestPool('b'), ['10.0.2.0']],
  ['another address', { loadBalancerIP: '10.0.1.9' }, ['10.0.1.9']],
] as const) {
  test(`ipam: moves a Service that requests ${what}`, () => {
    const { run } = createAllocator(twoPools)
    run(service('s'))
    const result = run(service('s', { ...request, ingress: ['10.0.1.0'] }))
    assert.deepEqual(result.ips, ips)
    assert.ok(result.freed)
  })
}

test('ipam: keeps the current address if the new request is invalid', () => {
  const { run } = createAllocator(onePool)
  run(service('s'))
  const result = run(service('s', { loadBalancerIP: 'nonsense', ingress: ['10.0.0.0'] }))
  assert.deepEqual(result.ips, ['10.0.0.0'])
  assert.equal(result.events[0]?.reason, 'LoadBalancerFailed')
})

for (const [what, spec, ips] of [
  ['white space around loadBalancerIPs', requestIps(' 10.0.0.2\n'), ['10.0.0.2']],
  ['a comma at the end of loadBalancerIPs', requestIps('10.0.0.2,\n'), ['10.0.0.2']],
  ['an address twice', requestIps('10.0.0.2, 10.0.0.2'), ['10.0.0.2']],
  ['white space around address-pool', requestPool('p\n'), ['10.0.0.0']],
  [
    'the same address in two ways',
    { ...requestIps('10.0.0.2'), loadBalancerIP: '10.0.0.2' },
    ['10.0.0.2'],
  ],
  [
    'one of two addresses in two ways',
    { ...requireDualStack, ...requestIps('10.0.0.2,FD00::0:2'), loadBalancerIP: 'fd00::2' },
    ['10.0.0.2', 'fd00::2'],
  ],
] as const) {
  test(`ipam: accepts ${what}`, () => {
    const { run } = createAllocator({ p: [['10.0.0.0/24', 'fd00::/64']] })
    assert.deepEqual(run(service('s', spec)).ips, ips)
  })
}

test('ipam: warns of an unknown annotation and names the closest one', () => {
  const { run } = createAllocator(onePool)
  const { events } = run(service('s', { annotations: { 'metallb.io/allow-shared': 'k' } }))
  assert.match(
    events.find(({ reason }) => reason === 'unknownAnnotation')?.message ?? '',
    /metallb.io\/allow-shared: unknown annotation, did you mean metallb.io\/allow-shared-ip\?/,
  )
})

test('ipam: no Service gets an address that two pools contain, but one that has it keeps it', () => {
  const { run, allocator } = createAllocator({ wide: [['10.0.0.0/30']] })
  run(service('old'))
  const overlapping = { gateway: [['10.0.0.0/31']], wide: [['10.0.0.0/30']] } as const
  allocator.setPools(pools(overlapping))
  const current = run(service('old', { ingress: ['10.0.0.0'] }))
  assert.deepEqual([current.ips, current.pool, current.events], [['10.0.0.0'], 'wide', []])
  assert.deepEqual(run(service('new')).ips, ['10.0.0.2'])
  const requested = run(service('exact', { loadBalancerIP: '10.0.0.1' }))
  assert.match(requested.events[0]?.message ?? '', /10.0.0.1: several pools contain this address/)
  allocator.setPools(pools({ gateway: [['10.0.0.0/31']], wide: [['10.0.0.2/31']] }))
  const moved = run(service('old', { ingress: ['10.0.0.0'] }))
  assert.deepEqual([moved.ips, moved.pool], [['10.0.0.0'], 'gateway'])
  assert.deepEqual(run(service('exact', { loadBalancerIP: '10.0.0.1' })).ips, ['10.0.0.1'])
})

test('ipam: a Service keeps its address while its pool is renamed, in any order of the changes', () => {
  const [before, both] = [
    { old: [['10.0.0.0/30']] },
    { old: [['10.0.0.0/30']], new: [['10.0.0.0/30']] },
  ] as const
  const after = { new: [['10.0.0.0/30']] } as const
  for (const between of [before, both]) {
    const { run, allocator } = createAllocator(before)
    run(service('first'))
    assert.deepEqual(run(service('s', requestPool('old'))).ips, ['10.0.0.1'])
    allocator.setPools(pools(between))
    const waiting = run(service('s', requestPool('new')))
    assert.deepEqual([waiting.ips, waiting.events], [['10.0.0.1'], []])
    allocator.setPools(pools(after))
    const renamed = run(service('s', requestPool('new')))
    assert.deepEqual([renamed.ips, renamed.pool], [['10.0.0.1'], 'new'])
  }
})

test('ipam: a Service that requests a missing pool keeps its address, with a warning after a moment', () => {
  const { run } = createAllocator(onePool)
  run(service('s'))
  assert.deepEqual(run(service('s', requestPool('x'))).ips, ['10.0.0.0'])
  const { ips, events, deadline } = run(service('s', requestPool('x')), {}, KEEP_INVALID_MS)
  assert.deepEqual([ips, deadline], [['10.0.0.0'], Infinity])
  assert.match(events[0]?.message ?? '', /pool "x" does not exist$/)
  assert.match(events[1]?.message ?? '', /it keeps 10\.0\.0\.0 until .*: pool "x": does not exist/)
})

test('ipam: accepts the deprecated annotation prefix, with a warning', () => {
  const { run } = createAllocator(twoPools)
  const old = { 'metallb.universe.tf/address-pool': 'b' }
  const result = run(service('s', { annotations: old }))
  assert.deepEqual(result.ips, ['10.0.2.0'])
  assert.equal(result.events[0]?.reason, 'deprecatedAnnotation')
  assert.deepEqual(run(service('s', { annotations: old })).events, [])
  const other = { 'metallb.universe.tf/address-pool': 'a' }
  const moved = run(service('s', { annotations: other }))
  assert.deepEqual([moved.ips, moved.events[0]?.reason], [['10.0.1.0'], 'deprecatedAnnotation'])
})
