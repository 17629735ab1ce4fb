import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  addressCandidates,
  currentMembers,
  setAllCandidates,
} from '../../../test/fakes/address-candidates.ts'
import { liveMember } from '../../../test/fakes/members.ts'
import { finish } from '../steps.ts'
import { MAX_PREPARED, VipOwners } from './vip-owners.ts'

const newSpeaker = () => new VipOwners({ self: 'a', seq: 0, member: (name) => liveMember(name) })

test('election/first-election: in parts, it has no effect before its end, and then that of one at once', async () => {
  const nodes = ['a', 'b', 'c']
  const ips = Array.from({ length: 2.5 * MAX_PREPARED }, (_, i) => `10.1.${i >> 8}.${i & 255}`)
  const all = addressCandidates(ips, nodes).map((it) => ({ ...it, storedHome: it.home ?? '' }))
  const pause = fc.record({
    members: fc.subarray(['b', 'c']).map((others) => currentMembers(['a', ...others])),
    // Every nth Service is missing.
    nth: fc.integer({ min: 7, max: all.length }),
  })
  const resultOf = (speaker: VipOwners) => {
    const { vips, send } = speaker.takeEffects()
    const owners = finish(speaker.reports.currentOwners(0))
    return {
      answered: vips?.changed.map(({ ip }) => ip).sort(),
      sent: send.flatMap(({ to, message }) => message.ips.map((ip) => `${to} ${ip}`)).sort(),
      owners: owners.map(({ ip, owner, state }) => `${ip} ${owner} ${state}`),
    }
  }
  const property = fc.property(fc.array(pause, { minLength: 1, maxLength: 3 }), (pauses) => {
    const [inParts, atOnce] = [newSpeaker(), newSpeaker()]
    let members = currentMembers(nodes)
    setAllCandidates(inParts, all)
    assert.ok(inParts.prepare(members, 0))
    assert.ok(inParts.awaitsReturn, 'the other addresses may return')
    for (const it of pauses) {
      const { vips, send } = inParts.takeEffects()
      assert.deepEqual([vips?.changed ?? [], send], [[], []])
      const left = all.filter((_, i) => i % it.nth !== 0)
      for (const speaker of [inParts, atOnce]) setAllCandidates(speaker, left)
      members = it.members
      inParts.prepare(members, 0)
    }
    for (const speaker of [inParts, atOnce]) speaker.update(members, 0)
    assert.deepEqual(resultOf(inParts), resultOf(atOnce))
    assert.equal(inParts.prepare(members, 0), false)
  })
  await fc.assert(property, { seed: 1, numRuns: 6 })
})
