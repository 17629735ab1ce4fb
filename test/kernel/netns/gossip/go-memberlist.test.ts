/**
 * Bellwether members join hashicorp/memberlist members, at the version that MetalLB pins, in every variant of
 * the wire format. Members with another key or a label cannot join.
 */
import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { goMemberlist } from '../../../support/lab/software/go-memberlist.ts'
import { passes } from '../../../support/lab/timing/until.ts'
import { awaitAgreement, withPeers } from './gossip-cluster.ts'
import type { Peer, PeerFlags } from './gossip-peer.ts'

const KEY = '30313233343536373839616263646566'
const OTHER_KEY = Buffer.from('another key of thirty-two bytes!').toString('hex')
const MEDIUM_KEY = Buffer.from('a key of twenty-four byt').toString('hex')

before(async () => void (await goMemberlist()), { timeout: 900_000 })

/** Flags of both kinds, then those of one kind only. */
const FORMATS: readonly [
  what: string,
  both: PeerFlags,
  memberlist?: PeerFlags,
  bellwether?: PeerFlags,
][] = [
  ['not encrypted, compressed', {}],
  ['not encrypted, not compressed', { compression: 'false' }],
  ['encrypted, compressed', { keys: KEY }],
  ['encrypted, not compressed', { keys: KEY, compression: 'false' }],
  ['AES-192', { keys: MEDIUM_KEY }],
  ['AES-256', { keys: OTHER_KEY }],
  ['only memberlist compresses', {}, {}, { compression: 'false' }],
  ['only Bellwether compresses', {}, { compression: 'false' }],
  [
    'different primary keys, during a key rotation',
    {},
    { keys: `${KEY},${OTHER_KEY}` },
    { keys: `${OTHER_KEY},${KEY}` },
  ],
  ['memberlist speaks protocol 1, hence encryption 0', { keys: KEY }, { protocol: '1' }],
  ['memberlist speaks protocol 5', { keys: KEY }, { protocol: '5' }],
  [
    'enabling encryption, step 1: key known, but neither used nor required',
    { keys: KEY, 'verify-incoming': 'false', 'verify-outgoing': 'false' },
  ],
  [
    'enabling encryption, step 2: only memberlist encrypts',
    { keys: KEY, 'verify-incoming': 'false' },
    {},
    { 'verify-outgoing': 'false' },
  ],
  [
    'enabling encryption, step 2: only Bellwether encrypts',
    { keys: KEY, 'verify-incoming': 'false' },
    { 'verify-outgoing': 'false' },
  ],
]

describe('netns/go-memberlist: wire formats', { concurrency: 6 }, () => {
  for (const [what, both, memberlist, bellwether] of FORMATS) {
    test(`netns/go-memberlist: ${what}: both kinds can join each other and leave`, async () => {
      const flags = (kind: string) => ({
        ...both,
        ...(kind === 'memberlist' ? memberlist : bellwether),
      })
      await withPeers(['bellwether', 'memberlist', 'memberlist'], flags, async (peers) => {
        const [bellwether, first, second] = peers as [Peer, Peer, Peer]
        assert.equal(await bellwether.join(first), 1, bellwether.log)
        assert.equal(await second.join(bellwether), 1, second.log + bellwether.log)
        await awaitAgreement('joined', peers)
        second.leave()
        await awaitAgreement('second left', [bellwether, first])
        bellwether.leave()
        await awaitAgreement('the Bellwether member left', [first])
        // memberlist changes its list first, and reports it then.
        await passes('the reports', () => {
          for (const { left } of [bellwether, first]) {
            assert.deepEqual(left, [second.name, bellwether.name])
          }
        })
      })
    })
  }
})

const INCOMPATIBLE: readonly [what: string, memberlist: PeerFlags, bellwether: PeerFlags][] = [
  ['another key', { keys: OTHER_KEY }, { keys: KEY }],
  ['no key', {}, { keys: KEY }],
  ['a key, where Bellwether has none', { keys: KEY }, {}],
  ['a label, where Bellwether has none', { label: 'a' }, {}],
]
describe('netns/go-memberlist: incompatible members', { concurrency: 3 }, () => {
  for (const [what, memberlist, bellwether] of INCOMPATIBLE) {
    test(`netns/go-memberlist: a member with ${what} cannot join, in either direction`, async () => {
      const flags = (kind: string) => (kind === 'memberlist' ? memberlist : bellwether)
      await withPeers(['bellwether', 'memberlist'], flags, async (peers) => {
        const [own, other] = peers as [Peer, Peer]
        assert.equal(await own.join(other), 0, own.log)
        assert.equal(await other.join(own), 0, other.log)
        assert.deepEqual(await own.members(), [own.name])
        assert.deepEqual(await other.members(), [other.name])
      })
    })
  }
})
