/**
 * OPEN messages (RFC 4271, section 4.2):
 *
 *   1 byte : version, 4
 *   2 bytes: AS number; AS_TRANS if it needs four octets (RFC 6793)
 *   2 bytes: hold time in seconds
 *   4 bytes: router ID
 *   1 byte : length of the optional parameters
 *   rest   : optional parameters: 1 byte type, 1 byte length, value
 */
import type { Decoded } from '../../decoded.ts'
import { decoded, drop } from '../../decoded.ts'
import { EMPTY, bigEndian, concat, readBigEndian } from '../bytes.ts'
import { NO_CAPABILITIES, decodeCapabilities, encodeCapabilities } from './capabilities.ts'
import type { Capabilities } from './capabilities.ts'
import type { NotificationName } from './notification.ts'

export interface Open {
  readonly asn: number
  /** 0: no hold timer. */
  readonly holdTimeSeconds: number
  /** IPv4 address as a number. */
  readonly routerId: number
  readonly capabilities: Capabilities
}

/** Takes the place of an AS number above 65,535 where there are only two octets (RFC 6793). */
export const AS_TRANS = 23_456
const VERSION = 4
const FIXED_LENGTH = 10
const CAPABILITIES = 2
/** Type and length of a first parameter that starts the long format (RFC 9072). */
const EXTENDED = 255

/** Encodes the body of the message. */
export function encodeOpen({ asn, holdTimeSeconds, routerId, capabilities }: Open): Uint8Array {
  const bytes = encodeCapabilities(capabilities)
  const parameters =
    bytes.length > 0 ? concat(Uint8Array.of(CAPABILITIES, bytes.length), bytes) : EMPTY
  return concat(
    Uint8Array.of(VERSION),
    bigEndian(toTwoOctets(asn), 2),
    bigEndian(holdTimeSeconds, 2),
    bigEndian(routerId, 4),
    Uint8Array.of(parameters.length),
    parameters,
  )
}

export const toTwoOctets = (asn: number): number => (asn > 0xffff ? AS_TRANS : asn)

/** `body`: at least 10 bytes (message.ts). The reason for a drop is the NOTIFICATION to send. */
export function decodeOpen(body: Uint8Array): Decoded<Open, NotificationName> {
  if (body[0] !== VERSION) return drop('unsupportedVersion')
  const capabilities = decodeParameters(body)
  if (typeof capabilities === 'string') return drop(capabilities)
  const asn = capabilities.fourOctetAsn ?? readBigEndian(body, 1, 2)
  const holdTimeSeconds = readBigEndian(body, 3, 2)
  const routerId = readBigEndian(body, 5, 4)
  // AS 0: RFC 7607.
  if (asn === 0) return drop('badPeerAs')
  if (holdTimeSeconds === 1 || holdTimeSeconds === 2) return drop('unacceptableHoldTime')
  if (routerId === 0) return drop('badRouterId')
  return decoded({ asn, holdTimeSeconds, routerId, capabilities })
}

/** Reads one parameter with all capabilities or one for each: both are in use. */
function decodeParameters(body: Uint8Array): Capabilities | NotificationName {
  let at = FIXED_LENGTH
  let end = at + (body[at - 1] ?? 0)
  let lengthSize = 1
  if (end > at && body[at] === EXTENDED) {
    end = at + 3 + readBigEndian(body, at + 1, 2)
    at += 3
    lengthSize = 2
  }
  if (end !== body.length) return 'openError'
  let capabilities = NO_CAPABILITIES
  while (at < end) {
    const type = body[at]
    const start = at + 1 + lengthSize
    at = start + readBigEndian(body, at + 1, lengthSize)
    if (start > end || at > end) return 'openError'
    if (type !== CAPABILITIES) return 'unsupportedParameter'
    const more = decodeCapabilities(body.subarray(start, at), capabilities)
    if (!more) return 'openError'
    capabilities = more
  }
  return capabilities
}
