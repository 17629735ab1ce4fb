/**
 * Path attributes of UPDATE messages (RFC 4271, section 4.3):
 *
 *   1 byte      : flags
 *   1 byte      : type
 *   1 or 2 bytes: length; 2 with the flag `extendedLength`
 *   rest        : value
 */
import type { Decoded } from '../../decoded.ts'
import { decoded, drop } from '../../decoded.ts'
import { bigEndian, concat, readBigEndian } from '../bytes.ts'

export type LargeCommunity = readonly [number, number, number]

/** Each kind is sorted and unique. */
export interface CommunityNumbers {
  /** 32 bits each (RFC 1997). */
  readonly communities: readonly number[]
  /** Three 32-bit numbers each (RFC 8092). */
  readonly largeCommunities: readonly LargeCommunity[]
}

/** Removes duplicates. */
export function sortCommunities(
  communities: readonly number[],
  largeCommunities: readonly LargeCommunity[],
): CommunityNumbers {
  const large = new Map(largeCommunities.map((community) => [community.join(':'), community]))
  return {
    communities: [...new Set(communities)].sort((a, b) => a - b),
    largeCommunities: [...large.values()].sort((a, b) => a[0] - b[0] || a[1] - b[1] || a[2] - b[2]),
  }
}

export type AttributeDropReason = 'attributeTruncated' | 'attributeFlags' | 'attributeLength'

const FLAG = { optional: 0x80, transitive: 0x40, extendedLength: 0x10 }
const WELL_KNOWN = FLAG.transitive
const OPTIONAL = FLAG.optional
const OPTIONAL_TRANSITIVE = FLAG.optional | FLAG.transitive

interface AttributeFormat {
  readonly type: number
  readonly flags: number
  /** Valid lengths in bytes. `unit`: any multiple, but not 0. */
  readonly lengths?: readonly number[]
  readonly unit?: number
}
export const ATTRIBUTE = {
  origin: { type: 1, flags: WELL_KNOWN, lengths: [1] },
  asPath: { type: 2, flags: WELL_KNOWN },
  nextHop: { type: 3, flags: WELL_KNOWN, lengths: [4] },
  multiExitDisc: { type: 4, flags: OPTIONAL, lengths: [4] },
  localPref: { type: 5, flags: WELL_KNOWN, lengths: [4] },
  atomicAggregate: { type: 6, flags: WELL_KNOWN, lengths: [0] },
  aggregator: { type: 7, flags: OPTIONAL_TRANSITIVE, lengths: [6, 8] },
  communities: { type: 8, flags: OPTIONAL_TRANSITIVE, unit: 4 },
  originatorId: { type: 9, flags: OPTIONAL, lengths: [4] },
  clusterList: { type: 10, flags: OPTIONAL, unit: 4 },
  mpReach: { type: 14, flags: OPTIONAL },
  mpUnreach: { type: 15, flags: OPTIONAL },
  extendedCommunities: { type: 16, flags: OPTIONAL_TRANSITIVE, unit: 8 },
  as4Path: { type: 17, flags: OPTIONAL_TRANSITIVE },
  as4Aggregator: { type: 18, flags: OPTIONAL_TRANSITIVE, lengths: [8] },
  largeCommunities: { type: 32, flags: OPTIONAL_TRANSITIVE, unit: 12 },
} as const satisfies Record<string, AttributeFormat>
export type AttributeName = keyof typeof ATTRIBUTE
const FORMATS = new Map<number | undefined, readonly [AttributeName, AttributeFormat]>(
  (Object.keys(ATTRIBUTE) as AttributeName[]).map((name) => [
    ATTRIBUTE[name].type,
    [name, ATTRIBUTE[name]],
  ]),
)

export function encodeAttribute(name: AttributeName, value: Uint8Array): Uint8Array {
  const { type, flags } = ATTRIBUTE[name]
  if (value.length <= 0xff) return concat(Uint8Array.of(flags, type, value.length), value)
  const header = Uint8Array.of(flags | FLAG.extendedLength, type)
  return concat(header, bigEndian(value.length, 2), value)
}

export type RawAttributes = Partial<Record<AttributeName, Uint8Array>>

/**
 * Checks all attributes and returns the values of the known ones, as views. Of two with the same type
 * the first counts (RFC 7606, section 3g).
 */
export function decodeAttributes(bytes: Uint8Array): Decoded<RawAttributes, AttributeDropReason> {
  const values: RawAttributes = {}
  for (let at = 0; at < bytes.length;) {
    const flags = bytes[at] ?? 0
    const lengthSize = flags & FLAG.extendedLength ? 2 : 1
    const start = at + 2 + lengthSize
    const end = start + readBigEndian(bytes, at + 2, lengthSize)
    if (end > bytes.length) return drop('attributeTruncated')
    const [name, format] = FORMATS.get(bytes[at + 1]) ?? []
    at = end
    if (!name || !format) continue
    if ((flags & OPTIONAL_TRANSITIVE) !== format.flags) return drop('attributeFlags')
    const length = end - start
    const { lengths = [length], unit = 1 } = format
    if (!lengths.includes(length) || length % unit !== 0) return drop('attributeLength')
    if (unit > 1 && length === 0) return drop('attributeLength')
    values[name] ??= bytes.subarray(start, end)
  }
  return decoded(values)
}

const AS_SEQUENCE = 2
const MAX_SEGMENT_TYPE = 4

/** Encodes a path of at most 255 AS numbers. */
export function encodeAsPath(path: readonly number[], asnSize: 2 | 4): Uint8Array {
  if (path.length === 0) return new Uint8Array()
  const header = Uint8Array.of(AS_SEQUENCE, path.length)
  return concat(header, ...path.map((asn) => bigEndian(asn, asnSize)))
}

/** Checks all segments (RFC 7606, section 7.2). */
export function isAsPathValid(bytes: Uint8Array, asnSize: 2 | 4): boolean {
  for (let at = 0; at < bytes.length;) {
    const type = bytes[at] ?? 0
    const count = bytes[at + 1] ?? 0
    at += 2 + count * asnSize
    if (type === 0 || type > MAX_SEGMENT_TYPE || count === 0 || at > bytes.length) return false
  }
  return true
}

export const encodeNumbers = (numbers: readonly number[]): Uint8Array =>
  concat(...numbers.map((number) => bigEndian(number, 4)))
