/**
 * BGP messages on a TCP stream (RFC 4271, section 4.1):
 *
 *   16 bytes: marker, all ones
 *    2 bytes: length of the whole message, 19 to 4,096
 *    1 byte : type
 *   rest    : body
 */
import type { Decoded } from '../../decoded.ts'
import { decoded, drop } from '../../decoded.ts'
import { EMPTY, bigEndian, concat, readBigEndian } from '../bytes.ts'

export const MESSAGE_TYPE = {
  open: 1,
  update: 2,
  notification: 3,
  keepalive: 4,
  routeRefresh: 5,
} as const
export type MessageKind = keyof typeof MESSAGE_TYPE

export interface RawMessage {
  readonly kind: MessageKind
  /** A view, not a copy. */
  readonly body: Uint8Array
}

/** NOTIFICATIONs for a malformed header. After any of them the start of the next message is unknown. */
export type HeaderDropReason = 'notSynchronized' | 'badMessageLength' | 'badMessageType'

const MARKER_LENGTH = 16
const TYPE_OFFSET = 18
const HEADER_LENGTH = 19
const MAX_MESSAGE_LENGTH = 4096
export const MAX_BODY_LENGTH = MAX_MESSAGE_LENGTH - HEADER_LENGTH
const MIN_BODY_LENGTH = { open: 10, update: 4, notification: 2, keepalive: 0, routeRefresh: 4 }
const KINDS = Object.keys(MESSAGE_TYPE) as MessageKind[]

export function encodeMessage(kind: MessageKind, body: Uint8Array = EMPTY): Uint8Array {
  const marker = new Uint8Array(MARKER_LENGTH).fill(0xff)
  const length = bigEndian(HEADER_LENGTH + body.length, 2)
  return concat(marker, length, Uint8Array.of(MESSAGE_TYPE[kind]), body)
}

/** Splits a stream into messages. Stores at most one incomplete message between two chunks. */
export class MessageReader {
  #bytes: Uint8Array = EMPTY

  push(chunk: Uint8Array): void {
    this.#bytes = concat(this.#bytes, chunk)
  }

  /** Removes the next message; undefined if it is not complete yet. */
  next(): Decoded<RawMessage, HeaderDropReason> | undefined {
    const bytes = this.#bytes
    const marker = bytes.subarray(0, MARKER_LENGTH)
    if (!marker.every((byte) => byte === 0xff)) return drop('notSynchronized')
    if (bytes.length < HEADER_LENGTH) return undefined
    const length = readBigEndian(bytes, MARKER_LENGTH, 2)
    const kind = KINDS.find((it) => MESSAGE_TYPE[it] === bytes[TYPE_OFFSET])
    if (length < HEADER_LENGTH || length > MAX_MESSAGE_LENGTH) return drop('badMessageLength')
    if (!kind) return drop('badMessageType')
    const bodyLength = length - HEADER_LENGTH
    const isTooLong = kind === 'keepalive' && bodyLength > 0
    if (bodyLength < MIN_BODY_LENGTH[kind] || isTooLong) return drop('badMessageLength')
    if (bytes.length < length) return undefined
    this.#bytes = bytes.subarray(length)
    return decoded({ kind, body: bytes.subarray(HEADER_LENGTH, length) })
  }

  /** Returns the wrong field of the header, for the NOTIFICATION (RFC 4271, section 6.1). */
  wrongField(reason: HeaderDropReason): Uint8Array {
    if (reason === 'notSynchronized') return EMPTY
    return reason === 'badMessageLength'
      ? this.#bytes.subarray(MARKER_LENGTH, TYPE_OFFSET)
      : this.#bytes.subarray(TYPE_OFFSET, HEADER_LENGTH)
  }
}
