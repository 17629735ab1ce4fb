/** TCP transport of gossip: one request and one reply per connection. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { Socket } from 'node:net'
import type { ConnectionDropReason } from '../../core/memberlist/counters.ts'
import type { StreamHandler, StreamTransport } from '../../ports/gossip-transport.ts'
import { FairQueue } from './fair-queue.ts'
import { addressFrom, hostOf } from './gossip-address.ts'
import { probeTcpPort } from './tcp-port-probe.ts'

/** Concurrent requests; memberlist's limit for push/pulls. */
const MAX_REQUESTS = 128
/** Concurrent requests of one address, so that a single host cannot block the others. */
const MAX_REQUESTS_PER_HOST = 16
const MAX_REQUEST_BYTES = 20 * 1024 * 1024 + 1024
/** Buffers of all incomplete requests together. */
const MAX_BUFFERED_BYTES = 2 * MAX_REQUEST_BYTES

/** `onDrop` is called for each connection closed by a limit. Rejects if the address cannot be bound. */
export async function openStreams(
  bindAddress: string,
  port: number,
  timeoutMs: number,
  handler: StreamHandler,
  onDrop: (reason: ConnectionDropReason) => void = () => undefined,
): Promise<StreamTransport> {
  const sockets = new Set<Socket>()
  const track = (socket: Socket) => {
    socket.on('close', () => sockets.delete(socket)).on('error', () => socket.destroy())
    sockets.add(socket)
  }
  const server = createServer(track).on('connection', serveRequests(timeoutMs, handler, onDrop))
  server.maxConnections = MAX_REQUESTS
  server.on('drop', () => onDrop('tooManyConnections'))
  server.listen(port, bindAddress)
  await once(server, 'listening')
  const closed = new AbortController()
  return {
    exchange(to, request, timeoutMs, read) {
      const host = hostOf(to)
      if (host === undefined || to.port === 0) return Promise.resolve(undefined)
      const socket = connect({ host, port: to.port })
      track(socket)
      return exchange(socket, request, timeoutMs, read)
    },
    async probeHost(to, timeoutMs) {
      const host = hostOf(to)
      if (host === undefined || to.port === 0) return false
      const state = await probeTcpPort(host, to.port, timeoutMs, closed.signal)
      // Other errors, such as EHOSTUNREACH, come from this node's kernel or a router.
      return state === 'open' || state === 'ECONNREFUSED'
    },
    close() {
      server.close()
      closed.abort()
      for (const socket of sockets) socket.destroy()
    },
  }
}

/** The timeout is for the whole exchange, so a slow peer cannot extend it by sending single bytes. */
function exchange<T>(
  socket: Socket,
  request: Uint8Array,
  timeoutMs: number,
  read: (received: Uint8Array) => T | 'more',
): Promise<T | undefined> {
  return new Promise((resolve) => {
    // Node.js would print a warning for a negative timeout.
    const timer = setTimeout(() => socket.destroy(), Math.max(0, timeoutMs))
    socket.on('connect', () => socket.write(request))
    socket.on('close', () => {
      clearTimeout(timer)
      resolve(undefined)
    })
    const tooLong = () => socket.destroy()
    readUntilComplete(socket, { bytes: 0 }, tooLong, (received) => {
      const result = read(received)
      if (result === 'more') return false
      resolve(result)
      socket.destroy()
      return true
    })
  })
}

/** Returns a listener for connections: it reads requests within the limits above and sends the replies of the handler. */
function serveRequests(
  timeoutMs: number,
  handler: StreamHandler,
  onDrop: (reason: ConnectionDropReason) => void,
): (socket: Socket) => void {
  const sockets = new Set<Socket>()
  const buffered = { bytes: 0 }
  // Reads one chunk of one incomplete request per turn of the event loop. Otherwise requests that arrive at full network speed
  // would delay the datagrams.
  const readQueue = new FairQueue()

  return (socket) => {
    const { remoteAddress = '', remotePort = 0 } = socket
    const drop = (reason: ConnectionDropReason) => {
      socket.destroy()
      onDrop(reason)
    }
    const from = addressFrom(remoteAddress, remotePort)
    const sameHost = [...sockets].filter((other) => other.remoteAddress === remoteAddress)
    if (!from || sameHost.length >= MAX_REQUESTS_PER_HOST) return drop('tooManyConnections')
    sockets.add(socket.on('close', () => sockets.delete(socket)))

    let complete = false
    // Timeout of the whole request, as in memberlist: sending single bytes does not extend it.
    const timer = setTimeout(
      () => (complete ? socket.destroy() : drop('requestTooSlow')),
      timeoutMs,
    )
    socket.on('close', () => clearTimeout(timer))
    const handle = handler(from)
    const tooLong = () => drop('tooManyBytes')
    readUntilComplete(socket, buffered, tooLong, (received) => {
      const reply = handle(received)
      complete = reply !== 'more'
      if (reply === 'more') {
        socket.pause()
        void readQueue.run(remoteAddress, () => socket.resume())
      } else if (reply === 'close') socket.destroy()
      else socket.end(reply)
      return complete
    })
  }
}

/**
 * Passes all bytes received so far to `read` after each chunk, until it returns true. Calls `tooLong` when a
 * limit is exceeded. `buffered` counts the buffers of several streams.
 */
function readUntilComplete(
  socket: Socket,
  buffered: { bytes: number },
  tooLong: () => void,
  read: (received: Uint8Array) => boolean,
): void {
  let buffer = Buffer.alloc(0)
  let length = 0
  const release = () => {
    buffered.bytes -= buffer.length
    length = 0
    buffer = Buffer.alloc(0)
  }
  const receive = (chunk: Buffer) => {
    const needed = length + chunk.length
    if (needed > buffer.length) {
      // Doubling keeps the work linear in the bytes, however small the chunks are.
      const size = Math.min(MAX_REQUEST_BYTES, Math.max(needed, 2 * buffer.length))
      if (needed > size || buffered.bytes + size - buffer.length > MAX_BUFFERED_BYTES) {
        // Released at once, not at the later 'close' event: other requests need the room.
        release()
        return tooLong()
      }
      buffered.bytes += size - buffer.length
      buffer = Buffer.concat([buffer.subarray(0, length)], size)
    }
    chunk.copy(buffer, length)
    length = needed
    if (!read(buffer.subarray(0, length))) return
    socket.off('data', receive)
    release()
  }
  socket.on('data', receive).on('close', release)
}
