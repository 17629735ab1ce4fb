import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Timers } from '../timers.ts'
import { EMPTY } from '../wire/bytes.ts'
import { decodeMessage } from '../wire/memberlist/messages.ts'
import type { Message } from '../wire/memberlist/messages.ts'
import { VSN } from '../wire/memberlist/version.ts'
import { Awareness } from './awareness.ts'
import type { SocketAddress } from './effects.ts'
import { LAN } from './memberlist-profiles.ts'
import { Members, addressOf } from './members.ts'
import { Prober } from './prober.ts'
import { Ticks } from './ticks.ts'

const address = (last: number): SocketAddress => ({ ip: Uint8Array.of(10, 0, 0, last), port: 7946 })

/**
 * Probes a suspect, 10.0.0.2, in a cluster of `self`, the suspect and two others. Returns the
 * datagrams sent, each with its time in ms, the last byte of the target's address and the kind of
 * its first message.
 */
function probeSuspect(
  reply: (prober: Prober, message: Message, to: SocketAddress, now: number) => void,
) {
  const members = new Members('self')
  for (const [i, node] of ['self', 'suspect', 'one', 'other'].entries()) {
    const { ip: addr, port } = address(i + 1)
    const alive = {
      kind: 'alive',
      node,
      addr,
      port,
      incarnation: 1,
      meta: EMPTY,
      vsn: VSN,
    } as const
    members.applyAlive(alive, 0, false, node === 'self')
  }
  const timers = new Timers()
  const sent: [at: number, to: number | undefined, kind: string][] = []
  const ackedAt: number[] = []
  let now = 0
  const send = (to: SocketAddress, message: Message) => {
    sent.push([now, to.ip[3], message.kind])
    reply(prober, message, to, now)
  }
  const prober = new Prober(
    { self: 'self', address: address(1), profile: LAN, random: () => 0 },
    {
      members,
      timers,
      ticks: new Ticks(() => 0),
      awareness: new Awareness(LAN.awarenessMaxMultiplier),
      outbox: {
        sendWithBroadcasts: send,
        sendTo: (member, [first = EMPTY]) => {
          const message = decodeMessage(first)
          assert.ok(message.ok)
          send(addressOf(member), message.value)
        },
        request: () => undefined,
      },
      onFailure: () => undefined,
      onUdpBlocked: () => undefined,
    },
  )
  const suspect = members.get('suspect')
  assert.ok(suspect)
  prober.probeSuspect(suspect, 0, { ack: (at) => ackedAt.push(at) })
  for (let next = timers.nextDeadline; next < Infinity; next = timers.nextDeadline) {
    now = next
    timers.run(now)
  }
  return { sent, ackedAt, load: prober.load }
}

const ack = (seqNo: number): Parameters<Prober['receive']>[0] => ({
  kind: 'ackResp',
  seqNo,
  payload: EMPTY,
})

test('memberlist/prober: a suspect that sends an ack gets no indirect ping', () => {
  const { sent, ackedAt, load } = probeSuspect((prober, message, to, now) => {
    if (message.kind === 'ping') prober.receive(ack(message.seqNo), to, now + 1)
  })
  assert.deepEqual(sent, [[0, 2, 'ping']])
  assert.deepEqual([ackedAt, load], [[1], 0])
})

test('memberlist/prober: without an ack one other member is asked for an indirect ping', () => {
  const { sent, ackedAt, load } = probeSuspect((prober, message, to, now) => {
    if (message.kind === 'indirectPing') prober.receive(ack(message.seqNo), to, now + 1)
  })
  assert.deepEqual(sent[0], [0, 2, 'ping'])
  assert.deepEqual(sent.length, 2)
  const [at, relay, kind] = sent[1] ?? []
  assert.deepEqual([at, kind], [LAN.probeTimeoutMs, 'indirectPing'])
  assert.ok(relay === 3 || relay === 4, `by 10.0.0.${relay}`)
  assert.deepEqual([ackedAt, load], [[LAN.probeTimeoutMs + 1], 0])
})

test('memberlist/prober: without any ack the probe ends and leaves no handlers', () => {
  const { sent, ackedAt, load } = probeSuspect(() => undefined)
  assert.equal(sent.length, 2)
  assert.deepEqual([ackedAt, load], [[], 0])
})
