/** What routes and their explanations depend on, beside the Service and its advertisements: nodes, speakers, peers and sessions. */
import { isDeepStrictEqual } from 'node:util'
import type { SessionOf } from '../../core/bgp/carried-routes.ts'
import { findSessions } from '../../core/bgp/established-sessions.ts'
import type { HasSession } from '../../core/bgp/established-sessions.ts'
import { describeSelection } from '../../core/bgp/forwarded-addresses.ts'
import type { NodeBgpConfig } from '../../core/bgp/node-config.ts'
import { shareEvaluations } from '../../core/bgp/node-reasons.ts'
import type { SharedEvaluations } from '../../core/bgp/node-reasons.ts'
import { findReportedSession } from '../../core/bgp/peer-status.ts'
import { changedKeys } from '../../core/config/config-changes.ts'
import type { BgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import type { Node } from '../../core/config/model.ts'
import { EXCLUDE_LABEL } from '../../core/election/candidates/eligibility.ts'
import type { NodeProblem } from '../../core/reasons/serving-problems.ts'

export interface ClusterFacts extends NodeBgpConfig {
  /** By name. */
  readonly nodes: ReadonlyMap<string, Node>
  /** Names of the nodes with a ready speaker. Undefined: without gossip, the pods are not watched. */
  readonly speakers: ReadonlySet<string> | undefined
  /** By name of the BGPPeer. */
  readonly statuses: ReadonlyMap<string, BgpPeerStatus | undefined>
}

export interface ClusterState extends ClusterFacts {
  readonly hasSession: HasSession
  readonly sessionOf: SessionOf
  readonly shared: SharedEvaluations
}

/** `problems`: those that the speakers report, by node. */
export function toClusterState(
  facts: ClusterFacts,
  problems: ReadonlyMap<string, NodeProblem>,
): ClusterState {
  const { speakers, statuses } = facts
  const nodes = new Map(facts.nodes)
  for (const [name, problem] of problems) {
    const node = nodes.get(name)
    if (node) nodes.set(name, { ...node, problem })
  }
  return {
    ...facts,
    nodes,
    hasSession: findSessions(statuses, nodes, speakers),
    sessionOf: (node, peer) => findReportedSession(statuses.get(peer) ?? {}, node),
    shared: shareEvaluations(),
  }
}

/** Returns whose ability to announce may differ: that of this node, only that of others, or of none. Advertisements do not count. */
export function compareStates(
  before: ClusterState,
  after: ClusterState,
  self: string,
): 'self' | 'others' | 'none' {
  // Most labels do not matter, but change often.
  const roleOf = (node: Node | undefined) =>
    node && [
      node.problem,
      node.networkUnavailable,
      Object.hasOwn(node.labels, EXCLUDE_LABEL),
      describeSelection(node.labels, after),
    ]
  const differs = (name: string) =>
    !isDeepStrictEqual(roleOf(before.nodes.get(name)), roleOf(after.nodes.get(name)))
  const changed = changedKeys(before.nodes, after.nodes)
  const hasPeers = ({ peers }: ClusterState) => peers.length > 0
  if (hasPeers(before) !== hasPeers(after) || (changed.has(self) && differs(self))) return 'self'
  const isSame =
    before.speakers === after.speakers &&
    before.statuses === after.statuses &&
    before.allPeers === after.allPeers &&
    !changed.values().some(differs)
  return isSame ? 'none' : 'others'
}
