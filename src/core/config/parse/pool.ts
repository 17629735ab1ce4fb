/** Parses and validates IPAddressPools. */
import * as z from 'zod'
import { parseRange } from '../../net/ip-range.ts'
import { ALLOW_ALL_NODES, ALLOW_EGRESS, MAX_COUNT, readAnnotation } from '../annotations.ts'
import { ipAddressPoolSpec } from '../crd/ip-address-pool.ts'
import { metadata } from '../crd/schema.ts'
import { parseEipLabels } from '../eip-labels.ts'
import { checkSelectors } from '../label-selector.ts'
import type { Pool } from '../model.ts'
import { parseObject, parseOnce } from './object.ts'
import { addPrefix, parsePoolPrefix } from './pool-prefix.ts'

/** Returns the pool without invalid ranges; undefined if it has no name. */
export const parsePool = parseOnce((object, all): Pool | undefined => {
  const parsed = parseObject('IPAddressPool', ipAddressPoolSpec, object, all)
  if (!parsed) return parseMetadata(object)
  const { name, labels, annotations, spec, problems } = parsed
  const ranges = spec.addresses.flatMap((text, index) => {
    const range = parseRange(text)
    if (range.ok) return range.value
    const error = `parsing address pool ${name}: invalid CIDR "${text}" in pool "${name}": ${range.problem}`
    problems.add(`spec.addresses[${index}]`, range.problem, false, error)
    return []
  })
  const allocation = spec.serviceAllocation
  if (allocation) {
    const path = 'spec.serviceAllocation'
    problems.addDuplicates(
      `${path}.namespaces`,
      'in namespaces field:',
      allocation.namespaces ?? [],
    )
    checkSelectors(`${path}.namespaceSelectors`, allocation.namespaceSelectors ?? [], problems)
    checkSelectors(`${path}.serviceSelectors`, allocation.serviceSelectors ?? [], problems)
  }
  const eip = parseEipLabels(labels)
  const announceClasses = readAnnotation(annotations, 'bellwether.io/announce-classes') ?? []
  const maxAddressCount = readAnnotation(annotations, MAX_COUNT)
  const prefix = parsePoolPrefix(object, annotations, ranges)
  return {
    name,
    labels,
    ranges: addPrefix(ranges, prefix),
    ...((ranges.length < spec.addresses.length || prefix) && { isIncomplete: true }),
    ...(prefix && { prefix }),
    autoAssign: spec.autoAssign,
    avoidBuggyIPs: spec.avoidBuggyIPs,
    ...(allocation && {
      serviceAllocation: {
        priority: allocation.priority ?? 0,
        namespaces: allocation.namespaces ?? [],
        namespaceSelectors: allocation.namespaceSelectors ?? [],
        serviceSelectors: allocation.serviceSelectors ?? [],
      },
    }),
    ...(announceClasses.length > 0 && { announceClasses }),
    ...(maxAddressCount !== undefined && { maxAddressCount }),
    ...(readAnnotation(annotations, ALLOW_EGRESS) === false && { forbidsEgress: true }),
    ...(readAnnotation(annotations, ALLOW_ALL_NODES) === false && { forbidsAllNodes: true }),
    ...(eip && { eip }),
  }
})

const withMetadata = z.object({ metadata })

/** Returns a pool without ranges. */
function parseMetadata(object: unknown): Pool | undefined {
  const found = withMetadata.safeParse(object).data?.metadata
  if (!found) return undefined
  const { name, labels } = found
  return { name, labels, ranges: [], isIncomplete: true, autoAssign: false, avoidBuggyIPs: false }
}
