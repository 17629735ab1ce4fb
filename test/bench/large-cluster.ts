/**
 * `make bench-large-cluster`, also a part of `make bench-scale`. Needs no cluster and no root. Runs
 * each of large-cluster/scenarios.ts at its size and at a tenth of it, and fails if a figure misses
 * one of large-cluster/limits.ts.
 *
 *   node test/bench/large-cluster.ts [--only tenants,pool,…] [--scale 0.1]
 *
 * `--scale` multiplies the sizes.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parseArgs, promisify } from 'node:util'
import { step } from '../../tools/host/progress.ts'
import { SPEAKER_NODE } from '../kernel/netns/speaker/speaker-node.ts'
import { findMisses } from './large-cluster/limits.ts'
import type { Figure } from './large-cluster/limits.ts'
import { SCENARIOS } from './large-cluster/scenarios.ts'
import { printTable } from './print-table.ts'

const MEASURE = fileURLToPath(new URL('large-cluster/measure.ts', import.meta.url))
const NAMES = Object.keys(SCENARIOS)
const TIMEOUT_MS = 600_000

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: NAMES.join() },
    scale: { type: 'string', default: '1' },
  },
})
const chosen = values.only.split(',')
const unknown = chosen.find((it) => !NAMES.includes(it))
if (unknown !== undefined) throw new Error(`expected one of ${NAMES.join(', ')}, got "${unknown}"`)

async function measure(name: string, size: number): Promise<Figure[]> {
  const [file = '', ...flags] = SPEAKER_NODE
  const args = [...flags, MEASURE, name, `${size}`]
  const { stdout, stderr } = await promisify(execFile)(file, args, { timeout: TIMEOUT_MS })
  process.stderr.write(stderr)
  return JSON.parse(stdout) as Figure[]
}

const format = (value: number | undefined): string => value?.toFixed(0) ?? ''

let missedRows = 0
for (const [name, { size, title }] of Object.entries(SCENARIOS)) {
  if (!chosen.includes(name)) continue
  const tenth = Math.round((size * Number(values.scale)) / 10)
  const [small, large] = await step(`${name}: ${title}`, async () => [
    await measure(name, tenth),
    await measure(name, 10 * tenth),
  ])
  const rows = (large ?? []).map((it, i) => {
    const tenthMs = small?.[i]?.ms ?? NaN
    const misses = findMisses(it, tenthMs)
    if (misses.length > 0) missedRows++
    const numbers = [tenthMs, it.ms, it.limitMs, it.mainTurnMs, it.gossipTurnMs]
    return [it.title, ...numbers.map(format), misses.join(', ')]
  })
  const sizes = [`${tenth}`, `${10 * tenth}`]
  printTable([['in ms', ...sizes, 'limit', 'main turn', 'gossip turn', 'missed'], ...rows])
}
console.log(missedRows === 0 ? 'All limits are met.' : `Rows that miss a limit: ${missedRows}`)
if (missedRows > 0) process.exitCode = 1
