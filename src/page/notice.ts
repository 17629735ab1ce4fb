/** Says why the page has no data, or only old data. */
import type { LiveState } from './subscribe.ts'

export interface Notice {
  /** In the header. */
  readonly label: string
  readonly title: string
  readonly hint?: string | undefined
  /** False for a state that usually ends by itself. */
  readonly isFault: boolean
}

const SEE_LOG = 'If this lasts, see the log of the controller.'

/** Returns undefined while the page shows the current state of the cluster. */
export function findNotice({ connection, hint, report }: LiveState): Notice | undefined {
  const withAge = (text: string) => (report ? `${text}: this page shows old data` : text)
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
  const title = `This page shows old data: ${report.outdated}`
  return { label: 'old data', title, hint: SEE_LOG, isFault: true }
}
