/** Asks nfnetlink for a table of nftables. The header is in host byte order: little-endian. */
import { toDataView } from './ethernet.ts'
import { encodeUtf8 } from './utf8.ts'

/** `struct nlmsghdr` and `struct nfgenmsg`. */
const HEADER_LENGTH = 20
const FAMILY_AT = 16
const ATTRIBUTE_HEADER_LENGTH = 4
/** linux/netfilter/nf_tables.h, in the subsystem 10. */
const TYPE = { newTable: 0x0a00, getTable: 0x0a01 } as const
const ATTRIBUTE = { name: 1, handle: 4 } as const
const HANDLE_LENGTH = 8
const NLM_F_REQUEST = 1
const NFPROTO = { ip: 2, ip6: 10 } as const

const align = (length: number): number => (length + 3) & ~3

export function encodeTableRequest(family: keyof typeof NFPROTO, table: string): Uint8Array {
  const name = encodeUtf8(`${table}\0`)
  const attributeLength = ATTRIBUTE_HEADER_LENGTH + name.length
  const bytes = new Uint8Array(HEADER_LENGTH + align(attributeLength))
  const view = toDataView(bytes)
  view.setUint32(0, bytes.length, true)
  view.setUint16(4, TYPE.getTable, true)
  view.setUint16(6, NLM_F_REQUEST, true)
  view.setUint8(FAMILY_AT, NFPROTO[family])
  view.setUint16(HEADER_LENGTH, attributeLength, true)
  view.setUint16(HEADER_LENGTH + 2, ATTRIBUTE.name, true)
  bytes.set(name, HEADER_LENGTH + ATTRIBUTE_HEADER_LENGTH)
  return bytes
}

/** Returns the number that the kernel gave the table at its creation; undefined for all other bytes, such as an error. */
export function decodeTableHandle(reply: Uint8Array): bigint | undefined {
  const view = toDataView(reply)
  if (reply.length < HEADER_LENGTH || view.getUint16(4, true) !== TYPE.newTable) return undefined
  let at = HEADER_LENGTH
  while (at + ATTRIBUTE_HEADER_LENGTH + HANDLE_LENGTH <= reply.length) {
    if (view.getUint16(at + 2, true) === ATTRIBUTE.handle) {
      return view.getBigUint64(at + ATTRIBUTE_HEADER_LENGTH)
    }
    at += align(Math.max(view.getUint16(at, true), ATTRIBUTE_HEADER_LENGTH))
  }
  return undefined
}
