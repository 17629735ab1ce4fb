/** Dialog with the path of one Service. Asks the controller for it after each event of the stream. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ServicePath } from '../report/dashboard/dashboard-report.ts'
import type { Row } from './model.ts'
import { PathSteps } from './path-steps.tsx'
import { Features } from './service-link.tsx'
import { StatusMark, worstOf } from './status-mark.tsx'
import type { LiveState } from './subscribe.ts'

const REQUEST_TIMEOUT_MS = 25_000

interface Props {
  /** `namespace/name`, as in the URL. */
  readonly service: string
  /** Empty: there is no such Service. */
  readonly rows: readonly Row[]
  readonly live: LiveState
  readonly onClose: () => void
}

export function PathPanel({ service, rows, live, onClose }: Props) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [row] = rows
  const { path, hasFailed } = usePath(row?.key, live.eventCount)
  const isStale = hasFailed || live.connection === 'lost'
  useLayoutEffect(() => {
    const element = dialog.current
    element?.showModal()
    document.title = `${service} · Bellwether`
    return () => {
      // Returns the focus to the link.
      element?.close()
      document.title = 'Bellwether'
    }
  }, [])
  return (
    <dialog
      id="path"
      ref={dialog}
      aria-labelledby="path-title"
      onCancel={(event) => (event.preventDefault(), onClose())}
      // The content covers the dialog, so this is a click on the backdrop.
      onClick={(event) => event.target === dialog.current && onClose()}
    >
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
            <StatusMark status="warning" /> The controller does not answer: this may be out of date.
          </p>
        )}
        {!row && (
          <p class="verdict unknown" role="status">
            <StatusMark status="unknown" /> Bellwether serves no Service of this name. It may have
            been deleted.
          </p>
        )}
        {row && path && (
          <>
            <Verdict checks={path.checks} isStale={isStale} />
            <ConnectCommand service={row.key} />
            <PathSteps path={path} rows={rows} />
          </>
        )}
      </div>
    </dialog>
  )
}

/** Browsers offer the clipboard only to HTTPS and localhost. Elsewhere, a click on the command selects it. */
function ConnectCommand({ service }: Pick<Props, 'service'>) {
  const command = `kubectl bellwether explain ${service} --connect`
  const [label, setLabel] = useState('Copy')
  const copy = () =>
    navigator.clipboard.writeText(command).then(
      () => setLabel('Copied'),
      () => setLabel('Not allowed'),
    )
  return (
    <p class="sub command">
      <span>These checks see no packets. To follow a real connection:</span>
      <code>{command}</code>
      {isSecureContext && (
        <button
          type="button"
          aria-live="polite"
          onClick={() => void copy()}
          onBlur={() => setLabel('Copy')}
        >
          {label}
        </button>
      )}
    </p>
  )
}

/** The problems and fixes that `explain` prints. */
function Verdict({ checks, isStale }: Pick<ServicePath, 'checks'> & { readonly isStale: boolean }) {
  const problems = checks.filter(({ remedy }) => remedy !== undefined)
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
