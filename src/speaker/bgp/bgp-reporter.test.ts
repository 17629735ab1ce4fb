import assert from 'node:assert/strict'
import { test } from 'node:test'
import { route } from '../../../test/fakes/bgp-routes.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import type { BgpSessionState } from '../../core/config/crd/configuration-state.ts'
import type { SessionStatus } from '../messages/bgp-messages.ts'
import { BgpReporter } from './bgp-reporter.ts'

function setUp() {
  const clock = new FakeClock()
  const events: string[] = []
  const published: (readonly BgpSessionState[])[] = []
  let writers = 0
  const reporter = new BgpReporter('w1', clock, {
    recordEvent: (service, type, reason, message) =>
      void events.push(`${service} ${type} ${reason}: ${message}`),
    startStatusWriter() {
      writers++
      return () => undefined
    },
    publishSessions: (sessions) => void published.push(sessions),
  })
  return { clock, events, published, reporter, writers: () => writers }
}

const announced = (...peers: string[]) =>
  new Map([['default/web', { peers, ips: ['10.0.0.1', 'fd00::1'] }]])

const WITHDRAWN = new Map([['default/web', undefined]])

const session = (state: SessionStatus['state']): SessionStatus[] => [
  { peer: 'p', address: '10.9.0.1:179', state, since: 0, problems: [] },
]

test('speaker/bgp-reporter: a Service is not announced before a session with one of its peers is established', () => {
  const { events, reporter } = setUp()
  reporter.changeAnnounced(announced('q'))
  reporter.setSessions(session('established'))
  reporter.setSessions(session('connect'))
  reporter.changeAnnounced(announced('p'))
  assert.equal(events.length, 0)
  reporter.setSessions(session('established'))
  reporter.setSessions(session('established'))
  assert.equal(events.length, 1)
})

test('speaker/bgp-reporter: records one event per announcement', () => {
  const { events, reporter, writers } = setUp()
  reporter.changeAnnounced(WITHDRAWN)
  assert.equal(writers(), 0)
  reporter.setSessions(session('established'))
  reporter.changeAnnounced(announced('p'))
  reporter.changeAnnounced(announced('p', 'q'))
  assert.deepEqual(events, [
    'default/web Normal nodeAssigned: announcing from node "w1" with protocol "bgp": to p',
  ])
  assert.deepEqual(
    reporter.addresses.map(({ ip }) => ip),
    ['10.0.0.1', 'fd00::1'],
  )
  reporter.changeAnnounced(WITHDRAWN)
  reporter.changeAnnounced(announced('p'))
  assert.deepEqual([events.length, writers()], [2, 1])
})

test('speaker/bgp-reporter: a shared address is announced until its last Service leaves it', () => {
  const { reporter } = setUp()
  const change = (service: string, ...ips: string[]) => {
    reporter.changeAnnounced(
      new Map([[service, ips.length > 0 ? { peers: ['p'], ips } : undefined]]),
    )
    return [...new Set(reporter.sortedAddresses.map(({ ip }) => ip))]
  }
  change('a/web', '10.0.0.1')
  assert.deepEqual(change('a/dns', '10.0.0.1'), ['10.0.0.1'])
  assert.deepEqual(change('a/dns', '10.0.0.1', 'fd00::1'), ['10.0.0.1', 'fd00::1'])
  assert.deepEqual(change('a/web'), ['10.0.0.1', 'fd00::1'])
  assert.deepEqual(change('a/dns', '10.0.0.2'), ['10.0.0.2'])
  assert.deepEqual(change('a/dns'), [])
})

test('speaker/bgp-reporter: keeps the routes to more than one address, until they or their peer are gone', () => {
  const { reporter } = setUp()
  const [single, wide] = [route('10.0.0.1'), { ...route('10.0.0.0'), length: 24 }]
  const change = (byPeer: Record<string, Record<string, typeof single | undefined>>) => {
    const peers = Object.entries(byPeer)
    reporter.changeRoutes(new Map(peers.map(([peer, it]) => [peer, new Map(Object.entries(it))])))
    return reporter.aggregates
  }
  assert.deepEqual(change({ p: { single, wide }, q: { wide } }), [wide, wide])
  assert.deepEqual(change({ p: { wide: undefined }, q: {} }), [wide])
  assert.deepEqual(change({ p: {} }), [])
})

test('speaker/bgp-reporter: publishes the first sessions at once, and later changes together', async () => {
  const { clock, published, reporter, writers } = setUp()
  reporter.setSessions(session('connect'))
  assert.equal(published.length, 1)
  assert.equal(writers(), 1, 'it deletes the status objects of the previous process')
  reporter.setSessions(session('openSent'))
  reporter.setSessions(session('established'))
  await clock.advance(1000)
  assert.deepEqual(
    published.map(([it]) => it?.established),
    [false, true],
  )
})

test('speaker/bgp-reporter: an address is withdrawn only if no Service has it after the change', () => {
  const { reporter } = setUp()
  const change = (ipsOf: Record<string, string[]>) =>
    reporter.changeAnnounced(
      new Map(
        Object.entries(ipsOf).map(([key, ips]) => [
          key,
          ips[0] ? { peers: ['p'], ips } : undefined,
        ]),
      ),
    )
  assert.deepEqual(change({ a: ['10.0.0.1'], b: ['10.0.0.1', 'fd00::1'] }), [])
  assert.deepEqual(change({ b: [] }), ['fd00::1'])
  assert.deepEqual(change({ a: [], b: ['10.0.0.1'] }), [])
  assert.ok(reporter.announces('10.0.0.1'))
  assert.deepEqual(change({ b: ['10.0.0.2'] }), ['10.0.0.1'])
  assert.ok(!reporter.announces('10.0.0.1'))
})
