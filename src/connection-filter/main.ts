/**
 * Entry point of the connection filter: a container beside the speaker, and the only program with the capability
 * NET_ADMIN. It writes the data path of the node (core/data-path/tables.ts). It takes requests only from the speaker, through
 * a UNIX socket (server.ts).
 *
 *   node connection-filter.js SOCKET
 */
import { once } from 'node:events'
import { systemClock } from '../adapters/process/clock.ts'
import { returnFreedMemory } from '../adapters/process/freed-memory.ts'
import { collectGarbageAtRest } from '../adapters/process/garbage.ts'
import { createLog } from '../adapters/process/log.ts'
import { stopSignal } from '../adapters/process/stop-signal.ts'
import { startDataPath } from './data-path.ts'
import { serveConnectionFilter } from './server.ts'

const [path = '/run/bellwether/connection-filter.sock'] = process.argv.slice(2)
const log = createLog('info', 'connection-filter')
const stop = stopSignal()
const dataPath = startDataPath(systemClock, log)
const server = await serveConnectionFilter(path, dataPath, log)
collectGarbageAtRest(systemClock)
returnFreedMemory()
log.info('started', { path })

if (!stop.aborted) await once(stop, 'abort')
log.info('stopping')
server.close()
await dataPath.deadAddresses.set([])
process.exit()
