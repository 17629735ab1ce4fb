/**
 * Makes each mistake of mistakes.ts, takes it back, and prints what it has left. Each one gets the next seed for its course.
 *
 *   node test/simulation/product/edits/search.ts [--seed FIRST] [--only 'part of a name']
 */
import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { drawCourse, listMistakes } from './mistakes.ts'
import { takeBack } from './take-back.ts'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: `${randomInt(2 ** 30)}` },
    only: { type: 'string', default: '' },
  },
})

const first = Number(values.seed)
const total = { seeds: 0, failed: 0 }
console.log(`first seed: ${first}`)
for (const [i, mistake] of listMistakes().entries()) {
  if (!mistake.name.includes(values.only)) continue
  const course = drawCourse(first + i)
  const leftovers = await takeBack(mistake, course)
  total.seeds++
  if (leftovers.length === 0) continue
  total.failed++
  console.log([mistake.name, JSON.stringify(course), ...leftovers].join('\n  '))
}
console.log(`${total.seeds} seeds, ${total.failed} failed`)
if (total.failed > 0 || total.seeds === 0) process.exitCode = 1
