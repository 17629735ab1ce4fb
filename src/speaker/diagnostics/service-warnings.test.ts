import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BusyClock, FakeClock } from '../../../test/fakes/clock.ts'
import type { ServiceWarning } from '../../core/config/crd/configuration-state.ts'
import { ServiceWarnings } from './service-warnings.ts'

function setUp(clock = new FakeClock()) {
  const events: string[] = []
  const published: (readonly ServiceWarning[])[] = []
  const state = { services: [] as readonly string[], isIsolated: false, createdAt: 'first' }
  const warnings = new ServiceWarnings({
    clock,
    record: (service) => void events.push(service),
    publish: (list) => void published.push(list),
    isIsolated: () => state.isIsolated,
    createdAt: () => state.createdAt,
  })
  warnings.add('EndpointsUnreachable', () => new Map(state.services.map((it) => [it, 'm'])))
  const hold = (ms: number, ...services: string[]) => {
    state.services = services
    return clock.advance(ms)
  }
  return { events, published, state, warnings, hold }
}

test('speaker/service-warnings: a warning has one event, and goes with its cause', async () => {
  const { events, published, hold } = setUp()
  await hold(7_200_000, 'd/web')
  await hold(5000)
  const warning = { reason: 'EndpointsUnreachable', message: 'm', services: ['d/web'] }
  assert.deepEqual([events, published], [['d/web'], [[warning], []]])
  await hold(60_000, 'd/web')
  assert.equal(events.length, 1, 'it has only returned')
  await hold(700_000)
  await hold(60_000, 'd/web')
  assert.equal(events.length, 2)
})

test('speaker/service-warnings: a Service that is created again gets its own event', async () => {
  const { events, state, hold } = setUp()
  await hold(60_000, 'd/web')
  state.createdAt = 'second'
  await hold(60_000, 'd/web')
  assert.deepEqual(events, ['d/web', 'd/web'])
})

test('speaker/service-warnings: there is none for a moment, or from a node that is cut off', async () => {
  const { events, published, state, hold } = setUp()
  await hold(5000, 'd/web')
  await hold(5000)
  state.isIsolated = true
  await hold(60_000, 'd/web')
  assert.deepEqual([events, published], [[], []])
})

test('speaker/service-warnings: the events of many Services come in portions', async () => {
  const { events, published, warnings, hold } = setUp()
  const services = Array.from({ length: 200 }, (_, i) => `d/${i}`)
  await hold(10_000, ...services)
  assert.equal(events.length, 20)
  await hold(600_000, ...services)
  assert.deepEqual(events, services)
  assert.deepEqual(
    published.map(([it]) => it?.services.length),
    [50],
  )
  assert.deepEqual(warnings.current[0]?.services, services)
})

test('speaker/service-warnings: other work runs while a source visits many Services', async () => {
  const clock = new BusyClock()
  const { events, warnings, hold } = setUp(clock)
  const order: string[] = []
  warnings.add('L2AdvertisementMissing', function* () {
    clock.after(0, () => order.push('other'))
    yield
    order.push('source')
    return new Map([['d/web', 'm']])
  })
  await hold(60_000)
  assert.deepEqual([order.slice(0, 2), events], [['other', 'source'], ['d/web']])
})
