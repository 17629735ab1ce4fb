/** How long clients that send nothing wait for the end of a connection that a reboot has broken. */
import type { Connection } from './open-connections-client.ts'
import type { Row } from './print-table.ts'

export const WAITING_KINDS = ['receiving', 'idle'] as const

/** A broken connection, and the times at which the shutdown began and the node was off. */
export type Loss = Connection & { readonly shutdownAt: number; readonly offAt: number }

/**
 * Returns rows with one figure for each run. A time is negative if the client knew before. The longest one can belong to a
 * connection that only the return of the node has broken.
 */
export function waitingRows(runs: readonly (readonly Loss[])[]): Row[] {
  return WAITING_KINDS.flatMap((kind) => {
    const row = (title: string, figure: (losses: readonly Loss[]) => string): Row => [
      title,
      runs.map((run) => figure(run.filter((it) => it.kind === kind))).join(', '),
    ]
    const since = (what: string, start: 'lastDataAt' | 'shutdownAt' | 'offAt') =>
      row(`… wait of the others since ${what}, median / longest, s`, (losses) => {
        const waits = losses.flatMap((it) => (it.endedAt ? it.endedAt - it[start] : []))
        const seconds = waits.toSorted((a, b) => a - b).map((ms) => (ms / 1000).toFixed(1))
        const median = seconds[Math.floor(seconds.length / 2)]
        return median === undefined ? 'none' : `${median} / ${seconds.at(-1)}`
      })
    return [
      row(
        `reboot of each node: ${kind} clients that hang, of those that lost their connection`,
        (losses) => `${losses.filter(({ endedAt }) => !endedAt).length} of ${losses.length}`,
      ),
      ...(kind === 'receiving' ? [since('their last data', 'lastDataAt')] : []),
      since('the start of the shutdown', 'shutdownAt'),
      since('the node is off', 'offAt'),
    ]
  })
}
