/** The message format that all protocols of netlink(7) share. Numbers are in host byte order: little-endian on x86 and ARM. */
import { toDataView } from './ethernet.ts'

/** Length of `struct nlmsghdr`. */
export const HEADER_LENGTH = 16
export const ATTRIBUTE_HEADER_LENGTH = 4
/** The higher bits of the type of an attribute are flags. */
export const ATTRIBUTE_TYPE_MASK = 0x3fff
export const FLAG = { request: 0x1, dumpInterrupted: 0x10, dump: 0x300 } as const
export const AF = { 4: 2, 6: 10 } as const

/** Messages and attributes begin at multiples of four bytes. */
export const align = (length: number): number => (length + 3) & ~3

/** Encodes a request. `struct` is the fixed part of its type, and `values` are those of the attributes 1, 2 and so on. */
export function encodeRequest(
  type: number,
  flags: number,
  struct: Uint8Array,
  values: readonly Uint8Array[],
): Uint8Array {
  const sizeOf = ({ length }: Uint8Array) => align(ATTRIBUTE_HEADER_LENGTH + length)
  let at = HEADER_LENGTH + struct.length
  const bytes = new Uint8Array(values.reduce((sum, it) => sum + sizeOf(it), at))
  const view = toDataView(bytes)
  view.setUint32(0, bytes.length, true)
  view.setUint16(4, type, true)
  view.setUint16(6, FLAG.request | flags, true)
  bytes.set(struct, HEADER_LENGTH)
  for (const [i, value] of values.entries()) {
    view.setUint16(at, ATTRIBUTE_HEADER_LENGTH + value.length, true)
    view.setUint16(at + 2, i + 1, true)
    bytes.set(value, at + ATTRIBUTE_HEADER_LENGTH)
    at += sizeOf(value)
  }
  return bytes
}
