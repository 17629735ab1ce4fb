import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy } from '../../../test/fakes/snapshot.ts'
import { checkBgpSettings } from './bgp-settings-check.ts'

function check(specs: readonly object[], usesFrrK8s = false) {
  const bgpPeers = specs.map((spec, i) => ({
    metadata: { name: `r${i}` },
    spec: { myASN: 1, peerASN: 2, peerAddress: `10.9.0.${i + 1}`, ...spec },
  }))
  return checkBgpSettings(healthy({ bgpPeers }).bgp.peers, usesFrrK8s)
}

test('doctor/bgp-settings: one remark names both costs of all plain peers', () => {
  const [finding, ...others] = check([{}, {}, { bfdProfile: 'fast', enableGracefulRestart: true }])
  assert.deepEqual([finding?.remark, others], [true, []])
  assert.match(
    finding?.text ?? '',
    /r0.*r1: without bfdProfile.* 90 s; without enableGracefulRestart/,
  )
})

for (const [spec, usesFrrK8s, expected] of [
  [{ holdTime: '20s', enableGracefulRestart: true }, false, /up to 20 s$/],
  [{ holdTime: '0s' }, false, /until it is back;/],
  [{ bfdProfile: 'fast' }, false, /r0: without enableGracefulRestart.* the speakers$/],
  [{}, true, /up to 180 s;.* frr-k8s$/],
] as const) {
  test(`doctor/bgp-settings: the costs of ${JSON.stringify({ ...spec, usesFrrK8s })}`, () => {
    assert.match(check([spec], usesFrrK8s)[0]?.text ?? '', expected)
  })
}
