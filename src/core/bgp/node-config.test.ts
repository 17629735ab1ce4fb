/** Sessions and advertisements of one node, from API objects. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { ip, pools } from '../../../test/fakes/services.ts'
import { parseYamlDocuments } from '../../adapters/yaml.ts'
import type { BgpObjects } from '../config/parse/bgp.ts'
import { formerBfd } from '../bfd/bfd-settings.ts'
import { parseNodeBgp } from './node-config.ts'
import type { NodeBgpConfig } from './node-config.ts'

const POOLS = [...pools({ a: [['10.0.0.0/24']] }).values()]
const peer = (name: string, spec: object = {}, annotations: object = {}) => ({
  metadata: { name, annotations },
  spec: { myASN: 64500, peerASN: 64501, peerAddress: `10.9.0.${name.length}`, ...spec },
})
const advertisement = (name: string, spec: object = {}) => ({ metadata: { name }, spec })

const parse = (objects: BgpObjects, previous?: NodeBgpConfig) =>
  parseNodeBgp(objects, POOLS, { zone: 'a' }, previous)
/** Without the objects that the settings come from. */
const settingsOf = ({ config }: ReturnType<typeof parse>) =>
  config.peers.map(({ spec: _, bfdProfile: __, ...settings }) => settings)
const on = (zone: string) => ({ nodeSelectors: [{ matchLabels: { zone } }] })

test('bgp/node-config: a peer without optional fields has the default settings', () => {
  const parsed = parse({ bgpPeers: [peer('p', {}, { 'bellwether.io/ttl-security': '' })] })
  assert.deepEqual(parsed.problems, [])
  assert.deepEqual(settingsOf(parsed), [
    {
      name: 'p',
      address: ip('10.9.0.1'),
      port: 179,
      localAsn: 64500,
      peerAsn: 64501,
      holdTimeMs: 90_000,
      ttlSecurity: false,
      families: [4],
    },
  ])
})

test('bgp/node-config: every supported field reaches the session', () => {
  const spec = {
    peerASN: undefined,
    dynamicASN: 'external',
    localASN: 64999,
    peerPort: 1179,
    keepaliveTime: '1s',
    connectTime: '10s',
    routerID: '1.2.3.4',
    sourceAddress: '10.9.0.99',
    vrf: 'red',
    password: 'secret',
    dualStackAddressFamily: true,
  }
  const parsed = parse({ bgpPeers: [peer('p', spec, { 'bellwether.io/ttl-security': 'True\n' })] })
  assert.deepEqual(parsed.problems, [])
  assert.deepEqual(settingsOf(parsed), [
    {
      name: 'p',
      address: ip('10.9.0.1'),
      port: 1179,
      localAsn: 64999,
      peerAsn: 'external',
      routerId: ip('1.2.3.4'),
      holdTimeMs: 3000,
      keepaliveMs: 1000,
      connectRetryMs: 10_000,
      sourceAddress: ip('10.9.0.99'),
      vrf: 'red',
      password: 'secret',
      ttlSecurity: true,
      families: [4, 6],
    },
  ])
})

test('bgp/node-config: an unnumbered peer has both families and a direct BFD session', () => {
  const spec = { peerAddress: '', interface: 'eth1', sourceAddress: '10.9.0.99' }
  const parsed = parse({
    bfdProfiles: [{ metadata: { name: 'fast' } }],
    bgpPeers: [
      peer('a', { ...spec, bfdProfile: 'fast', ebgpMultiHop: true }),
      peer('b', { ...spec, interface: 'eth2' }),
    ],
  })
  assert.deepEqual(parsed.problems, [])
  assert.deepEqual(
    parsed.config.peers.map((it) => [
      it.interface,
      it.families,
      it.sourceAddress,
      it.bfd?.isMultihop,
    ]),
    [
      ['eth1', [4, 6], undefined, false],
      ['eth2', [4, 6], undefined, undefined],
    ],
  )
})

