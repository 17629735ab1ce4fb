/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from './invariants.ts'
import { OPEN_CASES, findOpenCase } from './open-cases.ts'
import { run } from './run.ts'
import type { Case } from './run.ts'
import { drawCase } from './workload.ts'

const CASES: Record<string, Partial<Case> & Pick<Case, 'steps'>> = {
  'with memberlist, a node that returns with outdated Services sends too many frames':
    drawCase(240_000_203),
  'an address whose pool is deleted in a rollout stays with the terminating pod':
    drawCase(240_000_443),
  'a rack with all members that one speaker monitors loses new UDP flows for up to 2 s': {
    seed: 710_000_016,
    nodes: 12,
    protects: true,
    twoInterfaces: true,
    steps: [
      {
        do: 'apply',
        name: 'blue/b',
        pods: ['w1', 'w2', 'w3', 'w4', 'w5', 'w6', 'w7', 'w9', 'w11', 'w12'],
        options: { allNodes: true },
      },
      { do: 'wait', ms: 10_000 },
      { do: 'rack', nodes: ['w4', 'w2', 'w10'], loses: 'frames', ms: 20_000 },
    ],
  },
  'a node that swallows packets keeps its share of an all-nodes address until its next network test':
    {
      steps: [
        { do: 'apply', name: 'red/a', pods: ['w1', 'w2'], options: { allNodes: true } },
        { do: 'home', name: 'red/a', node: 'w2' },
        { do: 'wait', ms: 10_000 },
        { do: 'swallow', node: 'w1', ms: 20_000 },
      ],
    },
  'a node without overdue connections goes on asking one that swallows questions': {
    steps: [
      { do: 'announce', by: 'bgp' },
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2', 'w3'], options: {} },
      { do: 'wait', ms: 10_000 },
      { do: 'swallow', node: 'w1', ms: 80_000 },
      { do: 'drain', node: 'w2' },
      { do: 'wait', ms: 65_000 },
      { do: 'drain' },
    ],
  },
  'a speaker that starts while a node swallows packets begins the deadlines again': {
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2', 'w3'], options: {} },
      { do: 'home', name: 'red/a', node: 'w3' },
      { do: 'wait', ms: 10_000 },
      { do: 'home', name: 'red/a', node: 'w1' },
      { do: 'wait', ms: 5000 },
      { do: 'announce', by: 'bgp' },
      { do: 'wait', ms: 10_000 },
      { do: 'swallow', node: 'w1', ms: 20_000 },
      { do: 'replaceSpeakers', atOnce: false },
    ],
  },
  'with `patient`, a node that returns just as its suspicions expire resets connections':
    drawCase(1287),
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
