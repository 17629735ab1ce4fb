/** Each known fault still shows, and its case violates nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_INVARIANTS, findViolations } from '../invariants/invariants.ts'
import { OPEN_CASES, findOpenCase } from './open-cases.ts'
import { run } from '../run.ts'
import type { Case } from '../run.ts'
import type { Step } from '../world/steps.ts'

const CASES: Record<string, Partial<Case> & Pick<Case, 'steps'>> = {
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
      { do: 'wait', ms: 10_600 },
      { do: 'rack', nodes: ['w4', 'w2', 'w10'], loses: 'frames', ms: 20_000 },
    ],
  },
  'a connection to a dead node of a bucket hangs as long as the connection filter of the owner': {
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2'], options: { allNodes: true } },
      { do: 'home', name: 'red/a', node: 'w2' },
      { do: 'wait', ms: 10_000 },
      { do: 'pauseFilter', node: 'w2', ms: 20_000 },
      { do: 'fail', node: 'w1', part: 'power' },
    ],
  },
  'among more than five nodes, connections that avoid a swallowing node break when their bucket moves':
    {
      nodes: 6,
      steps: [
        { do: 'announce', by: 'both' },
        { do: 'apply', name: 'red/a', pods: ['w4'], options: { allNodes: true } },
        { do: 'home', name: 'red/a', node: 'w4' },
        { do: 'wait', ms: 170_000 },
        { do: 'swallow', node: 'w4', ms: 50_000 },
        { do: 'wait', ms: 40_000 },
        { do: 'drain', node: 'w4' },
      ],
    },
  'a node that returns after 6 s with BGP routes resets the connections that it forwarded': {
    steps: [
      { do: 'announce', by: 'both' },
      { do: 'wait', ms: 500 },
      { do: 'apply', name: 'red/b', pods: ['w1', 'w2'], options: {} },
      { do: 'reboot', node: 'w2', ms: 20_000 },
      { do: 'check' },
      { do: 'cut', node: 'w2', ms: 7000, keepsCarrier: true },
    ],
  },
  'among two nodes, a waiting client gets no reset when the node of its pod dies': {
    nodes: 2,
    protects: true,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2'], options: {} },
      { do: 'wait', ms: 12_000 },
      { do: 'fail', node: 'w2', part: 'power' },
    ],
  },
  'a holder moves, because the controller has seen its change late': {
    seed: 8,
    stepMs: 1,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { sharingKey: 'x', port: 80 } },
      { do: 'check' },
      { do: 'apply', name: 'blue/a', pods: ['w1'], options: { sharingKey: 'x', port: 443 } },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { sharingKey: 'x', port: 443 } },
    ],
  },
  'of two speakers that meet again, one at its rate limit answers no request for about 1 s': {
    seed: 115_000_008,
    onConflict: 'defend',
    steps: [
      {
        do: 'apply',
        name: 'blue/a',
        pods: ['w1', 'w2', 'w3'],
        options: { families: 'both', count: 3 },
      },
      { do: 'fail', node: 'w2', part: 'power' },
      { do: 'wait', ms: 12_000 },
      { do: 'cut', node: 'w1', ms: 3000, keepsCarrier: true },
    ],
  },
  'the rate limit of a speaker that starts counts addresses that it hands over unannounced': {
    seed: 3,
    nodes: 5,
    steps: [
      ...['red/a', 'red/b', 'red/c'].map((name): Step => ({
        do: 'apply',
        name,
        pods: ['w1', 'w2'],
        options: { families: 'both', prefers: true, count: 3 },
      })),
      { do: 'wait', ms: 10_000 },
      {
        do: 'powerFailure',
        order: ['w3', 'w1', 'w2', 'w4', 'w5'],
        gapMs: 10_000,
        apiLateMs: 30_000,
      },
    ],
  },
  'a speaker that starts while a node swallows packets delays the resets': {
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
  'with `patient`, a node that returns just as its suspicions expire resets connections': {
    seed: 3,
    protects: true,
    detection: 'patient',
    twoInterfaces: true,
    steps: [
      ...['red/a', 'red/b', 'red/c'].map((name, i): Step => ({
        do: 'apply',
        name,
        pods: [`w${i + 1}`],
        options: { count: 3 },
      })),
      { do: 'wait', ms: 12_000 },
      { do: 'cut', node: 'w3', ms: 6000, keepsCarrier: true },
      { do: 'wait', ms: 7000 },
    ],
  },
  'a rack that returns with its carrier can reset connections of all-nodes addresses': {
    seed: 19,
    nodes: 12,
    steps: [
      {
        do: 'apply',
        name: 'red/a',
        pods: ['w1', 'w2', 'w4', 'w6', 'w8', 'w9', 'w11'],
        options: { allNodes: true },
      },
      { do: 'home', name: 'red/a', node: 'w2' },
      { do: 'wait', ms: 10_000 },
      { do: 'rack', nodes: ['w2', 'w11', 'w6', 'w9'], loses: 'frames', ms: 20_000 },
    ],
  },
  'a node that stalls while its speaker restarts counts as shut down': {
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w2'], options: {} },
      { do: 'home', name: 'red/a', node: 'w3' },
      { do: 'wait', ms: 10_000 },
      { do: 'kill', target: 'w3' },
      { do: 'wait', ms: 1000 },
      { do: 'cut', node: 'w3', ms: 3000, keepsCarrier: true },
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
    assert.deepEqual(
      [
        ...new Set(violations.map((it) => findOpenCase(it) ?? `${it.invariant}: ${it.text}`)),
      ].sort(),
      [name],
    )
  })
}
