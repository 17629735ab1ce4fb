/** Current problems with their fixes. Failed nodes and errors are open, warnings are folded. */
import { useState } from 'preact/hooks'
import { countOf, formatList } from '../core/format-list.ts'
import type { DashboardReport } from '../report/dashboard/dashboard-report.ts'
import { DataAge } from './data-age.tsx'
import { hasFailed } from './model.ts'
import type { Notice } from './notice.ts'
import { linkTo } from './route.ts'
import { StatusMark } from './status-mark.tsx'
import type { Status } from './status-mark.tsx'

/** More would move the table of Services far down. */
const INITIAL_COUNT = 5
const MORE_COUNT = 100

interface Props {
  readonly report: DashboardReport | undefined
  readonly notice: Notice | undefined
}

export function Problems({ report, notice }: Props) {
  const { problems = [], speakers = [], unavailable = {} } = report ?? {}
  const failedNodes = new Set(speakers.filter(hasFailed).map(({ node }) => `Node/${node}`))
  const groups = Object.groupBy(problems, (it) =>
    failedNodes.has(it.object) ? 'failed' : it.severity,
  )
  const { failed = [], error = [], warning = [] } = groups
  const failedCount = new Set(failed.map(({ object }) => object)).size
  const [status, title] = summarize({ report, notice }, failedCount + error.length > 0)
  const unread = Map.groupBy(Object.keys(unavailable), (name) => unavailable[name])
  return (
    <section id="problems" aria-labelledby="problems-title" class={status}>
      <h2 id="problems-title" aria-live="polite" tabIndex={-1}>
        <StatusMark status={status} />
        {title}
      </h2>
      {notice && (notice.hint ?? notice.currentAt) && (
        <p class="sub">
          <DataAge notice={notice} />
          {notice.hint}
        </p>
      )}
      {[...unread].map(([reason, names]) => (
        <p key={reason} class="sub">
          {names.join(', ')}: {reason}
        </p>
      ))}
      {failedCount > 0 && (
        <details key="failed" id="failed-nodes" class="error" open>
          <summary>
            <strong>{countOf(failedCount, 'failed node')}</strong>
          </summary>
          <ProblemList problems={failed} />
        </details>
      )}
      {error.length > 0 && (
        <details key="error" class="error" open>
          <summary>
            <strong>{countOf(error.length, 'error')}</strong>
          </summary>
          <ProblemList problems={error} />
        </details>
      )}
      {warning.length > 0 && (
        <details key="warning" class="warning">
          <summary>
            <strong>{countOf(warning.length, 'warning')}</strong>{' '}
            <span class="preview">
              {formatList([...new Set(warning.map(({ object }) => object))], 3)}
            </span>
          </summary>
          <ProblemList problems={warning} />
        </details>
      )}
    </section>
  )
}

/** Returns `ok` only for a current and complete report without any problem. */
function summarize({ report, notice }: Props, hasErrors: boolean): readonly [Status, string] {
  if (notice) return [notice.isFault ? 'warning' : 'unknown', notice.title]
  const { problems = [], hasNewProblems, unavailable } = report ?? {}
  if (problems.length > 0) {
    return [hasErrors ? 'error' : 'warning', countOf(problems.length, 'problem')]
  }
  if (hasNewProblems) return ['unknown', 'Checking whether a new problem lasts']
  return unavailable ? ['unknown', 'Some checks could not run'] : ['ok', 'No problems']
}

function ProblemList({ problems }: Pick<DashboardReport, 'problems'>) {
  const [count, setCount] = useState(INITIAL_COUNT)
  return (
    <>
      <ul>
        {problems.slice(0, count).map(({ object, reason, symptom, remedy, affected }) => {
          const service = /^Service\/(.+)/.exec(object)?.[1]
          return (
            <li key={`${object} ${remedy}`}>
              <b>{service === undefined ? object : <a href={linkTo(service)}>{object}</a>}</b>{' '}
              <span>{symptom === undefined ? reason : `${reason}: ${symptom}`}</span>
              <p>
                Fix: {remedy}
                {affected && ` (${affected})`}
              </p>
            </li>
          )
        })}
      </ul>
      {problems.length > count && (
        <button type="button" onClick={() => setCount(count + MORE_COUNT)}>
          Show more ({problems.length - count})
        </button>
      )}
    </>
  )
}
