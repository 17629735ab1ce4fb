/**
 * Opens a TCP connection to a VIP every `intervalMs` and prints the result of each. Run it inside a host of
 * the lab:
 *
 *   node test/support/lab/tcp-prober.ts ADDRESS[,ADDRESS…] PORT [intervalMs] [timeoutMs]
 *
 * Several addresses are used in turn.
 * Prints one JSON line per connection: `{"atMs":…,"host":"172.18.0.10","ok":true,"tookMs":0.4}`. `atMs` is the start as Unix time
 * in milliseconds; `error` is the reason of a failure. Ends on SIGTERM, or when standard input closes.
 *
 * Timeouts are counted in intervals in which this process ran: a reply that arrived while the process was
 * paused is not a failure.
 */
import { connect } from 'node:net'

const [addresses = '127.0.0.1', port = '80', interval = '20', timeout = '500'] =
  process.argv.slice(2)
const TIMEOUT_INTERVALS = Math.ceil(Number(timeout) / Number(interval))

/** Open connections, oldest first: function that aborts one, and intervals until its timeout. */
const pending = new Map<() => void, number>()
const hosts = addresses.split(',')
let stopping = false

function tick(): void {
  for (const [abort, left] of pending) {
    if (left > 0) pending.set(abort, left - 1)
    else abort()
  }
  if (!stopping) probe()
  else if (pending.size === 0) process.exit(0)
}

function probe(): void {
  const atMs = performance.timeOrigin + performance.now()
  const host = hosts.shift() ?? ''
  hosts.push(host)
  const socket = connect({ host, port: Number(port) })
  const done = (error?: string) => {
    pending.delete(abort)
    socket.removeAllListeners().on('error', () => undefined)
    socket.destroy()
    const tookMs = performance.timeOrigin + performance.now() - atMs
    process.stdout.write(
      `${JSON.stringify({ atMs, host, ok: error === undefined, tookMs: Math.round(tookMs * 100) / 100, error })}\n`,
    )
  }
  const abort = () => done('ETIMEDOUT')
  pending.set(abort, TIMEOUT_INTERVALS)
  socket.on('connect', () => done())
  socket.on('error', (error: NodeJS.ErrnoException) => done(error.code ?? error.message))
}

setInterval(tick, Number(interval))
const stop = () => {
  stopping = true
  process.stdin.destroy()
}
process.on('SIGTERM', stop)
process.stdin.on('end', stop).resume()
