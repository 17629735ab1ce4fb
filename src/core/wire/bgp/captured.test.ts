/** Messages captured from FRR 8.4, BIRD 2.0.12 and GoBGP 3.10, without their markers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeUpdate } from '../../../../test/fakes/bgp-messages.ts'
import type { Update } from '../../../../test/fakes/bgp-messages.ts'
import { prefix } from '../../../../test/fakes/bgp-routes.ts'
import { ip } from '../../../../test/fakes/segment.ts'
import { MessageReader } from './message.ts'
import type { MessageKind } from './message.ts'
import { decodeNotification } from './notification.ts'
import { decodeOpen } from './open.ts'
import type { Open } from './open.ts'

/** Returns the body of a message. */
function bodyOf(hex: string, kind: MessageKind): Uint8Array {
  const reader = new MessageReader()
  reader.push(new Uint8Array(Buffer.from('f'.repeat(32) + hex.replaceAll(/\s/g, ''), 'hex')))
  const message = reader.next()
  assert.ok(message?.ok)
  assert.equal(message.value.kind, kind)
  assert.equal(reader.next(), undefined)
  return message.value.body
}

const routerId = 0x0a510001
const COMMON = {
  families: [4, 6],
  routeRefresh: true,
  gracefulRestart: true,
  extendedNextHop: false,
} as const
const OPENS: readonly [router: string, hex: string, open: Open][] = [
  [
    'FRR, one parameter for each capability',
    `0071 01 04 fbf5 00b4 0a510001 54 0206 0104 0001 0001 0206 0104 0002 0001 0202 8000 0202 0200
     0202 4600 0206 4104 0000fbf5 0202 0600 020a 4508 00010101 00020101 0206 4904 02766d00
     0204 4002 c078 0210 470e 0001 01 80 000000 0002 01 80 000000`,
    {
      asn: 64501,
      holdTimeSeconds: 180,
      routerId,
      capabilities: { ...COMMON, fourOctetAsn: 64501 },
    },
  ],
  [
    'BIRD, one parameter for all capabilities',
    `003b 01 04 fbf5 00f0 0a510001 1e 021c 0104 0001 0001 0104 0002 0001 0200 4002 0078
     4104 0000fbf5 4600 4700`,
    {
      asn: 64501,
      holdTimeSeconds: 240,
      routerId,
      capabilities: { ...COMMON, fourOctetAsn: 64501 },
    },
  ],
  [
    'GoBGP with a large AS number',
    `0041 01 04 5ba0 005a 0a510001 24 0222 0200 4904 02766d00 0104 0001 0001 0104 0002 0001
     4104 fa56ea01 0506 0001 0001 0002`,
    {
      asn: 4_200_000_001,
      holdTimeSeconds: 90,
      routerId,
      capabilities: {
        ...COMMON,
        fourOctetAsn: 4_200_000_001,
        gracefulRestart: false,
        extendedNextHop: true,
      },
    },
  ],
]
for (const [router, hex, open] of OPENS) {
  test(`bgp/captured: OPEN of ${router}`, () => {
    assert.deepEqual(decodeOpen(bodyOf(hex, 'open')), { ok: true, value: open })
  })
}

const EMPTY_UPDATE: Update = {
  withdrawn: [],
  advertised: [],
  attributes: undefined,
  endOfRib: undefined,
}
const NO_COMMUNITIES = { localPref: undefined, communities: [], largeCommunities: [] }
const UPDATES: readonly [what: string, hex: string, asnSize: 2 | 4, update: Update][] = [
  [
    'IPv4 from FRR, with the flag for extended length',
    `003c 02 0000 001c 400101 00 50020006 0201 0000fbf5 400304 0a510001 800404 00000000
     18 c63364 20 cb007107`,
    4,
    {
      ...EMPTY_UPDATE,
      advertised: [prefix('198.51.100.0/24'), prefix('203.0.113.7')],
      attributes: { asPath: [64501], nextHop: ip('10.81.0.1'), ...NO_COMMUNITIES },
    },
  ],
  [
    'IPv4 from FRR to a peer without four-octet AS numbers',
    `003a 02 0000 001a 400101 00 50020004 0201 fbf5 400304 0a510001 800404 00000000
     18 c63364 20 cb007107`,
    2,
    {
      ...EMPTY_UPDATE,
      advertised: [prefix('198.51.100.0/24'), prefix('203.0.113.7')],
      attributes: { asPath: [64501], nextHop: ip('10.81.0.1'), ...NO_COMMUNITIES },
    },
  ],
  [
    'IPv6 from BIRD, with a global and a link-local next hop',
    `0054 02 0000 003d 900e002c 0002 01 20 fd810000000000000000000000000001
     fe8000000000000058072ffffeadaf8e 00 30 20010db80001 400101 00 400206 0201 0000fbf5`,
    4,
    {
      ...EMPTY_UPDATE,
      advertised: [prefix('2001:db8:1::/48')],
      attributes: {
        asPath: [64501],
        nextHop: ip('fd81::1'),
        linkLocalNextHop: ip('fe80::5807:2fff:fead:af8e'),
        ...NO_COMMUNITIES,
      },
    },
  ],
  [
    'communities from GoBGP',
    `0049 02 0000 002e 400101 02 400206 0201 fa56ea01 400304 0a510001 c00808 fbf40001 ffffff01
     c0200c 0000fbf4 00000001 00000002 18 c63364`,
    4,
    {
      ...EMPTY_UPDATE,
      advertised: [prefix('198.51.100.0/24')],
      attributes: {
        asPath: [4_200_000_001],
        nextHop: ip('10.81.0.1'),
        localPref: undefined,
        communities: [0xfbf40001, 0xffffff01],
        largeCommunities: [[64500, 1, 2]],
      },
    },
  ],
  ['End-of-RIB for IPv4 from BIRD', '0017 02 0000 0000', 4, { ...EMPTY_UPDATE, endOfRib: 4 }],
  [
    'End-of-RIB for IPv6 from BIRD',
    '001d 02 0000 0006 800f03 0002 01',
    4,
    { ...EMPTY_UPDATE, endOfRib: 6 },
  ],
]
for (const [what, hex, asnSize, update] of UPDATES) {
  test(`bgp/captured: UPDATE: ${what}`, () => {
    assert.deepEqual(decodeUpdate(bodyOf(hex, 'update'), asnSize), { ok: true, value: update })
  })
}

for (const [hex, name, text] of [
  ['0017 03 0202 fde7', 'badPeerAs', 'bad peer AS'],
  ['001b 03 0207 0104 0001 0001', 'unsupportedCapability', 'unsupported capability'],
  [
    '0029 03 0602 13 706c616e6e6564206d61696e74656e616e6365',
    'administrativeShutdown',
    'administrative shutdown "planned maintenance"',
  ],
] as const) {
  test(`bgp/captured: NOTIFICATION of FRR: ${text}`, () => {
    const notification = decodeNotification(bodyOf(hex, 'notification'))
    assert.equal(notification.name, name)
    assert.equal(notification.text, text)
  })
}
