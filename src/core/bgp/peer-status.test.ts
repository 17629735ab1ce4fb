import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildPeerStatus, findReportedSession, toSessionState } from './peer-status.ts'
import type { SessionStatus } from './session-view.ts'

const session = (over: Partial<SessionStatus> = {}): SessionStatus => ({
  peer: 'router',
  address: '10.9.0.1:179',
  state: 'established',
  since: 0,
  problems: [],
  ...over,
})

test('bgp/peer-status: a session that fails again and again stays the same', () => {
  const lastError = { text: 'connection refused', since: 0 }
  const states = (['idle', 'connect', 'openSent'] as const).map((state) =>
    toSessionState(session({ state, lastError })),
  )
  assert.deepEqual(new Set(states.map((state) => JSON.stringify(state))).size, 1)
  assert.deepEqual(states[0], {
    peer: 'router',
    established: false,
    since: '1970-01-01T00:00:00Z',
    error: 'connection refused',
  })
})

test('bgp/peer-status: counts the nodes and lists the first 20 that fail', () => {
  const nodes = Array.from({ length: 50 }, (_, index) => `w${String(index).padStart(2, '0')}`)
  const status = buildPeerStatus(
    nodes.toReversed().map((node, index) => {
      const state = index % 2 === 0 ? 'established' : 'idle'
      return { node, ...toSessionState(session({ state })) }
    }),
  )
  assert.deepEqual([status.nodes, status.establishedNodes], [50, 25])
  assert.equal(status.failingNodes.length, 20)
  assert.equal(status.failingNodes[0]?.node, 'w00')
})

test('bgp/peer-status: an established session with a problem is among the failing ones', () => {
  const problems = ['no next hop for IPv6']
  const status = buildPeerStatus([{ node: 'w1', ...toSessionState(session({ problems })) }])
  assert.equal(status.establishedNodes, 1)
  assert.equal(status.failingNodes[0]?.error, 'no next hop for IPv6')
})

test('bgp/peer-status: counts the nodes with BFD, if there are any', () => {
  const status = (...sessions: Partial<SessionStatus>[]) =>
    buildPeerStatus(sessions.map((it) => ({ node: 'w1', ...toSessionState(session(it)) })))
  assert.equal(status({ isBfdUp: true }, { isBfdUp: false }, {}).bfdUpNodes, 1)
  assert.equal('bfdUpNodes' in status({}), false)
})

test('bgp/peer-status: a node beyond the list is failing only if all nodes seem to be', () => {
  const lastOf30 = (failing: number, changes: Partial<SessionStatus>) => {
    const sessions = Array.from({ length: 30 }, (_, i) => ({
      node: `w${10 + i}`,
      ...toSessionState(session(i < failing ? changes : {})),
    }))
    return findReportedSession(buildPeerStatus(sessions), 'w39')
  }
  assert.equal(lastOf30(30, { state: 'idle' })?.established, false)
  assert.equal(lastOf30(29, { state: 'idle' }), undefined)
  assert.equal(lastOf30(30, { problems: ['no IPv6'] })?.error, 'no IPv6')
  assert.equal(lastOf30(19, { problems: ['no IPv6'] }), undefined)
})
