/** Failures of nodes, newest first: whether their endpoints were removed, and when the node returned. */
import type { DashboardReport } from '../report/dashboard/dashboard-report.ts'
import { DataTable } from './data-table.tsx'
import { TimeAgo } from './time-ago.tsx'

const COLUMNS = ['Node', 'Failed', 'Returned', 'Endpoints', 'Left ready']

export function NodeFailures({ failures }: { readonly failures: DashboardReport['nodeFailures'] }) {
  const rows = failures.map(
    ({ node, at, returnedAt, isBack, falseAlarm, endpoints, leftReady }) => [
      node,
      <TimeAgo at={at} />,
      <span>
        {isBack ? 'yes' : returnedAt === undefined ? 'no' : <TimeAgo at={returnedAt} />}
        {falseAlarm && ' (false alarm)'}
      </span>,
      endpoints,
      leftReady,
    ],
  )
  return <DataTable id="node-failures" title="Node failures" columns={COLUMNS} rows={rows} />
}
