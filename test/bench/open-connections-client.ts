/**
 * Keeps HTTP connections open, with a request on each every INTERVAL ms. Run it inside a host of the lab:
 *
 *   node test/bench/open-connections-client.ts ADDRESS[,ADDRESS…] PORT COUNT INTERVAL [SILENCE]
 *
 * Prints `open` when all connections have an answer, and on stderr those that break without one. On SIGTERM, it waits up to
 * SILENCE ms for one more answer on each, and prints the result as JSON (OpenConnectionsResult).
 */
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

export interface OpenConnectionsResult {
  readonly connections: number
  /** Number of broken connections by reason. */
  readonly broken: Readonly<Record<string, number>>
  /** Longest time without an answer on a connection that did not break. */
  readonly longestPauseMs: number
  /** `port`: of the client. `reason`: empty unless the connection broke. */
  readonly each: readonly { host: string; port: number; reason: string }[]
}

/** TCP repeats a lost packet ever more slowly: after an interruption of 15 s, it may need 50 s. */
const SILENCE_MS = 60_000

const [addresses = '127.0.0.1', port = '80', count = '50', interval = '20', silence = SILENCE_MS] =
  process.argv.slice(2)
const intervalMs = Number(interval)
const hosts = addresses.split(',')
const connections = Array.from({ length: Number(count) }, (_, i) => open(hosts[i % hosts.length]))

function open(host = '') {
  const state = { host, port: 0, answers: 0, askedAt: 0, longestPauseMs: 0, broken: '' }
  const socket = connect({ host, port: Number(port), noDelay: true })
  const end = (reason: string) => {
    if (state.broken === '' && state.answers === 0) console.error(`${host}: ${reason}`)
    state.broken ||= reason
  }
  let isWaiting = true
  let isDone = false
  const ask = () => {
    isWaiting = true
    state.askedAt = performance.now()
    socket.write(`GET / HTTP/1.1\r\nHost: vip\r\n\r\n`)
  }
  socket.on('connect', () => {
    state.port = socket.localPort ?? 0
    ask()
  })
  socket.on('data', () => {
    if (!isWaiting) return
    isWaiting = false
    state.answers++
    state.longestPauseMs = Math.max(state.longestPauseMs, performance.now() - state.askedAt)
    isDone = state.askedAt > stoppedAt
    if (!isDone) setTimeout(ask, intervalMs)
  })
  socket.on('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message))
  socket.on('close', () => end('closed'))
  /**
   * Sends an empty line, which an HTTP server ignores. If a node has acknowledged the request and failed before the answer,
   * TCP has nothing to repeat, and only a packet can get a reset.
   */
  const probe = () => {
    if (isWaiting && state.broken === '') socket.write('\r\n')
  }
  return { state, probe, isWaiting: () => !isDone && state.broken === '' }
}

let stoppedAt = Infinity
const started = setInterval(() => {
  if (!connections.every(({ state }) => state.answers > 0)) return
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
  const each = connections.map(({ state, isWaiting }) => ({
    host: state.host,
    port: state.port,
    reason: isWaiting() ? 'silent' : state.broken,
  }))
  for (const { reason } of each) {
    if (reason) broken[reason] = (broken[reason] ?? 0) + 1
  }
  const pauses = connections.map(({ state }) => (state.broken ? 0 : state.longestPauseMs))
  const result: OpenConnectionsResult = {
    connections: connections.length,
    broken,
    longestPauseMs: Math.round(Math.max(...pauses)),
    each,
  }
  console.log(JSON.stringify(result))
  process.exit()
}
process.on('SIGTERM', () => void stop())
process.stdin.on('end', () => void stop()).resume()
