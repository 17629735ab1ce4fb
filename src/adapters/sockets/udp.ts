/** UDP transport of gossip. */
import { createSocket } from 'node:dgram'
import type { Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv6 } from 'node:net'
import type { SocketAddress } from '../../core/memberlist/effects.ts'
import type { DatagramTransport } from '../../ports/gossip-transport.ts'
import type { Log } from '../../ports/log.ts'
import { addressFrom, hostOf } from './gossip-address.ts'

/** `onRefused`: the peer's kernel reported that its port is closed. Rejects if the address cannot be bound. */
export async function openDatagrams(
  bindAddress: string,
  port: number,
  log: Log,
  onDatagram: (bytes: Uint8Array, from: SocketAddress) => void,
  onRefused: (from: SocketAddress) => void = () => undefined,
): Promise<DatagramTransport> {
  const connected = connectedSockets(bindAddress, onDatagram, onRefused)
  const socket = createSocket({ type: isIPv6(bindAddress) ? 'udp6' : 'udp4' })
  socket.on('message', (bytes, { address, port }) => {
    const from = addressFrom(address, port)
    if (from) onDatagram(bytes, from)
  })
  socket.bind(port, bindAddress)
  await once(socket, 'listening')
  socket.on('error', (error) => log.warn('gossip-socket-error', { error }))
  return {
    send({ ip, port }, bytes) {
      const host = hostOf({ ip, port })
      if (host !== undefined && port !== 0) socket.send(bytes, port, host, ignoreError)
    },
    sendConnected: (to, bytes) => connected.send(to, bytes),
    close() {
      connected.close()
      socket.close()
    },
  }
}

/** Unreachable members are detected by the probes of gossip. */
const ignoreError = () => undefined

/** Sockets unused for this long are closed. */
const IDLE_MS = 10_000

interface ConnectedSocket {
  readonly socket: Socket
  ready: boolean
  /** Closes the socket. */
  readonly idleTimer: NodeJS.Timeout
}

/** One connected socket per peer: the kernel reports ICMP port unreachable only on these (udp(7)). */
function connectedSockets(
  bindAddress: string,
  onDatagram: (bytes: Uint8Array, from: SocketAddress) => void,
  onRefused: (from: SocketAddress) => void,
): Pick<DatagramTransport, 'send' | 'close'> {
  const sockets = new Map<string, ConnectedSocket>()

  function open(to: SocketAddress, host: string, key: string): ConnectedSocket {
    const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4' })
    const idleTimer = setTimeout(() => remove(key), IDLE_MS).unref()
    const connected: ConnectedSocket = { socket, ready: false, idleTimer }
    socket.on('message', (bytes) => onDatagram(bytes, to))
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED') onRefused(to)
      if (!connected.ready) remove(key)
    })
    // Sends from the advertised address if it is of the peer's family.
    if (isIPv6(host) === isIPv6(bindAddress)) socket.bind(0, bindAddress)
    // Without a route to the peer, the callback gets an error: the next ping opens a new socket.
    socket.connect(to.port, host, (error?: Error) => {
      if (error) remove(key)
      else connected.ready = true
    })
    return connected
  }

  function remove(key: string): void {
    const connected = sockets.get(key)
    clearTimeout(connected?.idleTimer)
    connected?.socket.close()
    sockets.delete(key)
  }

  return {
    send(to, bytes) {
      const host = hostOf(to)
      if (host === undefined || to.port === 0) return
      const key = `${host} ${to.port}`
      const connected = sockets.get(key) ?? open(to, host, key)
      sockets.set(key, connected)
      connected.idleTimer.refresh()
      // Still connecting: the ping is lost, the next one comes soon.
      if (!connected.ready) return
      connected.socket.send(bytes, (error: NodeJS.ErrnoException | null) => {
        // The kernel reports the error of the previous datagram here if it has not been read yet.
        if (error?.code === 'ECONNREFUSED') onRefused(to)
      })
    },
    close() {
      for (const key of sockets.keys()) remove(key)
    },
  }
}
