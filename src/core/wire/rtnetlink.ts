/** Decodes the rtnetlink(7) messages about links and their addresses. */
import type { Decoded } from '../decoded.ts'
import { decoded, drop } from '../decoded.ts'
import { ipFromBytes } from '../net/ip.ts'
import type { LinkMessage } from '../net/links.ts'
import { toDataView } from './ethernet.ts'
import { ATTRIBUTE_TYPE_MASK, FLAG, HEADER_LENGTH, align, encodeRequest } from './netlink.ts'

export type NetlinkDropReason = 'netlinkTruncated'

export type DumpEnd = Extract<LinkMessage, { kind: 'done' | 'interrupted' | 'error' }>

type DecodedMessage = Decoded<LinkMessage | undefined, NetlinkDropReason>

const LINK_HEADER_LENGTH = 16
const ADDRESS_HEADER_LENGTH = 8
export const QDISC_HEADER_LENGTH = 20
/** linux/netlink.h, linux/rtnetlink.h */
const TYPE = {
  error: 2,
  done: 3,
  newLink: 16,
  delLink: 17,
  getLink: 18,
  newAddr: 20,
  delAddr: 21,
  getAddr: 22,
  getQdisc: 38,
} as const
const AF_UNSPEC = 0

/** Type of each request, and the length of its `struct ifinfomsg` or `struct tcmsg`. */
const DUMPS = {
  links: [TYPE.getLink, LINK_HEADER_LENGTH],
  addresses: [TYPE.getAddr, LINK_HEADER_LENGTH],
  qdiscs: [TYPE.getQdisc, QDISC_HEADER_LENGTH],
} as const
export type DumpKind = keyof typeof DUMPS

/** Encodes a request for all objects of a kind. */
export function encodeDumpRequest(what: DumpKind): Uint8Array {
  const [type, length] = DUMPS[what]
  return encodeRequest(type, FLAG.dump, new Uint8Array(length), [])
}

/** Decodes one datagram with any number of messages. `decodeBody` returns undefined for those that it skips. */
export function decodeMessages<T>(
  bytes: Uint8Array,
  decodeBody: (type: number, body: Uint8Array) => Decoded<T | undefined, NetlinkDropReason>,
): Decoded<(T | DumpEnd)[], NetlinkDropReason> {
  const messages: (T | DumpEnd)[] = []
  const view = toDataView(bytes)
  let offset = 0
  while (offset < bytes.length) {
    if (offset + HEADER_LENGTH > bytes.length) return drop('netlinkTruncated')
    const length = view.getUint32(offset, true)
    if (length < HEADER_LENGTH || offset + length > bytes.length) return drop('netlinkTruncated')
    if ((view.getUint16(offset + 6, true) & FLAG.dumpInterrupted) !== 0) {
      messages.push({ kind: 'interrupted' })
    }
    const type = view.getUint16(offset + 4, true)
    const body = bytes.subarray(offset + HEADER_LENGTH, offset + length)
    const message = decodeEnd(type, body) ?? decodeBody(type, body)
    if (!message.ok) return message
    if (message.value) messages.push(message.value)
    offset += align(length)
  }
  return decoded(messages)
}

function decodeEnd(
  type: number,
  body: Uint8Array,
): Decoded<DumpEnd, NetlinkDropReason> | undefined {
  if (type === TYPE.done) return decoded({ kind: 'done' })
  if (type !== TYPE.error) return undefined
  if (body.length < 4) return drop('netlinkTruncated')
  return decoded({ kind: 'error', errno: -toDataView(body).getInt32(0, true) })
}

/** Decodes one datagram with any number of messages; skips those of other types. */
export const decodeLinkMessages = (bytes: Uint8Array): Decoded<LinkMessage[], NetlinkDropReason> =>
  decodeMessages(bytes, decodeLinkMessage)

