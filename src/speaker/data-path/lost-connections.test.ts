/** What a speaker does when forwarding does not deliver connections. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ADDRESSES, setUp, silent } from '../../../test/fakes/forwarding-client.ts'
import { UDP_MS } from '../../core/data-path/plan/owner-history.ts'
import type { MemberSummary } from '../messages/messages.ts'

const member = (name: string, confirms?: boolean): MemberSummary => ({
  name,
  address: '',
  state: 'alive',
  ...(confirms !== undefined && {
    canForward: true,
    forwardingTraits: { confirms, filtersQuestions: false },
  }),
})

/** The address has moved from w2 to this node. */
async function start() {
  const world = setUp()
  const { client, peers, clock, setOwner, tables } = world
  client.setInterfaces(['eth0'])
  client.setMacs([
    ['02:00:00:00:00:02', ADDRESSES.w2],
    ['02:00:00:00:00:03', ADDRESSES.w3],
  ])
  peers.setMembers([member('w2', true), member('w3', true)])
  await setOwner('w2')
  await setOwner('w1')
  // Until then, w2 is in use for new UDP flows.
  await clock.advance(UDP_MS)
  return { ...world, asked: () => tables.at(-1)?.routes[0]?.nodes }
}

test('speaker/lost-connections: the deadline applies only while all asked nodes confirm', async () => {
  const { client, peers, clock, tables } = await start()
  const hasDeadlineWith = async (...members: MemberSummary[]) => {
    peers.setMembers([member('w2', true), ...members])
    await clock.advance(1000)
    assert.equal(client.view.hasDeadline, tables.at(-1)?.hasDeadline === true)
    return client.view.hasDeadline
  }
  assert.equal(await hasDeadlineWith(member('w3', true)), true)
  assert.equal(await hasDeadlineWith(), true, 'the rules stay without a speaker')
  assert.equal(
    await hasDeadlineWith(member('w3')),
    true,
    'and until the next one has written its own',
  )
  assert.equal(await hasDeadlineWith(member('w3', false)), false, 'a node with a flowtable')
  assert.equal(await hasDeadlineWith(member('w3', true)), true)
})

for (const isMember of [true, false]) {
  test(`speaker/lost-connections: overdue connections get ${isMember ? 'a member' : 'a lost node'} that fails its tests left out and named`, async () => {
    const { peers, clock, problems, state, asked } = await start()
    state.silent = [ADDRESSES.w2]
    if (!isMember) peers.setMembers([member('w3', true)])
    await clock.advance(20_000)
    assert.equal(asked()?.length, 2)
    state.counters = { ...state.counters, overdue: 50 }
    await clock.advance(15_000)
    assert.deepEqual(asked(), [ADDRESSES.w3])
    assert.match(problems.at(-1) ?? '', /^packets that this node passes to w2 do not come back/)
    assert.equal(new Set(problems).size, 2, 'no vague report comes first')
    state.silent = []
    await clock.advance(60_000)
    assert.equal(problems.at(-1), undefined)
  })
}

test('speaker/lost-connections: a member that fails the regular test is left out before any harm', async () => {
  const { clock, state, asked } = await start()
  state.silent = [ADDRESSES.w2]
  await clock.advance(180_000)
  assert.deepEqual(asked(), [ADDRESSES.w3])
})

test('speaker/lost-connections: a silent node stays, however often it fails its test', async () => {
  const { peers, clock, problems, state, asked } = await start()
  state.silent = [ADDRESSES.w2]
  peers.setDeadNodes(silent('w2'))
  await clock.advance(240_000)
  assert.deepEqual(asked(), [ADDRESSES.w3, ADDRESSES.w2])
  assert.deepEqual([...new Set(problems)], [undefined])
})

test('speaker/lost-connections: overdue packets start a test of the ports of Services, and alone give no Warning', async () => {
  const { client, clock, problems, state, asked } = await start()
  assert.deepEqual(state.testedPorts, [])
  state.counters = { ...state.counters, overdue: 20 }
  await clock.advance(30_000)
  assert.deepEqual(state.testedPorts, [80])
  assert.deepEqual([...new Set(problems)], [undefined])
  assert.equal(client.counters?.overdue, 20)
  assert.equal(asked()?.length, 2)
})

test('speaker/lost-connections: names the queue fq within a minute if no test packet has ever come back', async () => {
  const { client, peers, clock, problems, state, setOwner } = setUp()
  state.accepted = { ...state.accepted, fqInterfaces: ['eth0'] }
  state.silent = [ADDRESSES.w2]
  client.setInterfaces(['eth0'])
  client.setMacs([['02:00:00:00:00:02', ADDRESSES.w2]])
  peers.setMembers([member('w2', true)])
  await setOwner('w2')
  await clock.advance(25_000)
  assert.equal(problems.at(-1), undefined)
  await clock.advance(20_000)
  assert.match(problems.at(-1) ?? '', /passes to w2 do not come back, and the queue fq of eth0/)
})
