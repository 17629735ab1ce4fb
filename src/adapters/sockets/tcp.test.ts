/** Limits of the TCP transport: slow requests, many connections, endless requests. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import type { ConnectionDropReason } from '../../core/memberlist/counters.ts'
import type { StreamHandler } from '../../ports/gossip-transport.ts'
import { freePorts } from '../../../test/support/lab/network/free-ports.ts'
import { passes, until } from '../../../test/support/lab/timing/until.ts'
import { openStreams } from './tcp.ts'

/**
 * Starts the transport and returns a function that connects from a loopback address. `drops` collects the
 * reasons.
 */
async function listen(
  t: TestContext,
  timeoutMs: number,
  handler: StreamHandler,
  drops: ConnectionDropReason[] = [],
) {
  const [port = 0] = await freePorts(1)
  const onDrop = (reason: ConnectionDropReason) => void drops.push(reason)
  const streams = await openStreams('127.0.0.1', port, timeoutMs, handler, onDrop)
  const sockets: Socket[] = []
  t.after(() => {
    streams.close()
    for (const socket of sockets) socket.destroy()
  })
  return async (localAddress: string, allowHalfOpen = false): Promise<Socket> => {
    const socket = connect({ host: '127.0.0.1', port, localAddress, allowHalfOpen })
    socket.on('error', () => undefined)
    sockets.push(socket)
    await once(socket, 'connect')
    return socket
  }
}

test('adapters/tcp: a request that arrives byte by byte is closed at the timeout', async (t) => {
  const drops: ConnectionDropReason[] = []
  const afterTimeout = Promise.withResolvers<readonly ConnectionDropReason[]>()
  const serve: StreamHandler = () => {
    // Timers of one process fire in their order, also after a pause.
    setTimeout(() => afterTimeout.resolve([...drops]), 600)
    return () => 'more'
  }
  const dial = await listen(t, 300, serve, drops)
  const started = performance.now()
  const socket = await dial('127.0.0.1')
  const slowWrites = setInterval(() => socket.write('x'), 50)
  t.after(() => clearInterval(slowWrites))
  const closed = new Promise<number>((resolve) =>
    socket.once('close', () => resolve(performance.now())),
  )
  assert.deepEqual(await afterTimeout.promise, ['requestTooSlow'])
  const took = (await closed) - started
  assert.ok(took >= 250, `after ${took} ms`)
})

test('adapters/tcp: a connection left open after the reply is closed without counting a drop', async (t) => {
  const drops: ConnectionDropReason[] = []
  const dial = await listen(t, 300, () => () => Uint8Array.of(42), drops)
  // A pause of this process before the reply must not make the request too slow.
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const socket = await dial('127.0.0.1', true)
  socket.write(Uint8Array.of(1))
  await once(socket, 'data')
  t.mock.timers.tick(300)
  t.mock.timers.reset()
  // Writing to a closed connection causes a reset.
  const isClosed = () => (socket.destroyed ? true : void socket.write(Uint8Array.of(1)))
  await until('the connection to be closed', isClosed, { everyMs: 20 })
  assert.deepEqual(drops, [])
})

test('adapters/tcp: many connections from one address do not block another address', async (t) => {
  const answer = Uint8Array.of(42)
  const drops: ConnectionDropReason[] = []
  const serve = (received: Uint8Array) => (received[0] === 1 ? answer : 'more')
  const dial = await listen(t, 10_000, () => serve, drops)
  const connections = await Promise.all(Array.from({ length: 40 }, () => dial('127.0.0.2')))
  // All but 16 are closed at once.
  await passes('24 connections to be closed', () =>
    assert.equal(connections.filter(({ destroyed }) => destroyed).length, 24),
  )
  assert.deepEqual([...new Set(drops)], ['tooManyConnections'])
  assert.equal(drops.length, 24)
  const other = await dial('127.0.0.3')
  other.write(Uint8Array.of(1))
  const [reply] = (await once(other, 'data')) as [Buffer]
  assert.equal(reply[0], 42)
})

