/** `--dead-nodes=protect` needs a controller that survives the failure. Kubernetes never separates two that share a node. */
import { allowsNode } from '../../core/cluster-objects/placement.ts'
import { readFlag } from '../../core/cluster-objects/pod-flags.ts'
import { formatList } from '../../core/format-list.ts'
import { warning } from '../findings.ts'
import type { Finding } from '../findings.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'

/** Two other speakers must report a failure. With fewer, no controller acts, wherever it runs. */
const MIN_SPEAKERS = 3

/** Returns undefined unless all controllers share a node, although another node could take one. */
export function checkControllerNodes({ snapshot, nodeStates }: SnapshotIndex): Finding | undefined {
  const { controllers, speakers, nodes, namespace } = snapshot
  const [, second] = controllers
  if (!second?.placement || speakers.size < MIN_SPEAKERS) return undefined
  const { name, node, args, placement } = second
  const shareNode = controllers.every((it) => it.ready && it.node === node)
  if (!shareNode || readFlag(args, 'dead-nodes') !== 'protect') return undefined
  const others = nodes
    .filter((it) => !it.cordoned && allowsNode(placement, it))
    .map((it) => it.name)
    .filter((it) => it !== node && !nodeStates.hasFailed(it))
  if (others.length === 0) return undefined
  return warning(
    `all controllers run on node ${node}, although ${formatList(others)} could take one. If ${node} fails, its pods get new connections for about a minute`,
    `delete one controller, so that Kubernetes chooses its node again: kubectl -n ${namespace} delete pod ${name}`,
  )
}
