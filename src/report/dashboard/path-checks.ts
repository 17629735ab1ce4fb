/**
 * Checks of `explain` for the dashboard, each at its step of the path. `explain` runs with the permissions of its user, the
 * dashboard with those of the controller: so it shows only texts that are listed here, and problems.
 */
import { detailsToShow, listProblems } from '../explain/check-result.ts'
import type { CheckResult } from '../explain/check-result.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { withSymptom } from '../text/symptom.ts'
import { hideOtherServices } from './other-services.ts'

export type PathStep = 'client' | 'address' | 'nodes' | 'pods'

export interface PathCheck extends Pick<CheckResult, 'name' | 'status' | 'text'> {
  readonly step: PathStep
  /** Only if `explain` prints it: other failures are consequences. */
  readonly remedy?: string
  readonly details?: readonly string[]
}

interface Rule {
  readonly step: PathStep
  /** Its details name only nodes, pools, advertisements and BGPPeers. */
  readonly hasDetails?: true
  /** Replaces the text. */
  readonly text?: string
}

const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ['clients', { step: 'client', text: 'only those in loadBalancerSourceRanges' }],
  ['subnet', { step: 'client' }],
  ['conflicts', { step: 'client' }],
  ['neighbors', { step: 'client' }],
  ['return path', { step: 'client' }],
  ['BGP sessions', { step: 'client', hasDetails: true }],
  ['type', { step: 'address' }],
  ['class', { step: 'address' }],
  ['annotations', { step: 'address' }],
  ['externalIPs', { step: 'address' }],
  ['configuration', { step: 'address' }],
  ['controller', { step: 'address' }],
  ['pools', { step: 'address', hasDetails: true }],
  ['sharing', { step: 'address' }],
  ['address', { step: 'address' }],
  ['displaced', { step: 'address' }],
  ['pool limits', { step: 'address' }],
  ['warnings', { step: 'address' }],
  ['advertisement', { step: 'address', hasDetails: true }],
  ['candidates', { step: 'nodes', hasDetails: true }],
  ['interfaces', { step: 'nodes', hasDetails: true }],
  ['speakers', { step: 'nodes' }],
  ['election', { step: 'nodes', hasDetails: true }],
  ['gossip', { step: 'nodes' }],
  ['owner', { step: 'nodes', hasDetails: true }],
  ['addresses', { step: 'nodes' }],
  ['shares', { step: 'nodes', hasDetails: true }],
  ['BGP routes', { step: 'nodes', hasDetails: true }],
  ['connections', { step: 'nodes' }],
  ['endpoints', { step: 'pods' }],
  ['pod network', { step: 'pods' }],
  ['traffic policy', { step: 'pods' }],
  ['egress', { step: 'pods' }],
])

const OTHER_CHECK: Rule = { step: 'nodes', text: 'see kubectl bellwether explain' }

/** The page shows the age of each owner itself, and keeps it up to date. */
const withoutAges = (text: string): string => text.replace(/, for \d\w*/g, '')

export function toPathChecks(index: SnapshotIndex, checks: readonly CheckResult[]): PathCheck[] {
  const problems = new Set<CheckResult>(listProblems(checks))
  const hide = hideOtherServices(index)
  return checks.map((check) => {
    const { name, status, fix } = check
    const details = detailsToShow(check)
    const text = withSymptom(name === 'owner' ? withoutAges(check.text) : check.text, check.symptom)
    const rule = RULES.get(name) ?? OTHER_CHECK
    return {
      step: rule.step,
      name,
      status,
      ...(fix && problems.has(check)
        ? { text: hide(text), remedy: hide(fix.remedy) }
        : { text: rule.text ?? hide(text) }),
      ...(rule.hasDetails && details.length > 0 && { details: details.map(hide) }),
    }
  })
}
