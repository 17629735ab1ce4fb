/**
 * Messages between the main thread and the BGP thread, which holds all BGP sessions. Times in them are Unix
 * times in ms.
 */
import type { LogMessage } from '../../adapters/process/main-port.ts'
import type { PeerSettings } from '../../core/bgp/peer-settings.ts'
import type { Route } from '../../core/bgp/route.ts'
import type { PeerRouteChanges, PeerRoutes } from '../../core/bgp/route-table.ts'
import type { SessionStatus, SessionView } from '../../core/bgp/session-view.ts'

export type { PeerRouteChanges, PeerRoutes, PeerSettings, Route, SessionStatus, SessionView }

export type MainToBgp =
  /** All peers of this node. Only settings that matter to a session restart it; a missing peer is closed. */
  | { readonly kind: 'peers'; readonly peers: readonly PeerSettings[] }
  /**
   * The routes that differ from the messages before; a peer that is missing has none. A session announces
   * nothing, not even the end of its routes, before the first of these messages.
   */
  | { readonly kind: 'routes'; readonly routes: PeerRouteChanges }
  /** FRR is about to end its sessions with these peers: connect without a back-off. */
  | { readonly kind: 'takeOver' }
  /** Answered by `view`. */
  | { readonly kind: 'view' }
  /**
   * Withdraw all routes, then close the sessions; answered by `stopped` within `timeoutMs`. `isReplaced`: peers with
   * graceful restart keep the routes for the next speaker.
   */
  | { readonly kind: 'stop'; readonly timeoutMs: number; readonly isReplaced: boolean }

export type BgpToMain =
  /** All sessions, in the order of `peers`, each time one of them changes. */
  | { readonly kind: 'sessions'; readonly sessions: readonly SessionStatus[] }
  | { readonly kind: 'view'; readonly sessions: readonly SessionView[] }
  | { readonly kind: 'stopped' }
  | LogMessage
