/** First results of the search, directly below its field. */
import { formatAddresses, formatPlace } from './model.ts'
import type { Row } from './model.ts'
import { linkTo } from './route.ts'

const MAX_RESULTS = 6

export function SearchResults({ found }: { readonly found: readonly Row[] }) {
  return (
    // Keeps the focus in the form when a user clicks beside a result.
    <div class="results" tabIndex={-1}>
      {found.length === 0 && <p>No Service matches.</p>}
      <ul>
        {found.slice(0, MAX_RESULTS).map((row) => (
          <li key={row.id}>
            <a href={linkTo(row.key)}>
              <b>{row.key}</b> <span class="address">{formatAddresses(row)}</span>{' '}
              <span>{formatPlace(row)}</span>
            </a>
          </li>
        ))}
      </ul>
      {found.length > MAX_RESULTS && <button type="submit">Show all {found.length}</button>}
    </div>
  )
}
