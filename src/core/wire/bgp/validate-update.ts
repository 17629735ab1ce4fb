/**
 * Checks of received UPDATE messages (update.ts). Which error they find first does not matter: routes of peers
 * are not used, so every malformed message is treated as a withdrawal (RFC 7606, section 2).
 */
import { readBigEndian } from '../bytes.ts'
import { decodeAttributes, isAsPathValid } from './attributes.ts'
import type { AttributeDropReason } from './attributes.ts'
import { decodePrefixes, familyOf } from './prefix.ts'
import type { IpPrefix } from './prefix.ts'

export type UpdateDropReason =
  | AttributeDropReason
  | 'updateLength'
  | 'withdrawnPrefix'
  | 'advertisedPrefix'
  | 'mpReach'
  | 'mpUnreach'
  | 'origin'
  | 'asPath'
  | 'missingAttribute'

const MAX_ORIGIN = 2

/**
 * Returns undefined if the message is valid. `body`: at least 4 bytes (message.ts). `asnSize`: bytes of an AS number in
 * AS_PATH.
 */
export function validateUpdate(body: Uint8Array, asnSize: 2 | 4): UpdateDropReason | undefined {
  const attributesAt = 4 + readBigEndian(body, 0, 2)
  const prefixesAt = attributesAt + readBigEndian(body, attributesAt - 2, 2)
  if (attributesAt > body.length || prefixesAt > body.length) return 'updateLength'
  if (!decodePrefixes(body.subarray(2, attributesAt - 2), 4)) return 'withdrawnPrefix'
  const advertised = decodePrefixes(body.subarray(prefixesAt), 4)
  if (!advertised) return 'advertisedPrefix'
  const attributes = decodeAttributes(body.subarray(attributesAt, prefixesAt))
  if (!attributes.ok) return attributes.reason
  const { origin, asPath, nextHop, mpReach, mpUnreach } = attributes.value
  const reachable = mpReach ? decodeMpReach(mpReach) : []
  if (!reachable) return 'mpReach'
  if (mpUnreach && !decodeMpUnreach(mpUnreach)) return 'mpUnreach'
  if (advertised.length === 0 && reachable.length === 0) return undefined
  const hasNextHop = nextHop ?? (mpReach && mpFamilyOf(mpReach))
  if (!origin || !asPath || !hasNextHop) return 'missingAttribute'
  if ((origin[0] ?? 0) > MAX_ORIGIN) return 'origin'
  return isAsPathValid(asPath, asnSize) ? undefined : 'asPath'
}

/** Both multiprotocol attributes start with 2 bytes AFI and 1 byte SAFI. */
const mpFamilyOf = (value: Uint8Array) => familyOf(readBigEndian(value, 0, 2), value[2])

/** After the family: 1 byte length of the next hop, next hop, 1 byte reserved, prefixes. */
function decodeMpReach(value: Uint8Array): IpPrefix[] | undefined {
  const nextHopLength = value[3] ?? 0
  const prefixesAt = 5 + nextHopLength
  if (value.length < prefixesAt) return undefined
  const family = mpFamilyOf(value)
  if (!family) return []
  // A link-local address may follow the global one (RFC 2545, section 3).
  if (nextHopLength !== 4 && nextHopLength < 16) return undefined
  return decodePrefixes(value.subarray(prefixesAt), family)
}

/** After the family: prefixes. */
function decodeMpUnreach(value: Uint8Array): IpPrefix[] | undefined {
  if (value.length < 3) return undefined
  const family = mpFamilyOf(value)
  return family ? decodePrefixes(value.subarray(3), family) : []
}
