/** Life of the BGP thread. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { ip } from '../../../test/fakes/services.ts'
import type { BgpToMain, MainToBgp, PeerSettings, SessionStatus } from '../messages/bgp-messages.ts'
import { BgpSessions } from './bgp-sessions.ts'

const PEER: PeerSettings = {
  name: 'p',
  address: ip('10.9.0.1'),
  port: 179,
  localAsn: 1,
  peerAsn: 2,
  holdTimeMs: 90_000,
  ttlSecurity: false,
  families: [4],
}

const notReplaced = () => Promise.resolve(false)

interface FakeThread {
  readonly received: string[]
  readonly messages: MainToBgp[]
  readonly answer: (message: BgpToMain) => void
  readonly fail: () => void
}

/** `hasRoutes`: the first routes are known. */
function setUp({ hasRoutes = true } = {}) {
  const clock = new FakeClock()
  const log = new MemoryLog()
  const threads: FakeThread[] = []
  let reported: readonly SessionStatus[] = []
  const sessions = new BgpSessions({
    clock,
    log,
    startThread(answer) {
      const exited = Promise.withResolvers<never>()
      const received: string[] = []
      const messages: MainToBgp[] = []
      const fail = () => exited.reject(new Error('exit'))
      threads.push({ received, messages, answer, fail })
      return {
        send(message: MainToBgp) {
          messages.push(message)
          received.push(message.kind)
        },
        exited: exited.promise,
        terminate: () => Promise.resolve(void received.push('terminate')),
      }
    },
    onSessions: (list) => (reported = list),
  })
  if (hasRoutes) sessions.setRoutes(new Map(), new Map())
  return { clock, log, threads, sessions, reported: () => reported }
}

test('speaker/bgp-sessions: starts the thread for the first peer only', async () => {
  const { threads, sessions } = setUp()
  sessions.setPeers([])
  sessions.setRoutes(new Map(), new Map())
  assert.equal(threads.length, 0)
  assert.deepEqual(await sessions.fetchView(), { isRunning: false, sessions: undefined })
  await sessions.stop(1000, notReplaced)
  sessions.setPeers([PEER])
  assert.equal(threads.length, 0, 'the speaker stops')
})

test('speaker/bgp-sessions: has no session before the first routes', async () => {
  const { threads, sessions } = setUp({ hasRoutes: false })
  sessions.setPeers([PEER])
  assert.equal(threads.length, 0)
  assert.equal((await sessions.fetchView()).isRunning, false)
  sessions.setRoutes(new Map(), new Map())
  assert.deepEqual(threads[0]?.received, ['peers', 'routes'])
})

test('speaker/bgp-sessions: starts a failed thread again with its peers and routes', async () => {
  const { clock, log, threads, sessions, reported } = setUp()
  sessions.setPeers([PEER])
  sessions.setRoutes(new Map(), new Map())
  for (const restartMs of [1000, 2000, 4000]) {
    threads.at(-1)?.fail()
    await flushPromises()
    assert.match(reported()[0]?.lastError?.text ?? '', /BGP thread/)
    const count = threads.length
    await clock.advance(restartMs - 1)
    assert.equal(threads.length, count)
    await clock.advance(1)
    assert.deepEqual(threads[count]?.received, ['peers', 'routes'])
  }
  assert.deepEqual(new Set(log.events()), new Set(['bgp-thread-failed']))
})

test('speaker/bgp-sessions: starts a failed thread again only for a peer', async () => {
  const { clock, threads, sessions } = setUp()
  sessions.setPeers([PEER])
  threads[0]?.fail()
  await flushPromises()
  sessions.setPeers([])
  await clock.advance(1000)
  assert.equal(threads.length, 1)
  sessions.setPeers([PEER])
  assert.equal(threads.length, 2)
})

test('speaker/bgp-sessions: waits for the withdrawal of the routes when it stops', async () => {
  const { threads, sessions } = setUp()
  sessions.setPeers([PEER])
  let isStopped = false
  const stopped = sessions.stop(1000, notReplaced).then(() => (isStopped = true))
  sessions.setRoutes(new Map(), new Map())
  await flushPromises()
  assert.deepEqual([threads[0]?.received, isStopped], [['peers', 'routes', 'stop'], false])
  threads[0]?.answer({ kind: 'stopped' })
  await stopped
  assert.equal(threads[0]?.received.at(-1), 'terminate')
})

for (const [gracefulRestart, isReplaced] of [
  [true, true],
  [true, false],
  [false, true],
] as const) {
  const what = `${gracefulRestart ? 'with' : 'without'} graceful restart, ${isReplaced ? '' : 'not '}replaced`
  test(`speaker/bgp-sessions: ${what}`, async () => {
    const { threads, sessions } = setUp()
    sessions.setPeers([{ ...PEER, gracefulRestart }])
    const stopped = sessions.stop(1000, () => Promise.resolve(isReplaced))
    await flushPromises()
    const expected = { kind: 'stop', timeoutMs: 1000, isReplaced: gracefulRestart && isReplaced }
    assert.deepEqual(threads[0]?.messages.at(-1), expected)
    threads[0]?.answer({ kind: 'stopped' })
    await stopped
  })
}

