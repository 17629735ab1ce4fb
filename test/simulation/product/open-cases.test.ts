/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from './invariants.ts'
import { OPEN_CASES, findOpenCase } from './open-cases.ts'
import { run } from './run.ts'
import type { Case } from './run.ts'

const CASES: Record<string, Partial<Case> & Pick<Case, 'steps'>> = {
  'after only one speaker was left, the next one skips its hold-down': {
    seed: 113000367,
    plain: true,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2', 'w3'], options: {} },
      { do: 'apply', name: 'red/b', pods: ['w1', 'w3'], options: {} },
      { do: 'apply', name: 'red/c', pods: ['w3'], options: {} },
      { do: 'scale', name: 'red/c', pods: ['w1', 'w2', 'w3'] },
      { do: 'fail', node: 'w3', part: 'power' },
      { do: 'wait', ms: 20000 },
      { do: 'reboot', node: 'w2', ms: 20000 },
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
