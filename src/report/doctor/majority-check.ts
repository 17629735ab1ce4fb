/**
 * The protection against failed nodes acts only while most speakers reach each other. A speaker counts until its pod is deleted,
 * because nothing distinguishes a machine that was replaced from one that is cut off.
 */
import { readFlag } from '../../core/cluster-objects/pod-flags.ts'
import { formatList } from '../../core/format-list.ts'
import { warning } from '../findings.ts'
import type { Findings } from '../findings.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'

/** With fewer, the protection never has a majority. */
const MIN_MACHINES = 3

export function checkMajority({ snapshot, nodeStates }: SnapshotIndex): Findings {
  const pods = [...snapshot.speakers.values()].filter(({ address }) => address !== '')
  if (pods.every(({ args }) => (readFlag(args, 'dead-nodes') || 'off') === 'off')) return undefined
  const machines = [...Map.groupBy(pods, ({ address }) => address).values()]
  const absent = machines.filter((its) =>
    its.every(({ node }) => nodeStates.is(node, 'notReady', 'speakerDown')),
  )
  const present = machines.length - absent.length
  if (machines.length < MIN_MACHINES || 2 * (present - 1) > machines.length) return undefined
  const nodes = formatList(absent.flat().map(({ node }) => node))
  return warning(
    `without ${nodes}, ${present} of ${machines.length} speakers are left: if another node fails, they are no majority, and its pods stay ready for about a minute`,
    `repair ${nodes}. If a machine is gone for good, delete its Node: kubectl delete node NAME`,
  )
}
