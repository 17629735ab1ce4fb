/** Dashboard page: problems, Services, nodes, pools, failovers, node failures, BGP; above them, the path of one Service. */
import { render } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { countOf } from '../core/format-list.ts'
import { BgpSessions } from './bgp-sessions.tsx'
import { FailoverHistory } from './failover-history.tsx'
import { useKeptFocus } from './keep-focus.ts'
import { countServices, describeFailovers, toRows } from './model.ts'
import { NodeFailures } from './node-failures.tsx'
import { findNotice } from './notice.ts'
import { PathPanel } from './path-panel.tsx'
import { Pools } from './pools.tsx'
import { Problems } from './problems.tsx'
import { useOpenService } from './route.ts'
import { SearchResults } from './search-results.tsx'
import { search } from './search.ts'
import { Segment } from './segment.tsx'
import { Services } from './services.tsx'
import { INITIAL_STATE, subscribe } from './subscribe.ts'

function App() {
  const [live, setLive] = useState(INITIAL_STATE)
  const [query, setQuery] = useState('')
  const [announcement, setAnnouncement] = useState('')
  const searchInput = useRef<HTMLInputElement>(null)
  const [openService, closeService] = useOpenService()
  useKeptFocus()

  useEffect(() => {
    subscribe((next) => {
      setLive(next)
      if (next.newFailovers.length > 0) setAnnouncement(describeFailovers(next.newFailovers))
    })
    const focusSearch = (event: KeyboardEvent) => {
      const isTyping = event.target instanceof HTMLInputElement
      if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey || event.altKey) return
      event.preventDefault()
      searchInput.current?.focus()
    }
    addEventListener('keydown', focusSearch)
    return () => removeEventListener('keydown', focusSearch)
  }, [])

  const { report } = live
  const rows = useMemo(() => (report ? toRows(report) : []), [report])
  const found = useMemo(() => search(rows, query), [rows, query])
  const showInTable = (newQuery: string) => {
    setQuery(newQuery)
    const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)').matches
    const table = document.getElementById('services')
    table?.scrollIntoView({ behavior: reducedMotion ? 'auto' : 'smooth', block: 'nearest' })
    table?.querySelector<HTMLElement>('h2')?.focus({ preventScroll: true })
  }
  const notice = findNotice(live)
  return (
    <>
      {/* With `#services` in the URL, the browser would drop the focus on each return from a path. */}
      <a
        class="skip"
        href="#services"
        onClick={(event) => (event.preventDefault(), showInTable(query))}
      >
        Skip to the Services
      </a>
      <header>
        <h1>
          <img src="/icon.svg" alt="" width="28" height="28" /> Bellwether
        </h1>
        <p class={`connection ${notice ? (notice.isFault ? 'lost' : '') : 'live'}`} role="status">
          {notice?.label ?? 'live'}
        </p>
        <form role="search" onSubmit={(event) => (event.preventDefault(), showInTable(query))}>
          <label for="search">Find a Service or address</label>
          <div class="box">
            <input
              ref={searchInput}
              id="search"
              type="search"
              autocomplete="off"
              spellcheck={false}
              placeholder="nginx, 172.18.0.10, node:…"
              aria-keyshortcuts="/"
              value={query}
              onInput={(event) => setQuery(event.currentTarget.value)}
            />
            <kbd aria-hidden="true">/</kbd>
            {query.trim() !== '' && <SearchResults found={found} />}
          </div>
        </form>
        <p class="visually-hidden" role="status">
          {query && `${countServices(found)} of ${countOf(countServices(rows), 'Service')} found`}
        </p>
      </header>
      <p class="visually-hidden" id="announcement" aria-live="polite">
        {announcement}
      </p>
      <main class={notice ? 'stale' : ''}>
        <Problems report={report} notice={notice} />
        {report && (
          <>
            <div class="columns">
              <Services rows={found} total={countServices(rows)} query={query} />
              <Segment
                speakers={report.speakers}
                rows={rows}
                found={found}
                showInTable={showInTable}
              />

              <Pools pools={report.pools} rows={rows} showInTable={showInTable} />
              <FailoverHistory failovers={report.failovers} />
            </div>
            {report.nodeFailures.length > 0 && <NodeFailures failures={report.nodeFailures} />}
            {report.sessions.length > 0 && <BgpSessions sessions={report.sessions} />}
          </>
        )}
      </main>
      {report && openService !== undefined && (
        <PathPanel
          key={openService}
          service={openService}
          rows={rows.filter(({ key }) => key === openService)}
          eventCount={live.eventCount}
          notice={notice}
          onClose={closeService}
        />
      )}
    </>
  )
}

const root = document.getElementById('app')
if (root) {
  root.replaceChildren()
  render(<App />, root)
}
