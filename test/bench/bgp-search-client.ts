/**
 * Opens connections to an echo server, and prints `open`. On SIGUSR2, each one sends a byte within SPREAD_MS. Then it prints the waits
 * for the answers as JSON, with null for a reset or no answer.
 *
 *   node test/bench/bgp-search-client.ts ADDRESS PORT COUNT FIRST_PORT
 *
 * Its own ports begin with FIRST_PORT: the kernel needs long to find a free one among so many.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

const SPREAD_MS = 5000
const MAX_WAIT_MS = 30_000
const AT_ONCE = 200

const [host = '', port = '', count = '', firstPort = ''] = process.argv.slice(2)
const sockets: Socket[] = []
while (sockets.length < Number(count)) {
  const next = Array.from({ length: Math.min(AT_ONCE, Number(count) - sockets.length) }, (_, i) =>
    connect({ host, port: Number(port), localPort: Number(firstPort) + sockets.length + i }),
  )
  await Promise.all(next.map((socket) => once(socket, 'connect')))
  sockets.push(...next.map((socket) => socket.on('error', () => undefined)))
}
const start = once(process, 'SIGUSR2')
console.log('open')
await start

const waits: (number | null)[] = sockets.map(() => null)
let pending = sockets.length
const startedAt = performance.now()
for (const [i, socket] of sockets.entries()) {
  const dueIn = startedAt + (i / sockets.length) * SPREAD_MS - performance.now()
  if (dueIn > 1 || i % AT_ONCE === 0) await delay(Math.max(0, dueIn))
  const sentAt = performance.now()
  socket.once('close', () => pending--)
  socket.once('data', () => {
    waits[i] = performance.now() - sentAt
    pending--
  })
  socket.write('x')
}
const sendingMs = performance.now() - startedAt
const isWaiting = () => pending > 0 && performance.now() - startedAt < SPREAD_MS + MAX_WAIT_MS
while (isWaiting()) await delay(100)
console.log(JSON.stringify({ sendingMs, waits }))
