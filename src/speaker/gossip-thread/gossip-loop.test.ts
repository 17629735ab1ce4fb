/** A lone speaker, with real sockets on the loopback interface. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressCandidates, candidateChanges } from '../../../test/fakes/address-candidates.ts'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { NO_ENCRYPTION } from '../../../test/simulation/gossip/network.ts'
import { MAX_PREPARED } from '../../core/election/vip-owners.ts'
import { LAN } from '../../core/memberlist/memberlist-profiles.ts'
import type { GossipToMain, GossipToPacket } from '../messages/messages.ts'
import { GossipLoop } from './gossip-loop.ts'

const VIP = '192.0.2.1'

async function start() {
  const clock = new FakeClock()
  const toMain: GossipToMain[] = []
  const toPacket: GossipToPacket[] = []
  const loop = await GossipLoop.start(
    {
      node: 'a',
      bindAddress: '127.0.0.1',
      bindPort: 0,
      profile: LAN,
      detection: 'steady',
      preemptDelayMs: 0,
      startDelayMs: 0,
      failback: false,
      revision: 0,
      security: { ...NO_ENCRYPTION },
    },
    {
      clock,
      log: new MemoryLog(),
      random: () => 0.5,
      unixMs: () => 0,
      toMain: (message) => void toMain.push(message),
      toPacket: (message) => void toPacket.push(message),
      renewLease: () => undefined,
    },
  )
  const hasLeft = () => toMain.some(({ kind }) => kind === 'left')
  return { clock, loop, toPacket, hasLeft }
}

test('speaker/gossip-loop: a speaker that stops before its first join does not wait', async () => {
  const { clock, loop, hasLeft } = await start()
  loop.onMain({ kind: 'leave', timeoutMs: 60_000 })
  await clock.advance(100)
  assert.ok(hasLeft())
})

test('speaker/gossip-loop: a speaker that stops releases its addresses before it sends the leave message', async () => {
  const { clock, loop, toPacket } = await start()
  loop.onMain({ kind: 'join', addresses: [] })
  await flushPromises()
  const candidates = [{ service: 'default/web', ip: VIP, nodes: ['a'], interfaces: 'all' }] as const
  loop.onMain({ kind: 'candidates', changes: candidateChanges(candidates) })
  await clock.advance(1000)
  toPacket.length = 0
  loop.onMain({ kind: 'leave', timeoutMs: 1000 })
  const [first] = toPacket
  // Closes the sockets.
  await clock.advance(1000)
  assert.ok(first?.kind === 'announce')
  assert.partialDeepStrictEqual(first.changed, [{ ip: VIP, releasing: true }])
})

test('speaker/gossip-loop: the packet thread learns the MACs that speakers publish', async () => {
  const { clock, loop, toPacket } = await start()
  const macs = [Uint8Array.of(2, 0, 0, 0, 0, 1)]
  loop.onPacket({ kind: 'interfaces', names: ['eth0'], networks: [], addresses: [], macs })
  const received = toPacket.find(({ kind }) => kind === 'speakerMacs')
  loop.onMain({ kind: 'leave', timeoutMs: 1000 })
  await clock.advance(1000)
  assert.partialDeepStrictEqual(received, { macs: [['02:00:00:00:00:01', '127.0.0.1']] })
})

test('speaker/gossip-loop: a large first election takes several turns, and ends without a further message', async () => {
  const { clock, loop, toPacket } = await start()
  const answered = () => toPacket.flatMap((it) => (it.kind === 'announce' ? it.changed : []))
  loop.onMain({ kind: 'join', addresses: [] })
  await flushPromises()
  const ips = Array.from({ length: 5 * MAX_PREPARED }, (_, i) => `10.1.${i >> 8}.${i & 255}`)
  loop.onMain({ kind: 'candidates', changes: candidateChanges(addressCandidates(ips, ['a'])) })
  await flushPromises()
  const atFirst = answered().length
  await clock.advance(10)
  const atLast = new Set(answered().map(({ ip }) => ip)).size
  loop.onMain({ kind: 'leave', timeoutMs: 1000 })
  await clock.advance(1000)
  assert.deepEqual([atFirst, atLast], [0, ips.length])
})
