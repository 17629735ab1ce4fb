import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeReason } from '../../core/bgp/node-reasons.ts'
import type { BgpServiceState } from '../../core/bgp/unannounced-service.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import type { ServiceCandidates } from '../../core/election/candidates/eligibility.ts'
import { electionOrder } from '../../core/election/candidates/order.ts'
import type { OwnerView } from '../messages/messages.ts'
import { ReportedOwners } from './reported-owners.ts'
import { UnannouncedServices } from './unannounced-services.ts'

const SERVICE = 'default/nginx'
const NO_ENDPOINTS: ServiceCandidates = {
  candidates: [],
  homeCandidates: ['w1'],
  reason: 'noEndpoints',
}
const noEligibleNode = (ineligible: ServiceCandidates['ineligible'] = {}): ServiceCandidates => ({
  candidates: [],
  homeCandidates: ['w1'],
  reason: 'noEligibleNode',
  ineligible,
})

function setUp(self = 'w1', ...members: string[]) {
  const bgp = new Map<string, BgpServiceState>()
  const clock = new FakeClock()
  const events: string[] = []
  const owners = new ReportedOwners()
  const services = new UnannouncedServices({
    self,
    clock,
    owners,
    record: (service, type, reason, message) => {
      events.push(`${service} ${type} ${reason}: ${message}`)
    },
    explainBgp: (service) => bgp.get(service) ?? { state: 'notAdvertised' },
    isAnswered: () => Promise.resolve(false),
  })
  if (members.length > 0) services.setMembers(members)
  const hold = (result: ServiceCandidates | undefined, ms = 5000) => {
    services.setWithoutCandidates(new Map([[SERVICE, result]]))
    return clock.advance(ms)
  }
  /** Sets the owner of 10.0.0.1 for each Service on it. */
  const own = (...views: Omit<OwnerView, 'ip' | 'state'>[]) => {
    const ip = '10.0.0.1'
    const changes = [{ ip, owners: views.map((view) => ({ ...view, ip, state: 'none' as const })) }]
    services.ownersChanged(owners.apply(changes))
  }
  return { services, clock, events, hold, bgp, own }
}

const unannounced = (reason: NodeReason, message = `${reason} (w1)`): BgpServiceState => ({
  state: 'unannounced',
  reasons: [reason],
  message,
})

test('speaker/unannounced-services: a Service with only a BGPAdvertisement needs no L2Advertisement', async () => {
  const { services, events, hold, bgp } = setUp()
  bgp.set(SERVICE, { state: 'announced' })
  await hold({ ...NO_ENDPOINTS, reason: 'noMatchingAdvertisement' })
  assert.deepEqual([events, (await services.list()).size], [[], 0])
  await hold(NO_ENDPOINTS)
  assert.equal(events.length, 1)
})

test('speaker/unannounced-services: records that one of two addresses is not advertised', async () => {
  const { services, events, hold, bgp } = setUp()
  const partial = {
    candidates: [],
    homeCandidates: ['w1'],
    skipped: { 'fd00::1': 'noMatchingAdvertisement' },
  } as const
  bgp.set(SERVICE, { state: 'announced' })
  await hold(partial)
  assert.deepEqual([events, (await services.list()).size], [[], 0])
  bgp.delete(SERVICE)
  services.update(services.withoutLayer2)
  await hold(partial)
  assert.deepEqual(events, [
    'default/nginx Warning notAnnounced: not announced (noMatchingAdvertisement): fd00::1: no L2Advertisement or BGPAdvertisement selects both its pool and the Service; create or correct one',
  ])
})

test('speaker/unannounced-services: records the failure of the only advertised address', async () => {
  const { clock, events, hold, own } = setUp()
  await hold({
    candidates: [],
    homeCandidates: ['w1'],
    skipped: { 'fd00::1': 'noMatchingAdvertisement' },
  })
  own({ service: SERVICE, owner: undefined, why: 'all candidates failed' })
  await clock.advance(5000)
  assert.equal(events.length, 2)
  assert.match(events[1] ?? '', /noCandidateAlive/)
})

