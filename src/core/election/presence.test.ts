/** The wait for the routes of connection forwarding, as the packet thread sees it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { currentMembers, setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import { liveMember } from '../../../test/fakes/members.ts'
import { REQUEST_TIMEOUT_MS } from './handover/address-handover.ts'
import type { EligibleMembers } from './members/available-nodes.ts'
import { ServingNodes } from './members/serving-nodes.ts'
import { VipOwners } from './vip-owners.ts'

const ip = '172.18.0.10'

const members = (usable: string[], stable = usable) => ({
  usable: new Set(usable),
  stable: new Set(stable),
})

/** Returns speaker `a`, the first candidate of the address. */
function createSpeaker(hasForwarding = true): VipOwners {
  const a = new VipOwners({ self: 'a', seq: 0, member: liveMember, hasForwarding })
  setAllCandidates(a, [{ service: 'default/web', nodes: ['a', 'b'], ip, interfaces: ['eth0'] }])
  return a
}

/** Speaker `a` has announced the address alone, and sees these members at time 0. */
function returnTo(others: EligibleMembers): VipOwners {
  const a = createSpeaker()
  a.update(members(['a']), 0, { isAlone: true })
  a.onAnnounced([ip], 0)
  a.takeEffects()
  a.update(others, 0)
  return a
}

const release = (a: VipOwners) =>
  a.receive({ kind: 'release', from: 'b', seq: 1, ips: [ip], tags: { receiver: 0, sender: 0 } }, 0)

const takeChanged = (a: VipOwners) => a.takeEffects().vips?.changed.map((it) => it.ip) ?? []

const other = '172.18.0.11'

/** Speaker `a` starts beside `b`, which is a candidate of `ip`, but not of `other`. */
function startBeside(problem: 'apiServer' | undefined, a = createSpeaker()): VipOwners {
  setAllCandidates(a, [
    { service: 'default/web', nodes: ['a', 'b'], ip, interfaces: ['eth0'] },
    { service: 'default/db', nodes: ['a'], ip: other, interfaces: ['eth0'] },
  ])
  const serving = ServingNodes.of([
    ['a', { problem: undefined, networks: [], unforwarded: [] }],
    ['b', { problem, networks: [], unforwarded: [] }],
  ])
  a.update({ ...currentMembers(['a', 'b']), serving }, 0)
  return a
}

test('election/presence: an address that no node releases does not wait for the routes', () => {
  const a = startBeside('apiServer')
  a.takeEffects()
  a.tick(REQUEST_TIMEOUT_MS)
  assert.deepEqual(takeChanged(a), [ip])
})

test('election/presence: at the start, a released address waits 1 s', () => {
  const a = startBeside(undefined)
  release(a)
  a.tick(999)
  assert.deepEqual(takeChanged(a), [other])
  a.tick(1000)
  assert.deepEqual(takeChanged(a), [ip])
})

test('election/presence: a speaker that writes no routes does not wait at the start', () => {
  const a = createSpeaker(false)
  release(startBeside(undefined, a))
  assert.deepEqual(takeChanged(a).toSorted(), [ip, other])
})

test('election/presence: after a return, an address that another node has owned waits 1 s', () => {
  const a = returnTo(members(['a', 'b', 'c']))
  assert.deepEqual(a.takeEffects().vips?.removed, [ip])
  release(a)
  assert.deepEqual(takeChanged(a), [])
  assert.equal(a.nextDeadline, 1000)
  a.tick(1000)
  assert.deepEqual(takeChanged(a), [ip])
})

test('election/presence: beside a member in hold-down, a node still answers, and announces again after 1 s', () => {
  const a = returnTo(members(['a', 'b'], ['a']))
  assert.deepEqual(a.takeEffects().vips, { changed: [], removed: [], othersMayAnswer: false })
  a.tick(1000)
  assert.deepEqual(a.takeEffects().vips?.doubted, [ip])
})

test('election/presence: the wait ends when the node is alone again, or meets MetalLB', () => {
  for (const end of [
    (a: VipOwners) => a.update(members(['a']), 100, { isAlone: true }),
    (a: VipOwners) => a.update({ usable: new Set(['a', 'b', 'c']), stable: undefined }, 100),
  ]) {
    const a = startBeside(undefined)
    release(a)
    assert.deepEqual(takeChanged(a), [other])
    end(a)
    assert.deepEqual(takeChanged(a), [ip])
  }
})

test('election/presence: one of two speakers does not wait, since the other one gives the address up', () => {
  const a = returnTo(members(['a', 'b']))
  release(a)
  assert.ok(a.answeredVip(ip))
})
