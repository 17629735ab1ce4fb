/**
 * Pools for networks whose IPv6 prefix changes, as behind many home routers. The addresses in the spec have only their last 64
 * bits, such as `::10:0`. The controller stores the prefix of the nodes in the status of the pool.
 */
import * as z from 'zod'
import { SUBNET_SIZE, formatRange } from '../../net/ip-range.ts'
import type { WrittenRange } from '../../net/ip-range.ts'
import { parsePrefix } from '../../wire/bgp/prefix.ts'
import { PREFIX_FROM, readAnnotation } from '../annotations.ts'
import type { Labels } from '../label-selector.ts'
import type { Pool } from '../model.ts'

const withPrefix = z.object({ status: z.object({ prefix: z.string() }) })

/** `object`: the IPAddressPool; `ranges`: in its spec. Returns undefined if none of them needs a prefix. */
export function parsePoolPrefix(
  object: unknown,
  annotations: Labels,
  ranges: readonly WrittenRange[],
): Pool['prefix'] {
  const name = readAnnotation(annotations, PREFIX_FROM)
  if (name === undefined || !ranges.some(isWithoutPrefix)) return undefined
  const stored = parsePrefix(withPrefix.safeParse(object).data?.status.prefix ?? '')
  const isValid = stored?.prefix.family === 6 && stored.length === 64
  return { interface: name, network: isValid ? stored : undefined }
}

/** Returns whether the range has only the last 64 bits of its addresses. */
const isWithoutPrefix = ({ family, last }: WrittenRange): boolean =>
  family === 6 && last < SUBNET_SIZE

/** Returns the ranges with the prefix. While it is unknown, those that need it are left out. */
export function addPrefix(
  ranges: readonly WrittenRange[],
  prefix: Pool['prefix'],
): readonly WrittenRange[] {
  if (!prefix) return ranges
  return ranges.flatMap((range) => {
    if (!isWithoutPrefix(range)) return [range]
    const { network } = prefix
    if (network === undefined) return []
    const { value } = network.prefix
    const moved = { family: range.family, first: value + range.first, last: value + range.last }
    return [{ ...moved, text: formatRange(moved) }]
  })
}
