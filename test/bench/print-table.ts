/** Title, result, and the value to compare it with. */
export type Row = readonly [title: string, result: string, reference?: string]

export function printTable(rows: readonly (readonly (string | undefined)[])[]): void {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0)),
  )
  for (const row of rows) {
    const line = row.map((cell = '', column) => `  ${cell.padEnd(widths[column] ?? 0)}`).join('')
    console.log(line.trimEnd())
  }
}
