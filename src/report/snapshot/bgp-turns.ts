/** Which node has the turn of a BGPPeer (core/bgp/turns.ts). */
import * as z from 'zod'
import { bgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'

const withTurn = z.object({
  metadata: z.object({ name: z.string() }),
  status: bgpPeerStatus.pick({ turn: true }),
})

/** Returns the names of the BGPPeer and of that node, or nothing. */
export function parseTurn(peer: unknown): [peer: string, node: string][] {
  const parsed = withTurn.safeParse(peer).data
  return parsed?.status.turn ? [[parsed.metadata.name, parsed.status.turn.node]] : []
}
