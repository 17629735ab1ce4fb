/** Services whose pool is deleted or changed, and created again. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  dualStackPool,
  ip,
  onePool,
  pools,
  preferDualStack,
  requestIps,
  requireDualStack,
  service,
  withAddresses,
} from '../../../../test/fakes/services.ts'
import { PREVIOUS_ADDRESSES } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { KEEP_INVALID_MS } from '../ledger/holds.ts'
import { GIVE_BACK_MS } from './former-addresses.ts'
import { restoreAllocation } from '../stored/restore.ts'

const other = { other: [['10.7.0.0/30', 'fd00:7::/126']] } as const

for (const [what, specs, spec, ingress, expected] of [
  [
    'keeps the IPv4 address',
    { p: [['10.0.0.0/30', 'fd00:1::/126']] },
    preferDualStack,
    ['10.0.0.3', 'fd00::3'],
    ['10.0.0.3', 'fd00:1::1'],
  ],
  [
    'keeps the IPv6 address',
    { p: [['10.1.0.0/30', 'fd00::/126']] },
    requireDualStack,
    ['10.0.0.3', 'fd00::3'],
    ['10.1.0.0', 'fd00::3'],
  ],
  [
    'keeps the IPv4 address without another one',
    { p: [['10.0.0.0/30']] },
    preferDualStack,
    ['10.0.0.3', 'fd00::3'],
    ['10.0.0.3'],
  ],
  [
    'keeps both addresses if the families are in two pools now',
    { p: [['10.0.0.0/30']], q: [['fd00::/126']] },
    preferDualStack,
    ['10.0.0.3', 'fd00::3'],
    ['10.0.0.3', 'fd00::3'],
  ],
] as const) {
  test(`ipam/former: a Service whose pool changes ${what}`, () => {
    const { run, allocator } = createAllocator(dualStackPool)
    const it = service('s', { ...spec, ingress })
    run(it)
    allocator.setPools(pools(specs))
    assert.deepEqual(run(it, {}, 1000).ips, ingress, 'at first it keeps both')
    assert.deepEqual(run(it, {}, 1000 + KEEP_INVALID_MS).ips, expected)
  })
}

test('ipam/former: a Service that requests a pair keeps both until it can get that pair', () => {
  const { run } = createAllocator(dualStackPool)
  run(
    service('holder', {
      loadBalancerIP: 'fd00::2',
      clusterIPs: preferDualStack.clusterIPs.slice(1),
      ipFamilies: [6],
    }),
  )
  run(service('s', { ...preferDualStack, ...requestIps('10.0.0.1,fd00::1') }))
  const refused = run(service('s', { ...preferDualStack, ...requestIps('10.0.0.1,fd00::2') }))
  assert.deepEqual([refused.ips, refused.waiting], [['10.0.0.1', 'fd00::1'], true])
  const moved = run(service('s', { ...preferDualStack, ...requestIps('10.0.0.1,fd00::3') }))
  assert.deepEqual(moved.ips, ['10.0.0.1', 'fd00::3'])
})

/** Runs a Service until it has lost the address 10.0.0.3 with its pool, and got another one. */
function loseAddress() {
  const { run, allocator } = createAllocator(onePool)
  const it = service('s', { ingress: ['10.0.0.3'] })
  run(it)
  allocator.setPools(pools(other))
  run(it)
  const lost = run(it, {}, KEEP_INVALID_MS)
  assert.deepEqual(lost.ips, ['10.7.0.0'])
  assert.equal(lost.deadline, KEEP_INVALID_MS + GIVE_BACK_MS)
  const annotations = { [PREVIOUS_ADDRESSES]: lost.record ?? '' }
  return {
    run,
    allocator,
    it: { ...it, ...withAddresses(lost.ips), annotations },
    end: lost.deadline,
  }
}

test('ipam/former: a Service gets its address back if a pool contains it again in time', () => {
  const { run, allocator, it, end } = loseAddress()
  allocator.setPools(pools({ renamed: onePool.p, ...other }))
  const result = run(it, {}, end - 1)
  assert.deepEqual([result.ips, result.pool, result.deadline], [['10.0.0.3'], 'renamed', Infinity])
  assert.match(result.events[0]?.message ?? '', /\["10\.0\.0\.3"\] from pool "renamed" again/)
  assert.deepEqual(run(it, {}, end).ips, ['10.0.0.3'])
})

