import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InterfaceStateTracker } from './interface-states.ts'

const states = (tracker: InterfaceStateTracker): Record<string, string> =>
  Object.fromEntries(tracker.current)

test('layer2/interface-states: an interface that is up has no state', () => {
  const tracker = new InterfaceStateTracker(30_000)
  tracker.update(['eth1'], new Set(['eth0', 'eth1']), 0)
  assert.deepEqual(states(tracker), {})
  assert.equal(tracker.nextDeadline, Infinity)
})

test('layer2/interface-states: an interface that returns is held down for the preempt delay', () => {
  const tracker = new InterfaceStateTracker(30_000)
  tracker.update(['eth1'], new Set(['eth0']), 0)
  assert.deepEqual(states(tracker), { eth1: 'down' })
  tracker.update(['eth1'], new Set(['eth0', 'eth1']), 1000)
  assert.deepEqual(states(tracker), { eth1: 'holdDown' })
  assert.equal(tracker.nextDeadline, 31_000)
  tracker.update(['eth1'], new Set(['eth0', 'eth1']), 30_999)
  assert.deepEqual(states(tracker), { eth1: 'holdDown' })
  tracker.update(['eth1'], new Set(['eth0', 'eth1']), 31_000)
  assert.deepEqual(states(tracker), {})
})

test('layer2/interface-states: an interface that fails during hold-down is down again', () => {
  const tracker = new InterfaceStateTracker(30_000)
  tracker.update(['eth1'], new Set(), 0)
  tracker.update(['eth1'], new Set(['eth1']), 1)
  tracker.update(['eth1'], new Set(['eth0']), 2)
  assert.deepEqual(states(tracker), { '*': 'holdDown', eth1: 'down' })
})

test('layer2/interface-states: `*` is down while no interface is up', () => {
  const tracker = new InterfaceStateTracker(0)
  tracker.update([], new Set(), 0)
  assert.deepEqual(states(tracker), { '*': 'down' })
  tracker.update([], new Set(['eth0']), 1)
  assert.deepEqual(states(tracker), {}, 'no hold-down without a preempt delay')
})

test('layer2/interface-states: an interface that no advertisement lists any more has no state', () => {
  const tracker = new InterfaceStateTracker(30_000)
  tracker.update(['eth1'], new Set(['eth0']), 0)
  tracker.update([], new Set(['eth0']), 1)
  assert.deepEqual(states(tracker), {})
})