test('bgp/node-config: ignores objects for other nodes, with their problems', () => {
  const { config, problems } = parse({
    bgpPeers: [peer('p', on('a')), peer('other', { ...on('b'), bfdProfile: 'missing' })],
    bgpAdvertisements: [
      advertisement('ad'),
      advertisement('x', { ...on('b'), communities: ['?'] }),
    ],
  })
  assert.deepEqual(problems, [])
  assert.deepEqual([config.peers.length, config.advertisements.length], [1, 1])
})

test('bgp/node-config: ignores a line feed at the end of a label, as a YAML block has it', () => {
  const bgpPeers = [peer('p', on('a\n'))]
  const { config, problems } = parse({
    bgpPeers,
    bgpAdvertisements: [advertisement('ad', on('a\n'))],
  })
  assert.deepEqual([config.peers.length, config.advertisements.length, problems], [1, 1, []])
})

for (const [file, password] of [
  ['password-line-feed.yaml', 'plums'],
  ['selector-line-feed.yaml', undefined],
] as const) {
  test(`bgp/node-config: ${file} gives w1 a session`, () => {
    const path = new URL(`../../../test/support/inputs/objects/${file}`, import.meta.url)
    const objects = parseYamlDocuments(readFileSync(path)) as { kind: string }[]
    const ofKind = (kind: string) => objects.filter((object) => object.kind === kind)
    const { config, problems } = parseNodeBgp(
      { bgpPeers: ofKind('BGPPeer'), secrets: ofKind('Secret') },
      POOLS,
      { 'kubernetes.io/hostname': 'w1' },
    )
    assert.deepEqual(problems, [])
    assert.deepEqual(
      config.peers.map((peer) => peer.password),
      [password],
    )
  })
}

test('bgp/node-config: an object with a problem keeps its last valid version', () => {
  const valid = {
    bgpPeers: [peer('p'), peer('qq')],
    bgpAdvertisements: [advertisement('ad', { localPref: 7 })],
  }
  const before = parse(valid).config
  const invalid = {
    bgpPeers: [
      peer('p', { peerPort: 1179, bfdProfile: 'missing' }),
      peer('qq', { peerPort: 1179 }),
    ],
    bgpAdvertisements: [advertisement('ad', { communities: ['missing'] })],
  }
  const { config, problems } = parse(invalid, before)
  assert.equal(problems.length, 2)
  assert.deepEqual(
    config.peers.map(({ name, port }) => [name, port]),
    [
      ['p', 179],
      ['qq', 1179],
    ],
  )
  assert.equal(config.advertisements[0]?.spec.localPref, 7)
  assert.deepEqual(parse({ bgpPeers: [] }, before).config.peers, [], 'a deleted peer is gone')
})

test('bgp/node-config: a mistake in a Community changes no route', () => {
  const withAlias = (value: string) => ({
    communities: [advertisement('c', { communities: [{ name: 'all', value }] })],
    bgpAdvertisements: [advertisement('ad', { communities: ['all'] })],
  })
  const before = parse(withAlias('1:2')).config
  const { config } = parse(withAlias('1:2x'), before)
  assert.deepEqual(config.advertisements[0]?.communities, [0x0001_0002])
})

test('bgp/node-config: a node selector without its values closes no session', () => {
  const before = parse({ bgpPeers: [peer('p')] }).config
  for (const operator of ['In', 'NotIn']) {
    const nodeSelectors = [{ matchExpressions: [{ key: 'zone', operator, values: [] }] }]
    const invalid = { bgpPeers: [peer('p', { nodeSelectors })] }
    assert.equal(parse(invalid, before).config.peers.length, 1)
    assert.equal(parse(invalid).config.peers.length, 0, 'unknown nodes')
  }
})

