import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from '../../../../test/fakes/preflight-cluster.ts'
import { OBJECT_LIMITS } from '../../../core/admission/object-limits.ts'

test('preflight: warns if no further object of a kind could be created', () => {
  const { max } = OBJECT_LIMITS.get('BGPPeer') ?? assert.fail()
  const nodeSelectors = [{ matchLabels: { rack: 'none' } }]
  const bgpPeers = Array.from({ length: max }, (_, i) => ({
    metadata: { name: `p${i}` },
    spec: { myASN: 1, peerASN: 2, peerAddress: `10.1.${i >> 8}.${i & 255}`, nodeSelectors },
  }))
  const warning = new RegExp(`there are ${max} BGPPeers, and the limit is ${max}`)
  assert.match(run({ parts: { bgpPeers } }).text, warning)
  assert.doesNotMatch(run({ parts: { bgpPeers: bgpPeers.slice(1) } }).text, /the limit is/)
})
