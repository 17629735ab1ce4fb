/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from './invariants.ts'
import { OPEN_CASES, findOpenCase } from './open-cases.ts'
import { run } from './run.ts'
import type { Case } from './run.ts'

const CASES: Record<string, Partial<Case> & Pick<Case, 'steps'>> = {
  'after a drain during a failover, clients use the drained node until the second announcement': {
    seed: 71001714,
    nodes: 3,
    steps: [
      { do: 'pools', layout: 'one', retain: true },
      { do: 'drain', bySelector: true },
      { do: 'wait', ms: 500 },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { count: 2 } },
      { do: 'apply', name: 'red/b', pods: ['w3'], options: { affinity: true } },
      { do: 'apply', name: 'red/c', pods: ['w1'], options: { count: 3 } },
      { do: 'apply', name: 'blue/a', pods: ['w1', 'w2', 'w3'], options: { count: 3 } },
      { do: 'apply', name: 'blue/b', pods: ['w1'], options: {} },
      { do: 'apply', name: 'blue/c', pods: ['w3'], options: {} },
      { do: 'check' },
      { do: 'kill', target: 'w2' },
      { do: 'drain', node: 'w3', bySelector: true },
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
