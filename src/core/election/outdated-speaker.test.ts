import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import { liveMember } from '../../../test/fakes/members.ts'
import { ServingNodes } from './members/serving-nodes.ts'
import { VipOwners } from './vip-owners.ts'

const [ip, names] = ['172.18.0.10', new Set(['a', 'b'])]

function electOnlyCandidate(): VipOwners {
  const a = new VipOwners({ self: 'a', seq: 0, member: liveMember })
  setAllCandidates(a, [{ service: 'default/web', nodes: ['a'], ip, interfaces: ['eth0'] }])
  a.update({ usable: names, stable: names }, 0)
  return a
}

test('election: an outdated speaker probes before it answers, and takes no address back', () => {
  const a = electOnlyCandidate()
  a.setOutdated(true)
  assert.equal(a.takeEffects().vips?.othersMayAnswer, true)
  a.receive({ kind: 'taken', from: 'b', seq: 1, ips: [ip], tags: { receiver: 0, sender: 0 } }, 0)
  a.tick(600_000)
  assert.equal(a.answeredVip(ip), undefined)
  a.setOutdated(false)
  a.tick(610_000)
  assert.ok(a.answeredVip(ip))
})

test('election: an owner announces again when another speaker becomes outdated, but not when it does itself', () => {
  const doubted = ['b', 'a'].map((node) => {
    const a = electOnlyCandidate()
    a.takeEffects()
    const serving = ServingNodes.of([
      [node, { problem: 'apiServer', networks: [], unforwarded: [] }],
    ])
    a.update({ usable: names, stable: names, serving }, 0)
    return a.takeEffects().vips?.doubted
  })
  assert.deepEqual(doubted, [[ip], undefined])
})
