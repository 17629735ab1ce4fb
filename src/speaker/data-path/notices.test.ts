import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { connectionTo } from '../../../test/fakes/connections.ts'
import { formatIpBytes } from '../../core/net/ip.ts'
import { Notices } from './notices.ts'

const [A, B, C] = ['192.0.2.1', '192.0.2.2', '192.0.2.3']

/** The node serves A and B, and each has one connection. */
function setUp() {
  const clock = new FakeClock()
  const sent: string[] = []
  const state = {
    all: [A, B],
    served: [A, B],
    routed: [] as string[],
    isOpen: true,
    hasNeighbor: true,
    lists: 0,
  }
  const notices = new Notices({
    clock,
    log: { warn: (event) => assert.fail(event) },
    findAddresses: () => ({ all: new Set(state.all), served: state.served }),
    isRouted: (ip) => state.routed.includes(ip),
    findNeighbor: () => (state.hasNeighbor ? '192.0.2.200' : undefined),
    listConnections(ips) {
      state.lists++
      return Promise.resolve(state.isOpen ? ips.map(connectionTo) : [])
    },
    sendAcks: (acks) => sent.push(...acks.map((it) => formatIpBytes(it.connection.address))),
  })
  /** Returns the addresses of the notices in this time. */
  const sentIn = async (ms: number, withdrawn?: string[]) => {
    notices.setChanged(withdrawn)
    await clock.advance(0)
    await clock.advance(ms)
    return sent.splice(0)
  }
  return { clock, notices, state, sentIn }
}

test('speaker/notices: only a moved address gets notices, which are repeated while it has connections', async () => {
  const { state, sentIn } = setUp()
  assert.deepEqual(await sentIn(600_000), [])
  state.served = [B]
  assert.deepEqual(await sentIn(1000), [A])
  assert.deepEqual(await sentIn(120_000), [A])
  state.isOpen = false
  assert.deepEqual(await sentIn(600_000), [])
  assert.equal(state.lists, 3)
})

test('speaker/notices: any served address can move, but another order or a repetition is no move', async () => {
  const { state, sentIn } = setUp()
  Object.assign(state, { all: [A, B, C], served: [A, B, C] })
  await sentIn(1000)
  const serve = (...served: string[]) => {
    state.served = served
    return sentIn(1000)
  }
  assert.deepEqual(await serve(A, C), [B])
  assert.deepEqual(await serve(C, A, A), [])
  assert.deepEqual(await serve(C, A), [])
  assert.deepEqual(await serve(C), [A, B])
})

test('speaker/notices: an address that is unused for a moment gets them when another node has it', async () => {
  const { state, sentIn } = setUp()
  await sentIn(1000)
  Object.assign(state, { all: [B], served: [B] })
  await sentIn(2000)
  state.all = [A, B]
  assert.deepEqual(await sentIn(1000), [A])
})

test('speaker/notices: the oldest of many unused addresses is forgotten', async () => {
  const { state, sentIn } = setUp()
  const many = Array.from({ length: 1000 }, (_, i) => `2001:db8::${i + 1}`)
  for (const all of [[A], many, [B]]) {
    Object.assign(state, { all, served: all })
    await sentIn(1000)
  }
  state.all = [A, B]
  assert.deepEqual(await sentIn(1000), [])
})

test('speaker/notices: after a start, they wait for a neighbor, and never go to the client', async () => {
  const { state, sentIn } = setUp()
  Object.assign(state, { served: [B], hasNeighbor: false })
  assert.deepEqual(await sentIn(1000), [])
  state.hasNeighbor = true
  assert.deepEqual(await sentIn(120_000), [A])
})

test('speaker/notices: a speaker that stops sends those of all addresses', async () => {
  const { clock, notices, sentIn } = setUp()
  void notices.sendForAll(clock, { isLast: true })
  assert.deepEqual(await sentIn(600_000), [A, B])
})

test('speaker/notices: an address gets them when this node serves it by neither protocol', async () => {
  const { state, sentIn } = setUp()
  Object.assign(state, { all: [A, B, C], routed: [A, B, C] })
  assert.deepEqual(await sentIn(1000), [])
  Object.assign(state, { served: [B], routed: [A, C] })
  assert.deepEqual(await sentIn(1000, [B]), [])
  state.routed = [A]
  assert.deepEqual(await sentIn(1000, [C]), [C])
})
