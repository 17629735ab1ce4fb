/** Starts the dashboard of the controller on a fake cluster, with the page built from its sources. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { serveDashboard } from '../../../src/controller/dashboard/dashboard.ts'
import { buildPage } from '../../../tools/page.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { FakeCluster } from '../../fakes/cluster.ts'
import { NAMESPACE, SegmentObjects } from './segment-objects.ts'

const folder = mkdtempSync(join(tmpdir(), 'bellwether-page-'))
await buildPage(folder)
process.on('exit', () => rmSync(folder, { recursive: true, force: true }))

/** `fill`: creates the objects. */
export async function startDashboard(fill: (objects: SegmentObjects) => Promise<void>, atPort = 0) {
  const objects = new SegmentObjects(new FakeCluster())
  await fill(objects)
  return { objects, ...(await serveCluster(objects.cluster, atPort)) }
}

export async function serveCluster(cluster: FakeCluster, atPort = 0) {
  const stop = new AbortController()
  const log = new MemoryLog()
  const port = await serveDashboard(
    { cluster, clock: systemClock, log },
    { namespace: NAMESPACE, loadBalancerClass: undefined, port: atPort, folder },
    stop.signal,
  )
  return { url: `http://127.0.0.1:${port}/`, port, stop: () => stop.abort() }
}
