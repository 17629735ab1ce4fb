/** Processor time of the plugin's commands and of the dashboard. Leaves out the views of the speakers, and the layout. */
import type { Connection } from '../../../src/cli/connection.ts'
import { takeSnapshot } from '../../../src/cli/take-snapshot.ts'
import { keyOf } from '../../../src/ports/cluster.ts'
import type { Cluster, KubeObject } from '../../../src/ports/cluster.ts'
import { SNAPSHOT_RESOURCES, scopeOf } from '../../../src/ports/resources.ts'
import { reportBgp } from '../../../src/report/bgp.ts'
import { DashboardModel } from '../../../src/report/dashboard/dashboard-model.ts'
import { explain } from '../../../src/report/explain/explain.ts'
import { reportPools } from '../../../src/report/pools.ts'
import { SNAPSHOT_PARTS } from '../../../src/report/snapshot/snapshot.ts'
import type { Snapshot } from '../../../src/report/snapshot/snapshot.ts'
import { reportStatus } from '../../../src/report/status.ts'
import { locate } from '../../../src/report/where.ts'
import { NAMESPACE } from '../../simulation/product/world/objects.ts'
import { reportMedian } from './figures.ts'
import { processorMs } from './metered-loop.ts'

const COMMANDS: Readonly<Record<string, (snapshot: Snapshot, service: string) => unknown>> = {
  status: (snapshot) => reportStatus(snapshot),
  pools: (snapshot) => reportPools(snapshot),
  bgp: (snapshot) => reportBgp(snapshot, ''),
  where: locate,
  explain,
}

const OF_NODES = { fieldSelector: 'involvedObject.kind=Node' }

async function time(work: () => unknown): Promise<number> {
  const startMs = processorMs()
  await work()
  return processorMs() - startMs
}

/** `service`: the operand of the commands that need one. `prefix`: of the titles. */
export async function measureReports(server: Cluster, service: string, prefix = ''): Promise<void> {
  // Each run parses its own objects, so it finds nothing of an earlier one in a cache.
  const texts = new Map<string, string>()
  const list: Cluster['list'] = async (resource, options) => {
    const key = JSON.stringify([resource, options])
    const text = texts.get(key) ?? JSON.stringify(await server.list(resource, options))
    texts.set(key, text)
    return JSON.parse(text) as KubeObject[]
  }
  const connection = { cluster: { list }, metallbNamespace: NAMESPACE } as unknown as Connection
  await takeSnapshot(connection, false)
  for (const [name, command] of Object.entries(COMMANDS)) {
    await reportMedian(`${prefix}plugin: ${name}`, 'linear', () =>
      time(async () => command(await takeSnapshot(connection, false), service)),
    )
  }

  const model = new DashboardModel({ namespace: NAMESPACE, loadBalancerClass: undefined })
  for (const part of SNAPSHOT_PARTS) {
    const resource = SNAPSHOT_RESOURCES[part]
    const scope = { ...scopeOf(resource, NAMESPACE), ...(part === 'nodeEvents' && OF_NODES) }
    for (const object of await server.list(resource, scope)) {
      model.put(part, keyOf(object), object)
    }
  }
  await reportMedian(`${prefix}dashboard: one report`, 'linear', () =>
    time(() => model.report(Date.now())),
  )
}
