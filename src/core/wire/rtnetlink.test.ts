import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { selectAnnouncingInterfaces } from '../layer2/announcing-interfaces.ts'
import { LinkTable } from '../net/links.ts'
import { parseIp } from '../net/ip.ts'
import { decodeLinkMessages, encodeDumpRequest } from './rtnetlink.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

/** Two addresses of a Linux host with a veth pair, as the kernel dumped them. */
const ADDRESSES = `
  50000000 1400 0200 00000000 ab1c0000 02188000 03000000
    0800 0100 0a000001 0800 0200 0a000001 0900 0300 6574683000000000
    0800 0800 80000000 1400 0600 ffffffffffffffff07f7060007f70600
  50000000 1400 0200 00000000 ab1c0000 0a40c0fd 02000000
    1400 0100 fe8000000000000078d4f2fffeeda41c 1400 0600 ffffffffffffffff07f7060007f70600
    0800 0800 c0000000 0500 0b00 03000000`

/** An Ethernet link, with the attributes that are read. */
const LINK = `
  38000000 1000 0000 00000000 00000000 0000 0100 03000000 43100100 00000000
    0900 0300 6574683000000000 0a00 0100 020000000001 0000`
const MASTER = '0800 0a00 07000000'

const link = { index: 3, name: 'eth0', mac: hex('020000000001'), flags: 0x11043, master: 0 }

for (const [what, message, expected] of [
  [
    'addresses, with 32-bit flags',
    ADDRESSES,
    [
      {
        kind: 'address',
        address: { index: 3, ip: parseIp('10.0.0.1'), prefixLength: 24, flags: 0x80 },
      },
      {
        kind: 'address',
        address: {
          index: 2,
          ip: parseIp('fe80::78d4:f2ff:feed:a41c'),
          prefixLength: 64,
          flags: 0xc0,
        },
      },
    ],
  ],
  [
    'a deleted address',
    ADDRESSES.slice(0, ADDRESSES.indexOf('50', 5)).replace('1400', '1500'),
    [
      {
        kind: 'addressDeleted',
        address: { index: 3, ip: parseIp('10.0.0.1'), prefixLength: 24, flags: 0x80 },
      },
    ],
  ],
  ['a link', LINK, [{ kind: 'link', link }]],
  [
    'a link with a master',
    LINK.replace('38', '40') + MASTER,
    [{ kind: 'link', link: { ...link, master: 7 } }],
  ],
  ['an event of a Wi-Fi driver: skipped', LINK.replace('38', '40') + '0800 0b00 198b0000', []],
  ['a deleted link', LINK.replace('1000', '1100'), [{ kind: 'linkDeleted', index: 3 }]],
  ['a bridge message about a port: skipped', LINK.replace('0000 0100', '0700 0100'), []],
  ['the end of a dump', '14000000 0300 0200 00000000 ab1c0000 00000000', [{ kind: 'done' }]],
  [
    'an interrupted dump',
    '14000000 0300 1200 00000000 ab1c0000 00000000',
    [{ kind: 'interrupted' }, { kind: 'done' }],
  ],
  [
    'an error: EPERM',
    '14000000 0200 0000 00000000 ab1c0000 ffffffff',
    [{ kind: 'error', errno: 1 }],
  ],
  ['a message of another type: skipped', '14000000 1800 0000 00000000 ab1c0000 00000000', []],
  ['an empty datagram', '', []],
] as const) {
  test(`wire/rtnetlink: decodes ${what}`, () => {
    assert.deepEqual(decodeLinkMessages(hex(message)), { ok: true, value: expected })
  })
}

for (const [what, message] of [
  ['a truncated header', '14000000 0300'],
  ['a length past the end', LINK.replace('38', '39')],
  ['a length shorter than the header', '0f000000 0300 0200 00000000 ab1c0000'],
  ['an attribute past the end', LINK.replace('0a00 0100', '0b00 0100').replace(/0000$/, '')],
  ['an attribute of length 0', LINK.replace('0a00 0100', '0000 0100')],
  ['a truncated link', '14000000 1000 0000 00000000 00000000 00000100'],
  ['a truncated address', '14000000 1400 0000 00000000 00000000 02188000'],
] as const) {
  test(`wire/rtnetlink: ${what} is netlinkTruncated`, () => {
    assert.deepEqual(decodeLinkMessages(hex(message)), { ok: false, reason: 'netlinkTruncated' })
  })
}

test('wire/rtnetlink: damaged bytes give messages or a drop reason', async () => {
  const good = hex(ADDRESSES + LINK)
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(good.length - 1), fc.nat(255)), { maxLength: 4 }),
      fc.nat(good.length),
      (damage, length) => {
        const bytes = good.slice()
        for (const [offset, value] of damage) bytes[offset] = value
        const decoded = decodeLinkMessages(bytes.subarray(0, length))
        assert.ok(decoded.ok || decoded.reason === 'netlinkTruncated')
      },
    ),
  )
})

