/** Which addresses all nodes serve, and how many ready pods each node has for them. */
import { ALL_NODES, readAnnotation } from '../config/annotations.ts'
import type { Config, Endpoint, L2Advertisement, Service } from '../config/model.ts'
import { findCandidates, matchingAdvertisements } from '../election/eligibility.ts'
import type { EligibilityInput } from '../election/eligibility.ts'
import { groupByPool } from '../election/service-pools.ts'
import { formatIp } from '../net/ip.ts'
import type { Family } from '../net/ip.ts'

export interface AllNodesCandidate {
  readonly ip: string
  /** Number of ready pods, by eligible node. */
  readonly pods: ReadonlyMap<string, number>
  readonly byClient: boolean
}

/** Value of the annotation; undefined: the advertisement decides. */
const switchOf = ({ annotations }: Service): boolean | undefined =>
  readAnnotation(annotations, ALL_NODES)

/** Returns false if the feature is certainly off for the Service. */
export const mayBeShared = (service: Service, { l2Advertisements }: Config): boolean =>
  switchOf(service) ?? l2Advertisements.some(({ allNodes }) => allNodes)

/** Returns the addresses of a Service for which the feature is on. */
export function findAllNodesIps(service: Service, config: Config): ReadonlySet<string> {
  const isOn = ({ allNodes }: L2Advertisement) => switchOf(service) ?? allNodes === true
  return new Set(
    groupByPool(service.ips, config, service.annotations).flatMap(([pool, ips]) =>
      pool && matchingAdvertisements(service, pool, config).some(isOn) ? ips.map(formatIp) : [],
    ),
  )
}

/** The same with the pods that can serve them. */
export function findAllNodesCandidates(input: EligibilityInput): AllNodesCandidate[] {
  const { service, config } = input
  const ips = findAllNodesIps(service, config)
  if (ips.size === 0) return []
  return findCandidates(input).candidates.flatMap(({ ip, nodes }) => {
    if (!ips.has(ip)) return []
    const family = ip.includes(':') ? 6 : 4
    const pods = new Map(
      Array.from(nodes, (node) => [node, countPods(input.endpoints, node, family)]),
    )
    return { ip, pods, byClient: hasClientAffinity(service) }
  })
}

const countPods = (endpoints: readonly Endpoint[], node: string, family: Family): number =>
  endpoints.filter((it) => it.nodeName === node && it.family === family && it.ready).length

const hasClientAffinity = ({ sessionAffinity }: Service): boolean => sessionAffinity === 'ClientIP'
