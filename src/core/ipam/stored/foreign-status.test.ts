/** Services without a loadBalancerClass that another controller serves. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  requestIps,
  requestPool,
  service,
} from '../../../../test/fakes/services.ts'
import { hasForeignStatus } from './foreign-status.ts'

const labeled = { serviceAllocation: { serviceSelectors: [{ matchLabels: { metallb: 'true' } }] } }
const ingress = ['203.0.113.7']

for (const [what, isForeign, pool, spec] of [
  ['with an address of another controller', true, labeled, { ingress }],
  ['with a host name of another controller', true, labeled, { ingress: ['lb.example'] }],
  ['if no pool has autoAssign', true, { autoAssign: false }, { ingress }],
  ['without a status', false, labeled, {}],
  ['that a pool selects', false, labeled, { ingress, labels: { metallb: 'true' } }],
  ['that every pool serves', false, {}, { ingress }],
  ['with an address of a pool', false, { autoAssign: false }, { ingress: ['10.0.0.1'] }],
  ['with an address of a pool that is not meant for it', true, labeled, { ingress: ['10.0.0.1'] }],
  [
    'that requests an address of a pool',
    false,
    { autoAssign: false },
    { ingress, loadBalancerIP: '10.0.0.1' },
  ],
  ['that requests a pool', false, labeled, { ingress, ...requestPool('x') }],
  ['that requests an address', false, labeled, { ingress, ...requestIps('10.0.0.1') }],
  [
    'that had an address of a pool',
    false,
    labeled,
    { ingress, annotations: { 'metallb.io/ip-allocated-from-pool': 'old' } },
  ],
  ['of another type', false, labeled, { ingress, type: 'ClusterIP' }],
] as const) {
  test(`ipam/foreign: a Service ${what} is ${isForeign ? 'foreign' : 'ours'}`, () => {
    const { allocator } = createAllocator({ p: [['10.0.0.0/30'], pool] })
    assert.equal(hasForeignStatus(allocator, service('s', spec)), isForeign)
  })
}

test('ipam/foreign: a Service with an allocation is ours, whatever its status contains', () => {
  const { allocator, run } = createAllocator({ p: [['10.0.0.0/30']] })
  run(service('s'))
  allocator.setPools(new Map())
  assert.equal(hasForeignStatus(allocator, service('s', { ingress })), false)
})
