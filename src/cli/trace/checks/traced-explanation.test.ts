import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toResults } from '../../../report/explain/check-result.ts'
import { toExplanation } from '../../../report/explain/explain.ts'
import { asRemark, warning } from '../../../report/findings.ts'
import type { Observations, Outcome } from './observations.ts'
import { addTraces } from './traced-explanation.ts'

const IP = '192.168.5.200'
const SUBNET = asRemark(warning('no host has asked for it', 'use another pool'))

const connect = (outcome: Outcome): Observations => ({
  target: {
    service: 'default/web',
    ip: IP,
    port: 80,
    protocol: 'TCP',
    nodePort: undefined,
    policy: 'Cluster',
    sourceRanges: [],
    pods: [],
    nodes: [{ name: 'w1', addresses: ['172.18.0.3'], podCidrs: [], announces: ['layer2'] }],
  },
  client: { ip: '192.168.5.10', isOnLink: true, node: undefined, attempts: [{ port: 1, outcome }] },
  traces: new Map(),
  window: { minAgeMs: 0, maxAgeMs: 5000 },
})

for (const [what, addresses, outcome, stays] of [
  ['a handshake', [IP], 'answered', false],
  ['a timeout', [IP], 'timeout', true],
  ['a handshake in only one of two families', [IP, 'fd00::1'], 'answered', true],
] as const) {
  test(`traced explanation: the warning about the subnet ${stays ? 'stays' : 'ends'} after ${what}`, () => {
    const before = toExplanation('default/web', addresses, toResults({ subnet: SUBNET }))
    const { checks, remedies, advice } = addTraces(before, [connect(outcome)], [])
    assert.deepEqual([checks.length > 0, remedies.includes('use another pool')], [stays, stays])
    if (!stays) assert.match(advice, /^the handshake works/)
  })
}
