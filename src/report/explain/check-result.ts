/** Results of the checks of `explain`, and which of them to fix. */
import { WARNING_CHECKS } from '../../core/diagnosis/path-warnings.ts'
import { listFindings } from '../findings.ts'
import type { Checks, Fix, NamedFinding } from '../findings.ts'
import { pickSymptom } from '../text/symptom.ts'

export interface CheckResult extends Omit<NamedFinding, keyof Fix> {
  /** Present for errors and warnings. */
  readonly fix?: Fix
}

export type FailedCheck = CheckResult & { readonly fix: Fix }

/** `checked`: the object to change, unless a finding names another one. */
export const toResults = (checks: Checks, checked = ''): CheckResult[] =>
  listFindings(checks).map(
    ({ name, status, text, object = checked, remedy, details, remark, ...rest }) => ({
      name,
      status,
      text: status === 'unknown' ? `not checked: ${text}` : text,
      ...pickSymptom(rest),
      ...(remedy !== undefined && { fix: { object, remedy } }),
      ...(details && { details }),
      ...(remark && { remark }),
    }),
  )

/** Returns the first error, or else the first warning: later problems are often its consequences. */
export const firstProblem = <T extends Pick<CheckResult, 'status'>>(
  results: readonly T[],
): T | undefined =>
  results.find(({ status }) => status === 'error') ??
  results.find(({ status }) => status === 'warning')

/** Returns true if all that the checks have found may be wrong. */
export const hasOnlyRemarks = (results: readonly CheckResult[]): boolean =>
  results.every(({ fix, remark }) => fix === undefined || remark)

/** Checks that do not depend on each other. Other problems are often consequences of the first one. */
const INDEPENDENT: readonly string[] = ['annotations', 'endpoints', 'advertisement', 'interfaces']

/** Warnings that stand on the Service: only an error can be their cause. */
const STANDING: readonly string[] = [
  ...Object.values(WARNING_CHECKS),
  'warnings',
  'network policies',
  'displaced',
]

/** Returns the first problem, and all others that need another change. */
export function listProblems(results: readonly CheckResult[]): readonly FailedCheck[] {
  const failed = results.filter((it): it is FailedCheck => it.fix !== undefined)
  const first = firstProblem(failed)
  if (!first) return []
  // A displaced Service has lost its clients, whatever else is wrong.
  const isConsequence = ({ name }: FailedCheck) =>
    name === 'displaced' ||
    (first.status === 'warning' && (STANDING.includes(name) || STANDING.includes(first.name)))
      ? false
      : !INDEPENDENT.includes(first.name) || !INDEPENDENT.includes(name)
  return [first, ...failed.filter((it) => it !== first && !isConsequence(it))]
}

/** Leaves out the pools and advertisements that a working Service does not use: only JSON has them. */
export const detailsToShow = ({ name, status, details = [] }: CheckResult): readonly string[] =>
  status === 'ok' && (name === 'pools' || name === 'advertisement') ? [] : details
