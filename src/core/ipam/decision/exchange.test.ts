/** Dual-stack Services that exchange addresses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  dualStackPool,
  preferDualStack,
  requestIps,
  requestPool,
  requireDualStack,
  service,
} from '../../../../test/fakes/services.ts'
import type { Service } from '../../config/model.ts'

type Spec = Partial<Service>

/** Creates two Services, changes both, and returns their addresses. `first`: index of the one that changes first. */
function change(
  pools: Parameters<typeof createAllocator>[0],
  from: readonly Spec[],
  to: readonly Spec[],
  first: number,
): readonly string[] {
  const { run } = createAllocator(pools)
  const ingress = from.map((spec, i) => run(service(`s${i}`, spec)).ips)
  // The first one waits for the second one.
  for (const i of [first, 1 - first, first]) {
    ingress[i] = run(service(`s${i}`, { ...to[i], ingress: ingress[i] ?? [] })).ips
  }
  return ingress.map(String)
}

for (const [what, pools, policy, from, to, expected] of [
  [
    'their IPv4 addresses with PreferDualStack',
    dualStackPool,
    preferDualStack,
    ['10.0.0.0,fd00::1', '10.0.0.1,fd00::2'].map(requestIps),
    [{ loadBalancerIP: '10.0.0.1' }, requestIps('10.0.0.0')],
    ['10.0.0.1,fd00::1', '10.0.0.0,fd00::2'],
  ],
  [
    'their IPv4 addresses, of which one also requests a free IPv6 address',
    dualStackPool,
    preferDualStack,
    ['10.0.0.0,fd00::1', '10.0.0.1,fd00::2'].map(requestIps),
    ['10.0.0.1,fd00::3', '10.0.0.0'].map(requestIps),
    ['10.0.0.1,fd00::3', '10.0.0.0,fd00::2'],
  ],
  [
    'their IPv6 addresses with RequireDualStack',
    dualStackPool,
    requireDualStack,
    ['10.0.0.0,fd00::1', '10.0.0.1,fd00::2'].map(requestIps),
    ['fd00::2,10.0.0.0', 'fd00::1,10.0.0.1'].map(requestIps),
    ['10.0.0.0,fd00::2', '10.0.0.1,fd00::1'],
  ],
  [
    'their pools with PreferDualStack, although these have only IPv4 addresses',
    { p: [['10.0.0.0/32']], q: [['10.0.1.0/32']] },
    preferDualStack,
    ['p', 'q'].map(requestPool),
    ['q', 'p'].map(requestPool),
    ['10.0.1.0', '10.0.0.0'],
  ],
  [
    'their pools, of which one has IPv6 addresses, too',
    { p: [['10.0.0.0/32', 'fd00::1/128']], q: [['10.0.1.0/32']] },
    preferDualStack,
    ['p', 'q'].map(requestPool),
    ['q', 'p'].map(requestPool),
    ['10.0.1.0', '10.0.0.0,fd00::1'],
  ],
] as const) {
  test(`ipam/exchange: two Services exchange ${what}`, () => {
    const withPolicy = (specs: readonly Spec[]) => specs.map((spec) => ({ ...policy, ...spec }))
    for (const first of [0, 1]) {
      assert.deepEqual(change(pools, withPolicy(from), withPolicy(to), first), expected)
    }
  })
}

test('ipam/exchange: a Service keeps its IPv6 address if it requests only another IPv4 address', () => {
  const both = { ...preferDualStack, ...requestIps('10.0.0.0,fd00::1') }
  const one = { ...preferDualStack, ...requestIps('10.0.0.1') }
  for (const first of [0, 1]) {
    const ips = change(dualStackPool, [both, { loadBalancerIP: '10.0.0.1' }], [one, both], first)
    assert.deepEqual(ips, ['10.0.0.0,fd00::1', '10.0.0.1'])
  }
})

test('ipam/exchange: Services that cannot exchange their addresses do not converge without end', () => {
  const { run } = createAllocator(dualStackPool)
  /** Both have the same IPv6 address, and only at first a sharing key. */
  const request = (name: string, port: number, ips: string, keys = {}) =>
    run(
      service(name, {
        ...preferDualStack,
        ports: [{ protocol: 'TCP', port }],
        annotations: { ...requestIps(ips).annotations, ...keys },
      }),
    )
  const keys = { 'metallb.io/allow-shared-ip': 'k' }
  request('a', 80, '10.0.0.1,fd00::1', keys)
  request('b', 443, '10.0.0.2,fd00::1', keys)
  const freed = [1, 2, 3].map(() => [
    request('a', 80, '10.0.0.2,fd00::1').freed,
    request('b', 443, '10.0.0.1,fd00::1').freed,
  ])
  assert.deepEqual(freed.at(-1), [false, false])
})
