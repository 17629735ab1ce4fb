/** All invariants. The simulation and the lab are judged by them. */
import { ADDRESS_INVARIANTS } from './address-invariants.ts'
import { EGRESS_INVARIANT } from './egress-invariant.ts'
import { NODE_INVARIANTS, findUndisturbed } from './node-invariants.ts'
import { hasNewDetection, hasStep } from './observation.ts'
import type { Evidence, Invariant } from './observation.ts'
import { REPORT_INVARIANTS } from './report-invariants.ts'
import { ROUTE_INVARIANTS } from './route-invariants.ts'
import { TENANT_INVARIANT } from './tenant-invariant.ts'

export interface Violation {
  readonly invariant: string
  readonly text: string
}

export const INVARIANTS = {
  ...ADDRESS_INVARIANTS,
  ...NODE_INVARIANTS,
  ...EGRESS_INVARIANT,
  ...ROUTE_INVARIANTS,
  ...REPORT_INVARIANTS,
  ...TENANT_INVARIANT,

  *'no open connection breaks without a failure of a node'(evidence) {
    const { now } = evidence
    if (hasStep(now, 'cut', 'partition', 'reboot', 'pauseFilter') || hasNewDetection(now)) return
    const undisturbed = new Set(findUndisturbed(evidence).map(({ name }) => name))
    for (const { service, text } of now.broken) if (undisturbed.has(service)) yield text
  },

  *'at rest, only the Lease causes requests, and no program logs'({ now }) {
    // A speaker reminds of a conflict every five minutes, while it lasts.
    const remind = now.activity.filter(({ text }) => text.startsWith('AddressConflict '))
    for (const { source, kind, text } of now.activity) {
      if (remind.some((it) => it.source === source) && /^AddressConflict | events$/.test(text))
        continue
      // Once, a minute after a new leader has taken a long Lease over. The way there is logged, too.
      if (/^lease-duration-changed .*in time/.test(text)) continue
      if (kind !== 'request' || !text.endsWith(' leases')) yield `${source}: ${text}`
    }
  },

  *'no program logs an error'({ now }) {
    for (const { source, text } of now.errors) {
      // As in MetalLB, while no pool contains an address that is in use.
      if (!text.startsWith('config-rejected')) yield `${source}: ${text}`
    }
  },
} satisfies Record<string, Invariant>

export const findViolations = (evidence: Evidence): Violation[] =>
  Object.entries(INVARIANTS).flatMap(([invariant, find]) =>
    Array.from(new Set(find(evidence)), (text) => ({ invariant, text })),
  )
