/** Section with a table. On a phone, each row is a list of its values. Shows the first rows only. */
import type { ComponentChild } from 'preact'
import { useState } from 'preact/hooks'

const INITIAL_COUNT = 20
const MORE_COUNT = 200

interface Props {
  readonly id: string
  readonly title: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly ComponentChild[])[]
}

export function DataTable({ id, title, columns, rows }: Props) {
  const [count, setCount] = useState(INITIAL_COUNT)
  return (
    <section id={id} aria-labelledby={`${id}-title`}>
      <h2 id={`${id}-title`} tabIndex={-1}>
        {title}
      </h2>
      <table class="data" aria-labelledby={`${id}-title`}>
        <thead>
          <tr>
            {columns.map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, count).map((cells, i) => (
            <tr key={i}>
              {cells.map((cell, column) => (
                <td key={column} data-label={columns[column]}>
                  {cell}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > count && (
        <button type="button" onClick={() => setCount(count + MORE_COUNT)}>
          Show more ({rows.length - count})
        </button>
      )}
    </section>
  )
}
