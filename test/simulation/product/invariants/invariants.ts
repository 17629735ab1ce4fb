/** All invariants. */
import { ADDRESS_INVARIANTS } from './address-invariants.ts'
import { ALLOCATION_INVARIANTS } from './allocation-invariants.ts'
import { CONNECTION_INVARIANT } from './connection-invariant.ts'
import { COST_INVARIANTS } from './cost-invariants.ts'
import { DEADLINE_INVARIANTS } from './deadline-invariants.ts'
import { FORMER_INVARIANTS } from './former-invariants.ts'
import { FRAME_INVARIANT } from './frame-invariant.ts'
import { KERNEL_INVARIANTS } from './kernel-invariants.ts'
import { LOSS_INVARIANTS } from './loss-invariants.ts'
import { MOVE_INVARIANTS } from './move-invariants.ts'
import { NODE_INVARIANTS } from './node-invariants.ts'
import type { Invariant, Verdict } from './observation.ts'
import { OWNER_INVARIANTS } from './owner-invariants.ts'
import { RETAIN_MS } from '../world/pools.ts'
import { REPORT_INVARIANTS } from './report-invariants.ts'
import { RETENTION_INVARIANTS } from './retention-invariants.ts'
import { ROUTE_INVARIANTS } from './route-invariants.ts'
import { ROUTED_INVARIANT } from './routed-invariant.ts'
import { TENANT_INVARIANT } from './tenant-invariant.ts'

export interface Violation {
  readonly invariant: string
  readonly text: string
}

/** Of a cluster at rest. The lab is judged by them, too. */
export const INVARIANTS = {
  ...ADDRESS_INVARIANTS,
  ...NODE_INVARIANTS,
  ...ROUTE_INVARIANTS,
  ...REPORT_INVARIANTS,
  ...TENANT_INVARIANT,

  *'at rest, only the Lease causes requests, and no program logs'({ now }) {
    // Programs retry, and remind of a failure.
    if (now.failure && now.failure.part !== 'kubelet') return
    // A retention has expired, and a Service may have waited for that.
    if (
      now.retainMs === RETAIN_MS.briefly &&
      now.activity.some(({ text }) => text.endsWith(' ipaddresspools'))
    )
      return
    // A speaker reminds of a conflict every five minutes, while it lasts.
    const remind = now.activity.filter(({ text }) => text.startsWith('AddressConflict '))
    for (const { source, kind, text } of now.activity) {
      if (remind.some((it) => it.source === source) && /^AddressConflict | events$/.test(text))
        continue
      if (kind === 'step') continue
      // Once, a minute after a new leader has taken a long Lease over. The way there is logged, too.
      if (/^lease-duration-changed .*in time/.test(text)) continue
      yield (kind !== 'request' || !text.endsWith(' leases')) && `${source}: ${text}`
    }
  },

  *'no program logs an error'({ now }) {
    if (now.errors.length === 0) yield false
    for (const { source, text } of now.errors) yield `${source}: ${text}`
  },
} satisfies Record<string, Invariant>

/** With those that need a history. */
export const ALL_INVARIANTS = {
  ...INVARIANTS,
  ...ALLOCATION_INVARIANTS,
  ...FORMER_INVARIANTS,
  ...RETENTION_INVARIANTS,
  ...COST_INVARIANTS,
  ...MOVE_INVARIANTS,
  ...CONNECTION_INVARIANT,
  ...ROUTED_INVARIANT,
  ...DEADLINE_INVARIANTS,
  ...LOSS_INVARIANTS,
  ...OWNER_INVARIANTS,
  ...KERNEL_INVARIANTS,
  ...FRAME_INVARIANT,
}

/** Adds the number of things that each invariant has judged to `judged`. */
export function findViolations<E>(
  invariants: Readonly<Record<string, (evidence: E) => Iterable<Verdict>>>,
  evidence: E,
  judged = new Map<string, number>(),
): Violation[] {
  return Object.entries(invariants).flatMap(([invariant, judge]) => {
    const verdicts = [...judge(evidence)]
    judged.set(invariant, (judged.get(invariant) ?? 0) + verdicts.length)
    return [...new Set(verdicts)].flatMap((text) => (text === false ? [] : { invariant, text }))
  })
}
