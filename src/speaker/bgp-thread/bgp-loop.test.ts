import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo, Server, Socket } from 'node:net'
import { after, before, test } from 'node:test'
import { BgpPeer } from '../../../test/fakes/bgp-peer.ts'
import { findChanges, route, toPeerRoutes, toRouteTable } from '../../../test/fakes/bgp-routes.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { ip } from '../../../test/fakes/segment.ts'
import { reading } from '../../../test/support/lab/timing/readings.ts'
import { until } from '../../../test/support/lab/timing/until.ts'
import { systemClock } from '../../adapters/process/clock.ts'
import type { Clock } from '../../ports/clock.ts'
import type { BgpToMain, PeerSettings } from '../messages/bgp-messages.ts'
import { BgpLoop } from './bgp-loop.ts'

let server: Server
/** All connections so far. */
const connections: { readonly peer: BgpPeer; readonly socket: Socket }[] = []

before(async () => {
  server = createServer((socket) => {
    const peer = new BgpPeer({ asn: 64501 })
    connections.push({ peer, socket })
    socket.on('data', (bytes: Buffer) => socket.write(peer.receive(bytes)))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
})
after(() => server.close())

const settings = (name: string, changes: Partial<PeerSettings> = {}): PeerSettings => ({
  name,
  address: ip('127.0.0.1'),
  port: (server.address() as AddressInfo).port,
  localAsn: 64500,
  peerAsn: 64501,
  holdTimeMs: 90_000,
  ttlSecurity: false,
  families: [4],
  ...changes,
})

function startLoop(clock: Clock = systemClock) {
  const messages: BgpToMain[] = []
  const loop = new BgpLoop('w1', {
    clock,
    log: new MemoryLog(),
    random: Math.random,
    unixMs: Date.now,
    toMain: (message) => messages.push(message),
  })
  const receive = (kind: BgpToMain['kind']) =>
    until(kind, () => reading('messages', messages).some((message) => message.kind === kind), {
      everyMs: 5,
    })
  return { loop, messages, receive }
}

/** Waits until the last connection has received exactly these prefixes. */
const prefixes = (...expected: readonly string[]) =>
  until(
    `the prefixes ${expected.join()}`,
    () => reading('the peer', connections.at(-1)?.peer)?.prefixes.join() === expected.join(),
    { everyMs: 5 },
  )

test('speaker/bgp-loop: routes that were set before the peer; then a change of both', async () => {
  const { loop, receive } = startLoop()
  const [first, second] = [toRouteTable([route('10.0.0.1')]), toRouteTable([route('10.0.0.2')])]
  loop.onMain({ kind: 'routes', routes: new Map([['router', first]]) })
  loop.onMain({ kind: 'peers', peers: [settings('router')] })
  await prefixes('10.0.0.1/32')

  const count = connections.length
  loop.onMain({ kind: 'peers', peers: [settings('router', { connectRetryMs: 1000 })] })
  loop.onMain({ kind: 'routes', routes: new Map([['router', findChanges(first, second)]]) })
  await prefixes('10.0.0.2/32')
  assert.equal(connections.length, count, 'the session was reset')

  loop.onMain({ kind: 'peers', peers: [] })
  const { peer, socket } = connections.at(-1) ?? assert.fail()
  await until('the end of the session', () => socket.closed, { everyMs: 5 })
  assert.deepEqual(peer.received.slice(-2), ['update', 'peer deconfigured'])
  loop.onMain({ kind: 'stop', timeoutMs: 60_000, isReplaced: false })
  await receive('stopped')
})

test('speaker/bgp-loop: announces the end of its routes before it withdraws them', async () => {
  // With a real clock, the routes can be gone before the test has looked at them.
  const clock = new FakeClock()
  const { loop, receive } = startLoop(clock)
  loop.onMain({ kind: 'peers', peers: [settings('router')] })
  loop.onMain({ kind: 'routes', routes: toPeerRoutes({ router: [route('10.0.0.1')] }) })
  await prefixes('10.0.0.1/32')
  const { peer } = connections.at(-1) ?? assert.fail()
  loop.onMain({ kind: 'stop', timeoutMs: 60_000, isReplaced: false })
  const communities = () => reading('routes', peer.routes).get('10.0.0.1/32')?.communities
  await until('the community', () => communities()?.includes(0xffff_0000), { everyMs: 5 })
  await clock.advance(1000)
  await receive('stopped')
  assert.deepEqual(peer.received.slice(-3), ['update', 'update', 'administrative shutdown'])
})

for (const isUndone of [false, true]) {
  test(`speaker/bgp-loop: marks its routes before an edit ends the session${isUndone ? ', which stays if the edit is undone' : ''}`, async () => {
    const clock = new FakeClock()
    const { loop, messages, receive } = startLoop(clock)
    loop.onMain({ kind: 'peers', peers: [settings('router')] })
    loop.onMain({ kind: 'routes', routes: toPeerRoutes({ router: [route('10.0.0.3')] }) })
    await prefixes('10.0.0.3/32')
    const { peer, socket } = connections.at(-1) ?? assert.fail()
    const isMarked = () =>
      reading('routes', peer.routes).get('10.0.0.3/32')?.communities?.includes(0xffff_0000) === true
    loop.onMain({ kind: 'peers', peers: [settings('router', { localAsn: 64502 })] })
    await until('the community', () => isMarked() || socket.closed, { everyMs: 5 })
    assert.ok(isMarked())
    const reported = messages.findLast((it) => it.kind === 'sessions')
    assert.equal(reported?.sessions[0]?.isOutdated, true, 'the turn is not over')

    if (isUndone) loop.onMain({ kind: 'peers', peers: [settings('router')] })
    await clock.advance(400)
    await until('the end of the mark', () => !isMarked(), { everyMs: 5 })
    assert.deepEqual(peer.prefixes, isUndone ? ['10.0.0.3/32'] : [])
    loop.onMain({ kind: 'stop', timeoutMs: 100, isReplaced: false })
    await clock.advance(1000)
    await receive('stopped')
  })
}

test('speaker/bgp-loop: routes that come just before the end are announced only as leaving', async () => {
  const { loop, receive } = startLoop()
  loop.onMain({ kind: 'peers', peers: [settings('router')] })
  loop.onMain({ kind: 'routes', routes: toPeerRoutes({ router: [route('10.0.0.1')] }) })
  await prefixes('10.0.0.1/32')
  const { peer } = connections.at(-1) ?? assert.fail()
  const before = peer.received.length
  loop.onMain({ kind: 'routes', routes: toPeerRoutes({ router: [route('10.0.0.1')] }) })
  loop.onMain({ kind: 'stop', timeoutMs: 60_000, isReplaced: false })
  await receive('stopped')
  const last = ['update', 'update', 'administrative shutdown']
  assert.deepEqual(peer.received.slice(before), last)
})

test('speaker/bgp-loop: stops in time although a peer does not close the connection', async () => {
  const { loop, receive } = startLoop()
  const routes = toPeerRoutes({ router: [route('10.0.0.1')] })
  loop.onMain({ kind: 'peers', peers: [settings('router')] })
  loop.onMain({ kind: 'routes', routes })
  await prefixes('10.0.0.1/32')
  const { socket } = connections.at(-1) ?? assert.fail()
  socket.pause()
  loop.onMain({ kind: 'stop', timeoutMs: 50, isReplaced: false })
  await receive('stopped')
  assert.equal(socket.closed, false)
  socket.destroy()
})
