/** The configuration on one side of a reviewed change. */
import type { ConfigProblem } from '../config/config-problem.ts'
import type { Config, Service } from '../config/model.ts'
import { parseBgp } from '../config/parse/bgp.ts'
import type { ParsedBgp } from '../config/parse/bgp.ts'
import { parseConfig } from '../config/parse/config.ts'
import type { Ip } from '../net/ip.ts'
import type { RelatedObjects } from './related-objects.ts'

export interface Configuration {
  /** The valid parts. */
  readonly config: Config
  readonly bgp: ParsedBgp
  /** Without overlaps between pools, which leave it valid. */
  readonly problemCount: number
}

/** Some addresses of a Service. */
export interface ServiceIps {
  readonly service: Service
  readonly ips: readonly Ip[]
}

export function parseConfiguration(objects: RelatedObjects): Configuration {
  const parsed = parseConfig({
    pools: objects.IPAddressPool,
    l2Advertisements: objects.L2Advertisement,
  })
  const config = parsed.ok ? parsed.config : parsed.usable
  const problems: ConfigProblem[] = parsed.ok ? [] : parsed.problems.filter((it) => !it.transient)
  const bgpObjects = {
    bgpAdvertisements: objects.BGPAdvertisement,
    bgpPeers: objects.BGPPeer,
    bfdProfiles: objects.BFDProfile,
    communities: objects.Community,
    nodes: objects.nodes,
  }
  const bgp = parseBgp(bgpObjects, [...config.pools.values()], problems)
  return { config, bgp, problemCount: problems.length }
}
