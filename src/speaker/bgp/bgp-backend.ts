/** Runs the BGP sessions of this node: the BGP thread of the speaker (bgp-sessions.ts), or frr-k8s. */
import type { NodePeer } from '../../core/bgp/node-config.ts'
import type { PeerSettings } from '../../core/bgp/peer-settings.ts'
import type { SessionReport } from '../../core/bgp/session-view.ts'
import type { Turn } from '../../core/config/crd/bgp-peer.ts'
import type { PeerRouteChanges, PeerRoutes } from '../messages/bgp-messages.ts'

export interface SessionReports {
  /** Whether an answer was expected. */
  readonly isRunning: boolean
  /** Undefined: no answer. */
  readonly sessions: readonly SessionReport[] | undefined
}

export interface BgpBackend {
  /** Takes all peers of this node. */
  setPeers(peers: readonly NodePeer[]): void
  /** Takes the turns that this node has, by name of the BGPPeer. Absent if the backend applies each edit at once. */
  setTurns?(turns: ReadonlyMap<string, Turn>): void
  /** Takes the settings to which sessions that are down return (overtaken-turns.ts). */
  setPrevious?(peers: readonly PeerSettings[]): void
  /** Takes all routes to all peers, and how they differ from those of the last call. */
  setRoutes(routes: PeerRoutes, changes: PeerRouteChanges): void
  /** Returns why the speaker should not count as ready. start-wait.ts has the time limits. */
  notReady(): readonly string[]
  fetchView(): Promise<SessionReports>
  /** As that of ThreadQuery. Absent if the sessions need no thread. */
  checkHung?(): boolean
  /** Called when the speaker stops. `isReplaced`: returns true if another one starts on this node. */
  stop(timeoutMs: number, isReplaced: () => Promise<boolean>): Promise<void>
}
