/** Findings of the checks of `explain` and `doctor`. The table that lists the checks gives them their names. */
import type { Fix, Remedy } from '../core/reasons/advice.ts'
import type { Symptom } from './text/symptom.ts'
import { STATUSES } from './text/text.ts'
import type { CheckStatus } from './text/text.ts'

export type { Fix }

export interface Finding extends Partial<Fix>, Symptom {
  /** `unknown`: the data is unavailable, and the text says why. `warning`: it works, but not as it should. */
  readonly status: CheckStatus
  /** One line. */
  readonly text: string
  readonly details?: readonly string[]
  /** A warning that may be wrong, or harmless. It does not change the exit code. */
  readonly remark?: true
}

/** Result of one check. Undefined: there is nothing to report. */
export type Findings = Finding | readonly Finding[] | undefined

/** By name of the check, in the order of the output. */
export type Checks = Readonly<Record<string, Findings>>

export const ok = (text: string, details?: readonly string[]): Finding => ({
  status: 'ok',
  text,
  ...(details && { details }),
})

export const unknown = (reason: string): Finding => ({ status: 'unknown', text: reason })

/** `fix`: only the remedy, if the object to change is the one that is checked. */
const failed =
  (status: 'error' | 'warning') =>
  (text: string, fix: Fix | Remedy, details?: readonly string[]): Finding => ({
    status,
    text,
    ...(typeof fix === 'string' ? { remedy: fix } : fix),
    ...(details && { details }),
  })

export const error = failed('error')
export const warning = failed('warning')

export const asRemark = (finding: Finding): Finding => ({ ...finding, remark: true })

export interface NamedFinding extends Finding {
  /** One or two words, the same in all releases: `kube-proxy`. */
  readonly name: string
}

export const listFindings = (checks: Checks): NamedFinding[] =>
  Object.entries(checks).flatMap(([name, findings = []]) =>
    'status' in findings ? { name, ...findings } : findings.map((it) => ({ name, ...it })),
  )

/** Returns the findings with a remedy. */
export function keepFailed(checks: Checks): Checks {
  const failed: Record<string, Findings> = {}
  for (const name of Object.keys(checks)) {
    const findings = checks[name]
    if (findings && !('status' in findings)) failed[name] = findings.filter(hasRemedy)
    else if (findings && hasRemedy(findings)) failed[name] = findings
  }
  return failed
}

const hasRemedy = ({ remedy }: Finding): boolean => remedy !== undefined

/** The worst one is last. */
export const sortByStatus = <T extends Pick<Finding, 'status'>>(all: readonly T[]): T[] =>
  STATUSES.flatMap((status) => all.filter((it) => it.status === status))
