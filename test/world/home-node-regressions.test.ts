/** As regressions.test.ts, for the home nodes of a Service with several addresses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from './run.ts'
import type { Case } from './run.ts'

const CASES: Readonly<Record<string, Case>> = {
  'an address that another namespace frees moves no other address of the Service that gets it': {
    seed: 150204,
    nodes: 12,
    steps: [
      { do: 'addHost', ip: '10.0.0.101' },
      {
        do: 'apply',
        name: 'red/b',
        pods: ['w1', 'w2', 'w5', 'w6', 'w7', 'w8', 'w9', 'w10', 'w11', 'w12'],
        options: { local: true, count: 3 },
      },
      { do: 'apply', name: 'blue/a', pods: ['w3'], options: {} },
      {
        do: 'apply',
        name: 'blue/c',
        pods: ['w1', 'w2', 'w3', 'w4', 'w6', 'w7', 'w8', 'w9', 'w10', 'w12'],
        options: { count: 3 },
      },
      { do: 'drain', node: 'w1' },
      { do: 'apply', name: 'red/c', pods: ['w4'], options: { count: 2 } },
      { do: 'check' },
      { do: 'delete', name: 'blue/a' },
    ],
  },
}

for (const [name, failing] of Object.entries(CASES)) {
  test(name, async () => assert.deepEqual((await run(failing)).violations, []))
}
