/**
 * Link Bandwidth Extended Community (RFC 10005), by which routers weight the next hops of a route:
 *
 *   1 byte : type: AS number of 2 bytes, transitive. Routers remove others before they announce a route to another AS
 *   1 byte : subtype
 *   2 bytes: AS number
 *   4 bytes: bytes per second, as a floating-point number (IEEE 754)
 */
import { bigEndian, concat } from '../bytes.ts'
import { toTwoOctets } from './open.ts'

export interface LinkBandwidth {
  /** AS that adds the community. */
  readonly asn: number
  readonly bytesPerSecond: number
}

const TRANSITIVE_TWO_OCTET_AS = 0x00
const SUBTYPE = 0x04

export function encodeLinkBandwidth({ asn, bytesPerSecond }: LinkBandwidth): Uint8Array {
  const float = new Uint8Array(4)
  new DataView(float.buffer).setFloat32(0, bytesPerSecond)
  const header = Uint8Array.of(TRANSITIVE_TWO_OCTET_AS, SUBTYPE)
  return concat(header, bigEndian(toTwoOctets(asn), 2), float)
}
