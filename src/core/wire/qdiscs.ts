/** Decodes the rtnetlink(7) messages about the queues of links: their queueing disciplines (qdiscs), as `tc qdisc` lists them. */
import type { Decoded } from '../decoded.ts'
import { decoded, drop } from '../decoded.ts'
import { toDataView } from './ethernet.ts'
import { QDISC_HEADER_LENGTH, decodeAttributes, decodeMessages, readName } from './rtnetlink.ts'
import type { DumpEnd, NetlinkDropReason } from './rtnetlink.ts'

/** linux/rtnetlink.h */
const RTM_NEWQDISC = 36
const TCA_KIND = 1

/** A qdisc below another one, such as `mq`, has its own message. */
export interface Qdisc {
  readonly kind: 'qdisc'
  /** Index of the link. */
  readonly index: number
  /** Such as `fq` or `fq_codel`. */
  readonly name: string
}

/** Decodes one datagram with any number of messages; skips those of other types. */
export const decodeQdiscMessages = (
  bytes: Uint8Array,
): Decoded<(Qdisc | DumpEnd)[], NetlinkDropReason> => decodeMessages(bytes, decodeQdisc)

function decodeQdisc(
  type: number,
  body: Uint8Array,
): Decoded<Qdisc | undefined, NetlinkDropReason> {
  if (type !== RTM_NEWQDISC) return decoded(undefined)
  if (body.length < QDISC_HEADER_LENGTH) return drop('netlinkTruncated')
  const attributes = decodeAttributes(body.subarray(QDISC_HEADER_LENGTH))
  if (!attributes.ok) return attributes
  const index = toDataView(body).getInt32(4, true)
  return decoded({ kind: 'qdisc', index, name: readName(attributes.value.get(TCA_KIND)) })
}
