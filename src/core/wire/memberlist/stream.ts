/**
 * TCP connections: one request, one reply (hashicorp/memberlist net.go, handleConn and
 * sendAndReceiveState). Neither side half-closes, so a reader decodes after every chunk until the
 * result is no longer 'truncated'.
 */
import type { Decoded } from '../../decoded.ts'
import { decoded, drop } from '../../decoded.ts'
import { bigEndian, concat, copyOf, readBigEndian } from '../bytes.ts'
import { compress, decompress } from './compress.ts'
import type { CompressDropReason } from './compress.ts'
import { STRUCTS, TYPE, encodeMessage } from './messages.ts'
import type { Ack, Ping } from './messages.ts'
import { codec } from './msgpack.ts'
import type { Struct } from './msgpack.ts'
import { ENCRYPTION_OVERHEAD, open, seal, primaryKey } from './security.ts'
import type { KeyDerivation, Opened, Security, SecurityDropReason } from './security.ts'

const HEADER = codec({ join: 'bool', nodes: 'int', userStateLen: 'int' })
const NODE_STATE = {
  addr: 'bytes',
  incarnation: 'u32',
  meta: 'bytes',
  name: 'str',
  port: 'u16',
  state: 'int',
  vsn: 'bytes',
} as const
const NODE = codec(NODE_STATE)
const USER = codec({ userMsgLen: 'int' })
const ERR = codec({ error: 'str' })

export type PushNodeState = Struct<typeof NODE_STATE>
/** Values of `PushNodeState.state`. */
export const STATE = { alive: 0, suspect: 1, dead: 2, left: 3 } as const

export interface PushPull {
  readonly kind: 'pushPull'
  readonly join: boolean
  readonly nodes: readonly PushNodeState[]
  readonly userState: Uint8Array
}
export type StreamMessage =
  | PushPull
  | Ping
  | Ack
  | { readonly kind: 'user'; readonly payload: Uint8Array }
  | { readonly kind: 'err'; readonly error: string }

export type StreamDropReason =
  | CompressDropReason
  | SecurityDropReason
  | 'unknownMessage'
  | 'streamTooLong'
  | 'streamTruncated'
  | 'tooManyNodes'
  | 'notEncrypted'
  | 'unexpectedEncryption'

/** Maximum size of a stream, both encrypted and decompressed. */
export const MAX_STREAM_BYTES = 20 * 1024 * 1024
const MAX_NODES = 65_536

export function encodeStream(
  message: StreamMessage,
  security: Security,
  derivation?: KeyDerivation,
): Uint8Array {
  const body = encodeBody(message)
  const plain = security.compression === false ? body : compress(body)
  const key = primaryKey(security, derivation)
  if (!key) return plain
  const length = bigEndian(plain.length + ENCRYPTION_OVERHEAD, 4)
  const header = concat(Uint8Array.of(TYPE.encrypt), length)
  return concat(header, seal(security, key, plain, header))
}

function encodeBody(message: StreamMessage): Uint8Array {
  const type = Uint8Array.of(TYPE[message.kind])
  switch (message.kind) {
    case 'pushPull': {
      const { join, nodes, userState } = message
      const header = HEADER.encode({ join, nodes: nodes.length, userStateLen: userState.length })
      return concat(type, header, ...nodes.map((node) => NODE.encode(node)), userState)
    }
    case 'ping':
    case 'ackResp':
      return encodeMessage(message)
    case 'user':
      return concat(type, USER.encode({ userMsgLen: message.payload.length }), message.payload)
    case 'err':
      return concat(type, ERR.encode(message))
  }
}

/**
 * Incremental decoder of one message. It keeps the nodes of a push/pull that it has decoded, so
 * that its work is linear in the bytes, however small the chunks are.
 */
export class StreamReader {
  readonly #security: Security
  readonly #partial: PartialPushPull = { nodes: [], at: 0 }
  #derivation: KeyDerivation | undefined

  constructor(security: Security) {
    this.#security = security
  }

  /** Of the key that decrypted the message. */
  get derivation(): KeyDerivation | undefined {
    return this.#derivation
  }

