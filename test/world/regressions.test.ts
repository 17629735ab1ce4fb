/** Cases that once violated an invariant, as search.ts prints them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from './run.ts'
import type { Case } from './run.ts'

const LARGE = { pool: 'large', families: 'both', count: 16 } as const

const MENDED: Readonly<Record<string, Case>> = {
  'with policy Local, the first owner becomes the home node': {
    seed: 6,
    nodes: 3,
    steps: [
      {
        do: 'apply',
        name: 'blue/c',
        pods: ['w1', 'w2'],
        options: { local: true, ip: '10.0.0.104' },
      },
    ],
  },
  'egress works beside all-nodes in the advertisement of another pool': {
    seed: 8,
    nodes: 3,
    steps: [
      { do: 'advertise', allNodes: true },
      { do: 'apply', name: 'blue/b', pods: ['w1', 'w2', 'w3'], options: { egress: true } },
    ],
  },
  'a ServiceL2Status is written again if its deletion overtakes an answer': {
    seed: 12,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w2'], options: { pool: 'extra', affinity: true } },
      { do: 'apply', name: 'red/b', pods: ['w2'], options: { pool: 'extra', ip: '10.0.0.102' } },
      { do: 'apply', name: 'red/c', pods: ['w2'], options: { pool: 'extra', ip: '10.0.0.102' } },
      { do: 'apply', name: 'blue/a', pods: ['w1'], options: { affinity: true } },
      { do: 'apply', name: 'blue/b', pods: ['w2'], options: { ip: 'invalid' } },
      { do: 'apply', name: 'blue/c', pods: ['w1', 'w2'], options: { affinity: true } },
      { do: 'check' },
      { do: 'deleteStatuses' },
      { do: 'deleteStatuses' },
    ],
  },
  'addresses are retained if their Service is deleted while no controller leads': {
    seed: 51,
    nodes: 3,
    steps: [
      { do: 'pools', layout: 'one', retain: true },
      { do: 'apply', name: 'red/c', pods: ['w1', 'w2', 'w3'], options: { count: 3 } },
      {
        do: 'apply',
        name: 'blue/b',
        pods: ['w1', 'w2', 'w3'],
        options: { ip: '10.0.0.102', count: 3 },
      },
      { do: 'check' },
      { do: 'cut', node: 'w2', ms: 6000, keepsCarrier: true },
      { do: 'delete', name: 'red/c' },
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
  'addresses in three pools are all announced': {
    seed: 191,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'blue/b', pods: ['w1'], options: { count: 3 } },
      { do: 'pools', layout: 'split' },
    ],
  },
  'after a node failure, a scale-up resets no connection to an all-nodes address': {
    seed: 1,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w3'], options: { local: true, allNodes: true } },
      { do: 'check' },
      { do: 'cut', node: 'w3', ms: 6000, keepsCarrier: false },
      { do: 'check' },
      { do: 'scale', name: 'red/a', pods: ['w1', 'w2', 'w3'] },
    ],
  },
  'addresses that all nodes have served make room for others': {
    seed: 225,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2'], options: { ...LARGE, allNodes: true } },
      { do: 'apply', name: 'red/b', pods: ['w1', 'w2'], options: { ...LARGE, allNodes: true } },
      { do: 'wait', ms: 8000 },
      { do: 'apply', name: 'red/a', pods: [], options: LARGE },
      { do: 'apply', name: 'red/c', pods: ['w1', 'w2'], options: { ...LARGE, allNodes: true } },
      { do: 'apply', name: 'blue/a', pods: ['w1', 'w2'], options: { ...LARGE, allNodes: true } },
      { do: 'wait', ms: 13 * 60_000 },
    ],
  },
  'a Service that changes its sharing key gets the home node of its new address': {
    seed: 93,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/c', pods: ['w1'], options: { sharingKey: 'y' } },
      { do: 'apply', name: 'red/a', pods: ['w2'], options: { sharingKey: 'x' } },
      { do: 'check' },
      { do: 'apply', name: 'blue/b', pods: ['w2', 'w3'], options: { sharingKey: 'y' } },
      { do: 'apply', name: 'blue/b', pods: ['w1', 'w2', 'w3'], options: { sharingKey: 'x' } },
    ],
  },
  'a shared address stays with its new owner although one Service asks for several': {
    seed: 66,
    nodes: 3,
    steps: [
      { do: 'apply', name: 'blue/a', pods: ['w1', 'w2'], options: { sharingKey: 'x', count: 2 } },
      { do: 'apply', name: 'blue/b', pods: ['w1'], options: { families: 'both', sharingKey: 'x' } },
      { do: 'reboot', node: 'w1', ms: 6000 },
    ],
  },
  'after a restart of all speakers, no Service takes the address of another host': {
    seed: 2,
    nodes: 3,
    steps: [
      { do: 'addHost', ip: '10.0.0.102' },
      { do: 'apply', name: 'red/a', pods: ['w3'], options: { ip: '10.0.0.102' } },
      { do: 'check' },
      { do: 'replaceSpeakers', atOnce: true },
      { do: 'check' },
      { do: 'wait', ms: 3 * 60_000 },
    ],
  },
}

/** These still fail. Move a case up with its mend. */
const OPEN: Readonly<Record<string, Case>> = {
  'a connection survives two restarts of all speakers at once': {
    seed: 11,
    nodes: 5,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w3'], options: {} },
      { do: 'check' },
      { do: 'replaceSpeakers', atOnce: true },
      { do: 'scale', name: 'red/a', pods: ['w1', 'w2', 'w3', 'w4', 'w5'] },
      { do: 'wait', ms: 8000 },
      { do: 'replaceSpeakers', atOnce: true },
    ],
  },
  'no Service takes the address of another host if all speakers restart during its probe': {
    seed: 73,
    nodes: 5,
    steps: [
      { do: 'addHost', ip: '10.0.0.102' },
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2'], options: { count: 2 } },
      { do: 'replaceSpeakers', atOnce: true },
    ],
  },
}

for (const [name, failing] of Object.entries({ ...MENDED, ...OPEN })) {
  const skip =
    name in OPEN && process.env['OPEN_CASES'] !== '1' && 'not mended: OPEN_CASES=1 runs it'
  test(name, { skip }, async () => assert.deepEqual((await run(failing)).violations, []))
}