test('speaker/bgp-sessions: keeps the routes up to date until the API server has answered', async () => {
  const { clock, threads, sessions } = setUp()
  sessions.setPeers([{ ...PEER, gracefulRestart: true }])
  const answer = Promise.withResolvers<boolean>()
  const stopped = sessions.stop(1000, () => answer.promise)
  await clock.advance(9000)
  sessions.setRoutes(new Map(), new Map())
  assert.deepEqual(threads[0]?.received, ['peers', 'routes', 'routes'])
  answer.resolve(true)
  await flushPromises()
  assert.equal(threads[0]?.received.at(-1), 'stop')
  threads[0]?.answer({ kind: 'stopped' })
  await stopped
})

test('speaker/bgp-sessions: stops although the thread fails meanwhile', async () => {
  const { threads, sessions } = setUp()
  sessions.setPeers([PEER])
  const stopped = sessions.stop(1000, notReplaced)
  threads[0]?.fail()
  await stopped
  assert.equal(threads.length, 1)
})

test('speaker/bgp-sessions: does not wait forever for a thread that hangs', async () => {
  const { clock, sessions } = setUp()
  sessions.setPeers([PEER])
  const stopped = sessions.stop(1000, notReplaced)
  await clock.advance(1100)
  await stopped
})

test('speaker/bgp-sessions: a new speaker is ready with its sessions, or after a while', async () => {
  const { clock, threads, sessions } = setUp({ hasRoutes: false })
  assert.deepEqual(sessions.notReady(), ['BGP routes not computed yet'])
  sessions.setPeers([PEER, { ...PEER, name: 'q' }])
  sessions.setRoutes(new Map(), new Map())
  const report = (state: 'established' | 'idle') => {
    const session = { peer: 'p', address: '', state, since: 0, problems: [] }
    threads[0]?.answer({ kind: 'sessions', sessions: [session] })
  }
  for (const state of ['established', 'idle'] as const) {
    report(state)
    assert.deepEqual(sessions.notReady(), ['BGP session with q not established yet'])
  }
  await clock.advance(12_000)
  assert.deepEqual(sessions.notReady(), [])
})

test('speaker/bgp-sessions: a slow speaker is not ready before it has tried its sessions', async () => {
  const { clock, threads, sessions } = setUp({ hasRoutes: false })
  const isReadyAfter = async (ms: number) => {
    await clock.advance(ms)
    return sessions.notReady().length === 0
  }
  assert.equal(await isReadyAfter(30_000), false, 'the BGPPeers are not listed')
  sessions.setPeers([PEER])
  assert.equal(await isReadyAfter(100_000), false, 'there are no routes')
  sessions.setRoutes(new Map(), new Map())
  assert.equal(await isReadyAfter(100_000), false, 'the thread has not started')
  const session = { peer: 'p', address: '', state: 'connect', since: 0, problems: [] } as const
  for (const isReady of [false, true]) {
    threads[0]?.answer({ kind: 'sessions', sessions: [session] })
    assert.equal(await isReadyAfter(6000), isReady, 'the router is down')
  }
})

test('speaker/bgp-sessions: neither unreadable BGP objects nor a failing thread block an update', async () => {
  const unreadable = setUp({ hasRoutes: false })
  await unreadable.clock.advance(60_000)
  assert.deepEqual(unreadable.sessions.notReady(), [])

  const { clock, threads, sessions } = setUp({ hasRoutes: false })
  sessions.setPeers([PEER])
  sessions.setRoutes(new Map(), new Map())
  threads[0]?.fail()
  await flushPromises()
  await clock.advance(12_000)
  assert.deepEqual(sessions.notReady(), [])
})

test('speaker/bgp-sessions: a ready speaker stays ready when it gets its first peer', () => {
  const { sessions } = setUp()
  // MetalLB writes an FRRConfiguration also without a BGPPeer.
  sessions.takeOver()
  sessions.setPeers([PEER])
  assert.deepEqual(sessions.notReady(), [])
})

test('speaker/bgp-sessions: a speaker that replaces FRR stops the update until it has one session', async () => {
  const { clock, threads, sessions } = setUp({ hasRoutes: false })
  sessions.setPeers([PEER, { ...PEER, name: 'q' }])
  sessions.setRoutes(new Map(), new Map())
  sessions.takeOver()
  assert.equal(threads[0]?.received.at(-1), 'takeOver')
  const isReadyAfter = async (state: 'established' | 'idle') => {
    const session = { peer: 'p', address: '', state, since: 0, problems: [] }
    threads[0]?.answer({ kind: 'sessions', sessions: [session] })
    await clock.advance(600_000)
    return sessions.notReady().length === 0
  }
  assert.equal(await isReadyAfter('idle'), false)
  assert.equal(await isReadyAfter('established'), true)
  assert.equal(await isReadyAfter('idle'), true)
})
