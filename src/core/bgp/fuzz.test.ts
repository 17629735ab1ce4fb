/**
 * Seeded simulation of a session with a peer and a network that do everything wrong: malformed messages,
 * floods, stalls, resets, refusals. The session never throws, sends only valid messages (the simulated peer
 * checks them), and recovers when the peer does.
 *
 * FUZZ_RUNS: number of steps (few in unit tests, many in `make soak`). SEED: repeats a run.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BgpLink, SETTINGS } from '../../../test/fakes/bgp-link.ts'
import { encodeRouteRefresh } from '../../../test/fakes/bgp-messages.ts'
import { formatPrefix } from '../../../test/fakes/bgp-peer.ts'
import type { PeerOptions } from '../../../test/fakes/bgp-peer.ts'
import { prefix, route, toRouteTable } from '../../../test/fakes/bgp-routes.ts'
import { below, noise, pick, withFlippedBit } from '../../../test/support/fuzz/mutate.ts'
import { SEEDS } from '../../../test/simulation/gossip/cluster.ts'
import { seeded } from '../../../test/simulation/gossip/seeded.ts'
import type { Random } from '../random.ts'
import { NO_CAPABILITIES } from '../wire/bgp/capabilities.ts'
import { encodeMessage } from '../wire/bgp/message.ts'
import type { MessageKind } from '../wire/bgp/message.ts'
import { encodeNotification } from '../wire/bgp/notification.ts'
import { encodeOpen } from '../wire/bgp/open.ts'
import { encodeAdvertisements, encodeWithdrawals } from '../wire/bgp/update.ts'
import { concat } from '../wire/bytes.ts'
import type { Route } from './route.ts'

const RUNS = Number(process.env['FUZZ_RUNS'] ?? 600)
const STEPS_PER_SESSION = 100

const GOOD_PEER: PeerOptions = { asn: 64501 }

/** Returns the kind and the body of a valid message. */
function message(random: Random): readonly [MessageKind, Uint8Array] {
  const attributes = {
    asPath: [64501],
    nextHop: pick(random, [prefix('192.0.2.1'), prefix('2001:db8::1')]).prefix,
    localPref: 100,
    communities: [1, 2],
    largeCommunities: [[1, 2, 3]] as const,
  }
  const prefixes = [pick(random, [prefix('198.51.100.0/24'), prefix('203.0.113.0/25')])]
  const asn = pick(random, [64500, 64501, 4_200_000_000])
  const capabilities = { ...NO_CAPABILITIES, families: [4] as const, fourOctetAsn: asn }
  return pick<() => readonly [MessageKind, Uint8Array]>(random, [
    () => ['keepalive', new Uint8Array()],
    () => ['update', encodeAdvertisements(attributes, prefixes, 4)[0] ?? new Uint8Array(4)],
    () => ['update', encodeWithdrawals(4, prefixes)[0] ?? new Uint8Array(4)],
    () => ['routeRefresh', encodeRouteRefresh(pick(random, [4, 6]))],
    () => ['open', encodeOpen({ asn, holdTimeSeconds: 9, routerId: 1, capabilities })],
    () => [
      'notification',
      encodeNotification(pick(random, ['maxPrefixes', 'unsupportedCapability'])),
    ],
  ])()
}

/** Returns mostly messages with a valid header, so that the bodies are decoded, too. */
function hostileBytes(random: Random): Uint8Array {
  const [kind, body] = message(random)
  const changed = pick(random, [
    () => body,
    () => (body.length > 0 ? withFlippedBit(random, body) : body),
    () => body.slice(0, below(random, body.length + 1)),
    () => concat(body, noise(random, below(random, 20))),
  ])()
  const bytes = encodeMessage(kind, changed)
  return random() < 0.02 ? withFlippedBit(random, bytes) : bytes
}

const someRoutes = (random: Random): Route[] =>
  Array.from({ length: below(random, 30) }, () => {
    const i = below(random, 20)
    const text = pick(random, [`10.0.${i}.0/24`, `10.0.0.${i}`, `2001:db8:${i}::/64`])
    return route(text, { communities: pick(random, [[], [1], [1, 2]]) })
  })

const wanted = (routes: readonly Route[]) =>
  [...toRouteTable(routes).values()].map((it) => [formatPrefix(it), it] as const)
/** By prefix. */
const communitiesOf = (routes: Iterable<readonly [string, Pick<Route, 'communities'>]>) =>
  Object.fromEntries([...routes].map(([text, { communities }]) => [text, communities]))

/** Does one thing to the session. */
const STEPS: readonly ((link: BgpLink, random: Random) => void)[] = [
  (link, random) => link.receive(hostileBytes(random)),
  (link, random) => link.receive(hostileBytes(random)),
  (link, random) => link.pass(pick(random, [1, 1000, 30_000, 200_000])),
  function flood(link, random) {
    const bytes = hostileBytes(random)
    link.receive(concat(...Array.from({ length: 500 }, () => bytes)))
  },
  function trickle(link, random) {
    for (const byte of hostileBytes(random)) link.receive(Uint8Array.of(byte))
  },
  (link) => (link.isReading = false),
  (link) => link.read(),
  (link) => link.run((session) => session.connection?.closed('ECONNRESET', link.now)),
  (link, random) => {
    link.network = pick(random, ['silence', 'ECONNREFUSED', GOOD_PEER, GOOD_PEER, { asn: 1 }])
  },
  (link, random) => {
    const settings = { ...SETTINGS, families: pick(random, [[4], [4, 6]] as const) }
    link.run((session) => session.setSettings(settings, link.now))
  },
]

// With FUZZ_RUNS, each seed takes long.
for (const seed of SEEDS.slice(-2)) {
  test(`bgp/fuzz: a session survives and recovers, SEED=${seed} FUZZ_RUNS=${RUNS}`, () => {
    const random = seeded(seed)
    const errors = new Set<string>()
    for (let run = 0; run < RUNS; run += STEPS_PER_SESSION) {
      const link = new BgpLink({ families: [4, 6] }, GOOD_PEER, random)
      let routes: Route[] = []
      for (let i = 0; i < STEPS_PER_SESSION; i++) {
        if (random() < 0.2) link.setRoutes(...(routes = someRoutes(random)))
        else pick(random, STEPS)(link, random)
        const { state, lastError } = link.session.status
        if (lastError) errors.add(lastError.text)
        assert.ok(state === 'established' || link.session.nextDeadline < Infinity, 'stuck')
      }
      link.network = GOOD_PEER
      link.read()
      link.run((session) => session.setSettings({ ...SETTINGS, families: [4, 6] }, link.now))
      link.pass(600_000)
      // This session may lack capabilities, because of a forged OPEN or refusal. The next one has all.
      link.run((session) => session.connection?.closed('ECONNRESET', link.now))
      link.pass(600_000)
      link.setRoutes(...routes)
      assert.equal(link.session.status.state, 'established')
      assert.equal(link.session.view.pendingPrefixes, 0)
      assert.deepEqual(communitiesOf(link.peer?.routes ?? []), communitiesOf(wanted(routes)))
    }
    assert.ok(errors.size > 5, `only ${errors.size} kinds of errors: the peer is too good`)
  })
}
