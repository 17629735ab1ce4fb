/** Converts addresses between gossip (bytes) and Node's sockets (text). */
import type { SocketAddress } from '../../core/memberlist/effects.ts'
import { memoize, memoizeLatest } from '../../core/memoize.ts'
import { formatIp, ipFromBytes, ipToBytes, parseIp } from '../../core/net/ip.ts'

/** More than the members that exchange datagrams with this one several times a second. */
const MAX_CACHED = 64

/** Caches: the conversions compute with BigInt, and each datagram needs one. */
const toHost = memoize((bytes: Uint8Array) => {
  const ip = ipFromBytes(bytes)
  return ip && formatIp(parseIp(formatIp(ip)) ?? ip)
})
const toBytes = memoizeLatest(MAX_CACHED, (host: string) => {
  const ip = parseIp(host.replace(/%.*$/, ''))
  return ip && ipToBytes(ip)
})

/** Returns the IP address as text, IPv4-mapped ones as IPv4; undefined if the bytes are not an address. */
export const hostOf = (address: SocketAddress): string | undefined => toHost(address.ip)

/** Parses the address of a socket. Ignores zones; `::ffff:…` of dual-stack sockets becomes 4 bytes. */
export function addressFrom(host: string, port: number): SocketAddress | undefined {
  const ip = toBytes(host)
  return ip && { ip, port }
}
