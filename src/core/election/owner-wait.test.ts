/** The wait for an owner, after a change of objects has left an address without one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { currentMembers } from '../../../test/fakes/address-candidates.ts'
import { liveMember } from '../../../test/fakes/members.ts'
import type { HandoverMessage } from '../wire/handover.ts'
import { OWNER_WAIT_MS } from './owner-wait.ts'
import { VipOwners } from './vip-owners.ts'

const IP = '172.18.0.10'
const SERVICE = 'default/web'

/** Speaker `a`, which owns the address. `b` is the only other member. */
function setUp() {
  const speaker = new VipOwners({ self: 'a', seq: 0, member: liveMember })
  const members = currentMembers(['a', 'b'])
  /** Returns the changes for the packet thread, and the handover messages. */
  const takeChanges = () => {
    const { vips, send } = speaker.takeEffects()
    const { changed = [], removed = [] } = vips ?? {}
    return [
      ...changed.map(({ releasing }) => (releasing ? 'releasing' : 'owned')),
      ...removed.map(() => 'removed'),
      ...send.map(({ to, message }) => `${message.kind} to ${to}`),
    ]
  }
  const elect = (now: number, nodes: string[], ips = [IP]) => {
    const candidate = { service: SERVICE, ip: IP, nodes, interfaces: 'all' as const }
    const candidates = nodes.length > 0 ? [candidate] : []
    const service = { service: SERVICE, age: '', ips, candidates, homeCandidates: nodes }
    speaker.setCandidates({ changed: [service], removed: [] })
    speaker.update(members, now)
    return takeChanges()
  }
  const tick = (now: number) => {
    speaker.tick(now)
    return takeChanges()
  }
  let seq = 0
  const receive = (now: number, kind: HandoverMessage['kind']) => {
    const tags = { receiver: 0, sender: 0 }
    speaker.receive({ kind, from: 'b', seq: ++seq, tags, ips: [IP] }, now)
    return takeChanges()
  }
  assert.deepEqual(elect(0, ['a']), ['owned'])
  return { speaker, members, takeChanges, elect, tick, receive }
}

for (const [what, nodes] of [
  ['no candidate', []],
  ['no live candidate', ['c']],
] as const) {
  test(`election/owner-wait: with ${what}, the last owner answers during the wait`, () => {
    const { speaker, elect, tick } = setUp()
    assert.deepEqual(elect(1000, [...nodes]), ['releasing'])
    assert.deepEqual(elect(1100, [...nodes]), [])
    assert.equal(speaker.nextDeadline(), 1000 + OWNER_WAIT_MS)
    assert.deepEqual(tick(1000 + OWNER_WAIT_MS), ['removed'])
    assert.ok(speaker.isIdle)
  })
}

test('election/owner-wait: the next owner gets a release, since it may have the address already', () => {
  const { elect, receive } = setUp()
  elect(1000, [])
  assert.deepEqual(elect(1010, ['b']), ['release to b'])
  assert.deepEqual(receive(1011, 'taken'), ['removed'])
})

test('election/owner-wait: the last owner replies to a request, and stops at `taken`', () => {
  const { speaker, elect, tick, receive } = setUp()
  elect(1000, [])
  assert.deepEqual(receive(1005, 'request'), ['release to b'])
  assert.deepEqual(receive(1006, 'taken'), ['removed'])
  assert.deepEqual(tick(1000 + OWNER_WAIT_MS), [])
  assert.equal(speaker.nextDeadline(), undefined, 'it never takes the address back')
})

test('election/owner-wait: the wait ends when the last owner is elected again', () => {
  const { elect, tick } = setUp()
  elect(1000, [])
  assert.deepEqual(elect(1010, ['a']), ['owned'])
  assert.deepEqual(elect(1100, []), ['releasing'])
  assert.deepEqual(tick(1000 + OWNER_WAIT_MS), [])
  assert.deepEqual(tick(1100 + OWNER_WAIT_MS), ['removed'])
})

test('election/owner-wait: an address that its Service has lost does not wait', () => {
  assert.deepEqual(setUp().elect(1000, [], ['172.18.0.11']), ['removed'])
  const { speaker, members, takeChanges } = setUp()
  speaker.setCandidates({ changed: [], removed: [SERVICE] })
  speaker.update(members, 1000)
  assert.deepEqual(takeChanges(), ['removed'])
})

test('election/owner-wait: a last owner that has stopped lets the next one answer, and is not held up later', () => {
  const claimed = setUp()
  claimed.speaker.onAnnounced([IP], 0)
  claimed.elect(1000, [])
  claimed.speaker.onClaimed([IP], 1005)
  assert.deepEqual(claimed.receive(1010, 'release'), ['removed'], 'no `taken`')
  const taken = setUp()
  taken.elect(1000, [])
  taken.receive(1005, 'taken')
  assert.deepEqual(taken.elect(1010, ['a']), ['owned'])
})

test('election/owner-wait: an owner that is elected again does not repeat its former takeover', () => {
  const { speaker, elect, receive } = setUp()
  const takeCauses = (now: number) =>
    speaker.reports.takeCompletedTakeovers(now, now).map((it) => it.cause)
  elect(100, ['b'])
  receive(101, 'taken')
  elect(200, ['a'])
  receive(201, 'release')
  assert.deepEqual(takeCauses(201), ['handover'])
  elect(1000, [])
  elect(1010, ['a'])
  assert.deepEqual(takeCauses(1010), ['first'])
})

test('election/owner-wait: an address that is not in service does not wait', () => {
  const { speaker, elect } = setUp()
  speaker.setCandidates({ changed: [], removed: [], unannounced: new Map([[IP, true]]) })
  assert.deepEqual(elect(1000, []), ['removed'])
})

test('election/owner-wait: a node that has yielded the address does not wait', () => {
  const { speaker, elect } = setUp()
  const tags = { receiver: 0, sender: 0 }
  speaker.receive({ kind: 'taken', from: 'b', seq: 1, tags, ips: [IP] }, 1000)
  assert.deepEqual(elect(1000, []), ['removed'])
})

test('election/owner-wait: no wait follows a process pause', () => {
  const { speaker, elect } = setUp()
  speaker.onPause()
  assert.deepEqual(elect(5000, []), ['removed'])
})
