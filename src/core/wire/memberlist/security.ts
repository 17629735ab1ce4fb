/**
 * Encryption (hashicorp/memberlist security.go). An encrypted packet is a version byte, a nonce and
 * the AES-GCM ciphertext. Version 1 has no padding; version 0, which is only received, is padded to
 * 16 bytes (PKCS#7).
 *
 * Speakers have no label (label.go), like those of MetalLB: a packet with one is from another cluster.
 */
import type { Decoded } from '../../decoded.ts'
import { decoded, drop } from '../../decoded.ts'
import { concat } from '../bytes.ts'

/** AES-GCM. `seal` appends the 16-byte tag; `open` returns undefined if the tag does not match. */
export interface Cipher {
  seal(key: Uint8Array, nonce: Uint8Array, plaintext: Uint8Array, aad: Uint8Array): Uint8Array
  open(
    key: Uint8Array,
    nonce: Uint8Array,
    sealed: Uint8Array,
    aad: Uint8Array,
  ): Uint8Array | undefined
}

/** Keys and encryption settings of a cluster. */
export interface Security {
  /** The first encrypts, all decrypt. Empty for no encryption. */
  readonly keys: readonly Uint8Array[]
  readonly cipher: Cipher
  /** Returns 12 bytes that were never used with the same key. */
  readonly nonce: () => Uint8Array
  /**
   * memberlist's GossipVerifyIncoming, default true. False accepts unencrypted packets, while a
   * cluster switches to encryption.
   */
  readonly verifyIncoming?: boolean
  /**
   * memberlist's GossipVerifyOutgoing, default true. False sends unencrypted packets in spite of
   * keys.
   */
  readonly verifyOutgoing?: boolean
  /** memberlist's EnableCompression, default true. Compressed packets are always accepted. */
  readonly compression?: boolean
}

/** Settings that users can change. */
export type SecurityOptions = Readonly<
  Required<Pick<Security, 'verifyIncoming' | 'verifyOutgoing' | 'compression'>>
>

/** Returns the key that encrypts; undefined if packets are sent unencrypted. */
export const primaryKey = ({ keys, verifyOutgoing }: Security): Uint8Array | undefined =>
  verifyOutgoing === false ? undefined : keys[0]

const VERSION = 1
const NONCE_BYTES = 12
const TAG_BYTES = 16
const BLOCK_BYTES = 16
/** Bytes that encryption adds to a packet. */
export const ENCRYPTION_OVERHEAD = 1 + NONCE_BYTES + TAG_BYTES

export type SecurityDropReason =
  | 'encryptionVersion'
  | 'encryptionTruncated'
  | 'cannotDecrypt'
  | 'badPadding'
  | 'wrongLabel'

export function seal(security: Security, key: Uint8Array, plain: Uint8Array, aad: Uint8Array) {
  const nonce = security.nonce()
  return concat(Uint8Array.of(VERSION), nonce, security.cipher.seal(key, nonce, plain, aad))
}

export function open(
  security: Security,
  payload: Uint8Array,
  aad: Uint8Array,
): Decoded<Uint8Array, SecurityDropReason> {
  const [version] = payload
  if (version === undefined) return drop('encryptionTruncated')
  if (version > VERSION) return drop('encryptionVersion')
  if (payload.length < ENCRYPTION_OVERHEAD) return drop('encryptionTruncated')
  const nonce = payload.subarray(1, 1 + NONCE_BYTES)
  const sealed = payload.subarray(1 + NONCE_BYTES)
  for (const key of security.keys) {
    const plain = security.cipher.open(key, nonce, sealed, aad)
    if (plain) return version === 0 ? unpad(plain) : decoded(plain)
  }
  return drop('cannotDecrypt')
}

function unpad(plain: Uint8Array): Decoded<Uint8Array, SecurityDropReason> {
  const padding = plain.at(-1) ?? 0
  if (padding < 1 || padding > BLOCK_BYTES || padding > plain.length) return drop('badPadding')
  return decoded(plain.subarray(0, plain.length - padding))
}
