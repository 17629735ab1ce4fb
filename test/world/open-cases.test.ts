/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from './invariants.ts'
import { findOpenCase } from './open-cases.ts'
import type { OPEN_CASES } from './open-cases.ts'
import { run } from './run.ts'
import type { Case } from './run.ts'
import type { ServiceOptions, Step } from './steps.ts'

const apply = (name: string, options: ServiceOptions = {}, pods = ['w1']): Step => ({
  do: 'apply',
  name,
  pods,
  options,
})

const CASES: Record<keyof typeof OPEN_CASES, Partial<Case> & Pick<Case, 'steps'>> = {
  'announcing: without a handover, the one of two owners that stays is silent': {
    detection: 'memberlist',
    steps: [
      apply('red/a', { sharingKey: 'x' }, ['w3']),
      apply('red/b', { sharingKey: 'x' }),
      { do: 'check' },
      apply('red/a', { sharingKey: 'x', local: true }),
    ],
  },
}

for (const [name, open] of Object.entries(CASES)) {
  test(`open: ${name}`, async () => {
    const { violations } = await run({ seed: 1, nodes: 3, ...open }, (it) =>
      findViolations(ALL_INVARIANTS, it),
    )
    assert.deepEqual([...new Set(violations.map((it) => findOpenCase(it) ?? it))], [name])
  })
}
