/** The source of a pod outlives the speaker of its node (docs/egress.md). */
import { findEligible } from './node-invariants.ts'
import { familyOf, podAddress } from './objects.ts'
import { hasNewDetection } from './observation.ts'
import type { Invariant } from './observation.ts'

export const EGRESS_INVARIANT = {
  *'no pod loses its source while speakers are replaced'(evidence) {
    const { now, earlier } = evidence
    if (now.steps.some((it) => it.do !== 'replaceSpeakers') || hasNewDetection(now)) return
    for (const service of earlier.at(-1)?.services ?? []) {
      const [node, ...others] = findEligible(evidence, service)
      // Another node that takes the address over may keep it.
      if (node === undefined || others.length > 0) continue
      for (const { pod, address, at } of now.lostSources ?? []) {
        if (pod !== podAddress(service.id, node, familyOf(address))) continue
        yield `at ${(at / 1000).toFixed(1)} s, the pod of ${service.name} on ${node} loses ${address}`
      }
    }
  },
} satisfies Record<string, Invariant>
