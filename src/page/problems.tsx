/** Current problems with their fixes. Failed nodes and errors are open, warnings are folded. */
import { useState } from 'preact/hooks'
import { countOf, formatList } from '../core/format-list.ts'
import type { DashboardReport } from '../report/dashboard/dashboard-report.ts'
import { hasFailed } from './model.ts'
import { linkTo } from './route.ts'
import { StatusMark } from './status-mark.tsx'

/** More would move the table of Services far down. */
const INITIAL_COUNT = 5
const MORE_COUNT = 100

interface Props extends Pick<DashboardReport, 'problems' | 'speakers'> {
  /** The page has lost its connection, and shows the last report. */
  readonly isStale: boolean
}

export function Problems({ problems, speakers, isStale }: Props) {
  const failedNodes = new Set(speakers.filter(hasFailed).map(({ node }) => `Node/${node}`))
  const groups = Object.groupBy(problems, (it) =>
    failedNodes.has(it.object) ? 'failed' : it.severity,
  )
  const { failed = [], error = [], warning = [] } = groups
  const failedCount = new Set(failed.map(({ object }) => object)).size
  const worst = failedCount + error.length > 0 ? 'error' : warning.length > 0 ? 'warning' : 'ok'
  const status = isStale ? 'unknown' : worst
  const verdict = problems.length > 0 ? countOf(problems.length, 'problem') : 'No problems'
  return (
    <section id="problems" aria-labelledby="problems-title" class={status}>
      <h2 id="problems-title" aria-live="polite">
        <StatusMark status={status} />
        {isStale ? 'No connection to the controller: this page may be out of date' : verdict}
      </h2>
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

function ProblemList({ problems }: Pick<Props, 'problems'>) {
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
