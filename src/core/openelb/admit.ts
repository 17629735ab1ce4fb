/**
 * Decides whether the webhook of OpenELB's kinds admits an object. Denials have OpenELB's wording
 * (api/v1alpha2/eip_types.go). Fields without a counterpart in `metallb.io` cause a warning.
 */
import * as z from 'zod'
import { isUnchanged, limitWarnings } from '../admission/admit.ts'
import type { AdmissionRequest, AdmissionResult } from '../admission/admit.ts'
import { checkObjectLimit } from '../admission/object-limits.ts'
import { answerReview } from '../admission/review.ts'
import type { AdmissionSummary, ReviewResult } from '../admission/review.ts'
import { labels, metadata } from '../config/crd/schema.ts'
import { nameOf } from '../config/parse/object.ts'
import { memoizeParser } from '../memoize.ts'
import { parseAddressOrRange, rangeContains, rangesOverlap } from '../net/ip-range.ts'
import type { IpRange } from '../net/ip-range.ts'
import { parseIp } from '../net/ip.ts'
import { MANAGED_LABELS } from './labels.ts'
import { isDefaultEip } from './translate-eip.ts'
import { translate } from './translate.ts'
import type { OpenElbKind } from './translation.ts'

/** All existing objects. */
export interface OpenElbObjects {
  readonly Eip: readonly unknown[]
  readonly BgpConf: readonly unknown[]
  readonly BgpPeer: readonly unknown[]
  readonly IPAddressPool: readonly unknown[]
}

export type OpenElbRequest = Omit<AdmissionRequest, 'kind'> & { readonly kind: OpenElbKind }

const isOpenElbKind = (kind: string): kind is OpenElbKind =>
  ['Eip', 'BgpConf', 'BgpPeer'].includes(kind)

/** Answers an AdmissionReview for any of these kinds. */
export const reviewOpenElb = (
  body: unknown,
  existing: OpenElbObjects,
): ReviewResult<AdmissionSummary> =>
  answerReview(body, ({ kind, ...request }) =>
    isOpenElbKind(kind) ? admitOpenElb({ ...request, kind }, existing) : undefined,
  )

export function admitOpenElb(request: OpenElbRequest, existing: OpenElbObjects): AdmissionResult {
  const { kind, name, object, oldObject } = request
  if (isUnchanged(object, oldObject)) return { allowed: true, message: '', warnings: [] }
  const excess = checkObjectLimit(request, existing[kind])
  if (excess) return { allowed: false, message: excess, warnings: [] }
  const others = existing[kind].filter((it) => nameOf(it) !== name)
  // Only the translation of a BgpPeer depends on other objects.
  const translations =
    kind === 'BgpPeer'
      ? translate([], existing.BgpConf, [...others, object])
      : translate(kind === 'Eip' ? [object] : [], kind === 'Eip' ? [] : [object], [])
  const notes = translations.find((it) => it.kind === kind && it.name === name)?.notes ?? []
  const format = (isIncluded: (effect: string) => boolean) =>
    notes
      .filter(({ effect }) => isIncluded(effect))
      .map(({ path, message }) => (path === '' || kind === 'Eip' ? message : `${path}: ${message}`))
  // A BgpPeer can come before its BgpConf.
  const denials =
    kind === 'Eip'
      ? [
          ...format((effect) => effect === 'invalid'),
          ...checkEip(object, others, existing.IPAddressPool),
        ]
      : []
  const warnings = format(
    (effect) =>
      effect === 'ignored' || effect === 'different' || (effect === 'invalid' && kind !== 'Eip'),
  )
  return {
    allowed: denials.length === 0,
    message: denials.join('; '),
    warnings: limitWarnings([...findLostAddresses(object, oldObject), ...warnings]),
  }
}

const poolObject = z.object({ metadata, spec: z.object({ addresses: z.array(z.string()) }) })
const eipObject = z.object({
  metadata,
  spec: z.object({ address: z.string() }),
  status: z.object({ used: labels }).prefault({}),
})

function toRange(address: string): IpRange | undefined {
  const range = parseAddressOrRange(address)
  return range.ok ? range.value : undefined
}

const parseEip = memoizeParser((object) => {
  const eip = eipObject.safeParse(object).data
  return eip && { range: toRange(eip.spec.address), isDefault: isDefaultEip(eip.metadata) }
})

/** Returns no ranges for the pool of an Eip. */
const parseUserRanges = memoizeParser((object) => {
  const pool = poolObject.safeParse(object).data
  if (!pool || pool.metadata.labels[MANAGED_LABELS.Eip] !== undefined) return []
  return pool.spec.addresses.flatMap((text) => toRange(text) ?? [])
})

function checkEip(
  object: unknown,
  others: readonly unknown[],
  pools: readonly unknown[],
): string[] {
  const { range, isDefault } = parseEip(object) ?? {}
  if (!range) return []
  const isSame = (other: IpRange) => other.first === range.first && other.last === range.last
  const overlaps = (other: IpRange | undefined) => other && rangesOverlap(other, range)
  const eip = others.find((it) => overlaps(parseEip(it)?.range))
  const pool = pools.find((it) => {
    const ranges = parseUserRanges(it)
    // An Eip with exactly the addresses of the pool is another name for it.
    return ranges.some(overlaps) && !(ranges.length === 1 && ranges.every(isSame))
  })
  const isSecondDefault = isDefault && others.some((it) => parseEip(it)?.isDefault)
  return [
    ...(eip ? [`eip address overlap with ${nameOf(eip)}`] : []),
    ...(pool ? [`eip address overlap with IPAddressPool ${nameOf(pool)}`] : []),
    ...(isSecondDefault ? ['already exists a default EIP'] : []),
  ]
}

const MAX_LISTED = 10

/** OpenELB refuses a change of the address. Here, the Services outside of the new range get another one. */
function findLostAddresses(object: unknown, oldObject: unknown): string[] {
  const [eip, old] = [eipObject.safeParse(object).data, eipObject.safeParse(oldObject).data]
  const range = eip && toRange(eip.spec.address)
  if (!range || !old) return []
  const lost = Object.entries(old.status.used)
    .filter(([address]) => {
      const ip = parseIp(address)
      return ip && !rangeContains(range, ip)
    })
    .map(([address, services]) => `${services.replaceAll(';', ', ')} (${address})`)
  if (lost.length === 0) return []
  const rest = lost.length > MAX_LISTED ? `; and ${lost.length - MAX_LISTED} more` : ''
  const list = lost.slice(0, MAX_LISTED).join('; ')
  return [`spec.address: these Services lose their address: ${list}${rest}`]
}