test('bgp/node-config: after a restart, an object with a problem is used without what is wrong in it', () => {
  const { config, problems } = parse({
    bgpPeers: [peer('p', { bfdProfile: 'missing' }), peer('qq', { myASN: 0 })],
    bgpAdvertisements: [
      advertisement('a', { communities: ['1:2', 'missing'], ipAddressPools: ['a'] }),
      advertisement('b', { aggregationLength: 8 }),
      advertisement('c', { localPref: 7 }),
    ],
  })
  assert.deepEqual(
    problems.map(({ object, path }) => `${object} ${path}`),
    [
      'BGPPeer/p spec.bfdProfile',
      'BGPPeer/qq spec.myASN',
      'BGPAdvertisement/a spec.communities[1]',
      'BGPAdvertisement/b spec.aggregationLength',
      'BGPAdvertisement/c spec.localPref',
    ],
  )
  assert.deepEqual(
    config.peers.map(({ name }) => name),
    ['p'],
  )
  const [a, b, c] = config.advertisements
  assert.deepEqual(a?.communities, [0x0001_0002, 0xffff_ff01], 'NO_EXPORT is the strictest')
  assert.deepEqual(b?.unaggregatedPools, ['a'])
  assert.deepEqual(
    c?.pools.map(({ name }) => name),
    ['a'],
    'other peers may need it',
  )
})

test('bgp/node-config: a renamed peer takes over when the old one is deleted', () => {
  for (const [old, renamed] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const namesOf = ({ config }: ReturnType<typeof parse>) => config.peers.map(({ name }) => name)
    const before = parse({ bgpPeers: [peer(old)] }).config
    const both = parse({ bgpPeers: [peer(old), peer(renamed)] }, before)
    assert.deepEqual(namesOf(both), [old])
    assert.deepEqual(namesOf(parse({ bgpPeers: [peer(renamed)] }, both.config)), [renamed])
  }
})

test('bgp/node-config: reports a wrong value of the TTL annotation, and keeps the session after a restart', () => {
  const { problems, config } = parse({
    bgpPeers: [peer('p', {}, { 'bellwether.io/ttl-security': 'yes' })],
  })
  assert.deepEqual(
    problems.map(({ path }) => path),
    ['metadata.annotations["bellwether.io/ttl-security"]'],
  )
  const valid = parse({ bgpPeers: [peer('p', {}, { 'bellwether.io/ttl-security': 'true' })] })
  assert.deepEqual([config.peers.length, config.peers], [1, valid.config.peers])
})

test('bgp/node-config: reports TTL security over several hops', () => {
  const annotations = { 'bellwether.io/ttl-security': 'true' }
  const { problems, config } = parse({ bgpPeers: [peer('p', { ebgpMultiHop: true }, annotations)] })
  assert.equal(problems.length, 1)
  assert.match(problems[0]?.message ?? '', /ttl-security/)
  assert.deepEqual(config.peers, [])
})

test('bgp/node-config: a BFDProfile with all its fields reaches the session; FRR has the defaults', () => {
  const profile = { receiveInterval: 50, transmitInterval: 60, detectMultiplier: 5 }
  const others = { passiveMode: true, minimumTtl: 250, echoInterval: 70, echoMode: true }
  const bfdProfiles = [
    { metadata: { name: 'all' }, spec: { ...profile, ...others } },
    { metadata: { name: 'none' } },
  ]
  const { config, problems } = parse({
    bfdProfiles,
    bgpPeers: [
      peer('a', { bfdProfile: 'all', ebgpMultiHop: true }),
      peer('bb', { bfdProfile: 'none' }),
      peer('ccc', { bfdProfile: 'none', peerASN: 64500 }),
      peer('dddd'),
      peer('eeeee', { enableGracefulRestart: true, ebgpMultiHop: true }),
    ],
  })
  assert.deepEqual(problems, [])
  const defaults = {
    transmitMs: 300,
    receiveMs: 300,
    detectMultiplier: 3,
    echoMs: 50,
    sendsEcho: false,
    isPassive: false,
    minimumTtl: 254,
  }
  const intervals = { transmitMs: 60, receiveMs: 50, echoMs: 70 }
  const all = { ...intervals, detectMultiplier: 5, sendsEcho: true, isPassive: true }
  assert.deepEqual(
    config.peers.map(({ bfd }) => bfd),
    [
      { ...all, minimumTtl: 250, isMultihop: true },
      { ...defaults, isMultihop: false },
      { ...defaults, isMultihop: 'ifRouted' },
      undefined,
      formerBfd(true),
    ],
  )
})