  /** `bytes`: everything received so far. 'truncated': more bytes are needed. */
  read(bytes: Uint8Array): Decoded<StreamMessage, StreamDropReason> {
    const opened = openStream(bytes, this.#security)
    if (!opened.ok) return opened
    const { plain, derivation } = opened.value
    this.#derivation = derivation
    if (plain[0] !== TYPE.compress) return decodeBody(plain, this.#partial)
    const inner = decompress(plain, MAX_STREAM_BYTES)
    if (!inner.ok) return inner
    const body = decodeBody(inner.value, this.#partial)
    // The compressed bytes are complete: more chunks would only repeat the work.
    return !body.ok && body.reason === 'truncated' ? drop('streamTruncated') : body
  }
}

interface PartialPushPull {
  readonly nodes: PushNodeState[]
  /** Offset of the next node; 0 before the first. */
  at: number
}

function openStream(bytes: Uint8Array, security: Security): Decoded<Opened, StreamDropReason> {
  const unencrypted = decoded({ plain: bytes })
  const encrypted = bytes[0] === TYPE.encrypt
  if (bytes.length === 0) return drop('truncated')
  if (bytes[0] === TYPE.hasLabel) return drop('wrongLabel')
  if (security.keys.length === 0) return encrypted ? drop('unexpectedEncryption') : unencrypted
  // As in memberlist: the first byte shows whether a stream is encrypted; if so, it must be valid.
  if (!encrypted) return security.verifyIncoming === false ? unencrypted : drop('notEncrypted')
  if (bytes.length < 5) return drop('truncated')
  const length = readBigEndian(bytes, 1, 4)
  if (length > MAX_STREAM_BYTES) return drop('streamTooLong')
  if (bytes.length < 5 + length) return drop('truncated')
  return open(security, bytes.subarray(5, 5 + length), bytes.subarray(0, 5))
}

function decodeBody(
  bytes: Uint8Array,
  partial: PartialPushPull,
): Decoded<StreamMessage, StreamDropReason> {
  switch (bytes[0]) {
    case undefined:
      return drop('truncated')
    case TYPE.pushPull:
      return decodePushPull(bytes, partial)
    case TYPE.ping: {
      const ping = STRUCTS.ping.decode(bytes, 1)
      return ping.ok ? decoded({ kind: 'ping', ...ping.value.value }) : ping
    }
    case TYPE.ackResp: {
      const ack = STRUCTS.ackResp.decode(bytes, 1)
      return ack.ok ? decoded({ kind: 'ackResp', ...ack.value.value }) : ack
    }
    case TYPE.user: {
      const user = USER.decode(bytes, 1)
      if (!user.ok) return user
      const payload = tail(bytes, user.value.end, user.value.value.userMsgLen)
      return payload.ok ? decoded({ kind: 'user', payload: payload.value }) : payload
    }
    case TYPE.err: {
      const err = ERR.decode(bytes, 1)
      return err.ok ? decoded({ kind: 'err', error: err.value.value.error }) : err
    }
    default:
      return drop('unknownMessage')
  }
}

function decodePushPull(
  bytes: Uint8Array,
  partial: PartialPushPull,
): Decoded<PushPull, StreamDropReason> {
  const header = HEADER.decode(bytes, 1)
  if (!header.ok) return header
  const { join, nodes: count, userStateLen } = header.value.value
  if (count > MAX_NODES) return drop('tooManyNodes')
  partial.at ||= header.value.end
  while (partial.nodes.length < count) {
    const node = NODE.decode(bytes, partial.at)
    if (!node.ok) return node
    partial.nodes.push(node.value.value)
    partial.at = node.value.end
  }
  const userState = tail(bytes, partial.at, userStateLen)
  if (!userState.ok) return userState
  return decoded({ kind: 'pushPull', join, nodes: partial.nodes, userState: userState.value })
}

function tail(
  bytes: Uint8Array,
  at: number,
  length: number,
): Decoded<Uint8Array, StreamDropReason> {
  if (length > MAX_STREAM_BYTES) return drop('streamTooLong')
  if (at + length > bytes.length) return drop('truncated')
  return decoded(copyOf(bytes.subarray(at, at + length)))
}
