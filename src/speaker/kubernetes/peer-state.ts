/** Combines ready speaker pods, gossip members and owners, and passes the result to the reports that need several of them. */
import { isDeepStrictEqual } from 'node:util'
import type { L2StatusWriter } from './l2-status-writer.ts'
import type { ServiceReporter } from './service-reporter.ts'
import type { UnannouncedServices } from './unannounced-services.ts'

export interface PeerStateReaders {
  /** Deletes the objects of nodes that are gone, so it needs both nodes and owners. */
  readonly statusWriter: Pick<L2StatusWriter, 'setSpeakers'>
  readonly serviceReporter: Pick<ServiceReporter, 'setIsolated'>
  readonly unannounced: Pick<UnannouncedServices, 'setIsolated' | 'setMembers'>
}

export interface Peers {
  /** Nodes with a ready speaker, by the API server. */
  readonly readyNodes: ReadonlySet<string> | undefined
  /** Names of all gossip members, including this one. */
  readonly members: readonly string[]
  /** Services that have an owner. Later changes of the same object need no further call. */
  readonly ownedServices: ReadonlySet<string> | undefined
}

/** `self`: name of this node. */
export function trackPeers(
  self: string,
  { statusWriter, serviceReporter, unannounced }: PeerStateReaders,
): (changes: Partial<Peers>) => void {
  let peers: Peers = { readyNodes: undefined, members: [], ownedServices: undefined }
  let wasIsolated = false
  return (changes) => {
    const before = peers
    peers = { ...peers, ...changes }
    const { readyNodes, members, ownedServices } = peers
    const isChanged =
      !isDeepStrictEqual(readyNodes, before.readyNodes) || ownedServices !== before.ownedServices
    if (isChanged && readyNodes && ownedServices)
      statusWriter.setSpeakers(readyNodes, ownedServices)
    if (members !== before.members) unannounced.setMembers(members)
    // A node that is cut off elects itself for all addresses. It must not report later what it lacked for them.
    const hasReadyPeers = [...(readyNodes ?? [])].some((node) => node !== self)
    const isIsolated = members.length === 1 && hasReadyPeers
    // Each call goes through all Services.
    if (isIsolated === wasIsolated) return
    wasIsolated = isIsolated
    serviceReporter.setIsolated(isIsolated, readyNodes?.size)
    unannounced.setIsolated(isIsolated)
  }
}
