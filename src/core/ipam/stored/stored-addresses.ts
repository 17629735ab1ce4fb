/**
 * The record of a Service (former-addresses.ts) as its annotation `bellwether.io/previous-addresses` stores it:
 *
 *     {"service":"default/web","addresses":["10.0.0.1"],"givenUp":["10.0.1.7"]}
 *
 * A backup keeps an annotation, unlike the status. The name keeps a copy of the Service from inheriting it. Users can write it, so
 * each address in it is checked like a request. Each write of the status also writes it, in every release, so it is never older
 * than the status.
 *
 * A user accepts the addresses of a displaced Service by writing them in its place: `10.0.0.9,fd00::9`. The record then replaces
 * that text, so nothing stays that could act later.
 */
import * as z from 'zod'
import { ALLOCATED_FROM_POOL, PREVIOUS_ADDRESSES } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { memoize } from '../../memoize.ts'
import { formatIp, includesIp, parseIps, sameIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { parseJson } from '../../parse-json.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import {
  GIVE_BACK_MS,
  MAX_FORMER,
  MAX_OWN,
  NO_RECORD,
  containsAll,
  listRecorded,
  withOwn,
  withoutIps,
} from '../history/former-addresses.ts'
import type { AddressRecord } from '../history/former-addresses.ts'

const storedRecord = z.object({
  service: z.string(),
  addresses: z.array(z.string()).max(MAX_OWN).default([]),
  /** These two are present only while the Service is displaced. */
  request: z.string().max(512).optional(),
  until: z.string().optional(),
  /** Former addresses. Stored format 5 has the more recent ones in `former`. */
  former: z.array(z.string()).max(MAX_FORMER).default([]),
  givenUp: z.array(z.string()).max(MAX_FORMER).default([]),
  /** Absent if there is only that of `metallb.io/ip-allocated-from-pool`. */
  pools: z.array(z.string().max(253)).max(MAX_OWN).optional(),
})

type StoredRecord = z.infer<typeof storedRecord>

/** Each decision needs the texts, and those of IPv6 addresses are slow to build. */
export const textsOf = memoize((ips: readonly Ip[]): readonly string[] => ips.map(formatIp))

/** Returns the value of the annotation; undefined if there is nothing to store. `pool`: that of the other annotation. */
export function formatRecord(
  { dateOffsetMs }: ReadonlyAllocator,
  service: string,
  record: AddressRecord,
  { pool, isDisplaced }: { readonly pool: string | undefined; readonly isDisplaced: boolean },
): string | undefined {
  if (listRecorded(record).length === 0) return undefined
  const { own, request, until, former, pools } = record
  const format = (ips: readonly Ip[]) => (ips.length > 0 ? textsOf(ips) : undefined)
  return JSON.stringify({
    service,
    addresses: format(own),
    request: isDisplaced ? request : undefined,
    until: until === undefined ? undefined : new Date(until + dateOffsetMs).toISOString(),
    givenUp: format(former),
    pools: pools.some((it) => it !== pool) ? pools : undefined,
  })
}

/**
 * Returns the record of the Service. A record in its annotation counts only until the first decision about it. A restored Service has one, which
 * comes before what is known of a deleted Service of its name. `now`: ms since 1970.
 */
export function recordOf(
  allocator: ReadonlyAllocator,
  service: Service,
  now: number,
): AddressRecord {
  const record =
    allocator.memory.get(service.key) ?? toRecord(allocator, service, parseStored(service), now)
  const accepted = findAccepted(allocator, service)
  if (accepted) return withOwn(record, accepted)
  const former = record.own.length === 0 ? allocator.deleted.get(service.key) : undefined
  return former ? { ...record, former } : record
}

/** Returns the addresses of the Service if its annotation accepts exactly these. */
function findAccepted({ ledger }: ReadonlyAllocator, { key, annotations }: Service) {
  const text = annotations[PREVIOUS_ADDRESSES]
  if (!text || text.startsWith('{') || text.includes(' until ')) return undefined
  const listed = parseIps(text.split(',', MAX_OWN + 1))
  const held = ledger.allocation(key)?.ips
  return held && containsAll(held, listed) && containsAll(listed, held) ? held : undefined
}

/** Returns the record for a new leader, which also reads stored format 4. That has no name, so a new Service cannot use it. */
export function restoreRecord(
  allocator: ReadonlyAllocator,
  service: Service,
  now: number,
): AddressRecord {
  return toRecord(allocator, service, parseStored(service) ?? parseFormat4(service), now)
}

function parseStored({ key, annotations }: Service): StoredRecord | undefined {
  const text = annotations[PREVIOUS_ADDRESSES]
  const stored = text === undefined ? undefined : storedRecord.safeParse(parseJson(text)).data
  return stored?.service === key ? stored : undefined
}

/** Parses `10.0.0.1,fd00::1 until 2026-01-01T00:00:00.000Z`. */
function parseFormat4({ key, annotations }: Service): StoredRecord | undefined {
  const [list = '', until = ''] = (annotations[PREVIOUS_ADDRESSES] ?? '').split(' until ')
  if (Number.isNaN(Date.parse(until))) return undefined
  return { service: key, addresses: list.split(',', MAX_OWN), until, former: [], givenUp: [] }
}

function toRecord(
  allocator: ReadonlyAllocator,
  { annotations, ips }: Service,
  stored: StoredRecord | undefined,
  now: number,
): AddressRecord {
  const pool = annotations[ALLOCATED_FROM_POOL]
  const pools = stored?.pools ?? (pool === undefined ? [] : [pool])
  if (!stored) return { ...NO_RECORD, pools }
  const parse = (texts: readonly string[]) =>
    allocator
      .withCurrentPrefix(parseIps(texts), pools)
      .filter((ip, index, all) => all.findIndex((it) => sameIp(it, ip)) === index)
  // The record gives no additional address where a request would not.
  const own = parse(stored.addresses).filter((ip, _, all) => {
    const { maxAddressCount } = allocator.pools.poolOf([ip]) ?? { maxAddressCount: MAX_OWN }
    const isFirst = all.find(({ family }) => family === ip.family) === ip
    return isFirst || maxAddressCount !== undefined || includesIp(ips, ip)
  })
  const former = withoutIps(
    parse([...stored.addresses, ...stored.former, ...stored.givenUp]),
    own,
  ).slice(0, MAX_FORMER)
  const until = Math.min(
    Date.parse(stored.until ?? '') - allocator.dateOffsetMs,
    now + GIVE_BACK_MS,
  )
  return { own, former, pools, request: stored.request, ...(!Number.isNaN(until) && { until }) }
}
