/**
 * Handover messages in the form that each member understands, and checks of received ones.
 *
 * The datagram must come from the address of the member that it names, because any member of the gossip cluster
 * could use another's name. It must have the verification tag of this node's start, because hosts without the
 * gossip key can replay recorded datagrams (core/election/handover/handover.ts ignores replays since the start). Members of
 * protocol version 1 have no tags: this protection is complete again when the last one is upgraded.
 */
import { drop } from '../decoded.ts'
import type { Decoded } from '../decoded.ts'
import { EMPTY, sameBytes } from '../wire/bytes.ts'
import { decodeHandover, encodeHandover } from '../wire/handover.ts'
import type { HandoverMessage, TaggedHandoverMessage } from '../wire/handover.ts'
import type { HandoverMessageDropReason } from '../memberlist/counters.ts'
import type { SocketAddress } from '../memberlist/effects.ts'
import { protocolVersionOf } from '../memberlist/node-metadata.ts'
import { tagOf, verificationTags } from '../memberlist/verification-tags.ts'
import type { KnownMembers } from '../memberlist/verification-tags.ts'

/** Returns no message for members that are not Bellwether. */
export function encodeHandoverTo(
  members: KnownMembers,
  to: string,
  message: HandoverMessage,
): Uint8Array[] {
  const version = protocolVersionOf(members.get(to)?.meta ?? EMPTY)
  const tags = verificationTags(members, to)
  return tags || version === 1 ? encodeHandover({ ...message, tags }, version) : []
}

export function verifyHandover(
  payload: Uint8Array,
  from: Pick<SocketAddress, 'ip'>,
  members: KnownMembers,
): Decoded<TaggedHandoverMessage, HandoverMessageDropReason> {
  const untagged = decodeHandover(payload, false)
  if (untagged.ok) {
    const sender = members.get(untagged.value.from)
    const isFirstVersion = sender !== undefined && protocolVersionOf(sender.meta) === 1
    if (isFirstVersion && sameBytes(sender.addr, from.ip)) return untagged
  }
  const message = decodeHandover(payload)
  if (!message.ok) return message
  const { from: name, tags } = message.value
  const sender = members.get(name)
  if (!sender || !sameBytes(sender.addr, from.ip)) return drop('notFromMember')
  return tags?.receiver === tagOf(members, members.self) ? message : drop('wrongTag')
}
