/** After a change of members, most addresses keep their owner: VipOwners updates only the others, and those that wait. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { PeerKind } from './handover-context.ts'
import { Handover } from './handover.ts'

const TAGS = { receiver: 0, sender: 0 }

const PEERS = ['b', 'c'] as const
const PEER_KINDS = ['bellwether', 'left', 'gone', 'foreign'] as const
const IPS = ['10.0.0.1', '10.0.0.2', '10.0.0.3']

const event = fc.record({
  /** Elected owners by address. */
  owners: fc.tuple(...IPS.map(() => fc.constantFrom('a', ...PEERS, undefined))),
  /** Undefined: the members stay the same. */
  peers: fc.option(fc.tuple(...PEERS.map(() => fc.constantFrom(...PEER_KINDS))), {
    nil: undefined,
  }),
  message: fc.option(
    fc.record({
      kind: fc.constantFrom('request', 'release', 'taken'),
      from: fc.constantFrom(...PEERS),
      ips: fc.subarray(IPS),
    }),
    { nil: undefined },
  ),
  announced: fc.subarray(IPS),
  ms: fc.nat(2000),
})

/** The order of the addresses does not matter. */
const sentBy = (handover: Handover) =>
  handover
    .takeEffects()
    .send.map(({ to, message }) => [to, message.kind, ...message.ips.toSorted()].join(' '))
    .sort()

test('election/handover: an update of the changed and the pending addresses is as good as one of all', async () => {
  await fc.assert(
    fc.property(fc.array(event, { minLength: 1, maxLength: 20 }), (events) => {
      const kinds = new Map<string, PeerKind>(PEERS.map((name) => [name, 'bellwether']))
      const [some, all] = [0, 0].map(
        (seq) => new Handover('a', (name) => kinds.get(name) ?? 'gone', seq),
      ) as [Handover, Handover]
      let owners = new Map<string, string | undefined>()
      let now = 0
      for (const [seq, { peers, message, announced, ms, ...step }] of events.entries()) {
        for (const [i, kind] of (peers ?? []).entries()) kinds.set(PEERS[i] ?? '', kind)
        const next = new Map(IPS.map((ip, i) => [ip, step.owners[i]]))
        const isChanged = (ip: string) => !owners.has(ip) || owners.get(ip) !== next.get(ip)
        const changed = new Map([...next].filter(([ip]) => isChanged(ip)))
        if (peers) some.update(new Map(some.pending.map((ip) => [ip, next.get(ip)])), now)
        some.update(changed, now)
        all.update(peers ? next : changed, now)
        owners = next
        now += ms
        for (const handover of [some, all]) {
          if (message) handover.receive({ ...message, seq, tags: TAGS }, now)
          handover.onAnnounced(announced, now)
          handover.tick(now)
        }
        assert.deepEqual(
          IPS.map((ip) => some.state(ip)),
          IPS.map((ip) => all.state(ip)),
        )
        assert.deepEqual(sentBy(some), sentBy(all))
      }
    }),
  )
})
