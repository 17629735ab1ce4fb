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

/** How a key is made from a secret (keyring.ts). */
export type KeyDerivation = 'legacy' | 'hashed'

export interface Keyring {
  /** Legacy keys. The first encrypts, all decrypt. Empty for no encryption. */
  readonly keys: readonly Uint8Array[]
  /** Hashed keys of the same secrets, in the same order. */
  readonly hashedKeys?: readonly Uint8Array[]
}

/** Keys and encryption settings of a cluster. */
export interface Security extends Keyring {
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

/** In the order in which they are tried: Bellwether's speakers use the legacy key among themselves. */
const DERIVATIONS = ['legacy', 'hashed'] as const

const keysOf = ({ keys, hashedKeys = [] }: Keyring, derivation: KeyDerivation) =>
  derivation === 'legacy' ? keys : hashedKeys

/** Returns the key that encrypts; undefined if packets are sent unencrypted. */
export const primaryKey = (
  security: Security,
  derivation: KeyDerivation = 'legacy',
): Uint8Array | undefined =>
  security.verifyOutgoing === false ? undefined : keysOf(security, derivation)[0]

/** Returns one derivation for each copy of a datagram to a peer whose key is unknown. */
export const allDerivations = (security: Security): readonly KeyDerivation[] =>
  primaryKey(security, 'hashed') ? DERIVATIONS : ['legacy']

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

export interface Opened {
  readonly plain: Uint8Array
  /** Of the key that decrypted it. Absent if it was not encrypted. */
  readonly derivation?: KeyDerivation
}

export function open(
  security: Security,
  payload: Uint8Array,
  aad: Uint8Array,
): Decoded<Opened, SecurityDropReason> {
  const [version] = payload
  if (version === undefined) return drop('encryptionTruncated')
  if (version > VERSION) return drop('encryptionVersion')
  if (payload.length < ENCRYPTION_OVERHEAD) return drop('encryptionTruncated')
  const nonce = payload.subarray(1, 1 + NONCE_BYTES)
  const sealed = payload.subarray(1 + NONCE_BYTES)
  for (const derivation of DERIVATIONS) {
    for (const key of keysOf(security, derivation)) {
      const decrypted = security.cipher.open(key, nonce, sealed, aad)
      if (!decrypted) continue
      const plain = version === 0 ? unpad(decrypted) : decrypted
      return plain ? decoded({ plain, derivation }) : drop('badPadding')
    }
  }
  return drop('cannotDecrypt')
}

function unpad(plain: Uint8Array): Uint8Array | undefined {
  const padding = plain.at(-1) ?? 0
  if (padding < 1 || padding > BLOCK_BYTES || padding > plain.length) return undefined
  return plain.subarray(0, plain.length - padding)
}
