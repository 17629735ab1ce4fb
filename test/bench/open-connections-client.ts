/**
 * Keeps HTTP connections open, by default with a request on each every INTERVAL ms. Run it inside a host of the lab:
 *
 *   node test/bench/open-connections-client.ts ADDRESS[,ADDRESS…] PORT COUNT INTERVAL [SILENCE] [--kinds KIND,…]
 *
 * Prints `open` when all connections have an answer, and on stderr those that break without one. With `--kinds`, it also prints
 * `state` and a Connection as JSON when one opens or ends. On SIGTERM, it waits up to SILENCE ms for one more answer on each, and
 * prints the result as JSON (OpenConnectionsResult).
 */
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'

/** Only `sending` repeats its request. `receiving` reads an endless answer, and `keepalive` is `idle` with TCP keepalive. */
export type ClientKind = 'sending' | 'receiving' | 'idle' | 'keepalive'

export interface Connection {
  readonly host: string
  /** Of the client. */
  port: number
  readonly kind: ClientKind
  /** Empty unless the connection broke. */
  reason: string
  /** Unix time in ms. */
  lastDataAt: number
  /** Absent if the client noticed no end before SIGTERM: a broken connection without this time has hung. */
  endedAt?: number
}

export interface OpenConnectionsResult {
  readonly connections: number
  /** Number of broken connections by reason. */
  readonly broken: Readonly<Record<string, number>>
  /** Longest time without an answer on a connection that did not break. */
  readonly longestPauseMs: number
  readonly each: readonly Connection[]
}

/** TCP repeats a lost packet ever more slowly: after an interruption of 15 s, it may need 50 s. */
const SILENCE_MS = 60_000
/** Node.js then sends a probe each second, and gives up after ten. */
const KEEPALIVE_MS = 3000

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { kinds: { type: 'string' } },
})
const [addresses = '127.0.0.1', port = '80', count = '50', interval = '20', silence = SILENCE_MS] =
  positionals
const intervalMs = Number(interval)
const hosts = addresses.split(',')
const kinds = (values.kinds ?? 'sending').split(',') as ClientKind[]
const connections = Array.from({ length: Number(count) }, (_, i) =>
  open(hosts[i % hosts.length], kinds[Math.floor(i / hosts.length) % kinds.length]),
)
let stoppedAt = Infinity

function report(state: Connection): void {
  if (values.kinds !== undefined) console.log(`state ${JSON.stringify(state)}`)
}

function open(host = '', kind: ClientKind = 'sending') {
  const state: Connection = { host, port: 0, kind, reason: '', lastDataAt: 0 }
  const socket = connect({ host, port: Number(port), noDelay: true })
  let [askedAt, longestPauseMs, isWaiting, isDone] = [0, 0, true, false]
  const end = (reason: string) => {
    if (state.reason !== '') return
    if (state.lastDataAt === 0) console.error(`${host}: ${reason}`)
    state.reason = reason
    if (stoppedAt === Infinity) state.endedAt = Date.now()
    report(state)
  }
  const expectData = () => {
    isWaiting = true
    askedAt = performance.now()
  }
  const ask = () => {
    expectData()
    socket.write(`GET /${kind === 'receiving' ? 'stream' : ''} HTTP/1.1\r\nHost: vip\r\n\r\n`)
  }
  socket.on('connect', () => {
    state.port = socket.localPort ?? 0
    if (kind === 'keepalive') socket.setKeepAlive(true, KEEPALIVE_MS)
    report(state)
    ask()
  })
  socket.on('data', () => {
    state.lastDataAt = Date.now()
    if (!isWaiting) return
    isWaiting = false
    longestPauseMs = Math.max(longestPauseMs, performance.now() - askedAt)
    isDone = askedAt > stoppedAt
    if (isDone) return
    if (kind === 'sending') setTimeout(ask, intervalMs)
    if (kind === 'receiving') expectData()
  })
  socket.on('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message))
  socket.on('close', () => end('closed'))
  /**
   * Sends a packet, because only a packet can get a reset. If a node has acknowledged a request and failed before the answer, TCP has
   * nothing to repeat: such a client sends an empty line, which an HTTP server ignores.
   */
  const probe = () => {
    if (state.reason !== '') return
    if (isWaiting) socket.write('\r\n')
    else if (kind !== 'sending') ask()
  }
  return {
    state,
    probe,
    isWaiting: () => !isDone && state.reason === '',
    longestPauseMs: () => (state.reason ? 0 : longestPauseMs),
  }
}

const started = setInterval(() => {
  if (!connections.every(({ state }) => state.lastDataAt > 0)) return
  clearInterval(started)
  console.log('open')
}, intervalMs)

/** Waits for the answers that are missing, and prints the result. */
const stop = async () => {
  if (stoppedAt < Infinity) return
  stoppedAt = performance.now()
  for (const { probe } of connections) probe()
  const deadline = stoppedAt + Number(silence)
  while (connections.some((it) => it.isWaiting()) && performance.now() < deadline) {
    await delay(intervalMs)
  }
  const broken: Record<string, number> = {}
  const each = connections.map(({ state, isWaiting }) =>
    isWaiting() ? { ...state, reason: 'silent' } : state,
  )
  for (const { reason } of each) {
    if (reason) broken[reason] = (broken[reason] ?? 0) + 1
  }
  const result: OpenConnectionsResult = {
    connections: connections.length,
    broken,
    longestPauseMs: Math.round(Math.max(...connections.map((it) => it.longestPauseMs()))),
    each,
  }
  process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit())
}
process.on('SIGTERM', () => void stop())
process.stdin.on('end', () => void stop()).resume()
