import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parsePodEndpoints, planRemoval } from './removal.ts'
import type { PodEndpoints } from './removal.ts'

/** `a@w1 b@w2!`: pod a on w1, and pod b on w2, which is not ready. */
const slice = (service: string, pods: string, addressType = 'IPv4'): PodEndpoints => ({
  service: `d/${service}`,
  addressType,
  isManaged: true,
  endpoints: pods.split(' ').map((text) => {
    const [name = '', node = ''] = text.replace('!', '').split('@')
    return { node, pod: { namespace: 'd', name, uid: `u-${name}` }, ready: !text.endsWith('!') }
  }),
})

/** Removes w3; w4 is dead, too. */
function plan(...slices: PodEndpoints[]): [pods: string, services: string, protected_: string] {
  const removal = planRemoval('w3', slices, new Set(['w3', 'w4']))
  const pods = removal.pods.map(({ name }) => name)
  return [pods.join(), removal.services.join(), removal.protectedServices.join()]
}

test('node-failure/removal: pods with another ready endpoint', () => {
  assert.deepEqual(plan(slice('s', 'a@w1 b@w3 c@w3')), ['b,c', 'd/s', ''])
  // The second one is not ready, or its node is dead.
  assert.deepEqual(plan(slice('s', 'b@w3 a@w1!')), ['', '', 'd/s'])
  assert.deepEqual(plan(slice('s', 'b@w3 a@w4')), ['', '', 'd/s'])
  assert.deepEqual(plan(slice('s', 'a@w1 b@w3!')), ['', '', ''])
})

test('node-failure/removal: a pod that another Service needs stays ready', () => {
  assert.deepEqual(plan(slice('s', 'a@w1 b@w3'), slice('t', 'b@w3')), ['', '', 'd/t'])
})

test('node-failure/removal: address families and several slices of a Service', () => {
  const v6 = slice('s', 'b@w3', 'IPv6')
  assert.deepEqual(plan(slice('s', 'a@w1 b@w3'), v6), ['', '', 'd/s'])
  assert.deepEqual(plan(slice('s', 'b@w3'), slice('s', 'a@w1')), ['b', 'd/s', ''])
})

const endpoint = fc.record({
  node: fc.constantFrom('w1', 'w2', 'w3', 'w4'),
  pod: fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'),
  ready: fc.boolean(),
})
const slices = fc.array(
  fc.record({
    service: fc.constantFrom('s', 't', 'u'),
    addressType: fc.constantFrom('IPv4', 'IPv6'),
    endpoints: fc.array(endpoint, { maxLength: 4 }),
  }),
)

test('node-failure/removal: no Service loses its last ready endpoint', async () => {
  await fc.assert(
    fc.property(slices, fc.subarray(['w1', 'w4']), (generated, dead) => {
      // A pod has one node and is ready in all slices or in none.
      const pods = new Map<string, { node: string; ready: boolean }>(
        generated.flatMap(({ endpoints }) => endpoints.map((it) => [it.pod, it] as const)),
      )
      const all = generated.map(({ endpoints, ...rest }) => ({
        ...rest,
        isManaged: true,
        endpoints: endpoints.flatMap(({ pod: name }) => {
          const { node = '', ready = false } = pods.get(name) ?? {}
          return { node, ready, pod: { namespace: 'd', name, uid: name } }
        }),
      }))
      const removal = planRemoval('w3', all, new Set([...dead, 'w3']))
      const removed = new Set(removal.pods.map(({ uid }) => uid))
      const ready = (isRemoved: (uid: string) => boolean) =>
        new Set(
          all.flatMap(({ service, addressType, endpoints }) =>
            endpoints.some((it) => it.ready && !isRemoved(it.pod.uid)) ? service + addressType : [],
          ),
        )
      assert.deepEqual(
        ready((uid) => removed.has(uid)),
        ready(() => false),
      )
      for (const uid of removed) assert.equal(pods.get(uid)?.node, 'w3')
    }),
  )
})

test('node-failure/removal: endpoints without pods or nodes are ignored', () => {
  const parsed = parsePodEndpoints({
    metadata: { namespace: 'd', labels: { 'kubernetes.io/service-name': 's' } },
    addressType: 'IPv4',
    endpoints: [
      { addresses: ['10.0.0.1'], nodeName: 'w1', targetRef: { kind: 'Pod', name: 'a', uid: 'u' } },
      { addresses: ['10.0.0.2'], nodeName: 'w1' },
      { addresses: ['10.0.0.3'], targetRef: { kind: 'Pod', name: 'c', uid: 'v' } },
    ],
  })
  const pod = { namespace: 'd', name: 'a', uid: 'u' }
  assert.deepEqual(parsed?.endpoints, [{ node: 'w1', pod, ready: true }])
  assert.equal(parsePodEndpoints({ metadata: { namespace: 'd' }, addressType: 'IPv4' }), undefined)
})
