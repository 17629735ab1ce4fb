/** Receives the reports of the controller: one with each connection, and then one after each change. */
import type { DashboardReport, Failover } from '../report/dashboard/dashboard-report.ts'

/** Without a change, the controller sends a heartbeat every 5 s. */
const STREAM_TIMEOUT_MS = 25_000
/** After a response that is not an event stream, the browser does not reconnect by itself. */
const RECONNECT_DELAY_MS = 2000
/** Limits redraws to one per frame. */
const FRAME_MS = 16

export type ConnectionState = 'connecting' | 'live' | 'lost'

export interface LiveState {
  readonly connection: ConnectionState
  /** Undefined before the first one. */
  readonly report: DashboardReport | undefined
  /** Changes whenever the controller has looked at the cluster, even if the report is the same. */
  readonly eventCount: number
  /** Failovers since the last call, without those that happened before the page was opened. */
  readonly newFailovers: readonly Failover[]
}

export function subscribe(onChange: (live: LiveState) => void): void {
  let report: DashboardReport | undefined
  let connection: ConnectionState = 'connecting'
  let newFailovers: Failover[] = []
  let eventCount = 0
  let frame = 0
  let reconnectTimer: ReturnType<typeof setTimeout> | undefined
  let source: EventSource | undefined

  const notify = () => {
    frame = 0
    onChange({ connection, report, eventCount, newFailovers })
    newFailovers = []
  }
  // Not requestAnimationFrame, which pauses while the page is in the background.
  const scheduleNotify = () => (frame ||= window.setTimeout(notify, FRAME_MS))
  const reconnectAfter = (ms: number) => {
    clearTimeout(reconnectTimer)
    reconnectTimer = setTimeout(connect, ms)
  }
  const onEvent = () => {
    connection = 'live'
    eventCount++
    reconnectAfter(STREAM_TIMEOUT_MS)
    scheduleNotify()
  }
  const onLoss = () => {
    connection = 'lost'
    scheduleNotify()
  }
  const connect = () => {
    // A stream that has only become silent reports no error.
    if (source) onLoss()
    source?.close()
    source = new EventSource('/reports')
    source.addEventListener('heartbeat', onEvent)
    source.addEventListener('report', (event: MessageEvent<string>) => {
      const known = report?.failovers
      report = JSON.parse(event.data) as DashboardReport
      const added = Object.entries(report.failovers).filter(([key]) => known && !(key in known))
      newFailovers.push(...added.map(([, failover]) => failover))
      onEvent()
    })
    source.addEventListener('error', () => {
      onLoss()
      const isClosed = source?.readyState === EventSource.CLOSED
      reconnectAfter(isClosed ? RECONNECT_DELAY_MS : STREAM_TIMEOUT_MS)
    })
  }
  connect()
}
