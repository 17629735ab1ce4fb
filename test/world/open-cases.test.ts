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
  'allocation: a new leader gives a port to the Service that has asked for it last': {
    steps: [
      apply('red/a', { sharingKey: 'x', port: 80 }),
      { do: 'wait', ms: 2000 },
      apply('blue/a', { sharingKey: 'x', port: 443 }),
      { do: 'check' },
      { do: 'kill', target: 'leader' },
      apply('red/a', { sharingKey: 'x', port: 443 }),
    ],
  },
  'allocation: a new leader moves the Service that has not changed': {
    steps: [
      apply('red/a', { pool: 'extra', sharingKey: 'x' }),
      apply('red/b', { pool: 'extra', sharingKey: 'x' }),
      apply('red/c', { pool: 'extra' }),
      { do: 'check' },
      apply('red/a', { pool: 'extra', sharingKey: 'y' }),
      { do: 'wait', ms: 8000 },
      { do: 'kill', target: 'leader' },
      { do: 'wait', ms: 20_000 },
      { do: 'delete', name: 'red/c' },
    ],
  },
  'allocation: a deleted Service loses all retained addresses with one of them': {
    steps: [
      { do: 'pools', layout: 'one', retain: true },
      apply('red/a', { count: 3 }),
      { do: 'wait', ms: 2000 },
      { do: 'delete', name: 'red/a' },
      { do: 'pools', layout: 'shrunk', retain: true },
      apply('blue/a'),
    ],
  },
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