/** Builds an RTM_NEWLINK message of an Ethernet link from its attributes. */
const newLink = (index: string, flags: string, ...attributes: readonly string[]): string => {
  const body = ['1000 0000 00000000 00000000 0000 0100', index, flags, '00000000', ...attributes]
  const text = body.join('').replaceAll(/\s/g, '')
  return `${(4 + text.length / 2).toString(16).padStart(2, '0')}000000${text}`
}
const RUNNING = '43100100'
const PORT = '43180100'
const MAC = '0a00 0100 020000000001 0000'
/** IFLA_LINK; then IFLA_LINKINFO with IFLA_INFO_KIND and, for a VLAN, IFLA_INFO_DATA. */
const ON_ETH0 = '0800 0500 02000000'
const VLAN_INFO = `
  2c00 1200 0900 0100 766c616e 00 000000
    1c00 0200 0600 0500 8100 0000 0600 0100 0500 0000 0500 0600 00 000000`
const MACVLAN_INFO = '1000 1200 0c00 0100 6d6163766c616e00'
/** A bond port has IFLA_INFO_SLAVE_KIND instead. */
const BOND_INFO = '1000 1200 0900 0100 626f6e64 00 000000'
const BOND_PORT_INFO = '1000 1200 0900 0400 626f6e64 00 000000'
const BRIDGE_INFO = '1000 1200 0b00 0100 627269646765 00 00'
const named = (name: string) => {
  const bytes = Buffer.from(`${name}\0`)
  const length = 4 + bytes.length
  const padding = '00'.repeat((4 - (length % 4)) % 4)
  return `${length.toString(16).padStart(2, '0')}00 0300 ${bytes.toString('hex')}${padding}`
}
const ETH0 = newLink('02000000', RUNNING, named('eth0'), MAC)

for (const [what, messages, expected] of [
  [
    'a bond, not its ports',
    [
      newLink('02000000', PORT, named('eth0'), MAC, MASTER, BOND_PORT_INFO),
      newLink('03000000', PORT, named('eth1'), MAC, MASTER, BOND_PORT_INFO),
      newLink('07000000', '43140100', named('bond0'), MAC, BOND_INFO),
    ],
    ['bond0'],
  ],
  [
    'no bond whose ports have no carrier',
    [
      newLink('02000000', '03180000', named('eth0'), MAC, MASTER, BOND_PORT_INFO),
      newLink('07000000', '03140000', named('bond0'), MAC, BOND_INFO),
    ],
    [],
  ],
  [
    'a former bond port',
    [
      newLink('02000000', PORT, named('eth0'), MAC, MASTER, BOND_PORT_INFO),
      newLink('07000000', '03140000', named('bond0'), MAC, BOND_INFO),
      ETH0,
    ],
    ['eth0'],
  ],
  [
    'a bridge, not its ports',
    [
      newLink('02000000', RUNNING, named('eth0'), MAC, MASTER),
      newLink('07000000', RUNNING, named('br0'), MAC, BRIDGE_INFO),
    ],
    ['br0'],
  ],
  [
    'a VLAN and its parent',
    [ETH0, newLink('05000000', RUNNING, named('eth0.5'), MAC, ON_ETH0, VLAN_INFO)],
    ['eth0', 'eth0.5'],
  ],
  [
    'a VLAN on a bond and the bond',
    [
      newLink('02000000', PORT, named('eth0'), MAC, MASTER, BOND_PORT_INFO),
      newLink('07000000', '43140100', named('bond0'), MAC, BOND_INFO),
      newLink('09000000', RUNNING, named('bond0.5'), MAC, '0800 0500 07000000', VLAN_INFO),
    ],
    ['bond0', 'bond0.5'],
  ],
  [
    'a macvlan and its parent',
    [ETH0, newLink('06000000', RUNNING, named('mac0'), MAC, ON_ETH0, MACVLAN_INFO)],
    ['eth0', 'mac0'],
  ],
  [
    'no VLAN whose parent lost its carrier, since the kernel clears both',
    [
      newLink('02000000', '03100000', named('eth0'), MAC),
      newLink('05000000', '03100000', named('eth0.5'), MAC, ON_ETH0, VLAN_INFO),
    ],
    [],
  ],
] as const) {
  test(`wire/rtnetlink: VIPs are announced on ${what}`, () => {
    const table = new LinkTable()
    const decoded = decodeLinkMessages(hex(messages.join('')))
    assert.ok(decoded.ok, JSON.stringify(decoded))
    for (const message of decoded.value) table.apply(message)
    const names = selectAnnouncingInterfaces(table.links, table.addresses, []).map(
      ({ name }) => name,
    )
    assert.deepEqual(names, expected)
  })
}

test('wire/rtnetlink: encodes a request for all links', () => {
  const request = hex('20000000 1200 0103 00000000 00000000 00000000000000000000000000000000')
  assert.deepEqual(encodeDumpRequest('links'), request)
})
