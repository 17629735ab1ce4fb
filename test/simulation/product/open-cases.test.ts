/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from './invariants.ts'
import { OPEN_CASES, findOpenCase } from './open-cases.ts'
import { run } from './run.ts'
import type { Case } from './run.ts'

const CASES: Record<string, Partial<Case> & Pick<Case, 'steps'>> = {
  'gossip loses a new network during a short cut, and two nodes answer': {
    seed: 2,
    steps: [
      { do: 'pools', layout: 'prefixed' },
      {
        do: 'apply',
        name: 'red/a',
        pods: ['w1', 'w2', 'w3'],
        options: { families: 'IPv6', count: 3 },
      },
      { do: 'check' },
      { do: 'prefix', prefix: 2 },
      { do: 'wait', ms: 8000 },
      { do: 'reboot', node: 'w1', ms: 6000 },
      { do: 'check' },
      { do: 'cut', node: 'w1', ms: 300, keepsCarrier: true },
      { do: 'prefix', prefix: 1 },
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
