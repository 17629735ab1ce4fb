/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from './invariants.ts'
import { OPEN_CASES, findOpenCase } from './open-cases.ts'
import { run } from './run.ts'
import type { Case } from './run.ts'

const CASES: Record<string, Partial<Case> & Pick<Case, 'steps'>> = {
  'a new speaker uses the old buckets of its kernel for a second, also those of a node without pods':
    {
      seed: 9200715,
      nodes: 3,
      protects: true,
      onConflict: 'yield',
      steps: [
        { do: 'wait', ms: 500 },
        {
          do: 'apply',
          name: 'red/c',
          pods: ['w1', 'w2', 'w3'],
          options: { local: true, allNodes: true },
        },
        { do: 'check' },
        { do: 'wait', ms: 8000 },
        { do: 'check' },
        { do: 'replaceSpeakers', atOnce: false },
        { do: 'scale', name: 'red/c', pods: ['w1', 'w3'] },
      ],
    },
}

test('open: each known fault has a case', () => {
  assert.deepEqual(Object.keys(CASES), Object.keys(OPEN_CASES))
})

for (const [name, open] of Object.entries(CASES)) {
  test(`open: ${name}`, async () => {
    const { violations } = await run({ seed: 1, nodes: 3, ...open }, (it) =>
      findViolations(ALL_INVARIANTS, it),
    )
    assert.deepEqual([...new Set(violations.map((it) => findOpenCase(it) ?? it))], [name])
  })
}
