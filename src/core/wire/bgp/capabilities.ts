/**
 * Capabilities in an OPEN message (RFC 5492): 1 byte code, 1 byte length, value. Unknown ones are
 * skipped.
 */
import type { Family } from '../../net/ip.ts'
import { EMPTY, bigEndian, concat, readBigEndian, sameBytes } from '../bytes.ts'
import { AFI, SAFI_UNICAST, familyOf } from './prefix.ts'

export interface Capabilities {
  /**
   * Multiprotocol (RFC 4760): address families for unicast. Undefined: the sender does not have this
   * capability, which means IPv4.
   */
  readonly families: readonly Family[] | undefined
  readonly routeRefresh: boolean
  /** AS numbers have four octets (RFC 6793): the AS number of the sender. */
  readonly fourOctetAsn: number | undefined
  /** Graceful restart (RFC 4724), with any value: the sender understands End-of-RIB. */
  readonly gracefulRestart: boolean
  /** Accepts IPv4 routes with IPv6 next hops (RFC 8950). */
  readonly extendedNextHop: boolean
  /** Time in which the peer keeps the routes of a sender that restarts, in seconds. Only encoded. */
  readonly restartSeconds?: number
  /** This is the first session of the sender since its start. Only encoded. */
  readonly hasRestarted?: boolean
  /** The sender did not go on forwarding while it restarted. Only encoded. */
  readonly forwardingLost?: boolean
}

export const NO_CAPABILITIES: Capabilities = {
  families: undefined,
  routeRefresh: false,
  fourOctetAsn: undefined,
  gracefulRestart: false,
  extendedNextHop: false,
}

const CODE = {
  multiprotocol: 1,
  routeRefresh: 2,
  extendedNextHop: 5,
  gracefulRestart: 64,
  fourOctetAs: 65,
} as const
/** AFI, SAFI and AFI of the next hop, 2 bytes each: IPv6 next hops for IPv4 unicast. */
const IPV6_FOR_IPV4 = Uint8Array.of(0, AFI[4], 0, SAFI_UNICAST, 0, AFI[6])

const encodeOne = (code: number, value: Uint8Array): Uint8Array =>
  concat(Uint8Array.of(code, value.length), value)

export function encodeCapabilities(capabilities: Capabilities): Uint8Array {
  const { families, routeRefresh, fourOctetAsn, gracefulRestart, extendedNextHop } = capabilities
  return concat(
    ...(families ?? []).map((family) =>
      encodeOne(CODE.multiprotocol, Uint8Array.of(0, AFI[family], 0, SAFI_UNICAST)),
    ),
    routeRefresh ? encodeOne(CODE.routeRefresh, EMPTY) : EMPTY,
    extendedNextHop ? encodeOne(CODE.extendedNextHop, IPV6_FOR_IPV4) : EMPTY,
    gracefulRestart ? encodeOne(CODE.gracefulRestart, encodeRestart(capabilities)) : EMPTY,
    fourOctetAsn === undefined ? EMPTY : encodeOne(CODE.fourOctetAs, bigEndian(fourOctetAsn, 4)),
  )
}

/** The peer does not wait for the End-of-RIB of the sender before it advertises routes. */
const HAS_RESTARTED = 0x8000
/** The sender went on forwarding while it restarted. */
const FORWARDING_PRESERVED = 0x80

/** Encodes graceful restart. Without a restart time, it means only End-of-RIB. */
function encodeRestart(capabilities: Capabilities): Uint8Array {
  const { families = [4], restartSeconds = 0, hasRestarted, forwardingLost = false } = capabilities
  if (restartSeconds === 0) return bigEndian(0, 2)
  const flags = forwardingLost ? 0 : FORWARDING_PRESERVED
  return concat(
    bigEndian((hasRestarted ? HAS_RESTARTED : 0) | restartSeconds, 2),
    ...families.map((family) => Uint8Array.of(0, AFI[family], SAFI_UNICAST, flags)),
  )
}

/** Adds the capabilities in `bytes` to `before`. Returns undefined if one has a wrong length. */
export function decodeCapabilities(
  bytes: Uint8Array,
  before: Capabilities = NO_CAPABILITIES,
): Capabilities | undefined {
  let { families, routeRefresh, fourOctetAsn, gracefulRestart, extendedNextHop } = before
  for (let at = 0; at < bytes.length;) {
    const code = bytes[at]
    const start = at + 2
    at = start + (bytes[at + 1] ?? 0)
    if (start > bytes.length || at > bytes.length) return undefined
    if (code === CODE.multiprotocol) {
      if (at - start !== 4) return undefined
      const family = familyOf(readBigEndian(bytes, start, 2), bytes[start + 3])
      families = [...(families ?? []), ...(family ? [family] : [])]
    } else if (code === CODE.fourOctetAs) {
      if (at - start !== 4) return undefined
      fourOctetAsn = readBigEndian(bytes, start, 4)
    } else if (code === CODE.routeRefresh) routeRefresh = true
    else if (code === CODE.gracefulRestart) gracefulRestart = true
    else if (code === CODE.extendedNextHop) {
      extendedNextHop ||= hasIpv6ForIpv4(bytes.subarray(start, at))
    }
  }
  return { families, routeRefresh, fourOctetAsn, gracefulRestart, extendedNextHop }
}

function hasIpv6ForIpv4(value: Uint8Array): boolean {
  const size = IPV6_FOR_IPV4.length
  for (let at = 0; at < value.length; at += size) {
    if (sameBytes(value.subarray(at, at + size), IPV6_FOR_IPV4)) return true
  }
  return false
}

/** Returns `offered` without those that a peer lists as unsupported. */
export function withoutCapabilities(offered: Capabilities, refused: Capabilities): Capabilities {
  const families = offered.families?.filter((family) => !refused.families?.includes(family))
  return {
    ...offered,
    families: families?.length === 0 ? undefined : families,
    routeRefresh: offered.routeRefresh && !refused.routeRefresh,
    fourOctetAsn: refused.fourOctetAsn === undefined ? offered.fourOctetAsn : undefined,
    gracefulRestart: offered.gracefulRestart && !refused.gracefulRestart,
    extendedNextHop: offered.extendedNextHop && !refused.extendedNextHop,
  }
}
