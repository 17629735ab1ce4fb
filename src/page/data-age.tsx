/** Says how old the data of the page is. Screen readers do not announce it, because it changes every second. */
import type { Notice } from './notice.ts'
import { TimeAgo } from './time-ago.tsx'

export function DataAge({ notice }: { readonly notice: Notice | undefined }) {
  if (notice?.currentAt === undefined) return null
  return (
    <span aria-live="off">
      Last update: <TimeAgo at={new Date(notice.currentAt).toISOString()} />.{' '}
    </span>
  )
}
