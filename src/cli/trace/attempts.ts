/** Connections of the plugin. They need no privilege, and work on each operating system. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, isIPv6 } from 'node:net'
import type { AddressInfo } from 'node:net'
import type { Outcome, TraceTarget } from './checks/observations.ts'

type Destination = Pick<TraceTarget, 'ip' | 'port' | 'protocol'>

export interface AttemptTimes {
  readonly timeoutMs: number
  /** How long a TCP connection stays open. */
  readonly holdMs: number
}

const OUTCOMES: Readonly<Record<string, Outcome>> = {
  ECONNREFUSED: 'refused',
  ECONNRESET: 'reset',
  EHOSTUNREACH: 'unreachable',
  EHOSTDOWN: 'unreachable',
  ENETUNREACH: 'unreachable',
  ENOPROTOOPT: 'unreachable',
  // ICMPv6 "administratively prohibited".
  EACCES: 'unreachable',
  ETIMEDOUT: 'timeout',
}
const toOutcome = ({ code = '', syscall }: NodeJS.ErrnoException): Outcome =>
  syscall === 'bind' ? 'notSent' : (OUTCOMES[code] ?? 'notSent')

/** Asks for the name servers of the root, without recursion: a DNS server ignores what is no query. */
const DNS_QUERY = Buffer.from('6277000000010000000000000000020001', 'hex')
const DNS_PORT = 53
const RESEND_MS = 1000

/** Returns the address from which this machine sends there; undefined: it has no route. Sends nothing. */
export async function findSourceAddress({ ip, port }: Destination): Promise<string | undefined> {
  const socket = createSocket(isIPv6(ip) ? 'udp6' : 'udp4')
  try {
    socket.connect(port, ip)
    await once(socket, 'connect')
    return socket.address().address
  } catch {
    return undefined
  } finally {
    socket.close()
  }
}

/** The speakers need the ports before the first packet. */
export async function findFreePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((it) => once(it, 'listening')))
  const ports = servers.map((it) => (it.address() as AddressInfo).port)
  await Promise.all(servers.map((it) => once(it.close(), 'close')))
  return ports
}

/** `localPort`: 0 for any. */
export const attempt = (
  to: Destination,
  localPort: number,
  times: AttemptTimes,
): Promise<Outcome> => (to.protocol === 'TCP' ? attemptTcp : attemptUdp)(to, localPort, times)

/** If this process has not run for a while, the answer may be waiting in the socket. */
const afterReading = (ms: number, fire: () => void) => setTimeout(() => setImmediate(fire), ms)

function attemptTcp(
  { ip, port }: Destination,
  localPort: number,
  times: AttemptTimes,
): Promise<Outcome> {
  const { promise, resolve } = Promise.withResolvers<Outcome>()
  const socket = connect({ host: ip, port, localPort })
  let timer = afterReading(times.timeoutMs, () => socket.connecting && resolve('timeout'))
  socket.on('error', (error) => resolve(toOutcome(error)))
  socket.once('connect', () => {
    clearTimeout(timer)
    timer = afterReading(times.holdMs, () => resolve('answered'))
  })
  return promise.finally(() => {
    clearTimeout(timer)
    socket.destroy()
  })
}

function attemptUdp(
  { ip, port }: Destination,
  localPort: number,
  times: AttemptTimes,
): Promise<Outcome> {
  const { promise, resolve } = Promise.withResolvers<Outcome>()
  const socket = createSocket({ type: isIPv6(ip) ? 'udp6' : 'udp4', ipv6Only: isIPv6(ip) })
  const timers: NodeJS.Timeout[] = []
  const onError = (error: Error | null) => error && resolve(toOutcome(error))
  const send = () => socket.send(port === DNS_PORT ? DNS_QUERY : '\n', onError)
  socket.on('error', onError).on('message', () => resolve('answered'))
  socket.once('connect', () => {
    send()
    timers.push(
      setTimeout(send, RESEND_MS),
      afterReading(times.timeoutMs, () => resolve('timeout')),
    )
  })
  socket.bind(localPort, () => socket.connect(port, ip))
  return promise.finally(() => {
    timers.forEach(clearTimeout)
    socket.close()
  })
}