test('ipam/former: after that time it keeps its new address', () => {
  const { run, allocator, it, end } = loseAddress()
  allocator.setPools(pools({ ...onePool, ...other }))
  const result = run(it, {}, end)
  assert.deepEqual(
    [result.ips, result.record, result.deadline],
    [
      ['10.7.0.0'],
      '{"service":"default/s","addresses":["10.7.0.0"],"givenUp":["10.0.0.3"]}',
      Infinity,
    ],
  )
})

test('ipam/former: a Service that requests another address meanwhile does not get it back', () => {
  const { run, allocator, it, end } = loseAddress()
  allocator.setPools(pools({ ...onePool, ...other }))
  assert.deepEqual(run({ ...it, loadBalancerIP: '10.0.0.1' }, {}, end - 1).ips, ['10.0.0.1'])
})

test('ipam/former: the annotation survives a restart, but never lasts longer', () => {
  for (const [text, isRestored] of [
    [undefined, true],
    ['10.0.0.3 until 9999-01-01T00:00:00Z', true],
    ['{"service":"default/s","addresses":["10.0.0.3"],"until":"9999-01-01T00:00:00Z"}', true],
    ['{"service":"default/s","addresses":["10.0.0.3"]}', false],
    ['{"service":"default/s","addresses":7}', false],
    ['10.0.0.3 until x', false],
    ['x until 2026-01-01T00:00:00Z', false],
    ['', false],
  ] as const) {
    const { it } = loseAddress()
    const restarted: Service =
      text === undefined ? it : { ...it, annotations: { [PREVIOUS_ADDRESSES]: text } }
    const { run, allocator } = createAllocator({ ...onePool, ...other })
    restoreAllocation(allocator, restarted, 10_000)
    assert.ok((allocator.memory.get(it.key)?.until ?? 0) <= 10_000 + GIVE_BACK_MS)
    assert.deepEqual(run(restarted, {}, 10_000).ips, [isRestored ? '10.0.0.3' : '10.7.0.0'], text)
  }
})

test('ipam/former: a Service that requests one of its two addresses gets both back', () => {
  const { run, allocator } = createAllocator(dualStackPool)
  run(service('s', preferDualStack))
  const ingress = ['10.0.0.0', 'fd00::1']
  const it = service('s', { ...preferDualStack, loadBalancerIP: '10.0.0.0', ingress })
  allocator.setPools(new Map())
  for (const now of [0, KEEP_INVALID_MS]) run(it, {}, now)
  assert.equal(allocator.ledger.allocation('default/s'), undefined)
  allocator.setPools(pools(dualStackPool))
  assert.deepEqual(run({ ...it, ...withAddresses([]) }, {}, KEEP_INVALID_MS + 1).ips, ingress)
})

test('ipam/former: a Service that is created again and requires both families does not get one alone', () => {
  const { allocator, run } = createAllocator({ p: [['10.0.0.0/32', 'fd00::/126']] })
  run(service('other', requestIps('10.0.0.0')))
  run(service('web', { clusterIPs: [ip('fd00:96::7')], ipFamilies: [6] }))
  allocator.forgetService('default/web', 0)
  const { ips, waiting } = run(service('web', requireDualStack))
  assert.deepEqual([ips, waiting], [[], true])
})

test('ipam/former: a Service that is created again with a lower count gets a former address that is free', () => {
  const { allocator, run } = createAllocator(onePool)
  run(service('first'))
  run(service('web', { annotations: { 'bellwether.io/address-count': '3' } }))
  for (const name of ['first', 'web']) allocator.forgetService(`default/${name}`, 0)
  run(service('other', requestIps('10.0.0.1')))
  assert.deepEqual(run(service('web')).ips, ['10.0.0.2'])
})

test('ipam: a Service that stays without addresses is not warned of another loss', () => {
  const { allocator, run } = createAllocator(onePool)
  allocator.combinesPools = false
  const web = service('web')
  run(web)
  allocator.setPools(new Map())
  run(web)
  run(web, {}, KEEP_INVALID_MS)
  const { events } = run(web, {}, 2 * KEEP_INVALID_MS)
  assert.deepEqual(
    events.map(({ reason }) => reason),
    ['AllocationFailed'],
  )
})
