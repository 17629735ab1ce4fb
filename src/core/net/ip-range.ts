/** Ranges of IP addresses of one family, from `first` to `last` inclusive. A prefix is a range, too. */
import { ADDRESS_BITS, compareIp, findHiddenFault, formatIp, parseIp } from './ip.ts'
import type { Family, Ip } from './ip.ts'

export interface IpRange {
  readonly family: Family
  readonly first: bigint
  readonly last: bigint
}

/** Range with the text of the user, for messages. */
export interface WrittenRange extends IpRange {
  readonly text: string
}

export type ParsedIpRange =
  | { readonly ok: true; readonly value: WrittenRange }
  | { readonly ok: false; readonly problem: string }

/**
 * Parses an entry of a pool's `addresses`: `a.b.c.d/n` or `first-last`, with optional spaces around the `-`.
 * The messages start with MetalLB's (internal/config/config.go, ParseCIDR).
 */
export function parseRange(text: string): ParsedIpRange {
  const parsed = parsePrefixOrRange(text)
  if (typeof parsed === 'object') return { ok: true, value: { ...parsed, text: text.trim() } }
  const remedy = findRemedy(text)
  return { ok: false, problem: remedy === undefined ? parsed : `${parsed}; ${remedy}` }
}

export const singleRange = ({ family, value }: Ip): IpRange => ({
  family,
  first: value,
  last: value,
})

/** Also accepts an address alone. */
export function parseAddressOrRange(text: string): ParsedIpRange {
  const ip = parseIp(text)
  return parseRange(ip ? `${formatIp(ip)}-${formatIp(ip)}` : text)
}

/** Finds faults that are hard to see. The CRD reports them in the same words (core/config/crd/validation-rules.ts). */
function findRemedy(text: string): string | undefined {
  if (/[,;]|[\da-f]\s+[\da-f]/i.test(text)) return 'expected one entry for each range'
  const fault = findHiddenFault(text)
  if (fault !== undefined) return fault
  const spelling = suggestRange(text)
  return spelling && `expected "${spelling}"`
}

/** Returns the problem of an invalid text. */
function parsePrefixOrRange(text: string): IpRange | string {
  if (!text.includes('-')) return parsePrefix(text)
  const parts = text.split('-')
  if (parts.length !== 2) return `invalid IP range "${text}"`
  const [start = '', end = ''] = parts.map((part) => part.trim())
  const first = parseIp(start)
  if (!first) return `invalid IP range "${text}": invalid start IP "${start}"`
  const last = parseIp(end)
  if (!last) return `invalid IP range "${text}": invalid end IP "${end}"`
  if (first.family !== last.family) {
    return `invalid IP range "${text}": start IP "${start}" and end IP "${end}" differ in family`
  }
  if (compareIp(first, last) > 0) {
    return `invalid IP range "${text}": start IP "${start}" is after the end IP "${end}"`
  }
  return { family: first.family, first: first.value, last: last.value }
}

function parsePrefix(text: string): IpRange | string {
  const match = /^([^/]+)\/(\d{1,3})$/.exec(text.trim())
  const address = match?.[1] ?? ''
  const base = parseIp(address)
  // An IPv4 address can have the form of IPv6: ::ffff:10.0.0.0/120.
  const mappedBits = base?.family === 4 && address.includes(':') ? 96 : 0
  const length = Number(match?.[2]) - mappedBits
  if (!base || length < 0 || length > ADDRESS_BITS[base.family]) return `invalid CIDR "${text}"`
  const hostBits = BigInt(ADDRESS_BITS[base.family] - length)
  const first = (base.value >> hostBits) << hostBits
  return { family: base.family, first, last: first + (1n << hostBits) - 1n }
}

/** Returns the correct spelling of an address alone, a short end, or another dash. */
function suggestRange(text: string): string | undefined {
  const [start = '', end, ...others] = text
    .split(/[-\u2010-\u2015\u2212]/)
    .map((part) => part.trim())
  const first = parseIp(start)
  if (!first || others.length > 0) return undefined
  if (end === undefined) return `${start}/${ADDRESS_BITS[first.family]}`
  const network = start.slice(0, start.lastIndexOf(first.family === 4 ? '.' : ':') + 1)
  return [end, network + end]
    .map((last) => `${start}-${last}`)
    .find((range) => typeof parsePrefixOrRange(range) === 'object')
}

export const rangeContains = (range: IpRange, ip: Ip): boolean =>
  ip.family === range.family && ip.value >= range.first && ip.value <= range.last

export const rangesOverlap = (a: IpRange, b: IpRange): boolean =>
  a.family === b.family && a.first <= b.last && b.first <= a.last

/**
 * Returns true for the first address of a /64 subnet: every router of the subnet replies for it (RFC 4291
 * section 2.6.1).
 */
export const isSubnetRouterAnycast = ({ family, value }: Ip): boolean =>
  family === 6 && value % SUBNET_SIZE === 0n

/** Number of addresses of an IPv6 subnet. */
export const SUBNET_SIZE = 1n << 64n

export const rangeSize = (range: IpRange): bigint => range.last - range.first + 1n

export const formatRange = (range: IpRange): string =>
  `${formatIp({ family: range.family, value: range.first })}-${formatIp({ family: range.family, value: range.last })}`
