/**
 * Nodes that failed a moment ago. The speakers detect it within a second, but Kubernetes reports the node as ready
 * for another 40 to 60 s.
 */
import { parseTime } from '../../core/rfc3339.ts'
import type { Snapshot } from './snapshot.ts'
import type { SpeakerViews } from './speaker-views.ts'

/** Kubernetes marks a failed node as not ready in this time. */
const MAX_AGE_MS = 60_000

/**
 * Returns the names of nodes that are ready according to Kubernetes, but dead according to the speakers: by their
 * views, or else by the addresses that they took over.
 */
export function findDeadNodes(
  { nodes, l2Statuses, takenAt, returnedNodes }: Snapshot,
  views: SpeakerViews,
): string[] {
  const lostAt = new Map<string, number>()
  const aliveAt = new Map<string, number>()
  const setLatest = (times: Map<string, number>, node: string, time: number) =>
    times.set(node, Math.max(time, times.get(node) ?? 0))
  for (const { node, since, takeover } of l2Statuses) {
    const startedAt = parseTime(since)
    if (startedAt === undefined) continue
    setLatest(aliveAt, node, startedAt)
    if (takeover?.cause === 'nodeGone' && takeover.from !== undefined) {
      setLatest(lostAt, takeover.from, startedAt)
    }
  }
  const isLost = (node: string) => {
    if (returnedNodes?.has(node)) return false
    const time = lostAt.get(node) ?? -Infinity
    return takenAt - time < MAX_AGE_MS && time > (aliveAt.get(node) ?? 0)
  }
  return nodes
    .filter(({ ready, name }) => ready && (views.isNodeDead(name) ?? isLost(name)))
    .map(({ name }) => name)
}
