/**
 * Failures of nodes that the speakers have written to API objects. They are all that the dashboard knows, or a user who may
 * not query the speakers. They also outlast gossip, which forgets a dead member before Kubernetes notices the failure.
 */
import { readFlag } from '../../core/cluster-objects/pod-flags.ts'
import { parseTime } from '../../core/rfc3339.ts'
import type { Snapshot } from './snapshot.ts'

/** Kubernetes marks a failed node as not ready in this time. */
export const NOT_READY_AFTER_MS = 60_000

/** Returns whether a dead node would have a report. One of two speakers writes none, since it may be cut off itself. */
export function areSilencesReported({ speakers, unavailable }: Snapshot): boolean {
  const reporters = [...speakers.values()].filter(
    ({ ready, args }) => ready && (readFlag(args, 'dead-nodes') || 'off') !== 'off',
  )
  return unavailable.configurationStates === undefined && reporters.length > 2
}

/** Returns the nodes that speakers report as dead now, with the time since their last sign of life. Needs `--dead-nodes`. */
export function findReportedSilences(snapshot: Snapshot): ReadonlyMap<string, number> {
  const { configurationStates, speakers, takenAt } = snapshot
  // A speaker that has failed itself cannot withdraw its report.
  const reports = configurationStates.flatMap(({ node, deadNodeReport }) =>
    deadNodeReport && speakers.get(node)?.ready ? { reporter: node, ...deadNodeReport } : [],
  )
  const dead = new Set(reports.flatMap(({ nodes }) => nodes.map(({ node }) => node)))
  return new Map(
    reports
      .filter(({ reporter }) => !dead.has(reporter))
      .flatMap(({ nodes, sequence: writtenAt }) =>
        nodes.map(({ node, silentMs }) => [node, takenAt - writtenAt + silentMs] as const),
      ),
  )
}

/** Returns why each node has lost addresses in the last minute, unless it is known to be back. */
export function findTakeoverCauses(snapshot: Snapshot): ReadonlyMap<string, ReadonlySet<string>> {
  const { l2Statuses, takenAt, returnedNodes } = snapshot
  const recent = l2Statuses
    .map(({ node, since, takeover }) => ({ node, takeover, at: parseTime(since) ?? -Infinity }))
    .filter(({ at }) => takenAt - at < NOT_READY_AFTER_MS)
  // A node that takes an address is alive. The newest status comes last.
  const aliveAt = new Map(recent.map(({ node, at }) => [node, at]))
  const causes = new Map<string, Set<string>>()
  for (const { takeover, at } of recent) {
    if (takeover?.from === undefined) continue
    const { from, cause } = takeover
    if (returnedNodes?.has(from) || at <= (aliveAt.get(from) ?? 0)) continue
    causes.set(from, (causes.get(from) ?? new Set<string>()).add(cause))
  }
  return causes
}
