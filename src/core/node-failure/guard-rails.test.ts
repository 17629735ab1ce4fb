/** Each guard rail by itself: the situation in which the controller may act, and the one change that prevents it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SUPPRESSION_REASONS, suppressionReason } from './guard-rails.ts'
import type { Situation, GuardRail } from './guard-rails.ts'

const report = (aliveSpeakers: number, allSpeakers: number) => ({
  sequence: 1,
  aliveSpeakers,
  allSpeakers,
  nodes: [{ node: 'w3', cause: 'nodeGone' as const, silentMs: 700 }],
})

const POD = { namespace: 'd', name: 'a', uid: 'u1' }

const SITUATION: Situation = {
  reports: [report(2, 3), report(2, 3)],
  deadNodes: 1,
  allNodes: 4,
  readyMs: 60_000,
  kubeletsAlive: true,
  silentMs: 700,
  waitsForGone: false,
  hadLiveKubelet: false,
  removal: { pods: [POD], exposedPods: new Set(), services: ['d/a'], protectedServices: ['d/b'] },
}

const CASES: readonly [Partial<Situation>, GuardRail | undefined][] = [
  [{}, undefined],
  [{ kubeletsAlive: undefined }, undefined],
  [{ waitsForGone: true, silentMs: 5999 }, 'falseAlarms'],
  [{ waitsForGone: true, silentMs: 6000 }, undefined],
  [{ reports: [report(2, 3)] }, 'notConfirmed'],
  [{ reports: [] }, 'notConfirmed'],
  // Two nodes; and both halves of a cluster of four.
  [{ reports: [report(1, 2), report(1, 2)] }, 'noMajority'],
  [{ reports: [report(2, 4), report(3, 4)] }, 'noMajority'],
  [{ reports: [report(2, 4), report(3, 4), report(3, 4)] }, undefined],
  [{ deadNodes: 2 }, 'tooManyNodes'],
  [{ deadNodes: 2, allNodes: 9 }, 'tooManyNodes'],
  [{ deadNodes: 2, allNodes: 10 }, undefined],
  [{ readyMs: undefined }, 'nodeNotReady'],
  [{ readyMs: 59_999 }, 'nodeNotReady'],
  [{ hadLiveKubelet: true }, 'restoredByKubelet'],
  [
    { removal: { pods: [], exposedPods: new Set(), services: [], protectedServices: ['d/b'] } },
    'lastEndpoints',
  ],
  [
    { removal: { pods: [], exposedPods: new Set(), services: [], protectedServices: [] } },
    undefined,
  ],
  [{ kubeletsAlive: false }, 'leasesExpired'],
]

for (const [change, expected] of CASES) {
  const title = Object.entries(change).map(([key, value]) => `${key}: ${JSON.stringify(value)}`)
  test(`node-failure/guard-rails: ${expected ?? 'may act'}: ${title.join()}`, () => {
    assert.equal(suppressionReason({ ...SITUATION, ...change }), expected)
  })
}

test('node-failure/guard-rails: each one has a case', () => {
  const tested = new Set(CASES.flatMap(([, reason]) => reason ?? []))
  assert.deepEqual([...tested].sort(), [...SUPPRESSION_REASONS].sort())
})
