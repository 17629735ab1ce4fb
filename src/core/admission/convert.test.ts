import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { convertBgpPeer } from './convert.ts'
import { reviewConversion } from './review.ts'

const old = (spec: object) => ({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'BGPPeer',
  metadata: { name: 'p', uid: 'u' },
  spec,
})
const v1beta1Spec = fc.record(
  {
    myASN: fc.nat(),
    peerASN: fc.nat(),
    peerAddress: fc.ipV4(),
    peerPort: fc.integer({ min: 1, max: 16_384 }),
    holdTime: fc.constantFrom('90s', '0s'),
    keepaliveTime: fc.constantFrom('30s', '0s'),
    routerID: fc.ipV4(),
    nodeSelectors: fc.constant([{ matchLabels: { a: 'b' } }]),
    password: fc.string(),
    bfdProfile: fc.string(),
    ebgpMultiHop: fc.boolean(),
  },
  { requiredKeys: ['myASN', 'peerASN', 'peerAddress'], noNullPrototype: true },
)

test('admission/convert: v1beta1 to v1beta2 and back changes nothing', async () => {
  await fc.assert(
    fc.property(v1beta1Spec, (spec) => {
      const there = convertBgpPeer(old(spec), 'metallb.io/v1beta2')
      assert.ok(there.ok)
      const fields = (there.object as { spec: object }).spec
      assert.deepEqual(Object.keys(fields).toSorted(), Object.keys(spec).toSorted())
      const back = convertBgpPeer(there.object, 'metallb.io/v1beta1')
      assert.ok(back.ok)
      assert.deepEqual(back.object, old(spec))
    }),
  )
})

test('admission/convert: drops fields that v1beta1 does not have, adds those that it requires', () => {
  const object = {
    ...old({ myASN: 1, dynamicASN: 'external', interface: 'eth0', vrf: 'red' }),
    apiVersion: 'metallb.io/v1beta2',
  }
  const converted = convertBgpPeer(object, 'metallb.io/v1beta1')
  assert.ok(converted.ok)
  assert.deepEqual(converted.object, old({ peerASN: 0, peerAddress: '', myASN: 1 }))
})

test('admission/convert: drops port 0 of v1beta1', () => {
  const converted = convertBgpPeer(old({ peerPort: 0 }), 'metallb.io/v1beta2')
  assert.ok(converted.ok)
  assert.deepEqual((converted.object as { spec: object }).spec, {})
})

for (const [what, object, version, problem] of [
  ['another kind', { kind: 'Pod' }, 'metallb.io/v1beta2', /expected a BGPPeer, got Pod/],
  ['another version', old({}), 'metallb.io/v1', /got metallb.io\/v1beta1 to metallb.io\/v1$/],
] as const) {
  test(`admission/convert: rejects ${what}`, () => {
    const answer = reviewConversion({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'ConversionReview',
      request: { uid: 'u', desiredAPIVersion: version, objects: [object] },
    })
    assert.ok(answer.ok)
    assert.match(answer.summary.problems.join(), problem)
    const { response } = answer.review as { response: { result: { status: string } } }
    assert.equal(response.result.status, 'Failure')
  })
}
