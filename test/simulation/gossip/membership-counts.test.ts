/** What a member counts, on sockets in memory: joins for `bellwether_gossip_joins_total`, and speakers for the majority. */
import assert from 'node:assert/strict'
import { beforeEach, test } from 'node:test'
import { DETECTOR_PROFILES } from '../../../src/core/failure-detector/detector-profiles.ts'
import type { SocketAddress } from '../../../src/core/memberlist/effects.ts'
import { LAN } from '../../../src/core/memberlist/memberlist-profiles.ts'
import type { StreamHandler } from '../../../src/ports/gossip-transport.ts'
import type { GossipSockets } from '../../../src/speaker/gossip-thread/gossip-shell.ts'
import { Membership } from '../../../src/speaker/gossip-thread/membership.ts'
import type { MembershipDeps } from '../../../src/speaker/gossip-thread/membership.ts'
import { FakeClock } from '../../fakes/clock.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { NO_ENCRYPTION } from './network.ts'
import { seeded } from './seeded.ts'

let clock: FakeClock
const receivers = new Map<string, (bytes: Uint8Array, from: SocketAddress) => void>()
const servers = new Map<string, StreamHandler>()
const ignore = () => undefined
beforeEach(() => {
  clock = new FakeClock()
  receivers.clear()
  servers.clear()
})

function openSockets(self: SocketAddress): GossipSockets {
  const send = ({ ip }: SocketAddress, bytes: Uint8Array) =>
    queueMicrotask(() => receivers.get(ip.join('.'))?.(bytes, self))
  return {
    openDatagrams(address, _port, _log, receive) {
      receivers.set(address, receive)
      return Promise.resolve({ send, sendConnected: send, close: ignore })
    },
    openStreams(address, _port, _timeoutMs, handler) {
      servers.set(address, handler)
      return Promise.resolve({
        exchange({ ip }, request, _, read) {
          const reply = servers.get(ip.join('.'))?.(self)(request)
          const result = reply instanceof Uint8Array ? read(reply) : undefined
          return Promise.resolve(result === 'more' ? undefined : result)
        },
        probeHost: ({ ip }) => Promise.resolve(servers.has(ip.join('.'))),
        close: ignore,
      })
    },
  }
}

async function start(host: number, toMain: MembershipDeps['toMain'] = ignore): Promise<Membership> {
  const self = { ip: Uint8Array.of(192, 0, 2, host), port: 7946 }
  const detectorProfile = DETECTOR_PROFILES.steady
  assert.ok(detectorProfile)
  const member = await Membership.start(
    {
      name: `w${host}`,
      bindAddress: self.ip.join('.'),
      bindPort: self.port,
      profile: LAN,
      detectorProfile,
      incarnation: 1,
      security: NO_ENCRYPTION,
    },
    {
      clock,
      sockets: openSockets(self),
      log: new MemoryLog(),
      random: seeded(host),
      unixMs: () => 0,
      toMain,
      toPacket: ignore,
      onChange: ignore,
    },
  )
  member.joiner.start()
  member.setSpeakers([...servers.keys()])
  await clock.advance(3000)
  return member
}

test('gossip: a join and the resync after a pause count as joins, the resync after new metadata does not', async (t) => {
  await start(1)
  const member = await start(2)
  const { joins } = member.shell.node.stats.counters
  assert.deepEqual(joins, { ok: 1, failed: 0 })

  const exchanges = t.mock.method(member.shell, 'join').mock
  member.shell.run((node, now) =>
    node.setNodeState({ macs: [Uint8Array.of(2, 0, 0, 0, 0, 1)] }, now),
  )
  await clock.advance(2000)
  assert.deepEqual([exchanges.callCount(), joins], [1, { ok: 1, failed: 0 }])

  await member.resync()
  assert.deepEqual(joins, { ok: 2, failed: 0 })
})

test('gossip: the two pods of a renamed machine count once, and a deleted pod no longer counts', async () => {
  let counts = ''
  const member = await start(1, (it) => {
    if (it.kind === 'deadNodes') counts = `${it.dead.aliveSpeakers} of ${it.dead.allSpeakers}`
  })
  const setSpeakers = (...hosts: number[]) => member.setSpeakers(hosts.map((it) => `192.0.2.${it}`))
  await start(2)
  const failing = await start(3)
  setSpeakers(1, 2, 3, 3)
  await clock.advance(10_000)
  failing.joiner.close()
  failing.shell.close()
  for (const sockets of [receivers, servers]) sockets.delete('192.0.2.3')
  await clock.advance(3000)
  assert.equal(counts, '2 of 3')
  setSpeakers(1, 2, 3, 4)
  assert.equal(counts, '2 of 4')
  setSpeakers(1, 2, 3)
  assert.equal(counts, '2 of 3')
})
