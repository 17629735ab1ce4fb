import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { BgpPeer } from '../../../test/fakes/bgp-peer.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { ip } from '../../../test/fakes/segment.ts'
import { until } from '../../../test/support/lab/timing/until.ts'
import { systemClock } from '../../adapters/process/clock.ts'
import { formerBfd, toBfdSettings } from '../../core/bfd/bfd-settings.ts'
import { encodeBfd } from '../../core/wire/bfd.ts'
import type { BfdState } from '../../core/wire/bfd.ts'
import type { Clock } from '../../ports/clock.ts'
import { BfdReceivers } from './bfd-receivers.ts'
import type { BfdEndpoint } from './bfd-receivers.ts'
import { SessionShell } from './session-shell.ts'

/** Without a port: the test passes the packets. */
class FakeReceivers extends BfdReceivers {
  endpoints: readonly BfdEndpoint[] = []

  override add(endpoint: BfdEndpoint): number {
    this.endpoints = [...this.endpoints, endpoint]
    return 0
  }

  override remove(endpoint: BfdEndpoint): void {
    this.endpoints = this.endpoints.filter((it) => it !== endpoint)
  }
}

/** Packet for the session of an earlier speaker. */
const packet = (state: BfdState) =>
  encodeBfd({
    diagnostic: 0,
    state,
    isPoll: false,
    isFinal: false,
    isDemand: false,
    detectMultiplier: 255,
    discriminator: 1,
    yourDiscriminator: 2,
    transmitMs: 1000,
    receiveMs: 1000,
    echoMs: 0,
  })

/** Starts a session with graceful restart, whose peer still has BFD with an earlier speaker. */
async function startSession(t: TestContext, clock: Clock = systemClock) {
  const connections: Socket[] = []
  const server = createServer((socket) => {
    connections.push(socket)
    const peer = new BgpPeer({ asn: 64501 })
    socket.on('data', (bytes: Buffer) => socket.write(peer.receive(bytes)))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const settings = {
    name: 'router',
    address: ip('127.0.0.1'),
    port: (server.address() as AddressInfo).port,
    localAsn: 64500,
    peerAsn: 64501,
    holdTimeMs: 90_000,
    ttlSecurity: false,
    gracefulRestart: true,
    families: [4],
    // BFD waits two receive intervals for the earlier session: longer than this test waits for BGP.
    bfd: { ...toBfdSettings({ minimumTtl: 250 }, true), receiveMs: 60_000 },
  } as const
  const receivers = new FakeReceivers()
  const log = new MemoryLog()
  const deps = { clock, log, random: Math.random, bfdReceivers: receivers }
  const session = new SessionShell(settings, 'w1', deps, () => undefined)
  t.after(() => session.stop('administrativeShutdown'))
  await until('the session', () => session.status.state === 'established', { everyMs: 5 })
  receivers.endpoints.at(-1)?.received(packet('up'))
  assert.equal(session.status.isBfdUp, true, 'continues the session of the last speaker')
  return { session, settings, receivers, connections }
}

test('speaker/session-shell: BFD with new sockets does not end the session', async (t) => {
  const { session, settings, receivers } = await startSession(t)
  session.setSettings({ ...settings, bfd: { ...settings.bfd, isMultihop: false } })
  assert.equal(receivers.endpoints.at(-1)?.isMultihop, false)
  // Sent before the peer knows that the old session has ended, and after it.
  for (const state of ['up', 'down'] as const) receivers.endpoints.at(-1)?.received(packet(state))
  assert.equal(session.status.state, 'established')
})

test('speaker/session-shell: reports a peer that does not answer the BFD of an established session', async (t) => {
  const clock = new FakeClock()
  const { session, settings } = await startSession(t, clock)
  session.setSettings({ ...settings, bfd: { ...settings.bfd, isMultihop: false } })
  await clock.advance(11_000)
  assert.equal(session.status.state, 'established')
  assert.match(session.status.problems.join(), /is BFD configured there/)
})

test('speaker/session-shell: BFD without a profile lasts as long as the session', async (t) => {
  const { session, settings, receivers, connections } = await startSession(t)
  session.setSettings({ ...settings, bfd: formerBfd(true) })
  assert.equal('isBfdUp' in session.status, false)
  assert.equal(receivers.endpoints.length, 1)
  connections[0]?.destroy()
  await until('the end of BFD', () => receivers.endpoints.length === 0, { everyMs: 5 })
  await until('the next session', () => connections.length === 2, { everyMs: 5 })

  session.setSettings(settings)
  assert.equal(receivers.endpoints.length, 1, 'a new profile starts BFD again')
})

test('speaker/session-shell: the filter of the BFD port follows the profile', async (t) => {
  const { session, settings, receivers } = await startSession(t)
  const filter = () =>
    receivers.endpoints.map(({ minimumTtl, isFormer }) => ({ minimumTtl, isFormer }))
  const before = filter()
  session.setSettings({ ...settings, bfd: formerBfd(true) })
  // A speaker that starts without the profile does not know its minimum TTL.
  assert.deepEqual(filter(), [{ minimumTtl: 1, isFormer: true }])
  session.setSettings(settings)
  assert.deepEqual(filter(), before)
  assert.equal(session.status.isBfdUp, true)
})
