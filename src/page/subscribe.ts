/** Receives the reports of the controller while the tab is visible. Without any such tab, it computes none. */
import type { DashboardReport, Failover } from '../report/dashboard/dashboard-report.ts'
import type { StreamMessage } from './read-stream.ts'
import { shareStream } from './share-stream.ts'

/** Without a change, the controller sends a heartbeat every 5 s. The report of a large cluster can delay it. */
const SILENCE_MS = 8000
/** Time without an event after which the page connects again. */
const STREAM_TIMEOUT_MS = 25_000
/** Limits redraws to one per frame. */
const FRAME_MS = 16

export interface LiveState {
  /** `starting`: the controller answers, but has no report yet. */
  readonly connection: 'connecting' | 'starting' | 'live' | 'lost'
  /** A heartbeat is overdue, although the connection is open. */
  readonly isSilent: boolean
  /** Unix time in ms at which the controller has last sent or confirmed the report. */
  readonly receivedAt?: number
  /** Why the stream was refused. */
  readonly hint?: string | undefined
  /** Undefined before the first one. */
  readonly report: DashboardReport | undefined
  /** Changes whenever the controller has looked at the cluster, even if the report is the same. */
  readonly eventCount: number
  /** Failovers since the last call, without those that happened before the page was opened. */
  readonly newFailovers: readonly Failover[]
}

export const INITIAL_STATE: LiveState = {
  connection: 'connecting',
  isSilent: false,
  report: undefined,
  eventCount: 0,
  newFailovers: [],
}

export function subscribe(onChange: (live: LiveState) => void): void {
  let state = INITIAL_STATE
  let frame = 0
  let stream = new AbortController()
  let timers: readonly number[] = []

  const update = (change: Partial<LiveState>) => {
    state = { ...state, ...change }
    // Not requestAnimationFrame, which pauses while the page is in the background.
    frame ||= window.setTimeout(() => {
      frame = 0
      onChange(state)
      state = { ...state, newFailovers: [] }
    }, FRAME_MS)
  }
  const awaitMessage = () => {
    timers.forEach(clearTimeout)
    // A stream that has only become silent reports no error.
    timers = [
      window.setTimeout(() => update({ isSilent: true }), SILENCE_MS),
      window.setTimeout(() => restart('lost'), STREAM_TIMEOUT_MS),
    ]
  }
  const receive = (message: StreamMessage) => {
    awaitMessage()
    update({ isSilent: false, ...toChange(state, message) })
  }
  const restart = (connection: LiveState['connection']) => {
    stream.abort()
    stream = new AbortController()
    timers.forEach(clearTimeout)
    update({ connection, isSilent: false, hint: undefined })
    if (document.hidden) return
    awaitMessage()
    shareStream(receive, stream.signal)
  }
  document.addEventListener('visibilitychange', () => restart('connecting'))
  restart('connecting')
}

function toChange(state: LiveState, message: StreamMessage): Partial<LiveState> {
  const eventCount = state.eventCount + 1
  const receivedAt = Date.now()
  if (message.kind === 'heartbeat')
    return { eventCount, ...(state.connection === 'live' && { receivedAt }) }
  if (message.kind === 'starting') return { connection: 'starting' }
  if (message.kind === 'lost') return { connection: 'lost', hint: message.hint }
  const report = JSON.parse(message.json) as DashboardReport
  const known = state.report?.failovers
  const added = Object.entries(report.failovers).filter(([key]) => known && !(key in known))
  const newFailovers = [...state.newFailovers, ...added.map(([, failover]) => failover)]
  return { connection: 'live', report, receivedAt, eventCount, newFailovers }
}
