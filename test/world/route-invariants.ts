/** Which nodes announce an address by BGP (docs/bgp.md). */
import { findEligible, findUndisturbed } from './node-invariants.ts'
import { hasSpeakerFault, hasStep, holdersOf, isAnnouncedBy, listOf } from './observation.ts'
import type { Invariant } from './observation.ts'
import { ALL_ADDRESSES } from './pools.ts'

export const ROUTE_INVARIANTS = {
  *'the router has a route through each eligible node, and no other'(evidence) {
    const { now } = evidence
    for (const ip of new Set([...ALL_ADDRESSES, ...now.routes.keys()])) {
      const holders = isAnnouncedBy(now, ip, 'bgp') ? holdersOf(now, ip) : []
      const eligible = listOf(holders.flatMap((it) => findEligible(evidence, it)))
      const nodes = listOf(now.routes.get(ip) ?? [])
      if (nodes !== eligible) yield `${nodes} announces ${ip}; eligible: ${eligible}`
    }
  },

  *'ServiceBGPStatus names the next hops'(evidence) {
    const { now } = evidence
    for (const service of now.services) {
      const hasRoutes = service.ips.some((ip) => isAnnouncedBy(now, ip, 'bgp'))
      const nodes = listOf(hasRoutes ? findEligible(evidence, service) : [])
      const reported = listOf(service.reportedByBgp)
      if (reported !== nodes) yield `${service.name}: ${reported}, not ${nodes}`
    }
  },

  *'no route is withdrawn without a cause'(evidence) {
    const { now } = evidence
    if (hasStep(now, 'drain') || hasSpeakerFault(now)) return
    for (const { name, ips } of findUndisturbed(evidence)) {
      for (const { ip, node } of now.withdrawn) {
        // Of those that it had before: a pod may have come and gone since.
        const hadRoute = evidence.earlier.at(-1)?.routes.get(ip)?.includes(node)
        if (ips.includes(ip) && hadRoute) yield `${ip} of ${name}, by ${node}`
      }
    }
  },
} satisfies Record<string, Invariant>
