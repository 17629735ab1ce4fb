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
  'while its watches return one by one, a speaker leaves an address to its owner': {
    seed: 11000459,
    nodes: 3,
    steps: [
      { do: 'addHost', ip: '10.0.0.101' },
      { do: 'pools', layout: 'prefixed' },
      { do: 'apply', name: 'red/a', pods: ['w3'], options: { families: 'both', local: true } },
      { do: 'fail', node: 'w3', part: 'api' },
      { do: 'wait', ms: 20000 },
      { do: 'delete', name: 'red/a' },
      { do: 'wait', ms: 780000 },
      { do: 'apply', name: 'red/a', pods: ['w2'], options: { local: true } },
      { do: 'wait', ms: 8000 },
      { do: 'scale', name: 'red/a', pods: ['w1', 'w2', 'w3'] },
      { do: 'repair' },
    ],
  },
  'with memberlist, an owner announces again after a speaker has restarted behind a partition': {
    seed: 71000524,
    nodes: 3,
    detection: 'memberlist',
    stepMs: 1,
    steps: [
      { do: 'apply', name: 'red/b', pods: ['w1'], options: {} },
      { do: 'check' },
      { do: 'fail', node: 'w3', part: 'power' },
      { do: 'partition', node: 'w2', others: ['w1', 'w2'], ms: 6000 },
      { do: 'kill', target: 'w2' },
    ],
  },
  'after a drain during a failover, clients learn at once which of two new owners stays': {
    seed: 71001714,
    nodes: 3,
    steps: [
      { do: 'pools', layout: 'one', retain: true },
      { do: 'drain', bySelector: true },
      { do: 'wait', ms: 500 },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { count: 2 } },
      { do: 'apply', name: 'red/b', pods: ['w3'], options: { affinity: true } },
      { do: 'apply', name: 'red/c', pods: ['w1'], options: { count: 3 } },
      { do: 'apply', name: 'blue/a', pods: ['w1', 'w2', 'w3'], options: { count: 3 } },
      { do: 'apply', name: 'blue/b', pods: ['w1'], options: {} },
      { do: 'apply', name: 'blue/c', pods: ['w3'], options: {} },
      { do: 'check' },
      { do: 'kill', target: 'w2' },
      { do: 'drain', node: 'w3', bySelector: true },
    ],
  },
  'a new network that is published during a short cut reaches the other speakers': {
    nodes: 3,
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
  'an owner that sees its drain before the pods of a rollout goes on answering': {
    seed: 172000109,
    nodes: 3,
    stepMs: 1,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w3'], options: { local: true } },
      { do: 'apply', name: 'red/b', pods: ['w3'], options: {} },
      { do: 'check' },
      { do: 'rollOut', name: 'red/a', pods: ['w2'] },
      { do: 'drain', node: 'w3' },
    ],
  },
  'a speaker without the API server takes no address back after a process pause': {
    seed: 1,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { local: true } },
      { do: 'apply', name: 'red/b', pods: ['w1'], options: {} },
      { do: 'check' },
      { do: 'fail', node: 'w1', part: 'api' },
      { do: 'check' },
      { do: 'scale', name: 'red/a', pods: ['w1', 'w2'] },
      { do: 'check' },
      { do: 'pause', target: 'w1', ms: 1000 },
      { do: 'check' },
      { do: 'repair' },
    ],
  },
  'a speaker without the API server draws clients only briefly when a former owner stops': {
    seed: 1,
    nodes: 4,
    steps: [
      { do: 'apply', name: 'blue/b', pods: ['w2', 'w4'], options: { local: true } },
      { do: 'home', name: 'blue/b', node: 'w4' },
      { do: 'check' },
      { do: 'fail', node: 'w2', part: 'api' },
      { do: 'wait', ms: 80000 },
      { do: 'scale', name: 'blue/b', pods: ['w1', 'w2', 'w4'] },
      { do: 'wait', ms: 8000 },
      { do: 'home', name: 'blue/b', node: 'w1' },
      { do: 'wait', ms: 8000 },
      { do: 'replaceSpeakers', atOnce: false },
      { do: 'check' },
    ],
  },
  'an owner that sees the policy Local before the new pods goes on answering': {
    seed: 2,
    nodes: 3,
    stepMs: 1,
    steps: [
      { do: 'apply', name: 'red/c', pods: ['w1'], options: {} },
      { do: 'home', name: 'red/c', node: 'w3' },
      { do: 'check' },
      { do: 'replaceSpeakers', atOnce: false },
      { do: 'scale', name: 'red/c', pods: ['w1', 'w2', 'w3'] },
      { do: 'apply', name: 'red/c', pods: ['w1'], options: { local: true } },
      { do: 'scale', name: 'red/c', pods: ['w2'] },
      { do: 'check' },
    ],
  },
  'speakers agree on the owner of a new address when pods and policy change at once': {
    seed: 7,
    nodes: 4,
    stepMs: 1,
    steps: [
      { do: 'check' },
      { do: 'apply', name: 'blue/c', pods: ['w4'], options: {} },
      { do: 'wait', ms: 500 },
      { do: 'scale', name: 'blue/c', pods: ['w1', 'w2', 'w3', 'w4'] },
      {
        do: 'apply',
        name: 'blue/c',
        pods: ['w4'],
        options: { local: true, families: 'both', prefers: true },
      },
      { do: 'wait', ms: 8000 },
    ],
  },
  'an owner that sees its drain before the first pods on other nodes goes on answering': {
    seed: 1,
    nodes: 3,
    stepMs: 1,
    steps: [
      { do: 'apply', name: 'red/b', pods: ['w1'], options: { local: true } },
      { do: 'check' },
      { do: 'scale', name: 'red/b', pods: ['w1', 'w2', 'w3'] },
      { do: 'drain', node: 'w1' },
      { do: 'wait', ms: 5000 },
    ],
  },
}

for (const [name, failing] of Object.entries(CASES)) {
  test(name, async () => assert.deepEqual((await run(failing)).violations, []))
}
