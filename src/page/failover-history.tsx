/** Failures and handovers, newest first, each with its cause, outage and Services. */
import { useMemo, useState } from 'preact/hooks'
import { countOf, formatList } from '../core/format-list.ts'
import { describeCause } from '../core/reasons/takeover-causes.ts'
import type { DashboardReport, Failover } from '../report/dashboard/dashboard-report.ts'
import { compare, formatDuration, groupFailovers } from './model.ts'
import type { Incident } from './model.ts'
import { ServiceLink } from './service-link.tsx'
import { TimeAgo } from './time-ago.tsx'

const INITIAL_COUNT = 5
const MORE_COUNT = 100

export function FailoverHistory({ failovers }: Pick<DashboardReport, 'failovers'>) {
  const [count, setCount] = useState(INITIAL_COUNT)
  const incidents = useMemo(() => groupFailovers(Object.values(failovers)), [failovers])
  return (
    <section id="failovers" aria-labelledby="failovers-title">
      <h2 id="failovers-title" tabIndex={-1}>
        Failover history
      </h2>
      {incidents.length === 0 && <p class="sub">No failovers since the controller started.</p>}
      <ol>
        {incidents.slice(0, count).map((incident) => (
          <Entry key={keyOf(incident.first)} incident={incident} />
        ))}
      </ol>
      {incidents.length > count && (
        <button type="button" onClick={() => setCount(count + MORE_COUNT)}>
          Show more ({incidents.length - count} older)
        </button>
      )}
    </section>
  )
}

const keyOf = ({ service, to, at }: Failover): string => `${service} ${to} ${at}`

const formatNodes = (nodes: readonly string[]): string =>
  formatList([...new Set(nodes)].sort(compare), 3)

function Entry({ incident: { first, failovers } }: { readonly incident: Incident }) {
  // A failure can move hundreds of Services: they are rendered only on request.
  const [isOpen, setOpen] = useState(false)
  const outages = failovers.flatMap(({ outageMs }) => outageMs ?? [])
  const services = new Set(failovers.map(({ service }) => service))
  return (
    <li class={first.cause}>
      <TimeAgo at={first.at} />
      <p>
        <b>
          {formatNodes(failovers.map(({ from = 'unknown' }) => from))}{' '}
          <span aria-hidden="true">→</span>
          <span class="visually-hidden">to</span> {formatNodes(failovers.map(({ to }) => to))}
        </b>
      </p>
      <p class="soft">
        {describeCause(first.cause)}
        {outages.length > 0 && `, ${formatOutage(outages)}`}
      </p>
      {failovers.length === 1 ? (
        <Moved failover={first} />
      ) : (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{countOf(services.size, 'Service')}</summary>
          {isOpen && failovers.map((it) => <Moved key={keyOf(it)} failover={it} hasTarget />)}
        </details>
      )}
    </li>
  )
}

interface MovedProps {
  readonly failover: Failover
  readonly hasTarget?: boolean
}

const Moved = ({ failover: { service, addresses, to, outageMs }, hasTarget }: MovedProps) => (
  <p class="moved">
    <ServiceLink service={service} /> <span class="address">{addresses.join(', ')}</span>{' '}
    {hasTarget && (
      <span class="soft">
        to {to}
        {outageMs ? `, ${formatDuration(outageMs)}` : ''}
      </span>
    )}
  </p>
)

function formatOutage(outages: readonly number[]): string {
  const max = Math.max(...outages)
  if (max === 0) return 'no outage'
  return `${outages.length > 1 ? 'up to ' : ''}${formatDuration(max)} outage`
}
