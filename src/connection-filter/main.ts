/**
 * Entry point of the connection filter: a container beside the speaker, and the only program with the capability
 * NET_ADMIN. It writes the data path of the node (core/data-path/rules/tables.ts). It takes requests only from the speaker, through
 * a UNIX socket (server.ts).
 *
 *   node connection-filter.js SOCKET
 */
import { once } from 'node:events'
import type { Server } from 'node:http'
import { systemClock } from '../adapters/process/clock.ts'
import { FailureLog } from '../adapters/process/failure-log.ts'
import { returnFreedMemory } from '../adapters/process/freed-memory.ts'
import { collectGarbageAtRest } from '../adapters/process/garbage.ts'
import { createLog } from '../adapters/process/log.ts'
import { stopSignal } from '../adapters/process/stop-signal.ts'
import { describeSocketError } from '../core/data-path/plan/filter-failures.ts'
import { startDataPath } from './data-path.ts'
import { LastRequest } from './last-request.ts'
import { serveConnectionFilter } from './server.ts'

const RETRY_MS = 2000

const [path = '/run/bellwether/connection-filter.sock'] = process.argv.slice(2)
const log = createLog('info', 'connection-filter')
const stop = stopSignal()
const dataPath = startDataPath(systemClock, log)
const failures = new FailureLog(systemClock, log, 'socket-listen-failed')
const lastRequest = new LastRequest(systemClock)
let server: Server | undefined

/** Never ends the program: the pod of the speaker would not be ready, which stops a rolling update. */
async function listen(): Promise<void> {
  try {
    server = await serveConnectionFilter(path, dataPath, lastRequest, log)
    failures.recovered()
    log.info('started', { path })
  } catch (error) {
    failures.failed({ error: describeSocketError(error) })
    systemClock.after(RETRY_MS, () => void listen())
  }
}

await listen()
collectGarbageAtRest(systemClock)
returnFreedMemory()

if (!stop.aborted) await once(stop, 'abort')
log.info('stopping')
if (dataPath.movedConnections.hasTable) await lastRequest.wait()
server?.close()
// If that fails, the addresses expire within seconds.
await dataPath.deadAddresses.set([]).catch(() => undefined)
process.exit()