test('speaker/unannounced-services: records that no node announces a Service by BGP', async () => {
  const { services, clock, events, hold, bgp } = setUp()
  bgp.set(SERVICE, { state: 'announced' })
  await hold({ ...NO_ENDPOINTS, reason: 'noMatchingAdvertisement' })
  bgp.set(SERVICE, unannounced('noSession'))
  services.update(services.withoutLayer2)
  await clock.advance(5000)
  assert.deepEqual(events, [
    'default/nginx Warning notAnnounced: not announced (noBgpRoute): noSession (w1)',
  ])
})

test('speaker/unannounced-services: records the lack of a BGP session or peer also after that of endpoints', async () => {
  const { services, clock, events, hold, bgp } = setUp()
  bgp.set(SERVICE, unannounced('noEndpoints'))
  await hold({ ...NO_ENDPOINTS, reason: 'noMatchingAdvertisement' })
  bgp.set(SERVICE, unannounced('noSession'))
  services.update(services.withoutLayer2)
  await clock.advance(5000)
  assert.match(events[1] ?? '', /noSession/)
  const noFamily = unannounced('noMatchingPeer', 'fd00::1: no session carries IPv6')
  for (const result of [unannounced('noEndpoints'), noFamily]) {
    bgp.set(SERVICE, result)
    services.update(services.withoutLayer2)
    await clock.advance(5000)
  }
  assert.match(events.at(-1) ?? '', /no session carries IPv6/)
})

test('speaker/unannounced-services: records the error of a session that comes after the first event', async () => {
  const { services, clock, events, hold, bgp } = setUp()
  const failing = (error: string) => ({ ...unannounced('noSession', error), errors: [error] })
  bgp.set(SERVICE, failing('not established yet'))
  await hold({ ...NO_ENDPOINTS, reason: 'noMatchingAdvertisement' })
  for (let i = 0; i < 2; i++) {
    bgp.set(SERVICE, failing('no OPEN message'))
    services.update(services.withoutLayer2)
    await clock.advance(5000)
  }
  assert.deepEqual(
    events.map((it) => it.split(': ').at(-1)),
    ['not established yet', 'no OPEN message'],
  )
})

for (const intervalMs of [3000, 10_000]) {
  test(`speaker/unannounced-services: records one event for a session whose error changes every ${intervalMs} ms`, async () => {
    const { services, clock, events, hold, bgp } = setUp()
    await hold({ ...NO_ENDPOINTS, reason: 'noMatchingAdvertisement' }, 0)
    for (let i = 0; i < 20; i++) {
      const error = i % 2 === 0 ? 'connection refused' : 'no route to the peer'
      bgp.set(SERVICE, {
        state: 'unannounced',
        reasons: ['noSession'],
        errors: [error],
        message: error,
      })
      services.update(services.withoutLayer2)
      await clock.advance(intervalMs)
    }
    assert.equal(events.length, 1)
  })
}

test('speaker/unannounced-services: records a reason once, after it has lasted for 5 s', async () => {
  const { events, hold } = setUp()
  await hold(NO_ENDPOINTS, 4999)
  assert.deepEqual(events, [])
  await hold(NO_ENDPOINTS, 1)
  await hold(NO_ENDPOINTS, 60_000)
  assert.deepEqual(events, [
    'default/nginx Warning notAnnounced: not announced (noEndpoints): no endpoint is ready; check the pods of the Service',
  ])
})

test('speaker/unannounced-services: records a reason that returns, but not one that passes', async () => {
  const { events, hold } = setUp()
  await hold(NO_ENDPOINTS, 3000)
  await hold(undefined, 3000)
  assert.deepEqual(events, [])
  await hold(NO_ENDPOINTS)
  await hold(undefined)
  await hold(NO_ENDPOINTS)
  assert.equal(events.length, 2)
})

test('speaker/unannounced-services: lists the nodes for each reason, and ignores other nodes with the same reasons', async () => {
  const { events, hold } = setUp()
  await hold(
    noEligibleNode({
      w1: 'noLocalEndpoints',
      w2: 'nodeLabeledExcludeBalancers',
      w3: 'noLocalEndpoints',
    }),
  )
  await hold(noEligibleNode({ w1: 'nodeLabeledExcludeBalancers', w2: 'noLocalEndpoints' }))
  assert.deepEqual(events, [
    'default/nginx Warning notAnnounced: not announced (noEligibleNode): no node is eligible: ' +
      'noLocalEndpoints (w1, w3), nodeLabeledExcludeBalancers (w2). ' +
      'No endpoint on the node, and externalTrafficPolicy is Local; run a pod on an eligible node, or set externalTrafficPolicy to Cluster. ' +
      'The node has the label node.kubernetes.io/exclude-from-external-load-balancers; remove the label, on Talos from the machine configuration; after a drain: kubectl bellwether undrain NODE',
  ])
  await hold(noEligibleNode({ w1: 'nodeNetworkUnavailable' }))
  assert.equal(events.length, 2)
})

