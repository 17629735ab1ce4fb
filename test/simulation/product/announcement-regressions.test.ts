/** As regressions.test.ts, for the cases in which clients kept the MAC of a node that had stopped answering. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from './run.ts'
import type { Case } from './run.ts'

const CASES: Readonly<Record<string, Case>> = {
  'without a handover, the one of two owners that stays announces the address again': {
    seed: 1,
    nodes: 3,
    detection: 'memberlist',
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w3'], options: { sharingKey: 'x' } },
      { do: 'apply', name: 'red/b', pods: ['w1'], options: { sharingKey: 'x' } },
      { do: 'check' },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { sharingKey: 'x', local: true } },
    ],
  },
  'a change to policy Local leaves an address on a node with a new pod': {
    seed: 415651,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/b', pods: ['w1'], options: {} },
      { do: 'check' },
      { do: 'scale', name: 'red/b', pods: ['w2', 'w3'] },
      { do: 'scale', name: 'red/b', pods: ['w1', 'w2', 'w3'] },
      { do: 'apply', name: 'red/b', pods: ['w1'], options: { local: true } },
    ],
  },
}

for (const [name, failing] of Object.entries(CASES)) {
  test(name, async () => assert.deepEqual((await run(failing)).violations, []))
}