function decodeLinkMessage(type: number, body: Uint8Array): DecodedMessage {
  switch (type) {
    case TYPE.newLink:
    case TYPE.delLink:
      return decodeLink(type, body)
    case TYPE.newAddr:
    case TYPE.delAddr:
      return decodeAddress(type, body)
    default:
      return decoded(undefined)
  }
}

const IFLA = { address: 1, name: 3, master: 10, wireless: 11, linkInfo: 18 } as const
const IFLA_INFO_KIND = 1

export const readName = (bytes: Uint8Array = new Uint8Array()): string =>
  String.fromCharCode(...bytes.subarray(0, 15)).replace(/\0.*$/s, '')

function decodeLink(type: number, body: Uint8Array): DecodedMessage {
  if (body.length < LINK_HEADER_LENGTH) return drop('netlinkTruncated')
  const view = toDataView(body)
  // Bridges report their ports in messages of another family: a port that leaves a bridge still exists.
  if (view.getUint8(0) !== AF_UNSPEC) return decoded(undefined)
  const index = view.getInt32(4, true)
  if (type === TYPE.delLink) return decoded({ kind: 'linkDeleted', index })
  const attributes = decodeAttributes(body.subarray(LINK_HEADER_LENGTH))
  if (!attributes.ok) return attributes
  // An event of a Wi-Fi driver, such as the end of a scan, without the other attributes of the link.
  if (attributes.value.has(IFLA.wireless)) return decoded(undefined)
  const mac = attributes.value.get(IFLA.address)
  const info = decodeAttributes(attributes.value.get(IFLA.linkInfo) ?? new Uint8Array())
  const isBridge = info.ok && readName(info.value.get(IFLA_INFO_KIND)) === 'bridge'
  return decoded({
    kind: 'link',
    link: {
      index,
      name: readName(attributes.value.get(IFLA.name)),
      mac: mac?.length === 6 ? mac.slice() : undefined,
      flags: view.getUint32(8, true),
      master: readUint32(attributes.value.get(IFLA.master)) ?? 0,
      ...(isBridge && { isBridge }),
    },
  })
}

const IFA = { address: 1, local: 2, flags: 8 } as const

function decodeAddress(type: number, body: Uint8Array): DecodedMessage {
  if (body.length < ADDRESS_HEADER_LENGTH) return drop('netlinkTruncated')
  const view = toDataView(body)
  const attributes = decodeAttributes(body.subarray(ADDRESS_HEADER_LENGTH))
  if (!attributes.ok) return attributes
  // On a point-to-point link IFA_ADDRESS is the peer's address and IFA_LOCAL this node's.
  const bytes = attributes.value.get(IFA.local) ?? attributes.value.get(IFA.address)
  const ip = bytes && ipFromBytes(bytes)
  if (!ip) return decoded(undefined)
  const flags = readUint32(attributes.value.get(IFA.flags)) ?? view.getUint8(2)
  const address = { index: view.getUint32(4, true), ip, prefixLength: view.getUint8(1), flags }
  return decoded({ kind: type === TYPE.newAddr ? 'address' : 'addressDeleted', address })
}

export function decodeAttributes(
  bytes: Uint8Array,
): Decoded<Map<number, Uint8Array>, NetlinkDropReason> {
  const attributes = new Map<number, Uint8Array>()
  const view = toDataView(bytes)
  let offset = 0
  while (offset < bytes.length) {
    if (offset + 4 > bytes.length) return drop('netlinkTruncated')
    const length = view.getUint16(offset, true)
    if (length < 4 || offset + length > bytes.length) return drop('netlinkTruncated')
    attributes.set(
      view.getUint16(offset + 2, true) & ATTRIBUTE_TYPE_MASK,
      bytes.subarray(offset + 4, offset + length),
    )
    offset += align(length)
  }
  return decoded(attributes)
}

export const readUint32 = (bytes: Uint8Array | undefined): number | undefined =>
  bytes && bytes.length >= 4 ? toDataView(bytes).getUint32(0, true) : undefined
