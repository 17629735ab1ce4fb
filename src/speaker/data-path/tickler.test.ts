import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { connectionTo } from '../../../test/fakes/connections.ts'
import type { DeadNode } from '../../core/node-failure/dead-nodes.ts'
import type { Connection } from '../../core/wire/connection-list.ts'
import type { EmptyAck } from '../../core/wire/tcp-ack.ts'
import { LostNodes } from './lost-nodes.ts'
import { TICKLES_PER_S, Tickler } from './tickler.ts'

/** `count`: connections of each dead node. */
function setUp(count = 1) {
  const clock = new FakeClock()
  const events: string[] = []
  const record = (event: string) => void events.push(event)
  const tickler = new Tickler({
    clock,
    log: { info: record, warn: record },
    sendAcks: ({ length }) => length,
  })
  const connections = Promise.resolve(Array<Connection>(count).fill(connectionTo('192.0.2.1')))
  const nodes = new LostNodes(
    clock,
    (node, isRevoked) => void tickler.tickle({ cause: { node }, connections, isRevoked }),
  )
  const dead = {
    node: 'w2',
    state: 'gone',
    cause: 'shutdown',
    silentSince: clock.unixMs(),
    monitored: true,
  } as const
  /** Returns the number of all ACKs after these nodes have been dead for this time. */
  const sentAfter = async (ms: number, ...all: Partial<DeadNode>[]) => {
    nodes.setDeadNodes(all.map((it) => ({ ...dead, ...it })))
    await clock.advance(ms)
    return tickler.sent
  }
  return { tickler, events, sentAfter }
}

test('speaker/tickler: each shutdown gives eight rounds, also if the node is back soon', async () => {
  const { sentAfter, events } = setUp()
  assert.equal(await sentAfter(1000, {}), 1)
  assert.equal(await sentAfter(3000, {}), 4)
  assert.equal(await sentAfter(600_000), 8)
  assert.equal(await sentAfter(600_000, {}), 16)
  assert.deepEqual(events, ['connections-lost', 'connections-lost'])
})

test('speaker/tickler: two early pauses last over a second, since a keepalive probe can interrupt one', async () => {
  const { sentAfter } = setUp()
  const counts: number[] = []
  for (let ms = 0; ms < 5000; ms += 100) counts.push(await sentAfter(100, {}))
  const pausesMs = [1, 2, 3].map((round) => 100 * counts.filter((it) => it === round).length)
  assert.equal(pausesMs.filter((ms) => ms > 1000).length, 2)
})

test('speaker/tickler: a round of each kind comes after conntrack has forgotten closed connections', async () => {
  const { sentAfter } = setUp()
  const inTimeWait = await sentAfter(121_000, {})
  assert.equal((await sentAfter(60_000, {})) - inTimeWait, 2)
})

test('speaker/tickler: SYN-ACKs alternate with ACKs that stay just behind the client', async () => {
  const clock = new FakeClock()
  const sent: EmptyAck[] = []
  const log = { info: () => undefined, warn: () => undefined }
  const tickler = new Tickler({ clock, log, sendAcks: (acks) => sent.push(...acks) })
  const connections = Promise.resolve([{ ...connectionTo('192.0.2.1'), clientSequence: 100 }])
  void tickler.tickle({ cause: { node: 'w2' }, connections })
  await flushPromises()
  await clock.advance(60_000)
  assert.deepEqual(
    sent.map((it) => (it.hasSyn ? 'SYN' : it.acknowledgment)),
    [98, 'SYN', 98, 'SYN', 98, 'SYN'],
  )
})

test('speaker/tickler: a stall gives no ACK, also if the node counts as gone in it', async () => {
  const { sentAfter } = setUp()
  await sentAfter(5000, { cause: 'nodeGone' }, { node: 'w3', state: 'silent' })
  assert.equal(await sentAfter(60_000), 0)
})

test('speaker/tickler: a node that was cut off itself sends no further round', async () => {
  const { sentAfter } = setUp()
  assert.equal(await sentAfter(7000, { cause: 'nodeGone', mayBeCutOff: true }), 1)
  assert.equal(await sentAfter(60_000), 1)
})

test('speaker/tickler: several dead nodes share the rate limit', async () => {
  const sent = await setUp(20_000).sentAfter(1500, {}, { node: 'w3' })
  assert.ok(sent >= TICKLES_PER_S && sent <= TICKLES_PER_S + 200, `${sent}`)
})

test('speaker/tickler: logs a connection filter that fails', async () => {
  const { tickler, events } = setUp()
  await tickler.tickle({ cause: { node: 'w2' }, connections: Promise.reject(new Error('ENOENT')) })
  assert.deepEqual(events, ['tickle-failed'])
})
