/** Dialog with the path of one Service. Asks the controller for it after each event of the stream. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ServicePath } from '../report/dashboard/dashboard-report.ts'
import { CopyButton } from './copy-button.tsx'
import { DataAge } from './data-age.tsx'
import { Modal } from './modal.tsx'
import type { Row } from './model.ts'
import type { Notice } from './notice.ts'
import { PathSteps } from './path-steps.tsx'
import { Features } from './service-link.tsx'
import { StatusMark, worstOf } from './status-mark.tsx'

const REQUEST_TIMEOUT_MS = 25_000
const NO_ANSWER = 'The controller does not answer: this may be out of date'

interface Props {
  /** `namespace/name`, as in the URL. */
  readonly service: string
  /** Empty: there is no such Service. */
  readonly rows: readonly Row[]
  readonly eventCount: number
  readonly notice: Notice | undefined
  readonly onClose: () => void
}

export function PathPanel({ service, rows, eventCount, notice, onClose }: Props) {
  const [row] = rows
  const { path, hasFailed } = usePath(row?.key, eventCount)
  const warning = notice?.title ?? (hasFailed ? NO_ANSWER : undefined)
  const isStale = warning !== undefined
  useLayoutEffect(() => {
    document.title = `${service} · Bellwether`
    return () => void (document.title = 'Bellwether')
  }, [])
  return (
    <Modal id="path" onClose={onClose}>
      <div class={isStale ? 'content stale' : 'content'} aria-busy={row && !path && !isStale}>
        <div class="title">
          <div>
            <h2 id="path-title">{service}</h2> {row && <Features row={row} />}
          </div>
          <button type="button" onClick={onClose}>
            Close
          </button>
        </div>
        {isStale && (
          <p class="verdict warning" role="status">
            <StatusMark status="warning" />{' '}
            <span>
              {warning}. <DataAge notice={notice} />
            </span>
          </p>
        )}
        {!row && (
          <p class="verdict unknown" role="status">
            <StatusMark status="unknown" />{' '}
            <span>Bellwether serves no Service of this name. It may have been deleted.</span>
          </p>
        )}
        {row && !path && !isStale && <p class="sub">Loading the checks…</p>}
        {row && path && (
          <>
            <Verdict checks={path.checks} isStale={isStale} />
            {path.addresses.length > 0 && <ConnectCommand service={row.key} />}
            <PathSteps path={path} rows={rows} />
          </>
        )}
      </div>
    </Modal>
  )
}

function ConnectCommand({ service }: Pick<Props, 'service'>) {
  const command = `kubectl bellwether explain ${service}`
  return (
    <p class="sub command">
      <span>These checks see no packets. To follow a real connection:</span>
      <code>
        {command} <span class="flag">--connect</span>
      </code>
      <CopyButton label="Copy command" text={`${command} --connect`} />
    </p>
  )
}

/** The problems and fixes that `explain` prints. */
function Verdict({ checks, isStale }: Pick<ServicePath, 'checks'> & { readonly isStale: boolean }) {
  const problems = checks.flatMap(({ remedy, ...check }) => (remedy ? { ...check, remedy } : []))
  const status = worstOf(checks)
  return (
    <div role="status">
      {problems.length === 0 && !isStale && (
        <p class={`verdict ${status}`}>
          <StatusMark status={status} /> No check has failed.
        </p>
      )}
      {problems.map(({ name, status, text, remedy }) => (
        <p key={remedy} class={`verdict ${status}`}>
          <StatusMark status={status} />
          <span>
            {name}: {text}
            <br />
            <b>Fix:</b> {remedy}
          </span>
          <CopyButton label="Copy fix" text={remedy} />
        </p>
      ))}
    </div>
  )
}

/** Keeps the last path while it asks again. */
function usePath(key: string | undefined, eventCount: number) {
  const [path, setPath] = useState<ServicePath>()
  const [hasFailed, setFailed] = useState(false)
  // One request at a time: on a slow connection, each would otherwise replace the one before.
  const isWaiting = useRef(false)
  useEffect(() => {
    if (key === undefined || isWaiting.current) return
    isWaiting.current = true
    fetch(`/services/${key}`, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })
      .then(async (response) => {
        if (response.ok) setPath((await response.json()) as ServicePath)
        // The next report shows that the Service was deleted.
        setFailed(!response.ok && response.status !== 404)
      })
      .catch(() => setFailed(true))
      .finally(() => (isWaiting.current = false))
  }, [key, eventCount])
  return { path, hasFailed }
}
