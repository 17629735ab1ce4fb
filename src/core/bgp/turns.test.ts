import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseTurn } from './turns.ts'
import type { TurnFacts } from './turns.ts'

const [OLD, NEW] = ['2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z']
const A_YEAR_LATER = Date.parse('2027-01-02T00:00:00Z')
const STATES = {
  current: { established: true, since: NEW },
  outdated: { established: true, since: OLD, outdated: true },
  editedAgain: { established: true, since: NEW, outdated: true },
  down: { established: false, since: NEW },
}

/** Returns the node that has the turn after `node`. `states`: of the ready nodes that report a session. */
function follow(
  node: string | undefined,
  states: Record<string, keyof typeof STATES>,
  changes: Partial<TurnFacts> = {},
): string | undefined {
  const sessions = Object.entries(states).map(([node, it]) => ({ peer: 'p', node, ...STATES[it] }))
  const isEdited = sessions.some((it) => 'outdated' in it)
  const turn = node === undefined ? undefined : { node, since: NEW, sessionSince: OLD }
  return chooseTurn(turn, { sessions, restarting: [], isEdited, ...changes }, A_YEAR_LATER)?.node
}

test('bgp/turns: a node keeps the turn until it has a new session', () => {
  assert.equal(follow('a', { a: 'outdated', b: 'outdated' }), 'a')
  assert.equal(follow('a', { a: 'down', b: 'outdated' }), 'a')
  assert.equal(follow('b', { a: 'current', b: 'down', c: 'outdated' }), 'b')
  assert.equal(follow('a', { a: 'current', b: 'outdated' }), 'b')
  assert.equal(follow('a', { a: 'editedAgain', b: 'outdated' }), 'b')
  assert.equal(follow('b', { a: 'current', b: 'current' }), undefined)
})

test('bgp/turns: a session that was down before the edit does not stop it', () => {
  assert.equal(follow(undefined, { a: 'down', b: 'outdated' }), 'b')
})

test('bgp/turns: a node that is away keeps the turn until another one is current, or none waits', () => {
  assert.equal(follow('a', { b: 'outdated', c: 'down' }), 'a')
  assert.equal(follow('a', { b: 'outdated', c: 'current' }), 'b')
  assert.equal(follow('a', { b: 'down' }), undefined)
  assert.equal(follow('a', {}, { isEdited: true }), 'a', 'the outdated nodes are not ready')
})

test('bgp/turns: a restarting node gets the turn first, and keeps it whatever its old pod reports', () => {
  const restarting = [{ node: 'b', since: OLD }]
  assert.equal(follow(undefined, { a: 'outdated' }, { restarting }), 'b')
  assert.equal(follow('b', { a: 'outdated', b: 'current' }, { restarting }), 'b')
  assert.equal(follow(undefined, { a: 'current' }, { restarting }), undefined, 'only an update')
})
