/**
 * Runs one side of a trace in a network namespace (trace-network.ts). The scene in FOLDER takes the place of the API server.
 *
 *   node trace-process.ts FOLDER HOST   (on a node: the routes of a speaker; elsewhere: the plugin, for each request)
 */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { serveNodeHealth } from '../../../../src/adapters/http/health-server.ts'
import { systemClock } from '../../../../src/adapters/process/clock.ts'
import { observeOwn } from '../../../../src/cli/trace/observe.ts'
import { parseIps } from '../../../../src/core/net/ip.ts'
import { traceRoutes } from '../../../../src/speaker/trace/trace-routes.ts'
import { MemoryLog } from '../../../fakes/memory-log.ts'
import { NODES } from '../data-path/forwarding-network.ts'
import { SPEAKER_PORT, speakersOf, targetOf } from './trace-scene.ts'
import type { Scene } from './trace-scene.ts'
import '../speaker/flush-compile-cache.ts'

const [folder = '', host = ''] = process.argv.slice(2)
const readScene = () => JSON.parse(readFileSync(join(folder, 'scene'), 'utf8')) as Scene

function list() {
  const { family = 4, withoutApi } = readScene()
  const { pods = [], port } = targetOf(readScene())
  const labels = { 'kubernetes.io/service-name': 'web' }
  const slice = {
    metadata: { namespace: 'default', name: 'web', uid: '', resourceVersion: '1', labels },
    addressType: `IPv${family}`,
    ports: [{ port }],
    endpoints: pods.map(({ ip, node }) => ({ addresses: [ip], nodeName: node })),
  }
  return withoutApi ? Promise.reject(new Error('refused')) : Promise.resolve([slice])
}

if (NODES.some((it) => it === host)) {
  const postRoutes = traceRoutes(
    { cluster: { list }, clock: systemClock, log: new MemoryLog() },
    {
      findService() {
        const target = targetOf(readScene())
        return { namespace: 'default', name: 'web', ips: parseIps([target.ip]), ports: [target] }
      },
      announces: () => targetOf(readScene()).nodes.find((it) => it.name === host)?.announces ?? [],
      usesKubeProxy: () => !readScene().withoutKubeProxy,
    },
  )
  await serveNodeHealth({ port: SPEAKER_PORT, routes: {}, postRoutes })
}
createServer((_, response) => {
  const scene = readScene()
  // The kernels pass a packet on within the call that sends it: a short time is enough to see that it is lost.
  const { timeoutMs = 300, holdMs = 0 } = scene
  void observeOwn(targetOf(scene), speakersOf(scene, process.ppid), { timeoutMs, holdMs }).then(
    (seen) => response.end(JSON.stringify({ ...seen, traces: [...seen.traces] })),
  )
}).listen(join(folder, `trace-${host}`), () => console.log('ready'))
