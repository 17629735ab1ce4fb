import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Endpoint } from '../config/model.ts'
import { EndpointCounts, STABLE_MS, countLocalEndpoints } from './endpoint-counts.ts'

test('bgp/endpoint-counts: counts the endpoints of this node that get new connections', () => {
  const endpoint = (nodeName: string, over: Partial<Endpoint> = {}): Endpoint => ({
    nodeName,
    family: 4,
    ready: true,
    serving: true,
    terminating: false,
    ...over,
  })
  const endpoints = [
    endpoint('w1'),
    endpoint('w1'),
    endpoint('w1', { family: 6 }),
    endpoint('w1', { ready: false, serving: false }),
    endpoint('w1', { ready: false, terminating: true }),
    endpoint('w2'),
  ]
  assert.equal(countLocalEndpoints(endpoints, 'w1'), 2)
  assert.equal(countLocalEndpoints(endpoints, 'w3'), 0)
})

test('bgp/endpoint-counts: the first number counts at once, a change when it is stable', () => {
  const counts = new EndpointCounts()
  assert.equal(counts.update('web', 2, 0), 2)
  assert.equal(counts.nextDeadline, Infinity)
  assert.equal(counts.update('web', 3, 100), 2)
  assert.equal(counts.nextDeadline, 100 + STABLE_MS)
  assert.deepEqual(counts.due(99 + STABLE_MS), [])
  assert.deepEqual(counts.due(100 + STABLE_MS), ['web'])
  assert.equal(counts.update('web', 3, 100 + STABLE_MS), 3)
  assert.equal(counts.nextDeadline, Infinity)
})

test('bgp/endpoint-counts: an endpoint that comes and goes changes nothing', () => {
  const counts = new EndpointCounts()
  counts.update('web', 5, 0)
  for (let now = 0; now < 10 * STABLE_MS; now += STABLE_MS / 2) {
    assert.equal(counts.update('web', 4, now), 5)
    assert.equal(counts.update('web', 5, now + STABLE_MS / 4), 5)
  }
  assert.equal(counts.nextDeadline, Infinity)
})

test('bgp/endpoint-counts: without endpoints the next number is the first one again', () => {
  const counts = new EndpointCounts()
  counts.update('web', 1, 0)
  assert.equal(counts.update('web', 0, 1), 0)
  assert.equal(counts.update('web', 4, 2), 4)
})
