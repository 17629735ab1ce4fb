import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SETTINGS } from '../../../test/fakes/bgp-link.ts'
import { route, toPeerRoutes } from '../../../test/fakes/bgp-routes.ts'
import { lacksFamily } from './carried-routes.ts'
import { findLostFamily } from './peer-edits.ts'
import type { PeerSettings } from './peer-settings.ts'

const peer = (name: string, ...families: (4 | 6)[]): PeerSettings => ({
  ...SETTINGS,
  name,
  families,
})
const [IPV4, IPV6] = [route('192.0.2.1/32'), route('2001:db8::1/128')]
const UP = { since: 0, problems: [] }
const REFUSES = { since: 0, problems: [`${lacksFamily(6)}: the peer did not offer it`] }

for (const [what, a, b, inForce, routes, expected] of [
  ['the other session has no route of it', UP, UP, peer('b', 4, 6), [IPV4], 6],
  ['the other router refuses it', UP, REFUSES, peer('b', 4, 6), [IPV4, IPV6], 6],
  ['the other session has it', UP, UP, peer('b', 4, 6), [IPV4, IPV6], undefined],
  ['the other session is about to get it', UP, UP, peer('b', 4), [IPV4], undefined],
  ['the router has never accepted it', REFUSES, UP, peer('b', 4, 6), [IPV4], undefined],
] as const) {
  test(`bgp/peer-edits: an edit that drops IPv6 ${expected ? 'waits' : 'goes on'} if ${what}`, () => {
    const edited = peer('a', 4, 6)
    const facts = {
      wanted: [peer('a', 4), peer('b', 4, 6)],
      established: new Map(Object.entries({ a, b })),
      turns: new Map(),
      routes: toPeerRoutes({ a: [IPV4, IPV6], b: routes }),
    }
    assert.equal(findLostFamily(edited, [edited, inForce], facts), expected)
  })
}
