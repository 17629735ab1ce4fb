/** Result of one check of `explain`, with the fix if something is wrong. */
import { STATUSES } from '../text/text.ts'
import type { CheckStatus } from '../text/text.ts'

export interface CheckResult {
  readonly name: string
  /** `unknown`: the data is unavailable. `warning`: it works, but not as it should. */
  readonly status: CheckStatus
  /** One line. */
  readonly text: string
  readonly details?: readonly string[]
  /** Present for errors and warnings. */
  readonly fix?: Fix
}

export interface Fix {
  /** Object to change, `IPAddressPool/first`. */
  readonly object: string
  /** An imperative without a full stop. */
  readonly remedy: string
}

export const ok = (name: string, text: string, details?: readonly string[]): CheckResult => ({
  name,
  status: 'ok',
  text,
  ...(details && { details }),
})

/** `describe` runs when the text is read: only `explain` needs it, and thousands of Services have such a result. */
export const okWhenRead = (
  name: string,
  describe: () => { readonly text: string; readonly details: readonly string[] },
): CheckResult => ({
  name,
  status: 'ok',
  get text() {
    return describe().text
  },
  get details() {
    return describe().details
  },
})

export const unknown = (name: string, reason: string): CheckResult => ({
  name,
  status: 'unknown',
  text: `not checked: ${reason}`,
})

const failed =
  (status: 'error' | 'warning') =>
  (name: string, text: string, fix: Fix, details?: readonly string[]): CheckResult => ({
    name,
    status,
    text,
    fix,
    ...(details && { details }),
  })

export const error = failed('error')
export const warning = failed('warning')

export const worstStatus = (results: readonly CheckResult[]): CheckStatus =>
  STATUSES.findLast((status) => results.some((it) => it.status === status)) ?? 'ok'

/** Returns the first error, or else the first warning: later problems are often its consequences. */
export const firstProblem = (
  results: readonly CheckResult[],
): (CheckResult & { readonly fix: Fix }) | undefined => {
  const problems = results.filter((it) => hasFix(it))
  return problems.find(({ status }) => status === 'error') ?? problems[0]
}

/** Checks that do not depend on each other. Other problems are often consequences of the first one. */
const INDEPENDENT: readonly string[] = ['annotations', 'endpoints', 'advertisement', 'interfaces']

/** Returns the first problem, and all others that need another change. */
export function listProblems(
  results: readonly CheckResult[],
): readonly (CheckResult & { readonly fix: Fix })[] {
  const first = firstProblem(results)
  if (!first) return []
  if (!INDEPENDENT.includes(first.name)) return [first]
  const others = results.filter((it) => it !== first && INDEPENDENT.includes(it.name))
  return [first, ...others.filter((it) => hasFix(it))]
}

const hasFix = (result: CheckResult): result is CheckResult & { readonly fix: Fix } =>
  result.fix !== undefined
