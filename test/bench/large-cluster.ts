/**
 * `make bench-large-cluster`, also a part of `make bench-scale`. Needs no cluster and no root. All times are processor times.
 *
 * - `turns`: the longest turn of the event loop in the controller and in a speaker, with Services that use all options.
 * - Each dimension of large-cluster/dimensions.ts: the cost of a start, of single changes and of reports, at a tenth of the
 *   goal's size and at that size.
 *
 *   node test/bench/large-cluster.ts [--only turns,tenants,…] [--scale 0.1] [--limit SECONDS] [NODES SERVICES]
 *
 * `--scale` multiplies the sizes of the dimensions, and `--limit` is the time for each size. The operands are those of `turns`.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parseArgs, promisify } from 'node:util'
import { step } from '../../tools/host/progress.ts'
import { SPEAKER_NODE } from '../kernel/netns/speaker/speaker-node.ts'
import { DIMENSIONS } from './large-cluster/dimensions.ts'
import type { Figure } from './large-cluster/figures.ts'
import { LEGEND, compareSizes } from './large-cluster/growth-table.ts'
import type { Column } from './large-cluster/growth-table.ts'
import type { Measurement } from './large-cluster/measure.ts'
import { printTable } from './print-table.ts'

const THREADS = ['controller', 'speaker-main', 'speaker-gossip'] as const
const PARTS = ['turns', ...Object.keys(DIMENSIONS)]

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: PARTS.join() },
    scale: { type: 'string', default: '1' },
    limit: { type: 'string', default: '600' },
  },
})
const chosen = values.only.split(',')
const unknown = chosen.find((it) => !PARTS.includes(it))
if (unknown !== undefined) throw new Error(`expected one of ${PARTS.join(', ')}, got "${unknown}"`)
// The controller has the same flags.
const [file = '', ...flags] = SPEAKER_NODE
const programOf = (name: string) =>
  fileURLToPath(new URL(`large-cluster/${name}.ts`, import.meta.url))

async function measureTurns(nodes = '500', services = '5000'): Promise<void> {
  const { stdout, stderr } = await step(`${nodes} nodes, ${services} Services`, () =>
    promisify(execFile)(file, [...flags, programOf('measure'), nodes, services]),
  )
  process.stderr.write(stderr)
  const { assignedMs, situations, speaker } = JSON.parse(stdout) as Measurement
  const inSeconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`
  printTable([
    [
      'longest turn, goal ≤ 100 ms (all turns)',
      'controller',
      'speaker: main thread',
      'gossip thread',
    ],
    ...situations.map(([title, usage]) => [
      title,
      ...THREADS.map((it) => {
        const { longestMs, totalMs } = usage[it]
        return `${longestMs.toFixed(0)} ms (${inSeconds(totalMs)})`
      }),
    ]),
  ])
  console.log(
    `  all Services assigned after ${inSeconds(assignedMs)} of the controller, goal ≤ 5 s`,
  )
  console.log(`  speaker at the end: ${speaker}`)
}

/** Returns the figures that the process has printed within the time limit. */
function measureSize(dimension: string, size: number): Promise<Column> {
  const args = [...flags, programOf('growth'), dimension, `${size}`]
  const options = { timeout: 1000 * Number(values.limit), maxBuffer: Infinity }
  return new Promise((resolve) => {
    execFile(file, args, options, (error, stdout, stderr) => {
      process.stderr.write(stderr)
      if (error) {
        console.log(`  ${size}: not finished${error.killed ? ` in ${values.limit} s` : ''}`)
        process.exitCode = 1
      }
      const lines = stdout.split('\n').filter((line) => line.startsWith('{"title"'))
      resolve({ size, figures: lines.map((line) => JSON.parse(line) as Figure) })
    })
  })
}

if (chosen.includes('turns')) await measureTurns(...positionals)
for (const [dimension, { size, title }] of Object.entries(DIMENSIONS)) {
  if (!chosen.includes(dimension)) continue
  const tenth = Math.round((size * Number(values.scale)) / 10)
  const table = await step(`${dimension}: ${title}`, async () =>
    compareSizes(await measureSize(dimension, tenth), await measureSize(dimension, 10 * tenth)),
  )
  printTable(table)
}
if (chosen.some((it) => it in DIMENSIONS)) console.log(`  ${LEGEND}`)
