/**
 * IP addresses as a family and a number. The package `ip-address` parses and formats those of IPv6. It is slow, and
 * controller, speakers and reports handle the IPv4 addresses of all Services.
 */
import { Address6 } from 'ip-address'
import { memoizeLatest } from '../memoize.ts'

export type Family = 4 | 6

export interface Ip {
  readonly family: Family
  readonly value: bigint
}

export const ADDRESS_BITS = { 4: 32, 6: 128 } as const

/** Each change handles the same addresses again: those of pools, nodes and Services. */
const MAX_CACHED = 1000

/**
 * Parses an address without prefix, port or zone, like Go's `net.ParseIP`, which MetalLB uses: an IPv4-mapped
 * IPv6 address becomes the IPv4 address, and leading zeros in IPv4 are invalid.
 */
export function parseIp(text: string): Ip | undefined {
  if (text.includes('/') || text.includes('%')) return undefined
  if (!text.includes(':')) return parseIpv4(text)
  const value = parseIpv6(text)
  if (value === undefined) return undefined
  return value >> 32n === 0xffffn ? { family: 4, value: value & 0xffffffffn } : { family: 6, value }
}

function parseIpv4(text: string): Ip | undefined {
  const match = /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)$/.exec(text)
  if (!match) return undefined
  let value = 0
  for (let i = 1; i <= 4; i++) {
    const byte = Number(match[i])
    if (byte > 255) return undefined
    value = value * 256 + byte
  }
  return { family: 4, value: BigInt(value) }
}

const parseAddress6 = memoizeLatest(MAX_CACHED, (text: string) => new Address6(text).bigInt())
/** By hexadecimal text: a Map hashes only the lowest 64 bits of a bigint. */
const formatAddress6 = memoizeLatest(MAX_CACHED, (hex: string) =>
  Address6.fromBigInt(BigInt(`0x${hex}`)).correctForm(),
)

/** `Address6.isValid` would parse the text a second time. */
function parseIpv6(text: string): bigint | undefined {
  try {
    return parseAddress6(text)
  } catch {
    return undefined
  }
}

/** Finds what is hard to see in an invalid address. The CRDs name it, too (core/config/crd/validation-rules.ts). */
export function findHiddenFault(text: string): string | undefined {
  const [invisible] = /[\u00ad\u200b-\u200f\u2060\ufeff]/.exec(text) ?? []
  if (invisible !== undefined) {
    const code = invisible.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
    return `it contains the invisible character U+${code}, type it again`
  }
  return /(?:^|[^\da-f:])0\d/i.test(text) ? 'expected numbers without leading zeros' : undefined
}

/** Adds the hidden fault of the address, if any, to a message. */
export const withHiddenFault = (message: string, text: string): string =>
  [message, findHiddenFault(text) ?? []].flat().join('; ')

/** Returns the addresses among the texts. */
export const parseIps = (texts: readonly string[]): Ip[] =>
  // `flatMap` reserves memory for 17 elements, and there are thousands of these lists. The copy has none to spare.
  texts.flatMap((text) => parseIp(text) ?? []).slice()

/** Returns the canonical text: dotted decimal for IPv4, RFC 5952 for IPv6. */
export function formatIp(ip: Ip): string {
  if (ip.family === 6) return formatAddress6(ip.value.toString(16))
  const value = Number(ip.value)
  return `${value >>> 24}.${(value >>> 16) & 255}.${(value >>> 8) & 255}.${value & 255}`
}

/** Returns the family of an address without parsing it. */
export const familyOf = (ip: string): Family => (ip.includes(':') ? 6 : 4)

export const formatIps = (ips: readonly Ip[]): string => ips.map(formatIp).join(', ')

/** Sorts IPv4 before IPv6, then by number. */
export function compareIp(a: Ip, b: Ip): number {
  return a.family - b.family || (a.value < b.value ? -1 : a.value > b.value ? 1 : 0)
}

/** Returns whether the address is in fe80::/10. */
export const isLinkLocal = ({ family, value }: Ip): boolean =>
  family === 6 && value >> 118n === 0x3fan

export const sameIp = (a: Ip, b: Ip): boolean => a.family === b.family && a.value === b.value

/** Returns the address with only its first `length` bits; the others are 0. */
export function networkOf({ family, value }: Ip, length: number): Ip {
  const hostBits = BigInt(ADDRESS_BITS[family] - length)
  return { family, value: (value >> hostBits) << hostBits }
}

/** Returns whether the first `length` bits of both are the same. */
export const haveSameNetwork = (a: Ip, b: Ip, length: number): boolean =>
  a.family === b.family && networkOf(a, length).value === networkOf(b, length).value

export const includesIp = (ips: readonly Ip[], ip: Ip): boolean => ips.some((it) => sameIp(it, ip))

/** Returns 4 or 16 bytes in network byte order. */
export function ipToBytes(ip: Ip): Uint8Array {
  const bytes = new Uint8Array(ADDRESS_BITS[ip.family] / 8)
  let rest = ip.value
  for (let i = bytes.length - 1; i >= 0; i--) {
    bytes[i] = Number(rest & 0xffn)
    rest >>= 8n
  }
  return bytes
}

/** Returns undefined unless there are 4 or 16 bytes. */
export function ipFromBytes(bytes: Uint8Array): Ip | undefined {
  if (bytes.length !== 4 && bytes.length !== 16) return undefined
  let value = 0n
  for (const byte of bytes) value = (value << 8n) | BigInt(byte)
  return { family: bytes.length === 4 ? 4 : 6, value }
}

/** Returns '?' unless there are 4 or 16 bytes. */
export function formatIpBytes(bytes: Uint8Array): string {
  const ip = ipFromBytes(bytes)
  return ip ? formatIp(ip) : '?'
}
