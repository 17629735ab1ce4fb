/** As regressions.test.ts, for home nodes. */
import type { Case } from '../run.ts'
import type { ServiceOptions, Step } from '../world/steps.ts'
import { testCases } from './test-cases.ts'

const ALL = ['w1', 'w2', 'w3']

const apply = (name: string, options: ServiceOptions = {}, pods = ['w1']): Step => ({
  do: 'apply',
  name,
  pods,
  options,
})

const CASES: Readonly<Record<string, Case>> = {
  'a node that was cut off puts no healthy one into hold-down when it returns': {
    seed: 110322,
    nodes: 3,
    protects: true,
    steps: [
      { do: 'restrict', rule: 'namespace' },
      { do: 'addHost', ip: '10.0.0.101' },
      { do: 'wait', ms: 500 },
      apply('red/a', {}, ['w1', 'w2']),
      apply('red/b', {}, ['w1', 'w3']),
      apply('red/c', {}, ALL),
      apply('blue/b', {}, ['w2', 'w3']),
      apply('blue/c', {}, ['w3']),
      { do: 'check' },
      // It returns after it has declared one of the two others dead, and before the second.
      { do: 'cut', node: 'w3', ms: 6000, keepsCarrier: true },
    ],
  },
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
  'a power failure changes no home node': {
    seed: 1056,
    nodes: 4,
    plain: true,
    detection: 'steady',
    twoInterfaces: true,
    steps: [
      { do: 'wait', ms: 500 },
      apply('red/b', { ip: '10.0.0.102' }, ['w2']),
      { do: 'check' },
      { do: 'powerFailure', order: [], gapMs: 0, apiLateMs: 0 },
    ],
  },
  'an update of all speakers does not gather the addresses on one node': {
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
  'an address of another class stays when its status is deleted': {
    seed: 1,
    nodes: 3,
    steps: [
      apply('blue/a', { local: true, otherClass: true }),
      { do: 'wait', ms: 8000 },
      { do: 'scale', name: 'blue/a', pods: ALL },
      { do: 'wait', ms: 30_000 },
      { do: 'deleteStatuses' },
    ],
  },
  'a Service that asks for fewer addresses keeps a home node': {
    seed: 8200084,
    nodes: 3,
    plain: true,
    detection: 'steady',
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
  'a failover is final also while the other nodes are in hold-down': {
    seed: 43,
    nodes: 3,
    disablesFailback: true,
    steps: [
      apply('red/a'),
      apply('red/b', { count: 3 }),
      { do: 'check' },
      { do: 'powerFailure', order: ALL, gapMs: 5000, apiLateMs: 0 },
      { do: 'wait', ms: 45_000 },
      { do: 'kill', target: 'w1' },
    ],
  },
  'a speaker that starts beside the last one has a hold-down': {
    seed: 113000367,
    nodes: 3,
    plain: true,
    detection: 'steady',
    steps: [
      apply('red/a', {}, ALL),
      apply('red/b', {}, ['w1', 'w3']),
      apply('red/c', {}, ALL),
      { do: 'fail', node: 'w3', part: 'power' },
      { do: 'wait', ms: 20_000 },
      { do: 'reboot', node: 'w2', ms: 20_000 },
    ],
  },
  'it has one also if its join ends before the last speaker says that it is stable': {
    seed: 1,
    nodes: 3,
    plain: true,
    detection: 'steady',
    steps: [
      ...['red/a', 'red/b', 'red/c', 'blue/a', 'blue/b'].map((name) =>
        apply(name, {}, ['w1', 'w2']),
      ),
      { do: 'check' },
      { do: 'fail', node: 'w3', part: 'power' },
      { do: 'wait', ms: 6000 },
      { do: 'deleteNode' },
      { do: 'reboot', node: 'w2', ms: 20_000 },
    ],
  },
  'speakers agree if the status of a new Service arrives before the deletion of the old one': {
    seed: 156000057,
    nodes: 3,
    steps: [
      apply('blue/a', {}, ALL),
      { do: 'delete', name: 'blue/a', byType: true },
      { do: 'fail', node: 'w2', part: 'api' },
      apply('blue/a', { otherClass: true }, ['w3']),
      { do: 'repair' },
      { do: 'kill', target: 'w3' },
    ],
  },
  'an address leaves a terminating pod when the speaker of the ready pod is back': {
    seed: 179000159,
    nodes: 3,
    protects: true,
    detection: 'fast',
    stepMs: 1,
    steps: [
      { do: 'apply', name: 'blue/a', pods: ['w1'], options: { commonPods: true } },
      { do: 'apply', name: 'blue/b', pods: ['w3'], options: { local: true, commonPods: true } },
      { do: 'kill', target: 'w3' },
      { do: 'check' },
      { do: 'kill', target: 'w1' },
      { do: 'rollOut', name: 'blue/a', pods: ['w2'] },
      { do: 'rollOut', name: 'blue/a', pods: ['w1'] },
    ],
  },
  'one of several addresses stays on its substitute when the dead home node is deleted': {
    seed: 219000123,
    nodes: 5,
    plain: true,
    detection: 'steady',
    steps: [
      { do: 'fail', node: 'w3', part: 'power' },
      apply('red/a', { count: 3 }, [...ALL, 'w4', 'w5']),
      { do: 'check' },
      { do: 'deleteNode' },
    ],
  },
}

testCases(CASES)