test('adapters/tcp: small chunks are passed on as one request, and no more after the reply', async (t) => {
  const seen: number[] = []
  const dial = await listen(t, 10_000, () => (received) => {
    assert.ok(received.every((byte, i) => byte === i % 251))
    seen.push(received.length)
    return received.length >= 100_000 ? Uint8Array.of(1) : 'more'
  })
  const socket = await dial('127.0.0.1')
  const bytes = Uint8Array.from({ length: 100_000 }, (_, i) => i % 251)
  for (let at = 0; at < bytes.length; at += 7919) socket.write(bytes.subarray(at, at + 7919))
  await once(socket, 'data')
  assert.equal(seen.at(-1), 100_000)
})

test('adapters/tcp: limits the connections of all addresses together', async (t) => {
  const drops: ConnectionDropReason[] = []
  const dial = await listen(t, 10_000, () => () => 'more', drops)
  for (let host = 2; host < 11; host++) {
    await Promise.all(Array.from({ length: 16 }, () => dial(`127.0.0.${host}`)))
  }
  await until('16 connections to be closed', () => drops.length >= 16, { everyMs: 10 })
  assert.deepEqual([...new Set(drops)], ['tooManyConnections'])
  assert.equal(drops.length, 16)
})

test('adapters/tcp: limits the buffers of all requests together', async (t) => {
  const drops: ConnectionDropReason[] = []
  const dial = await listen(t, 30_000, () => () => 'more', drops)
  const chunk = new Uint8Array(2 ** 20)
  // 19 of at most 20 MiB each: the buffers have room for two.
  for (let i = 0; i < 4; i++) {
    const socket = await dial('127.0.0.1')
    for (let sent = 0; sent < 19 && !socket.destroyed; sent++) socket.write(chunk)
  }
  await until('two connections to be closed', () => drops.length >= 2, { everyMs: 10 })
  assert.deepEqual(drops, ['tooManyBytes', 'tooManyBytes'])
})

test('adapters/tcp: requests at full speed do not block the event loop', async (t) => {
  let [chunks, turns] = [0, 0]
  const dial = await listen(t, 30_000, (from) => () => {
    if (from.ip[3] === 2) chunks++
    return 'more'
  })
  const sockets = await Promise.all([1, 2, 3, 4].map(() => dial('127.0.0.2')))
  for (const socket of sockets) socket.write(new Uint8Array(8 * 2 ** 20))
  await new Promise<void>((resolve) => {
    const countTurn = () => {
      turns++
      if (chunks >= 200) resolve()
      else setImmediate(countTurn)
    }
    setImmediate(countTurn)
  })
  // One chunk per turn of the event loop, after those that were read before the first turn.
  assert.ok(turns >= 150, `200 chunks in ${turns} turns`)
})

test('adapters/tcp: closes a request that is too long', async (t) => {
  const drops: ConnectionDropReason[] = []
  const dial = await listen(t, 30_000, () => () => 'more', drops)
  const socket = await dial('127.0.0.1')
  const chunk = new Uint8Array(2 ** 20)
  const closed = new Promise((resolve) => socket.once('close', resolve))
  for (let i = 0; i < 24 && !socket.destroyed; i++) {
    if (!socket.write(chunk))
      await Promise.race([new Promise((resolve) => socket.once('drain', resolve)), closed])
  }
  await closed
  assert.ok(socket.bytesWritten > 20 * 2 ** 20)
  assert.deepEqual(drops, ['tooManyBytes'])
})

test('adapters/tcp: a request that is overdue ends, and Node.js prints no warning', async (t) => {
  const [port = 0] = await freePorts(1)
  const streams = await openStreams('127.0.0.1', port, 60_000, () => () => 'more')
  t.after(() => streams.close())
  const emitWarning = t.mock.method(process, 'emitWarning', () => undefined)
  const to = { ip: Uint8Array.of(127, 0, 0, 1), port }
  assert.equal(await streams.exchange(to, Uint8Array.of(0), -5000, () => 'more'), undefined)
  assert.equal(emitWarning.mock.callCount(), 0)
})
