import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NEW_ENDPOINT_MS, NewEndpoints } from './new-endpoints.ts'

const READY = { family: 4, ready: true, serving: true, terminating: false } as const

/** Returns the nodes with only new endpoints after each step: time, then the nodes with endpoints. */
function newNodes(...steps: readonly (readonly [now: number, ...nodes: string[]])[]): string[][] {
  const endpoints = new NewEndpoints()
  return steps.map(([now, ...nodes]) => {
    const current = nodes.map((nodeName) => ({ ...READY, nodeName }))
    return [...endpoints.update('default/web', current, now)]
  })
}

test('election/new-endpoints: an endpoint on another node is new for a while', () => {
  const steps = newNodes(
    [0, 'w1'],
    [10, 'w1', 'w2'],
    [NEW_ENDPOINT_MS + 9, 'w1', 'w2'],
    [NEW_ENDPOINT_MS + 10, 'w1', 'w2'],
  )
  assert.deepEqual(steps, [[], ['w2'], ['w2'], []])
})

test('election/new-endpoints: a Service is due when its next endpoint is not new any more', () => {
  const endpoints = new NewEndpoints()
  const on = (...nodes: readonly string[]) => nodes.map((nodeName) => ({ ...READY, nodeName }))
  endpoints.update('default/web', on('w1'), 0)
  assert.equal(endpoints.nextDeadline, Infinity)
  endpoints.update('default/web', on('w1', 'w2'), 10)
  endpoints.update('default/web', on('w1', 'w2', 'w3'), 500)
  assert.equal(endpoints.nextDeadline, NEW_ENDPOINT_MS + 10)
  assert.deepEqual(endpoints.due(NEW_ENDPOINT_MS + 9), [])
  assert.deepEqual(endpoints.due(NEW_ENDPOINT_MS + 10), ['default/web'])
  endpoints.update('default/web', on('w1', 'w2', 'w3'), NEW_ENDPOINT_MS + 10)
  assert.equal(endpoints.nextDeadline, NEW_ENDPOINT_MS + 500)
  endpoints.update('default/web', [], NEW_ENDPOINT_MS + 20)
  assert.equal(endpoints.nextDeadline, Infinity)
})

test('election/new-endpoints: without an alternative, none is new', () => {
  assert.deepEqual(newNodes([0, 'w1', 'w2'], [1, 'w3'], [2], [3, 'w1']), [[], [], [], []])
})