test('speaker/unannounced-services: lists only some of many nodes', async () => {
  const { events, hold } = setUp()
  const nodes = Array.from({ length: 8 }, (_, i) => [`w${i}`, 'noLocalEndpoints'] as const)
  await hold(noEligibleNode(Object.fromEntries(nodes)))
  assert.match(events[0] ?? '', /noLocalEndpoints \(w0, w1, w2, w3, w4 and 3 more\)\. /)
})

test('speaker/unannounced-services: only one of several speakers records the event', async () => {
  const members = ['w1', 'w2', 'w3']
  const each = members.map((self) => setUp(self, ...members))
  for (const { hold } of each) await hold(NO_ENDPOINTS)
  assert.equal(each.flatMap(({ events }) => events).length, 1)
})

test('speaker/unannounced-services: only the speaker that records the event explains a BGP Service, until it leaves', async (t) => {
  const members = electionOrder(
    ['w1', 'w2', 'w3'].map((name) => ({ name, weight: 0 })),
    SERVICE,
  )
  const each = members.map((self) => setUp(self, ...members.toSorted()))
  const explained: boolean[] = []
  for (const { services, hold, bgp } of each) {
    bgp.set(SERVICE, unannounced('noSession'))
    const { mock } = t.mock.method(bgp, 'get')
    await hold({ ...NO_ENDPOINTS, reason: 'noMatchingAdvertisement' })
    services.update(services.withoutLayer2)
    explained.push(mock.callCount() > 0)
    assert.equal((await services.list()).get(SERVICE)?.reason, 'noBgpRoute')
  }
  const countEvents = () => each.map(({ events }) => events.length)
  assert.deepEqual(
    [explained, countEvents()],
    [
      [true, false, false],
      [1, 0, 0],
    ],
  )
  for (const { services, clock } of each.slice(1)) {
    services.setMembers(members.slice(1))
    await clock.advance(5000)
  }
  assert.deepEqual(countEvents(), [1, 1, 0])
})

test('speaker/unannounced-services: ignores a Service without an address, for which the controller records events', async () => {
  const { events, hold } = setUp()
  await hold({ candidates: [], homeCandidates: [], reason: 'noAddress' })
  assert.deepEqual(events, [])
})

test('speaker/unannounced-services: records that no candidate is alive, once even if the details change', async () => {
  const { services, clock, events, own } = setUp()
  const owned = (owner: string | undefined, why: string) => own({ service: SERVICE, owner, why })
  owned(undefined, 'no live candidate: w2 (no speaker)')
  assert.equal((await services.list()).get(SERVICE)?.reason, 'noCandidateAlive')
  await clock.advance(5000)
  owned(undefined, 'no live candidate: w2 (dead)')
  await clock.advance(5000)
  assert.deepEqual(events, [
    'default/nginx Warning notAnnounced: not announced (noCandidateAlive): no live candidate: w2 (no speaker); check the speaker pods of these nodes',
  ])
  owned('w2', 'only candidate')
  assert.equal((await services.list()).size, 0)
})

test('speaker/unannounced-services: records that the owner of a shared address has no endpoint of the Service', async () => {
  const { clock, events, own } = setUp()
  own(
    { service: 'default/web', owner: 'w2', why: 'only candidate' },
    { service: SERVICE, owner: 'w2', why: 'w2 has no endpoint', unserved: true },
  )
  await clock.advance(5000)
  assert.deepEqual(events, [
    'default/nginx Warning notAnnounced: not announced (noEndpointOnOwner): w2 has no endpoint',
  ])
})

test('speaker/unannounced-services: a node that is cut off records nothing, unless the reason outlasts that', async () => {
  const { services, events, hold } = setUp()
  services.setIsolated(true)
  await hold(NO_ENDPOINTS)
  assert.deepEqual(events, [])
  services.setIsolated(false)
  await hold(NO_ENDPOINTS)
  assert.equal(events.length, 1)
})
