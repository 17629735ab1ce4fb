import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import type { Member } from '../memberlist/members.ts'
import { encodeNodeMetadata } from '../memberlist/node-metadata.ts'
import { VipOwners } from './vip-owners.ts'

const [ip, names] = ['172.18.0.10', new Set(['a', 'b'])]
const FROM_B = { from: 'b', seq: 1, ips: [ip], tags: { receiver: 0, sender: 0 } }

function electOnlyCandidate(isOutdated: boolean): VipOwners {
  const member = (name: string) =>
    ({ name, state: 'alive', meta: encodeNodeMetadata(true, 0) }) as Member
  const a = new VipOwners({ self: 'a', seq: 0, member })
  a.setOutdated(isOutdated)
  setAllCandidates(a, [{ service: 'default/web', nodes: ['a'], ip, interfaces: ['eth0'] }])
  a.update({ usable: names, stable: names }, 0)
  return a
}

const takeTentative = (owners: VipOwners) =>
  owners.takeEffects().vips?.changed.map((it) => it.isTentative ?? false)

test('election: an outdated speaker probes before it answers, and takes no address back', () => {
  const a = electOnlyCandidate(false)
  a.setOutdated(true)
  assert.equal(a.takeEffects().vips?.isAlone, true)
  a.receive({ kind: 'taken', ...FROM_B }, 0)
  a.tick(600_000)
  assert.equal(a.answered.length, 0)
  a.setOutdated(false)
  a.tick(610_000)
  assert.equal(a.answered.length, 1)
})

test('election: an outdated speaker leaves an address to the node that answers, and looks again', () => {
  const a = electOnlyCandidate(true)
  for (const now of [0, 3000]) {
    a.tick(now)
    assert.deepEqual(takeTentative(a), [true])
    a.onClaimed([ip], now)
    assert.deepEqual(a.takeEffects().vips?.removed, [ip])
  }
  a.setOutdated(false)
  a.tick(6000)
  assert.deepEqual(takeTentative(a), [false])
})

for (const isReplyFirst of [true, false]) {
  test(`election: an outdated speaker takes an address that is released ${isReplyFirst ? 'after' : 'before'} the reply to its probe`, () => {
    const a = electOnlyCandidate(true)
    a.takeEffects()
    if (isReplyFirst) a.onClaimed([ip], 0)
    a.receive({ kind: 'release', ...FROM_B }, 0)
    if (!isReplyFirst) a.onClaimed([ip], 0)
    assert.deepEqual(takeTentative(a), [false])
  })
}
