import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_ENCRYPTION } from '../../../test/simulation/gossip/network.ts'
import { DETECTOR_PROFILES } from '../failure-detector/detector-profiles.ts'
import { LAN } from '../memberlist/memberlist-profiles.ts'
import { encodeNodeMetadata } from '../memberlist/node-metadata.ts'
import { EMPTY } from '../wire/bytes.ts'
import { encodeMessage } from '../wire/memberlist/messages.ts'
import type { Message } from '../wire/memberlist/messages.ts'
import { decodePacket } from '../wire/memberlist/packet.ts'
import { VSN } from '../wire/memberlist/version.ts'
import { GossipNode } from './node.ts'

const addressOf = (n: number) => ({ ip: Uint8Array.of(10, 0, 0, n), port: 7946 })

for (const [what, meta, sender, expected] of [
  ['the leave of MetalLB goes to the other members at once', EMPTY, 2, [3]],
  ['a leave that another member passes on waits for gossip', EMPTY, 3, []],
  ['the leave of Bellwether waits for gossip', encodeNodeMetadata(true, 0), 2, []],
] as const) {
  test(`gossip/leave-relay: ${what}`, () => {
    const detectorProfile = DETECTOR_PROFILES.steady
    const options = {
      profile: LAN,
      ...(detectorProfile && { detectorProfile }),
      security: NO_ENCRYPTION,
      random: () => 0.5,
    }
    const node = new GossipNode({ ...options, name: 'w1', address: addressOf(1) }, 0)
    /** Returns the nodes that get a `dead` message in response. */
    const receive = (message: Message, from: number) => {
      node.receiveDatagram(encodeMessage(message), addressOf(from), 0)
      return node
        .takeEffects()
        .filter((it) => it.kind === 'send')
        .filter(({ bytes }) => decodePacket(bytes, NO_ENCRYPTION).messages[0]?.kind === 'dead')
        .map(({ to }) => to.ip[3])
    }
    for (const n of [2, 3]) {
      const { ip: addr, port } = addressOf(n)
      receive({ kind: 'alive', node: `w${n}`, addr, port, incarnation: 1, meta, vsn: VSN }, n)
    }
    const leave = { kind: 'dead', node: 'w2', from: 'w2', incarnation: 1 } as const
    assert.deepEqual(receive(leave, sender), expected)
    assert.deepEqual(receive(leave, sender), [], 'a copy')
  })
}
