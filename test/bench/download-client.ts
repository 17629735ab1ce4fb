/**
 * Downloads on several HTTP connections together:
 *
 *   node download-client.ts ADDRESS[,ADDRESS…] PORT CONNECTIONS SECONDS
 *
 * Prints a DownloadResult as JSON.
 */
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

export interface DownloadResult {
  readonly megabitsPerSecond: number
  /** Number of connections with at least one whole answer. */
  readonly answered: number
}

/** Size of the answer to `GET /large`, without its header. */
const ANSWER_BYTES = 200_000
/** Requests without an answer, on each connection. */
const REQUESTS_AHEAD = 4
/** TCP needs this time to find the rate of the links. */
const WARM_UP_MS = 1000

const [addresses = '', port, count, seconds] = process.argv.slice(2)
const hosts = addresses.split(',')
const received = Array.from({ length: Number(count) }, () => 0)

for (const i of received.keys()) {
  const request = 'GET /large HTTP/1.1\r\nHost: vip\r\n\r\n'
  let requests = REQUESTS_AHEAD
  const onRead = (length: number) => {
    const total = (received[i] ?? 0) + length
    received[i] = total
    const due = Math.floor(total / ANSWER_BYTES) + REQUESTS_AHEAD - requests
    if (due > 0) socket.write(request.repeat(due))
    requests += Math.max(0, due)
    return true
  }
  const socket = connect({
    host: hosts[i % hosts.length] ?? '',
    port: Number(port),
    // One buffer for all data, which is not needed.
    onread: { buffer: new Uint8Array(1 << 18), callback: onRead },
  })
  socket.write(request.repeat(REQUESTS_AHEAD))
}

const total = () => received.reduce((sum, bytes) => sum + bytes, 0)
await delay(WARM_UP_MS)
const [startedAt, before] = [performance.now(), total()]
await delay(Number(seconds) * 1000)
const bitsPerMs = (8 * (total() - before)) / (performance.now() - startedAt)
const result: DownloadResult = {
  megabitsPerSecond: Math.round(bitsPerMs / 1000),
  answered: received.filter((bytes) => bytes > ANSWER_BYTES).length,
}
console.log(JSON.stringify(result))
process.exit()
