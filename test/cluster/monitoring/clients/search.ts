/**
 * Judges the alerts for each mistake, or for drawn cases of the simulation, and prints the violations.
 *
 *   node test/cluster/monitoring/clients/search.ts [--only 'part of the name of a mistake']
 *   node test/cluster/monitoring/clients/search.ts --count 20 [--seed FIRST]
 */
import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { listMistakes } from '../../../simulation/product/edits/mistakes.ts'
import { drawCase } from '../../../simulation/product/search/workload.ts'
import { ensurePrometheus } from '../prometheus.ts'
import { judge } from './judge.ts'
import { recordFaults } from './record-faults.ts'
import { recordMistake } from './record-mistake.ts'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: `${randomInt(2 ** 30)}` },
    count: { type: 'string' },
    only: { type: 'string', default: '' },
  },
})

const mistakes = () =>
  listMistakes()
    .map((it, i) => ({ name: it.name, record: () => recordMistake(it, i % 2 === 1) }))
    .filter(({ name }) => name.includes(values.only))

const cases = () =>
  Array.from({ length: Number(values.count) }, (_, i) => Number(values.seed) + i).map((seed) => ({
    name: `seed ${seed}`,
    async record() {
      const drawn = drawCase(seed)
      return (await recordFaults({ ...drawn, steps: [...drawn.steps, { do: 'check' }] })).moments
    },
  }))

await ensurePrometheus()
const total = { runs: 0, paged: 0, failed: 0 }
for (const { name, record } of values.count === undefined ? mistakes() : cases()) {
  const moments = await record()
  const violations = judge(moments)
  total.runs++
  if (moments.some(({ alerts }) => alerts.some((it) => it['severity'] === 'critical')))
    total.paged++
  if (violations.length === 0) continue
  total.failed++
  console.log([name, ...violations].join('\n  '))
}
console.log(`${total.runs} runs, ${total.paged} with a page, ${total.failed} failed`)
if (total.failed > 0 || total.runs === 0) process.exitCode = 1
