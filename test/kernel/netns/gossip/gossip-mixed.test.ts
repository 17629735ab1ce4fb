/**
 * Clusters of Bellwether and hashicorp/memberlist members: a short pause loses no member, all members notice
 * a crash and a leave, and packet loss loses no member.
 */
import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { goMemberlist } from '../../../support/lab/software/go-memberlist.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import { awaitAgreement, sortedNames, withPeers } from './gossip-cluster.ts'
import type { Peer, PeerFlags, PeerOptions } from './gossip-peer.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

const KEY = '30313233343536373839616263646566'
/** Duration of the packet loss; 10 min with `BELLWETHER_SOAK=1`. */
const LOSSY_MS = process.env['BELLWETHER_SOAK'] === '1' ? 600_000 : 20_000

before(async () => void (await goMemberlist()), { timeout: 900_000 })

/** The first member of each kind is paused, the last one killed. */
const MIXED: readonly [what: string, kinds: readonly PeerOptions['kind'][]][] = [
  ['one Bellwether and two memberlist members', ['memberlist', 'memberlist', 'bellwether']],
  [
    'two Bellwether and three memberlist members',
    ['memberlist', 'bellwether', 'memberlist', 'bellwether', 'memberlist'],
  ],
  [
    'five members of each kind',
    [
      'memberlist',
      'bellwether',
      'memberlist',
      'bellwether',
      'memberlist',
      'bellwether',
      'memberlist',
      'bellwether',
      'memberlist',
      'bellwether',
    ],
  ],
]

/** The simplest and the most complex wire format. */
const FORMS: readonly [what: string, flags: PeerFlags][] = [
  ['not encrypted, not compressed', { compression: 'false' }],
  ['encrypted, compressed', { keys: KEY }],
]
const CLUSTERS = MIXED.flatMap(([members, kinds]) =>
  FORMS.map(([form, flags]) => ({ what: `${members}, ${form}`, kinds, flags })),
)

/** Pauses a member until another one suspects it, and waits until it refutes the suspicion. */
async function pauseUntilSuspected(victim: Peer, others: readonly Peer[]): Promise<void> {
  victim.signal('SIGSTOP')
  try {
    await until(
      `${victim.name} to be suspected`,
      () => others.some((peer) => peer.suspected(victim.name)),
      { everyMs: 50 },
    )
  } finally {
    victim.signal('SIGCONT')
  }
  await until(`${victim.name} to refute`, () => victim.hasRefuted, { everyMs: 50 })
}

describe('netns/gossip-mixed: mixed clusters', { concurrency: true }, () => {
  for (const { what, kinds, flags } of CLUSTERS) {
    test(`netns/gossip-mixed: ${what}: join, refuted suspicion, crash and leave of each kind`, async () => {
      await withPeers(
        kinds,
        () => flags,
        async (peers) => {
          const [seed] = peers
          assert.ok(seed)
          for (const peer of peers.slice(1)) assert.equal(await peer.join(seed), 1, peer.log)
          await awaitAgreement('joined', peers)
          const ofKind = (kind: string) => peers.filter((peer) => peer.options.kind === kind)
          for (const kind of ['bellwether', 'memberlist']) {
            const [victim] = ofKind(kind)
            assert.ok(victim)
            const others = peers.filter((peer) => peer !== victim)
            await pauseUntilSuspected(victim, others)
          }
          for (const peer of peers)
            assert.deepEqual(peer.left, [], `${peer.name} lost ${peer.left.join()}\n${peer.log}`)
          await awaitAgreement('refuted', peers)

          const crashed =
            peers.length > 3
              ? [ofKind('bellwether').at(-1), ofKind('memberlist').at(-1)]
              : [ofKind('memberlist').at(-1)]
          const killed = crashed.filter((peer) => peer !== undefined)
          for (const peer of killed) await peer.stop()
          const living = peers.filter((peer) => !killed.includes(peer))
          await awaitAgreement('crashed', living)

          const [bellwether, memberlist] = [ofKind('bellwether')[0], ofKind('memberlist')[0]]
          assert.ok(bellwether && memberlist)
          // A member that has left still answers pings, so only its broadcast removes it. memberlist can spend all copies
          // of that on the crashed members. So it leaves first, while the pings of a Bellwether member fetch one.
          const leaving = peers.length > 3 ? [memberlist, bellwether] : [bellwether]
          let rest = living
          for (const leaver of leaving) {
            leaver.leave()
            rest = rest.filter((peer) => peer !== leaver)
            await awaitAgreement(`${leaver.name} left`, rest)
          }
          const departed = [...killed, ...leaving]
          // A peer reports who left a moment after its list of members has changed.
          await passes('the reports', () => {
            for (const peer of rest) assert.deepEqual(peer.left.toSorted(), sortedNames(departed))
          })
        },
      )
    })
  }
})

/** A network namespace that has only a loopback interface. */
interface LossyNetwork {
  readonly netns: string
  /** Starts to drop a tenth of all datagrams. */
  readonly startLoss: () => Promise<void>
  /** Returns how many datagrams were dropped. */
  readonly countLost: () => Promise<number>
}

async function withLossyNetwork(work: (network: LossyNetwork) => Promise<void>): Promise<void> {
  const netns = `bwgossip-${process.pid}`
  const enter = ['ip', 'netns', 'exec', netns]
  const input = `table inet loss {
    chain in {
      type filter hook input priority 0
      meta l4proto udp numgen random mod 10 == 0 counter drop
    }
  }`
  await addNetworkNamespace(netns)
  try {
    await must([...enter, 'ip', 'link', 'set', 'lo', 'up'])
    await work({
      netns,
      startLoss: async () => void (await must([...enter, 'nft', '-f', '-'], { input })),
      countLost: async () => {
        const rules = await must([...enter, 'nft', 'list', 'ruleset'])
        return Number(/counter packets (\d+)/.exec(rules)?.[1])
      },
    })
  } finally {
    await run(['ip', 'netns', 'del', netns])
  }
}

test(`netns/gossip-mixed: loss of a tenth of all datagrams for ${LOSSY_MS / 1000} s loses no member`, async () => {
  await withLossyNetwork(async ({ netns, startLoss, countLost }) => {
    const kinds: PeerOptions['kind'][] = [
      'memberlist',
      'bellwether',
      'memberlist',
      'bellwether',
      'memberlist',
      'bellwether',
    ]
    const work = async (peers: Peer[]) => {
      const [seed] = peers
      assert.ok(seed)
      for (const peer of peers.slice(1)) assert.equal(await peer.join(seed), 1, peer.log)
      // Without loss: a join that is lost too often arrives with the next push/pull, after up to 30 s.
      await awaitAgreement('joined', peers)
      await startLoss()
      await delay(LOSSY_MS)
      const count = await countLost()
      assert.ok(count > LOSSY_MS / 1000, `only ${count} datagrams were dropped`)
      for (const peer of peers)
        assert.deepEqual(peer.left, [], `${peer.name} lost ${peer.left.join()}\n${peer.log}`)
      await awaitAgreement('still together', peers, 5000)
    }
    await withPeers(kinds, () => ({ keys: KEY }), work, netns)
  })
})
