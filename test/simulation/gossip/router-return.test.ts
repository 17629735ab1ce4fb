/** Nodes whose router is away for a while: how soon their sessions are back, and what their attempts cost it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BgpLink } from '../../fakes/bgp-link.ts'
import { seeded } from './seeded.ts'

const AWAY_MS = 20_000
const MAX_RETURN_MS = 2000

for (const nodes of [3, 500]) {
  for (const [how, network] of [
    ['does not answer', 'silence'],
    ['refuses connections', 'ECONNREFUSED'],
  ] as const) {
    test(`router-return: ${nodes} nodes have their sessions back 2 s after a router that ${how}`, () => {
      const random = seeded(nodes)
      /** Connections that begin in each second. */
      const perSecond = new Map<number, number>()
      for (let node = 0; node < nodes; node++) {
        const link = new BgpLink({}, { asn: 64501 }, random)
        link.network = network
        link.run((session) => session.connection?.closed(undefined, 0))
        link.takeKinds()
        while (link.now < AWAY_MS) {
          link.pass(link.session.nextDeadline - link.now)
          const second = Math.trunc(link.now / 1000)
          if (link.takeKinds().includes('connect')) {
            perSecond.set(second, (perSecond.get(second) ?? 0) + 1)
          }
        }
        link.network = { asn: 64501 }
        link.pass(MAX_RETURN_MS)
        assert.equal(link.session.status.state, 'established')
      }
      const most = Math.max(...perSecond.values())
      assert.ok(most <= 2 * nodes, `${most} connections in one second`)
    })
  }
}
