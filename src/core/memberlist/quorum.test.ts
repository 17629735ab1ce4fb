/** One node of a large cluster. Small ones: test/simulation/gossip/cut-off.test.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Timers } from '../timers.ts'
import { decodeMessage } from '../wire/memberlist/messages.ts'
import { VSN } from '../wire/memberlist/version.ts'
import { Members } from './members.ts'
import { Quorum } from './quorum.ts'

const COUNT = 500
/** The failure detector decides this long after its first fast probe. */
const VERDICT_MS = 480

/** Runs one check, in which only the first members answer. */
function check(reachable: number, lostPings = 0) {
  const [members, timers] = [new Members('w0'), new Timers()]
  for (let i = 0; i < COUNT; i++) {
    const addr = Uint8Array.of(10, 0, i >> 8, i)
    const alive = { kind: 'alive', node: `w${i}`, addr, port: 7946, incarnation: 1 } as const
    members.applyAlive({ ...alive, meta: new Uint8Array(), vsn: VSN }, 0, false, i === 0)
  }
  let [now, pings, drawn] = [0, 0, 0]
  const quorum: Quorum = new Quorum(60, {
    members,
    timers,
    random: () => (++drawn * 0.618) % 1,
    onChange: () => undefined,
    onReconnect: () => undefined,
    outbox: {
      emit: () => undefined,
      sendTo(_, [bytes = new Uint8Array()]) {
        pings++
        const ping = decodeMessage(bytes)
        assert.ok(ping.ok && ping.value.kind === 'ping')
        const { node, seqNo } = ping.value
        if (Number(node.slice(1)) < reachable && pings > lostPings)
          timers.set(now + 1, (at) => quorum.handleAck(seqNo, at))
      },
    },
  })
  quorum.check(now)
  for (let next = timers.nextDeadline; next < VERDICT_MS; next = timers.nextDeadline)
    timers.run((now = next))
  return { state: quorum.state, pings }
}

test('memberlist/quorum: a node that reaches nearly all members pings only a few', () => {
  assert.deepEqual(check(COUNT - 5), { state: 'held', pings: 8 })
})

test('memberlist/quorum: lost pings are repeated within the sample', () => {
  assert.deepEqual(check(COUNT, 3), { state: 'held', pings: 11 })
})

test('memberlist/quorum: a minority knows that it is one before it can declare a member dead', () => {
  assert.deepEqual(
    [40, 200, 300].map((it) => check(it).state),
    ['missing', 'missing', 'held'],
  )
})
