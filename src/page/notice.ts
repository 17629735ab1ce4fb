/** Says why the page has no data, or only old data. */
import type { LiveState } from './subscribe.ts'

export interface Notice {
  /** In the header. */
  readonly label: string
  readonly title: string
  readonly hint?: string | undefined
  /** Unix time in ms at which the data was last known to be current. Undefined: there is none. */
  readonly currentAt?: number | undefined
  /** False for a state that usually ends by itself. */
  readonly isFault: boolean
}

const SEE_LOG = 'If this lasts, see the log of the controller.'
const CHECK_CONNECTION = 'If this lasts, check the port-forward and the pod of the controller.'

/** Returns undefined while the page shows the current state of the cluster. */
export function findNotice(live: LiveState): Notice | undefined {
  const notice = findCause(live)
  return notice && { ...notice, currentAt: live.report?.outdated?.currentAt ?? live.receivedAt }
}

function findCause({ connection, isSilent, hint, report }: LiveState): Notice | undefined {
  const withAge = (text: string) => (report ? `${text}: this page shows old data` : text)
  if (isSilent && connection !== 'lost') {
    const title = withAge('The controller does not answer')
    return { label: 'no answer', title, hint: CHECK_CONNECTION, isFault: true }
  }
  if (connection === 'connecting') {
    return { label: 'connecting', title: withAge('Connecting to the controller'), isFault: false }
  }
  if (connection === 'lost') {
    const title = withAge('No connection to the controller')
    return { label: 'connection lost, reconnecting', title, hint, isFault: true }
  }
  if (connection === 'starting') {
    const title = withAge('The controller has not read the cluster yet')
    return { label: 'waiting', title, hint: SEE_LOG, isFault: false }
  }
  if (report?.outdated === undefined) return undefined
  const title = `This page shows old data: ${report.outdated.reason}`
  return { label: 'old data', title, hint: SEE_LOG, isFault: true }
}
