/** Members of the gossip cluster, for tests of the election. */
import type { Member } from '../../src/core/memberlist/members.ts'
import { encodeNodeMetadata } from '../../src/core/memberlist/node-metadata.ts'

/** Returns a live Bellwether speaker. */
export const liveMember = (name: string): Member => ({
  name,
  addr: Uint8Array.of(172, 18, 0, 2),
  port: 7946,
  meta: encodeNodeMetadata(true, 0),
  vsn: new Uint8Array(6),
  incarnation: 1,
  state: 'alive',
  changedAt: 0,
})
