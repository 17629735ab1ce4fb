import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InService } from './in-service.ts'

const [V4, V6] = ['10.0.0.1', 'fd00::1']
const BOTH = [V4, V6]

function start() {
  const it = new InService()
  it.setWatching(true)
  return { it, states: () => BOTH.map((ip) => it.stateOf(ip)).join() }
}

test('election/in-service: an address is in service from its first status until no Service has it', () => {
  const { it, states } = start()
  it.setService('a/a', [], BOTH)
  assert.deepEqual(Object.fromEntries(it.takeChanges()), { [V4]: true, [V6]: true })
  it.addStatus('a/a', 'w1', [V4], BOTH)
  it.removeStatus('a/a', 'w1')
  it.setService('a/a', BOTH, BOTH)
  it.setService('b/b', [], [V4])
  assert.equal(states(), 'inService,unannounced')
  it.setService('a/a', BOTH, [])
  assert.equal(states(), 'inService,free')
  assert.deepEqual(Object.fromEntries(it.takeChanges()), { [V4]: false, [V6]: false })
})

test('election/in-service: a status counts if it comes before the address, and only for its Service', () => {
  const { it, states } = start()
  it.addStatus('a/a', 'w1', [V4], [])
  it.setService('a/a', [], BOTH)
  it.addStatus('a/deleted', 'w1', [V6], [])
  assert.equal(states(), 'inService,unannounced')
})

test('election/in-service: a late status does not count after its node has written the next one', () => {
  const { it, states } = start()
  it.addStatus('a/a', 'w1', [V4], ['10.0.0.2'])
  it.addStatus('a/a', 'w2', [V6], ['10.0.0.2'])
  it.addStatus('a/a', 'w1', ['10.0.0.2'], ['10.0.0.2'])
  it.setService('a/a', [], BOTH)
  assert.equal(states(), 'unannounced,inService')
})

test('election/in-service: a status without addresses counts for all, also for later ones', () => {
  const { it, states } = start()
  it.setService('a/a', [], [V4])
  it.addStatus('a/a', 'w1', 'all', [V4])
  it.setService('a/a', [V4], BOTH)
  assert.equal(states(), 'inService,inService')
})

test('election/in-service: a deleted status of MetalLB does not count for later addresses', () => {
  const { it, states } = start()
  it.setService('a/a', [], [V4])
  it.addStatus('a/a', 'w1', 'all', [V4])
  it.addStatus('a/a', 'w2', [V4], [V4])
  it.removeStatus('a/a', 'w1')
  it.setService('a/a', [V4], BOTH)
  assert.equal(states(), 'inService,unannounced')
})

test('election/in-service: an address is in service if this speaker may have missed its status', () => {
  const starting = new InService()
  starting.setService('a/a', [], [V4])
  assert.equal(starting.stateOf(V4), 'inService')
  const { it, states } = start()
  it.setService('a/a', [], [V4])
  it.setWatching(false)
  it.setService('a/a', [V4], BOTH)
  assert.equal(states(), 'inService,inService')
})
