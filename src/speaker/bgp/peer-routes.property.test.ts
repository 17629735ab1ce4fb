/** Routers that get only changes, through the BGP thread, have the routes that a merge of all Services gives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { SETTINGS } from '../../../test/fakes/bgp-link.ts'
import { BgpPeer } from '../../../test/fakes/bgp-peer.ts'
import { route, toPeerRoutes } from '../../../test/fakes/bgp-routes.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { ip } from '../../../test/fakes/segment.ts'
import type { BgpSocketEvents } from '../../adapters/sockets/bgp-socket.ts'
import { routesTo } from '../../core/bgp/advertised-routes.ts'
import { prefixKey } from '../../core/bgp/route-table.ts'
import type { ServiceRoutes } from '../../core/bgp/service-routes.ts'
import { compareText } from '../../core/compare.ts'
import type { Steps } from '../../core/steps.ts'
import { formatPrefix } from '../../core/wire/bgp/prefix.ts'
import { BgpLoop } from '../bgp-thread/bgp-loop.ts'
import type { MainToBgp, PeerSettings } from '../messages/bgp-messages.ts'
import { BgpSessions } from './bgp-sessions.ts'
import { RouteDistributor } from './peer-routes.ts'
import type { BgpAnnouncement } from './peer-routes.ts'

const KEYS = ['a/web', 'a/api', 'b/dns', 'b/mail']
const NEXT_HOPS = { 4: ip('192.0.2.10'), 6: ip('2001:db8::10') }
const GRACEFUL_SHUTDOWN = 0xffff_0000

const peerName = fc.constantFrom('p', 'q')
const serviceRoute = fc.record({
  route: fc
    .tuple(
      fc.constantFrom('10.0.0.0/24', '10.0.0.1', '10.0.0.2', '10.0.0.3', 'fd00::1'),
      fc.record({ localPref: fc.constantFrom(100, 7), communities: fc.subarray([1, 2]) }),
      fc.constantFrom({}, {}, { endpointCount: 2 }, { isLeaving: true } as const),
    )
    .map(([text, attributes, more]) => route(text, { ...attributes, ...more })),
  peers: fc.subarray(['p', 'q']),
})
const peerOf = (name: string, address: string) =>
  fc
    .constantFrom<PeerSettings['families'][]>([4], [4, 6])
    .map((families) => ({ ...SETTINGS, name, address: ip(address), peerAsn: 64500, families }))
const serviceStep = fc.record({
  service: fc.constantFrom(...KEYS),
  routes: fc.array(serviceRoute, { maxLength: 3 }),
})
const peersStep = fc.record({
  peers: fc
    .tuple(peerOf('p', '192.0.2.1'), peerOf('q', '192.0.2.2'))
    .chain((peers) => fc.oneof(fc.constant(peers), fc.subarray(peers))),
})
const step = fc.oneof(
  { arbitrary: serviceStep, weight: 10 },
  peersStep,
  fc.record({ steppingBack: fc.option(fc.subarray(KEYS), { nil: undefined, freq: 2 }) }),
  fc.record({ reset: peerName }),
  fc.record({ failsThread: fc.constant(true) }),
)

function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const next = steps.next()
    if (next.done) return next.value
  }
}

/** The network delivers nothing before `settle`, so that changes also meet sessions that wait. */
function startSessions() {
  const [clock, log] = [new FakeClock(), new MemoryLog()]
  const routers = new Map<string, { peer: BgpPeer; reset: () => void }>()
  const network: (() => void)[] = []
  let failThread: () => void = () => undefined
  function connect({ name }: PeerSettings, events: BgpSocketEvents, isAlive: () => boolean) {
    const peer = new BgpPeer({ asn: 64500 })
    let isOpen = true
    const later = (action: () => void) => void network.push(() => isOpen && isAlive() && action())
    if (isAlive()) routers.set(name, { peer, reset: () => later(() => events.closed(undefined)) })
    later(() => events.connected(NEXT_HOPS))
    return {
      nextHops: () => NEXT_HOPS,
      send: (bytes: Uint8Array) =>
        later(() => {
          const answer = peer.receive(bytes)
          events.written(bytes.length)
          if (answer.length > 0) events.received(answer)
        }),
      close() {
        isOpen = false
        if (routers.get(name)?.peer === peer) routers.delete(name)
      },
      onceGone: (done: () => void) => done(),
    }
  }
  const sessions = new BgpSessions({
    clock,
    log,
    onSessions: () => undefined,
    startThread() {
      const exited = Promise.withResolvers<never>()
      let isAlive = true
      failThread = () => {
        isAlive = false
        exited.reject(new Error('exit'))
      }
      const loop = new BgpLoop('w1', {
        clock,
        log,
        random: () => 0,
        unixMs: () => 0,
        toMain: () => undefined,
        connect: (settings, events) => connect(settings, events, () => isAlive),
      })
      const send = (message: MainToBgp) => loop.onMain(structuredClone(message))
      return { send, exited: exited.promise, terminate: () => Promise.resolve() }
    },
  })
  async function settle(peers: readonly PeerSettings[]) {
    // An edited session first marks its routes.
    await clock.advance(400)
    for (let seconds = 0; seconds < 300; seconds++) {
      while (network.length > 0) network.shift()?.()
      if (peers.every(({ name }) => routers.get(name)?.peer.received.includes('keepalive'))) return
      await clock.advance(1000)
    }
    assert.fail('the sessions are not established')
  }
  return { sessions, routers, settle, clock, failThread: () => failThread() }
}

