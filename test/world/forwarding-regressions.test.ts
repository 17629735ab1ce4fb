/** As regressions.test.ts, for cases of connection forwarding. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from './run.ts'
import type { Case } from './run.ts'

const CASES: Readonly<Record<string, Case>> = {
  'after its own pause, a speaker does not take the node of one that has left for dead': {
    seed: 48739,
    nodes: 4,
    steps: [
      { do: 'apply', name: 'red/b', pods: ['w2'], options: { count: 2 } },
      { do: 'wait', ms: 2000 },
      { do: 'replaceSpeakers', atOnce: true },
      { do: 'pauseFilter', node: 'w3', ms: 6000 },
      { do: 'apply', name: 'blue/b', pods: ['w1'], options: { count: 3 } },
      { do: 'slowApi', ms: 20_000, maxDelayMs: 2000, loss: 0.2 },
      { do: 'cut', node: 'w1', ms: 1000, keepsCarrier: true },
      { do: 'cut', node: 'w3', ms: 6000, keepsCarrier: true },
      { do: 'replaceSpeakers', atOnce: true },
      { do: 'check' },
      { do: 'pause', target: 'w4', ms: 20_000 },
      { do: 'replaceSpeakers', atOnce: false },
    ],
  },
  'speakers that can no longer forward connections remove the rules of the former ones': {
    seed: 213,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2'], options: { local: true, allNodes: true } },
      { do: 'check' },
      { do: 'replaceSpeakers', atOnce: true, detection: 'memberlist' },
    ],
  },
}

for (const [name, failing] of Object.entries(CASES)) {
  test(name, async () => assert.deepEqual((await run(failing)).violations, []))
}
