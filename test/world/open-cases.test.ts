/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from './invariants.ts'
import { findOpenCase } from './open-cases.ts'
import type { OPEN_CASES } from './open-cases.ts'
import { run } from './run.ts'
import type { Case } from './run.ts'
import type { ServiceOptions, Step } from './steps.ts'

const ALL = ['w1', 'w2', 'w3']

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
  'home nodes: a power failure overwrites them': {
    seed: 1056,
    nodes: 4,
    plain: true,
    twoInterfaces: true,
    steps: [
      { do: 'wait', ms: 500 },
      apply('red/b', { ip: '10.0.0.102' }, ['w2']),
      { do: 'check' },
      { do: 'powerFailure', order: [], gapMs: 0, apiLateMs: 0 },
    ],
  },
  'home nodes: a restart or update of all speakers gathers the addresses on one node': {
    seed: 1105,
    nodes: 4,
    steps: [
      apply('red/b', { egress: true }),
      apply('red/c', { egress: true }, ['w2']),
      apply('blue/a', {}, ['w2']),
      apply('blue/b', {}, ['w3']),
      { do: 'check' },
      { do: 'replaceSpeakers', atOnce: false },
    ],
  },
  'home nodes: an address of another class has none, and goes back and forth': {
    seed: 1,
    steps: [
      apply('blue/a', { local: true, otherClass: true }),
      { do: 'wait', ms: 8000 },
      { do: 'scale', name: 'blue/a', pods: ALL },
      { do: 'wait', ms: 30_000 },
      { do: 'deleteStatuses' },
    ],
  },
  'home nodes: a Service that asks for fewer addresses has none for some seconds': {
    seed: 8200084,
    plain: true,
    steps: [
      apply('red/a', { count: 3 }),
      { do: 'wait', ms: 2000 },
      apply('blue/a', { count: 3 }, ['w1', 'w2']),
      apply('blue/c', { count: 3 }, ['w2', 'w3']),
      apply('blue/b', {}, ALL),
      { do: 'kill', target: 'leader' },
      apply('red/a'),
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