function mergeAll(
  services: ReadonlyMap<string, ServiceRoutes>,
  peers: readonly PeerSettings[],
  steppingBack: readonly string[] = [],
) {
  const affected = steppingBack.flatMap((key) => services.get(key)?.routes ?? [])
  const worse = new Set(affected.map((it) => prefixKey(it.route)))
  const sorted = [...services].sort(([a], [b]) => compareText(a, b))
  const listFor = (peer: PeerSettings) =>
    sorted
      .flatMap(([, { routes }]) => routesTo(peer, routes))
      .map((it) => (worse.has(prefixKey(it)) ? ({ ...it, isLeaving: true } as const) : it))
  const announced = sorted.flatMap(([key, { routes }]) => {
    const names = peers.filter((it) => routesTo(it, routes).length > 0).map(({ name }) => name)
    return names.length > 0 ? [[key, names] as const] : []
  })
  return {
    routes: toPeerRoutes(Object.fromEntries(peers.map((it) => [it.name, listFor(it)]))),
    announced: new Map(announced),
  }
}

test('speaker/peer-routes: after any changes and resets, routers have the merged routes of all Services', async () => {
  const bursts = fc.array(fc.array(step, { minLength: 1, maxLength: 4 }), { minLength: 20 })
  await fc.assert(
    fc.property(peersStep, bursts, async (first, later) => {
      const { sessions, routers, settle, clock, failThread } = startSessions()
      const distributor = new RouteDistributor()
      const services = new Map<string, ServiceRoutes>()
      const announced = new Map<string, BgpAnnouncement | undefined>()
      let peers: readonly PeerSettings[] = []
      let steppingBack: readonly string[] | undefined
      for (const burst of [[first], ...later]) {
        for (const it of burst) {
          if ('peers' in it) peers = it.peers
          else if ('steppingBack' in it) steppingBack = it.steppingBack
          else if ('reset' in it) routers.get(it.reset)?.reset()
          else if ('failsThread' in it) {
            failThread()
            routers.clear()
            await clock.advance(0)
          } else if (it.routes.length > 0) services.set(it.service, { ips: [], routes: it.routes })
          else services.delete(it.service)
          const changed = new Set('service' in it ? [it.service] : [])
          const stepsBack = steppingBack?.includes.bind(steppingBack)
          const result = finish(distributor.update(services, changed, peers, stepsBack))
          if ('peers' in it) sessions.setPeers(peers)
          sessions.setRoutes(result.routes, result.changes)
          for (const [key, announcement] of result.announcements) announced.set(key, announcement)
          const expected = mergeAll(services, peers, steppingBack)
          assert.deepEqual(result.routes, expected.routes)
          for (const key of KEYS) {
            assert.deepEqual(announced.get(key)?.peers, expected.announced.get(key))
          }
        }
        await settle(peers)
        for (const [name, table] of mergeAll(services, peers, steppingBack).routes) {
          const actual = [...(routers.get(name)?.peer.routes ?? [])].map(
            ([text, it]) =>
              [text, [it.localPref, it.communities, it.linkBandwidth?.bytesPerSecond]] as const,
          )
          const expected = [...table.values()].map((it) => {
            const communities = [...it.communities, ...(it.isLeaving ? [GRACEFUL_SHUTDOWN] : [])]
            const bandwidth = it.endpointCount && 125_000 * it.endpointCount
            return [
              formatPrefix(it),
              [it.isLeaving ? 0 : it.localPref, communities, bandwidth],
            ] as const
          })
          assert.deepEqual(new Map(actual), new Map(expected))
        }
      }
    }),
    { numRuns: 100, endOnFailure: true },
  )
})

test('speaker/peer-routes: a new or deleted Service changes only its own prefix', (t) => {
  const routesOf = (i: number) => ({
    ips: [],
    routes: [{ route: route(`10.0.0.${i}`), peers: [] }],
  })
  const services = new Map(Array.from({ length: 100 }, (_, i) => [`a/${i}`, routesOf(i)]))
  const [distributor, peers] = [new RouteDistributor(), [SETTINGS]]
  finish(distributor.update(services, new Set(services.keys()), peers))
  services.set('a/100', routesOf(100)).delete('a/0')
  const get = t.mock.method(services, 'get')
  const { changes } = finish(distributor.update(services, new Set(['a/0', 'a/100']), peers))
  assert.deepEqual([...(changes.get('router')?.values() ?? [])], [undefined, route('10.0.0.100')])
  assert.equal(get.mock.callCount(), 2)
})

test('speaker/peer-routes: Services with equal routes to one prefix merge as all others do', async () => {
  const toRoutes = (...all: Parameters<typeof route>[1][]) =>
    all.map((attributes) => ({ route: route('10.0.0.0/24', attributes), peers: [] }))
  const routes = fc.constantFrom(
    toRoutes(),
    toRoutes({ communities: [1] }),
    toRoutes({ endpointCount: 2 }),
    toRoutes({ isLeaving: true, communities: [2] }, { localPref: 7 }),
    toRoutes({ isLeaving: true }),
  )
  const burst = fc.array(fc.tuple(fc.constantFrom(...'abcdefghijkl'), routes), {
    maxLength: 20,
    size: 'max',
  })
  await fc.assert(
    fc.property(fc.array(burst), (bursts) => {
      const [distributor, peers] = [new RouteDistributor(), [SETTINGS]]
      const services = new Map<string, ServiceRoutes>()
      for (const changes of bursts) {
        for (const [key, routes] of changes) {
          if (routes.length > 0) services.set(key, { ips: [], routes })
          else services.delete(key)
        }
        const result = finish(
          distributor.update(services, new Set(changes.map(([key]) => key)), peers),
        )
        assert.deepEqual(result.routes, mergeAll(services, peers).routes)
      }
    }),
  )
})
