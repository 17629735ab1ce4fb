/**
 * Subnets of a node, on the ConfigurationState of its speaker: the Node object has neither prefix lengths nor second networks.
 * It is an annotation, because an older CRD would drop a field, and its speaker write it again and again.
 */
import { formatRange } from '../net/ip-range.ts'
import type { IpRange } from '../net/ip-range.ts'
import { SUBNETS } from './annotations.ts'
import type { Labels } from './label-selector.ts'

const MAX_SUBNETS = 64

export const buildSubnetsAnnotation = (subnets: readonly IpRange[]): Labels => ({
  [SUBNETS]: [...new Set(subnets.map(formatRange))].slice(0, MAX_SUBNETS).sort().join(),
})

export const readSubnetsAnnotation = (annotations: Labels = {}): readonly string[] =>
  annotations[SUBNETS]?.split(',', MAX_SUBNETS) ?? []
