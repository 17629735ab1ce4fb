/** The side of routers: reads the routes of UPDATE messages, and asks for them again. A speaker does neither. */
import assert from 'node:assert/strict'
import { decoded, drop } from '../../src/core/decoded.ts'
import type { Decoded } from '../../src/core/decoded.ts'
import { ipFromBytes } from '../../src/core/net/ip.ts'
import type { Family } from '../../src/core/net/ip.ts'
import { decodeAttributes } from '../../src/core/wire/bgp/attributes.ts'
import type { LargeCommunity, RawAttributes } from '../../src/core/wire/bgp/attributes.ts'
import type { LinkBandwidth } from '../../src/core/wire/bgp/link-bandwidth.ts'
import { AFI, SAFI_UNICAST, decodePrefixes, familyOf } from '../../src/core/wire/bgp/prefix.ts'
import type { IpPrefix } from '../../src/core/wire/bgp/prefix.ts'
import type { PathAttributes } from '../../src/core/wire/bgp/update.ts'
import { validateUpdate } from '../../src/core/wire/bgp/validate-update.ts'
import type { UpdateDropReason } from '../../src/core/wire/bgp/validate-update.ts'
import { EMPTY, readBigEndian } from '../../src/core/wire/bytes.ts'

/** Encodes the body of the message. */
export const encodeRouteRefresh = (family: Family): Uint8Array =>
  Uint8Array.of(0, AFI[family], 0, SAFI_UNICAST)

export interface Update {
  readonly withdrawn: readonly IpPrefix[]
  readonly advertised: readonly IpPrefix[]
  /** Undefined if nothing is advertised. */
  readonly attributes: PathAttributes | undefined
  /** All routes of this family have been sent (RFC 4724, section 2). */
  readonly endOfRib: Family | undefined
}

/** Drops what a speaker drops, with the same reason. */
export function decodeUpdate(body: Uint8Array, asnSize: 2 | 4): Decoded<Update, UpdateDropReason> {
  const reason = validateUpdate(body, asnSize)
  if (reason) return drop(reason)
  const attributesAt = 4 + readBigEndian(body, 0, 2)
  const prefixesAt = attributesAt + readBigEndian(body, attributesAt - 2, 2)
  const values = decodeAttributes(body.subarray(attributesAt, prefixesAt))
  assert.ok(values.ok)
  const { mpReach = EMPTY, mpUnreach = EMPTY, nextHop = EMPTY } = values.value
  const nextHopEnd = 4 + (mpReach[3] ?? 0)
  const nextHops = mpFamilyOf(mpReach) ? mpReach.subarray(4, nextHopEnd) : nextHop
  const reachable = readPrefixes(mpReach.subarray(nextHopEnd + 1), mpFamilyOf(mpReach))
  const unreachable = readPrefixes(mpUnreach.subarray(3), mpFamilyOf(mpUnreach))
  const advertised = [...readPrefixes(body.subarray(prefixesAt), 4), ...reachable]
  return decoded({
    withdrawn: [...readPrefixes(body.subarray(2, attributesAt - 2), 4), ...unreachable],
    advertised,
    attributes: advertised.length > 0 ? readAttributes(values.value, nextHops, asnSize) : undefined,
    endOfRib: body.length === 4 ? 4 : unreachable.length === 0 ? mpFamilyOf(mpUnreach) : undefined,
  })
}

const mpFamilyOf = (value: Uint8Array) => familyOf(readBigEndian(value, 0, 2), value[2])

const readPrefixes = (bytes: Uint8Array, family: Family | undefined): IpPrefix[] =>
  (family && decodePrefixes(bytes, family)) ?? []

/** `nextHops`: a link-local address may follow the global one (RFC 2545, section 3). */
function readAttributes(
  values: RawAttributes,
  nextHops: Uint8Array,
  asnSize: 2 | 4,
): PathAttributes {
  const nextHop = ipFromBytes(nextHops.subarray(0, 16))
  assert.ok(nextHop)
  const linkLocalNextHop = nextHops.length === 32 ? ipFromBytes(nextHops.subarray(16)) : undefined
  const linkBandwidth = split(values.extendedCommunities, 8).flatMap(readLinkBandwidth)[0]
  return {
    asPath: readAsPath(values.asPath ?? EMPTY, asnSize),
    nextHop,
    ...(linkLocalNextHop && { linkLocalNextHop }),
    localPref: readNumbers(values.localPref, 4)[0],
    communities: readNumbers(values.communities, 4),
    largeCommunities: split(values.largeCommunities, 12).map(readLargeCommunity),
    ...(linkBandwidth && { linkBandwidth }),
  }
}

/** Returns the AS numbers of all segments. */
function readAsPath(bytes: Uint8Array, asnSize: 2 | 4): number[] {
  if (bytes.length === 0) return []
  const end = 2 + (bytes[1] ?? 0) * asnSize
  return [
    ...readNumbers(bytes.subarray(2, end), asnSize),
    ...readAsPath(bytes.subarray(end), asnSize),
  ]
}

const readLargeCommunity = (bytes: Uint8Array): LargeCommunity => [
  readBigEndian(bytes, 0, 4),
  readBigEndian(bytes, 4, 4),
  readBigEndian(bytes, 8, 4),
]

/** Type 0, subtype 4 (RFC 10005). Returns nothing for another extended community. */
function readLinkBandwidth(community: Uint8Array): LinkBandwidth[] {
  const view = new DataView(community.buffer, community.byteOffset)
  if (view.getUint16(0) !== 0x0004) return []
  return [{ asn: view.getUint16(2), bytesPerSecond: view.getFloat32(4) }]
}

const readNumbers = (bytes: Uint8Array | undefined, size: number): number[] =>
  split(bytes, size).map((part) => readBigEndian(part, 0, size))

const split = (bytes: Uint8Array = EMPTY, size = 1): Uint8Array[] =>
  Array.from({ length: bytes.length / size }, (_, i) => bytes.subarray(i * size, (i + 1) * size))
