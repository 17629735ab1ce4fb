/** Runs `status` and `explain` on the simulated world. */
import { SNAPSHOT_RESOURCES, scopeOf } from '../../../../src/ports/resources.ts'
import { explain } from '../../../../src/report/explain/explain.ts'
import {
  SNAPSHOT_PARTS,
  buildSnapshot,
  parseSnapshotObjects,
} from '../../../../src/report/snapshot/snapshot.ts'
import type { Snapshot } from '../../../../src/report/snapshot/snapshot.ts'
import { parseSpeakerView } from '../../../../src/report/snapshot/speaker-views.ts'
import { reportStatus } from '../../../../src/report/status.ts'
import { NAMESPACE } from './objects.ts'
import type { Reports } from '../invariants/observation.ts'
import type { World } from './world.ts'

/** For the messages between the threads of a speaker. */
const VIEW_MS = 10

export async function runReports(world: World): Promise<Reports> {
  const isReached = (node: string) => world.nodes.every((it) => it.name !== node || it.isConnected)
  const snapshot = await takeSnapshot(world, isReached)
  return {
    status: reportStatus(snapshot),
    explanations: world.users.services.map(({ name }) => explain(snapshot, name)),
  }
}

/** Reads what the plugin reads. `isReached`: returns whether the speaker of a node answers. */
export async function takeSnapshot(
  { cluster, clock, speakerRoutes }: Pick<World, 'cluster' | 'clock' | 'speakerRoutes'>,
  isReached: (node: string) => boolean,
): Promise<Snapshot> {
  const views = [...speakerRoutes].map(async ([node, routes]) => {
    if (!isReached(node)) return { node, view: { unavailable: 'timeout' } }
    const { body } = await routes['/debug/view']()
    return { node, view: parseSpeakerView(JSON.parse(String(body))) }
  })
  await clock.advance(VIEW_MS)
  const lists = SNAPSHOT_PARTS.map(async (part) => {
    const resource = SNAPSHOT_RESOURCES[part]
    const value = await cluster.list(resource, scopeOf(resource, NAMESPACE))
    return [part, parseSnapshotObjects(part, { value })] as const
  })
  return buildSnapshot(Object.fromEntries(await Promise.all(lists)), {
    namespace: NAMESPACE,
    takenAt: Date.now(),
    views: await Promise.all(views),
  })
}
