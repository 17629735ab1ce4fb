/**
 * Gossip keys from the files of the memberlist Secret: `secretkey` is the primary key, which
 * encrypts; `secretkey-…` only decrypt. So keys can be rotated without downtime
 * (docs/operate.md#rotate-the-gossip-key).
 */
import { sha256 } from '@noble/hashes/sha2.js'
import { EMPTY, concat, sameBytes } from '../bytes.ts'

const PRIMARY = 'secretkey'
/** Every key is tried on a datagram that cannot be decrypted. */
const MAX_KEYS = 8

/**
 * Returns MetalLB's AES-256 key for a shared secret (internal/speakerlist/speakerlist.go): the
 * secret followed by sha256(""), cut to 32 bytes. `sha256.New().Sum(secret)` in Go appends the
 * digest of no data.
 */
export const deriveKey = (secret: Uint8Array): Uint8Array =>
  concat(secret, sha256(EMPTY)).slice(0, 32)

/**
 * Returns the primary key, then the others by file name. Without a primary key, returns none: gossip is not encrypted.
 */
export function loadKeys(files: ReadonlyMap<string, Uint8Array>): readonly Uint8Array[] {
  const others = [...files.keys()].filter((file) => file.startsWith(`${PRIMARY}-`)).sort()
  const keys: Uint8Array[] = []
  for (const name of [PRIMARY, ...others]) {
    const secret = files.get(name)
    // The key of an empty secret is public: sha256("").
    if (!secret?.length) {
      if (name === PRIMARY) return []
      continue
    }
    const key = deriveKey(secret)
    if (!keys.some((known) => sameBytes(known, key))) keys.push(key)
  }
  return keys.slice(0, MAX_KEYS)
}

/** Empty if the keys are the same. */
export interface KeyChange {
  readonly changed?: readonly Uint8Array[]
  /** Why the current keys stay in use, and what to do. */
  readonly problem?: string
}

/**
 * Compares the keys in use with changed files. Encryption cannot be switched on or off at run time.
 */
export function compareKeys(
  current: readonly Uint8Array[],
  files: ReadonlyMap<string, Uint8Array>,
): KeyChange {
  const keys = loadKeys(files)
  if (keys.length === 0 && current.length > 0) {
    const reason = `${PRIMARY} is missing or empty, gossip stays encrypted with the old keys`
    return { problem: `${reason}; restart the speakers to disable encryption` }
  }
  if (keys.length > 0 && current.length === 0) {
    const reason = `${PRIMARY} was added, gossip stays unencrypted`
    return { problem: `${reason}; restart the speakers to enable encryption` }
  }
  const isSame =
    keys.length === current.length && keys.every((key, i) => sameBytes(key, current[i] ?? EMPTY))
  return isSame ? {} : { changed: keys }
}

/** Identifies a key in logs without revealing it: 8 hex digits of its sha256. */
export const fingerprint = (key: Uint8Array): string =>
  Array.from(sha256(key).subarray(0, 4), (byte) => byte.toString(16).padStart(2, '0')).join('')
