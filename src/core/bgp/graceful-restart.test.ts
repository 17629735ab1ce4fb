/** Sessions of a speaker that is replaced. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BgpLink } from '../../../test/fakes/bgp-link.ts'
import { route } from '../../../test/fakes/bgp-routes.ts'

test('bgp/graceful-restart: a peer with graceful restart keeps the routes of a speaker that is replaced', () => {
  const capabilities = { families: [4], fourOctetAsn: 64501, gracefulRestart: true } as const
  const link = new BgpLink({ gracefulRestart: true }, { asn: 64501, capabilities })
  link.setRoutes(route('10.0.0.1'))
  link.takeKinds()
  link.run((session) => session.stopForRestart(0))
  assert.deepEqual(link.takeKinds(), ['close', 'changed'])
  assert.equal(link.session.nextDeadline, Infinity)
})

test('bgp/graceful-restart: a speaker that is replaced again before its session is up sends no NOTIFICATION', () => {
  const link = new BgpLink({ gracefulRestart: true }, 'silence')
  link.isReading = false
  link.accept({ asn: 64501 })
  assert.equal(link.session.status.state, 'openSent')
  link.takeKinds()
  link.run((session) => session.stopForRestart(0))
  assert.deepEqual(link.takeKinds(), ['close', 'changed'])
})

for (const [what, gracefulRestart, peerHasIt] of [
  ['the peer', true, false],
  ['the BGPPeer', false, true],
] as const) {
  test(`bgp/graceful-restart: without graceful restart of ${what}, a replaced speaker withdraws its routes`, () => {
    const capabilities = { families: [4], fourOctetAsn: 64501, gracefulRestart: peerHasIt } as const
    const link = new BgpLink({ gracefulRestart }, { asn: 64501, capabilities })
    link.setRoutes(route('10.0.0.1'))
    link.run((session) => session.stopForRestart(0))
    assert.deepEqual(link.peer?.received.slice(-2), ['update', 'administrative shutdown'])
  })
}

for (const [what, hasJustBooted, expected] of [
  ['keeps routes for 120 s, but not after a NOTIFICATION', false, [true, true]],
  ['drops the routes of before a boot: this node does not forward yet', true, [false, true]],
] as const) {
  test(`bgp/graceful-restart: the peer ${what}`, () => {
    const settings = { gracefulRestart: true, families: [4, 6] } as const
    const link = new BgpLink(settings, { asn: 64501 }, undefined, hasJustBooted)
    link.run((session) => session.connection?.closed(undefined, 1000))
    link.run((session) => session.tick(link.session.nextDeadline))
    const sent = link.effects.flatMap((it) => (it.kind === 'send' ? Buffer.from(it.bytes) : []))
    const flags = sent.flatMap((bytes) => {
      // RFC 4724: code 64, no flag N, 120 s; then each family with its flag F.
      const match = /400a[08]078000101([08]0)000201\1/.exec(bytes.toString('hex'))
      return match ? [match[1] === '80'] : []
    })
    assert.deepEqual(flags, expected)
  })
}

for (const [what, gracefulRestart, expected] of [
  ['a plain peer offers the capability of a helper', false, ['40020000', '40020000']],
  ['only the first session claims a restart', true, ['40068078', '40060078']],
] as const) {
  test(`bgp/graceful-restart: ${what}, so that a router that restarts waits for the routes`, () => {
    const link = new BgpLink({ gracefulRestart, families: [4] }, { asn: 64501 })
    link.run((session) => session.connection?.closed(undefined, 1000))
    link.run((session) => session.tick(link.session.nextDeadline))
    const sent = link.effects.flatMap((it) => (it.kind === 'send' ? Buffer.from(it.bytes) : []))
    // Code 64, length, flags and restart time.
    const offers = sent.flatMap((it) => /400[26][08]0(?:00|78)/.exec(it.toString('hex')) ?? [])
    assert.deepEqual(offers, expected)
  })
}
