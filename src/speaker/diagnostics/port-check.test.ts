import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { clockUntil } from '../../adapters/process/clock.ts'
import { PortCheck } from './port-check.ts'

function setUp(...addresses: string[]) {
  const clock = new FakeClock()
  const stop = new AbortController()
  const closed = new Set<string>()
  const probed: string[] = []
  const check = new PortCheck(clockUntil(stop.signal, clock), (address) => {
    probed.push(address)
    return Promise.resolve(closed.has(address) ? 'silent' : 'open')
  })
  check.setAddresses(addresses)
  return {
    clock,
    closed,
    probed,
    check,
    stop,
    states: () => Object.fromEntries(check.states(clock.now())),
  }
}

test('speaker/port-check: probes all ports first, then one open port per round', async () => {
  const { clock, probed, states } = setUp('a', 'b', 'c')
  await clock.advance(3000)
  assert.deepEqual(probed.splice(0), ['a', 'b', 'c'])
  await clock.advance(9000)
  assert.deepEqual(probed, ['a', 'b', 'c'])
  assert.deepEqual(states()['b'], { state: 'open', durationMs: 9000 })
})

test('speaker/port-check: probes a closed port every round and measures how long it is closed', async () => {
  const { clock, closed, probed, states } = setUp('a', 'b')
  closed.add('b')
  await clock.advance(3000)
  probed.splice(0)
  await clock.advance(9000)
  assert.equal(probed.filter((address) => address === 'b').length, 3)
  assert.deepEqual(states()['b'], { state: 'silent', durationMs: 9000 })
  closed.clear()
  await clock.advance(3000)
  assert.deepEqual(states()['b'], { state: 'open', durationMs: 0 })
})

test('speaker/port-check: probes a hundred closed ports in several rounds', async () => {
  const addresses = Array.from({ length: 100 }, (_, i) => `${i}`)
  const { clock, closed, probed } = setUp(...addresses)
  for (const address of addresses) closed.add(address)
  await clock.advance(3000)
  assert.equal(probed.length, 16)
  await clock.advance(18_000)
  assert.equal(new Set(probed).size, 100)
})

test('speaker/port-check: forgets removed addresses, and stops when closed', async () => {
  const { clock, probed, check, stop, states } = setUp('a', 'b')
  await clock.advance(3000)
  check.setAddresses(['a'])
  assert.deepEqual(Object.keys(states()), ['a'])
  stop.abort()
  probed.splice(0)
  await clock.advance(60_000)
  assert.deepEqual(probed, [])
})

test('speaker/port-check: after a return, a closed port counts again only if a new probe fails', async () => {
  const { clock, closed, check, states } = setUp('a', 'b')
  closed.add('a').add('b')
  await clock.advance(13_000)
  closed.delete('a')
  for (const address of ['a', 'b']) check.recheck(address)
  assert.deepEqual(states(), {})
  await clock.advance(1)
  assert.deepEqual(states(), {
    a: { state: 'open', durationMs: 1 },
    b: { state: 'silent', durationMs: 10_001 },
  })
})
