/** Which addresses all nodes serve, and how many ready pods each node has for them. */
import type { Endpoint, Service } from '../config/model.ts'
import { findCandidates } from '../election/eligibility.ts'
import type { EligibilityInput } from '../election/eligibility.ts'
import { addressesOf } from '../election/service-addresses.ts'
import { formatIp } from '../net/ip.ts'
import type { Family } from '../net/ip.ts'

export interface AllNodesCandidate {
  readonly ip: string
  /** Number of ready pods, by eligible node. */
  readonly pods: ReadonlyMap<string, number>
  readonly byClient: boolean
}

/** Returns the addresses of a Service for which the feature is on, with the pods that can serve them. */
export function findAllNodesCandidates(input: EligibilityInput): AllNodesCandidate[] {
  const { service, config, endpoints } = input
  const addresses = addressesOf(service, config).filter(({ allNodes }) => allNodes)
  if (addresses.length === 0) return []
  const families = new Map(addresses.map(({ ip }) => [formatIp(ip), ip.family]))
  return findCandidates(input).candidates.flatMap(({ ip, nodes }) => {
    const family = families.get(ip)
    if (family === undefined) return []
    const pods = new Map<string, number>()
    nodes.forEach((node) => pods.set(node, countPods(endpoints, node, family)))
    return { ip, pods, byClient: hasClientAffinity(service) }
  })
}

const countPods = (endpoints: readonly Endpoint[], node: string, family: Family): number =>
  endpoints.filter((it) => it.nodeName === node && it.family === family && it.ready).length

const hasClientAffinity = ({ sessionAffinity }: Service): boolean => sessionAffinity === 'ClientIP'
