import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeDeadNodes, encodeDeadNodes } from './dead-nodes-message.ts'

const bytes = (hex: string) => new Uint8Array(Buffer.from(hex.replaceAll(' ', ''), 'hex'))

const HEAD = '626401 000000000007 0a0b0c0d f0000001'
const SEQ_AND_TAGS = { seq: 7, tags: { receiver: 0x0a0b0c0d, sender: 0xf0000001 } }

for (const [spaced, nodes] of [
  ['', []],
  ['01 000002bc 02 7733', [{ name: 'w3', cause: 'nodeGone', silentMs: 700 }]],
  [
    '02 ffffffff 01 61 01 00000000 01 62',
    [
      { name: 'a', cause: 'shutdown', silentMs: 2 ** 32 - 1 },
      { name: 'b', cause: 'nodeGone', silentMs: 0 },
    ],
  ],
] as const) {
  test(`wire/dead-nodes: ${nodes.length} nodes`, () => {
    const message = { ...SEQ_AND_TAGS, nodes }
    assert.deepEqual(encodeDeadNodes(message), bytes(HEAD + spaced))
    assert.deepEqual(decodeDeadNodes(bytes(HEAD + spaced)), { ok: true, value: message })
  })
}

for (const [spaced, reason] of [
  ['', 'notDeadNodes'],
  ['627701 01', 'notDeadNodes'],
  ['626402 01', 'notDeadNodes'],
  ['626401 000000000007 0a0b0c0d f00000', 'truncated'],
  [`${HEAD} 03 00000000 01 61`, 'unknownCause'],
  [`${HEAD} 01 0000`, 'truncated'],
  [`${HEAD} 01 00000000 02 61`, 'truncated'],
  [`${HEAD} 01 00000000 00`, 'badName'],
  [`${HEAD} 01 00000000 01 ff`, 'badName'],
] as const) {
  test(`wire/dead-nodes: ${spaced || 'no bytes'} is dropped: ${reason}`, () => {
    assert.deepEqual(decodeDeadNodes(bytes(spaced)), { ok: false, reason })
  })
}

test('wire/dead-nodes: any bytes give nodes or a drop reason', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), (rest) => {
      decodeDeadNodes(Uint8Array.of(0x62, 0x64, 1, ...rest))
    }),
  )
})

test('wire/dead-nodes: a message fits in one datagram', () => {
  const nodes = Array.from({ length: 200 }, (_, i) => {
    return { name: `node-${i}`, cause: 'nodeGone' as const, silentMs: i }
  })
  const encoded = encodeDeadNodes({ ...SEQ_AND_TAGS, nodes })
  assert.ok(encoded.length <= 1000)
  const decoded = decodeDeadNodes(encoded)
  assert.ok(decoded.ok && decoded.value.nodes.length > 50)
})
