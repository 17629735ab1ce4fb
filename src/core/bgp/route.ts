/** A route that this node advertises to a peer. */
import type { CommunityNumbers } from '../wire/bgp/attributes.ts'
import type { IpPrefix } from '../wire/bgp/prefix.ts'

export interface Route extends IpPrefix, CommunityNumbers {
  /** Sent only to peers in the same AS. */
  readonly localPref: number
  /** Additional copies of the own AS number in the path. Not for peers in the same AS, which would see a loop. */
  readonly asPathPrepend?: number
  /** Endpoints behind it, sent as its link bandwidth (RFC 10005). Absent: routers treat all next hops alike. */
  readonly endpointCount?: number
  /** Routers should use others: the route will be withdrawn soon, or the node does not reach all pods (RFC 8326). */
  readonly isLeaving?: true
}
