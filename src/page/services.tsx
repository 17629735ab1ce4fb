/** Table of all Services with their addresses, nodes and pools, in pages. */
import { useMemo, useState } from 'preact/hooks'
import { countOf } from '../core/format-list.ts'
import { formatPlace } from './model.ts'
import type { Row } from './model.ts'
import { Features, ServiceLink } from './service-link.tsx'
import { StatusMark } from './status-mark.tsx'
import { TimeAgo } from './time-ago.tsx'

const PAGE_SIZE = 20

const COLUMNS = ['Service', 'Address', 'Node', 'Pool', 'Since']

interface Props {
  /** Those that the search found. */
  readonly rows: readonly Row[]
  /** Number of all Services. */
  readonly total: number
  readonly query: string
}

export function Services({ rows, total, query }: Props) {
  const services = useMemo(() => [...Map.groupBy(rows, ({ key }) => key)], [rows])
  const [chosen, setChosen] = useState({ query, page: 0 })
  const last = Math.max(0, Math.ceil(services.length / PAGE_SIZE) - 1)
  // Another search starts at the first page.
  const page = chosen.query === query ? Math.min(chosen.page, last) : 0
  const shown = services.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)
  const all = countOf(total, 'Service')
  // Not `disabled`, which would take the focus from the button.
  const button = (text: string, target: number) => (
    <button
      type="button"
      aria-disabled={target === page}
      onClick={() => setChosen({ query, page: target })}
    >
      {text}
    </button>
  )
  return (
    <section id="services" aria-labelledby="services-title">
      <h2 id="services-title" tabIndex={-1}>
        Services
      </h2>
      <p class="sub">{services.length === total ? all : `${services.length} of ${all}`}</p>
      {shown.length > 0 && <p class="sub hint">Click a Service to see its path</p>}
      {shown.length === 0 ? (
        <p class="sub none">
          {total === 0 ? 'There is no Service of type LoadBalancer yet.' : 'No Service matches.'}
        </p>
      ) : (
        <table aria-labelledby="services-title">
          <thead>
            <tr>
              {COLUMNS.map((name) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          {shown.map(([key, its]) => (
            <ServiceRows key={key} rows={its} />
          ))}
        </table>
      )}
      {last > 0 && (
        <nav aria-label="Pages of Services">
          <span class="sub" role="status">
            Page {page + 1} of {last + 1}
          </span>
          {button('First', 0)}
          {button('Previous', Math.max(0, page - 1))}
          {button('Next', Math.min(last, page + 1))}
          {button('Last', last)}
        </nav>
      )}
    </section>
  )
}

/** `rows`: of one Service, one for each group of addresses that the same nodes announce. */
const ServiceRows = ({ rows }: { readonly rows: readonly Row[] }) => (
  <tbody>
    {rows.map((row, i) => (
      <tr key={row.id}>
        {i === 0 && (
          <th scope="rowgroup" rowSpan={rows.length}>
            <div class="name">
              <StatusMark status={row.severity ?? (row.owner || row.bgp ? 'ok' : 'unknown')} />
              <div>
                <ServiceLink service={row.key} /> <Features row={row} />
              </div>
            </div>
          </th>
        )}
        <td>
          {row.addresses.length === 0 && <span class="soft">pending</span>}
          {row.addresses.map((address) => (
            <div key={address} class="address">
              {address}
            </div>
          ))}
          {row.requested?.map((address) => (
            <div key={address} class="soft">
              requests <span class="address">{address}</span>
            </div>
          ))}
        </td>
        <td class="place">{formatPlace(row)}</td>
        <td class="soft pool-name">{row.pool}</td>
        <td class="soft since">
          <TimeAgo at={row.owner?.since} />
        </td>
      </tr>
    ))}
  </tbody>
)
