import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildNodeFailureEvent, parseNodeFailureAnnotation } from './action.ts'
import type { NodeFailureInput } from './action.ts'

for (const [input, type, reason, message] of [
  [
    { action: 'removed', pods: 2, services: 1, excludedPods: 1, protectedServices: ['d/db'] },
    'Warning',
    'EndpointsRemoved',
    'the node does not respond: set 2 pods of 1 Service to not ready; an annotation excludes 1 pod; kept the last ready endpoint of d/db. Check the power and the network of the node',
  ],
  [
    { action: 'suppressed', reason: 'tooManyNodes' },
    'Warning',
    'EndpointsNotRemoved',
    'the node does not respond, but its pods stay ready: several nodes failed within a minute. Check the power and the network of the node',
  ],
  [
    { action: 'restored', ms: 25_400 },
    'Normal',
    'EndpointsRestored',
    'the node responds again; its pods were not ready for 25 s',
  ],
] as const) {
  test(`node-failure/action: event of ${input.action}`, () => {
    const value: NodeFailureInput = { node: 'w3', ...input }
    const { annotations, ...event } = buildNodeFailureEvent(value)
    assert.deepEqual(event, { type, reason, message })
    const parsed = parseNodeFailureAnnotation(annotations)
    assert.deepEqual({ ...parsed, ...value }, parsed)
  })
}

test('node-failure/action: the annotation lists at most 20 Services', () => {
  const protectedServices = Array.from({ length: 100 }, (_, i) => `d/s${i}`)
  const event = buildNodeFailureEvent({ action: 'removed', node: 'w3', protectedServices })
  assert.equal(parseNodeFailureAnnotation(event.annotations)?.protectedServices.length, 20)
  assert.match(event.message, /d\/s4 and 95 more\. /)
})

test('node-failure/action: a missing or invalid annotation gives undefined', () => {
  for (const text of ['', '{}', '[', '{"node":1}']) {
    assert.equal(parseNodeFailureAnnotation({ 'bellwether.io/node-failure': text }), undefined)
  }
  assert.equal(parseNodeFailureAnnotation({}), undefined)
})
