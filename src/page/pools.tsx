/** Pools with their ranges, and the usage of each family. */
import { useMemo } from 'preact/hooks'
import { countOf, formatList } from '../core/format-list.ts'
import type { DashboardReport } from '../report/dashboard/dashboard-report.ts'
import { formatCount } from '../report/text/count.ts'
import { compare, countServices } from './model.ts'
import type { Row } from './model.ts'

const MAX_RANGES = 100

type PoolSummary = DashboardReport['pools'][number]

interface Props {
  readonly pools: readonly PoolSummary[]
  readonly rows: readonly Row[]
  readonly showInTable: (query: string) => void
}

export function Pools({ pools, rows, showInTable }: Props) {
  const byPool = useMemo(() => Map.groupBy(rows, ({ pool }) => pool ?? ''), [rows])
  return (
    <section id="pools" aria-labelledby="pools-title">
      <h2 id="pools-title" tabIndex={-1}>
        Pools
      </h2>
      {pools.length === 0 && <p class="sub">There is no IPAddressPool yet.</p>}
      <div class="pools">
        {pools
          .toSorted((a, b) => compare(a.name, b.name))
          .map(({ name, addresses, ipv4, ipv6, autoAssign }) => {
            const count = countOf(countServices(byPool.get(name) ?? []), 'Service')
            return (
              <article key={name} class="pool">
                <h3>
                  {name} {!autoAssign && <small>autoAssign: false</small>}
                </h3>
                <button
                  class="count"
                  type="button"
                  onClick={() => showInTable(`pool:${name}`)}
                  aria-label={`${count} in pool ${name}: show in the table`}
                >
                  {count}
                </button>
                <p class="address soft">{formatList(addresses, MAX_RANGES)}</p>
                {ipv4 && <Usage pool={name} family="IPv4" usage={ipv4} />}
                {ipv6 && <Usage pool={name} family="IPv6" usage={ipv6} />}
              </article>
            )
          })}
      </div>
    </section>
  )
}

interface UsageProps {
  readonly pool: string
  readonly family: string
  readonly usage: NonNullable<PoolSummary['ipv4']>
}

function Usage({ pool, family, usage: { used, retained, free, total } }: UsageProps) {
  // As in the warnings of a pool: reserved addresses do not count, and 100 % means that none is left.
  const share = Number(free) === 0 ? 1 : (used + retained) / (used + retained + Number(free))
  const percent = share > 0 && share < 0.01 ? '< 1 %' : `${Math.floor(share * 100)} %`
  const level = share >= 1 ? 'full' : share >= 0.8 ? 'high' : ''
  return (
    <div class="usage">
      <p>
        {family} <b>{percent}</b>
      </p>
      <p class="soft">
        {used} used, {retained > 0 && `${retained} retained, `}
        {formatCount(free)} free of {formatCount(total)}
      </p>
      <div
        class={`bar ${level}`}
        role="meter"
        aria-label={`${family} usage of pool ${pool}`}
        aria-valuemin={0}
        aria-valuemax={100}
        aria-valuenow={Math.floor(share * 100)}
        aria-valuetext={percent}
      >
        <span class="fill" style={{ width: `${share * 100}%` }} />
      </div>
    </div>
  )
}
