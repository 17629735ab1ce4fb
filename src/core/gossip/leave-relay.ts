/**
 * MetalLB sends its leave message only a few times, and then stops answering. The acks to our frequent pings can use all copies up,
 * so that the next owners would learn of it only by later gossip. A member that gets a copy therefore sends it to all at once.
 */
import type { SocketAddress } from '../memberlist/effects.ts'
import { isUsable } from '../memberlist/members.ts'
import type { Members } from '../memberlist/members.ts'
import { isBellwether } from '../memberlist/node-metadata.ts'
import { sameBytes } from '../wire/bytes.ts'
import type { Dead } from '../wire/memberlist/messages.ts'

/** Returns whether the message is a new leave, straight from a member that is not Bellwether. Call it before the message is applied. */
export function needsRelay(message: Dead, sender: SocketAddress, members: Members): boolean {
  const member = members.get(message.node)
  if (!member || message.from !== message.node || isBellwether(member.meta)) return false
  const isNew = isUsable(member.state) && message.incarnation >= member.incarnation
  return isNew && sameBytes(member.addr, sender.ip)
}
