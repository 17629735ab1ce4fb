/** As regressions.test.ts, for which Service has which address. */
import type { Case } from '../run.ts'
import type { ServiceOptions, Step } from '../world/steps.ts'
import { testCases } from './test-cases.ts'

const apply = (name: string, options: ServiceOptions = {}): Step => ({
  do: 'apply',
  name,
  pods: ['w1'],
  options,
})

const CASES: Readonly<Record<string, Partial<Case> & Pick<Case, 'steps'>>> = {
  'a new leader leaves a port to the Service that had it': {
    steps: [
      apply('red/a', { sharingKey: 'x', port: 80 }),
      { do: 'wait', ms: 2000 },
      apply('blue/a', { sharingKey: 'x', port: 443 }),
      { do: 'check' },
      { do: 'kill', target: 'leader' },
      apply('red/a', { sharingKey: 'x', port: 443 }),
    ],
  },
  'Services get their addresses back after a typo of five minutes, from a new leader': {
    steps: [
      ...['blue/a', 'red/c', 'red/b'].map((name) => apply(name)),
      { do: 'check' },
      { do: 'delete', name: 'blue/a' },
      { do: 'pools', layout: 'mistyped' },
      { do: 'wait', ms: 300_000 },
      apply('red/a'),
      { do: 'kill', target: 'leader' },
      { do: 'check' },
      { do: 'pools', layout: 'one' },
    ],
  },
  'an address whose pool is deleted in a rollout leaves its terminating pods': {
    seed: 17,
    stepMs: 1,
    steps: [
      { do: 'eip', exists: true },
      { do: 'wait', ms: 500 },
      {
        do: 'apply',
        name: 'red/a',
        pods: ['w3'],
        options: { local: true, openelb: true, pool: 'eip' },
      },
      { do: 'check' },
      { do: 'rollOut', name: 'red/a', pods: ['w1'] },
      { do: 'wait', ms: 100 },
      { do: 'eip', exists: false },
    ],
  },
  'a new leader moves the Service that has changed': {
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
  'a deleted Service retains its other addresses when one loses its pool': {
    steps: [
      { do: 'pools', layout: 'one', retain: true },
      apply('red/a', { count: 3 }),
      { do: 'wait', ms: 2000 },
      { do: 'delete', name: 'red/a' },
      { do: 'pools', layout: 'shrunk', retain: true },
      apply('blue/a'),
    ],
  },
  'a Service that waits counts for the number of Services that its namespace retains': {
    steps: [
      { do: 'pools', layout: 'one', retain: true },
      apply('red/a', { count: 3 }),
      apply('red/c', { ip: '10.0.0.101' }),
      { do: 'delete', name: 'red/a' },
      { do: 'wait', ms: 100 },
      { do: 'delete', name: 'red/c' },
      apply('blue/a'),
    ],
  },
  'a Service that is created again gets its former address when the other family becomes free': {
    steps: [
      apply('blue/a'),
      apply('red/a'),
      apply('blue/b', { families: 'IPv6', count: 3 }),
      apply('blue/c', { families: 'IPv6', count: 3 }),
      apply('red/a', { families: 'both' }),
      { do: 'delete', name: 'red/a' },
      apply('red/a', { families: 'both' }),
      { do: 'delete', name: 'blue/a' },
      { do: 'delete', name: 'blue/b' },
    ],
  },
  'a pool follows a new prefix while one speaker has lost the API server': {
    steps: [
      { do: 'pools', layout: 'prefixed' },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { families: 'both', count: 3 } },
      { do: 'wait', ms: 8000 },
      { do: 'fail', node: 'w2', part: 'api' },
      { do: 'prefix', prefix: 3 },
      { do: 'check' },
    ],
  },
  'a user who sets an unfit home node again and again is no other load balancer': {
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w2'], options: { local: true } },
      ...[1, 2, 3, 4].flatMap(
        () =>
          [
            { do: 'wait', ms: 50_000 },
            { do: 'home', name: 'red/a', node: 'w1' },
          ] as const,
      ),
    ],
  },
  'Services of two namespaces that change to policy Local together stop sharing': {
    steps: [
      apply('red/a', { sharingKey: 'x', commonPods: true }),
      apply('blue/a', { sharingKey: 'x', commonPods: true }),
      { do: 'wait', ms: 5000 },
      apply('red/a', { sharingKey: 'x', commonPods: true, local: true }),
      apply('blue/a', { sharingKey: 'x', commonPods: true, local: true }),
    ],
  },
  'additional addresses come from the pool of their family': {
    seed: 38,
    nodes: 4,
    steps: [
      { do: 'pools', layout: 'split' },
      { do: 'apply', name: 'red/b', pods: ['w4'], options: { families: 'both', count: 3 } },
    ],
  },
  'two Services that change their sharing keys at once cease to share': {
    seed: 1,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'blue/c', pods: ['w1'], options: { sharingKey: 'x' } },
      { do: 'apply', name: 'blue/b', pods: ['w1'], options: { sharingKey: 'x' } },
      { do: 'wait', ms: 8000 },
      { do: 'apply', name: 'blue/b', pods: ['w1'], options: { sharingKey: 'y' } },
      { do: 'apply', name: 'blue/c', pods: ['w1'], options: {} },
    ],
  },
  'a Service that waits for a missing pool keeps its address while pools are replaced': {
    seed: 1,
    nodes: 3,
    steps: [
      { do: 'announce', by: 'bgp' },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: {} },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { pool: 'missing' } },
      { do: 'check' },
      { do: 'pools', layout: 'renamed' },
      { do: 'pools', layout: 'split' },
    ],
  },
  'a Service that waits for another pool keeps no more addresses than it asks for': {
    seed: 1,
    nodes: 3,
    steps: [
      { do: 'pools', layout: 'byFamily' },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { families: 'both', count: 2 } },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { families: 'both', pool: 'main' } },
    ],
  },
  'a Service without the annotations of OpenELB goes on sharing with one that has them': {
    seed: 1,
    nodes: 3,
    steps: [
      { do: 'eip', exists: true },
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { openelb: true, pool: 'eip' } },
      { do: 'wait', ms: 8000 },
      { do: 'apply', name: 'red/b', pods: ['w1'], options: { openelb: true, ip: '10.0.0.211' } },
      { do: 'check' },
      { do: 'apply', name: 'red/b', pods: ['w1'], options: {} },
    ],
  },
  'the limit of a pool applies only to the family that comes from it': {
    seed: 130218,
    nodes: 3,
    steps: [
      { do: 'limit', isOn: true },
      { do: 'eip', exists: true },
      { do: 'apply', name: 'red/c', pods: ['w2'], options: { pool: 'eip' } },
      { do: 'wait', ms: 2000 },
      { do: 'apply', name: 'red/c', pods: ['w1'], options: { families: 'both', count: 3 } },
    ],
  },
}

testCases(CASES)
