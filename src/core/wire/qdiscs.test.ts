import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeQdiscMessages } from './qdiscs.ts'
import { encodeDumpRequest } from './rtnetlink.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

/** Each message has a header, a `struct tcmsg` with link, handle and parent, and TCA_KIND. The statistics are left out. */
const MQ = `
  2c000000 2400 0200 00000000 ab1c0000 00000000 02000000 00000100 ffffffff 01000000
    0700 0100 6d7100 00`
/** It also has TCA_OPTIONS, with the limit of 10,000 packets. */
const FQ_BELOW_MQ = `
  38000000 2400 0200 00000000 ab1c0000 00000000 02000000 00000000 01000100 01000000
    0700 0100 667100 00 0c00 0200 0800 0100 10270000`
const FQ_CODEL = `
  34000000 2400 0200 00000000 ab1c0000 00000000 03010000 00000000 ffffffff 02000000
    0d00 0100 66715f636f64656c00 000000`
const DONE = '14000000 0300 0200 00000000 ab1c0000 00000000'

const qdisc = (index: number, name: string) => ({ kind: 'qdisc', index, name })

test('wire/qdiscs: the request has a whole struct tcmsg', () => {
  const request = `24000000 2600 0103 00000000 00000000 ${'00'.repeat(20)}`
  assert.deepEqual(encodeDumpRequest('qdiscs'), hex(request))
})

for (const [what, message, expected] of [
  ['fq below mq', MQ + FQ_BELOW_MQ, [qdisc(2, 'mq'), qdisc(2, 'fq')]],
  ['fq_codel, and the end', FQ_CODEL + DONE, [qdisc(259, 'fq_codel'), { kind: 'done' }]],
  ['a qdisc without a name', MQ.replace('0700 0100', '0700 0900'), [qdisc(2, '')]],
  ['nothing from a message of another type', MQ.replace('2400', '2800'), []],
  ['an interruption', MQ.replace('0200', '1200'), [{ kind: 'interrupted' }, qdisc(2, 'mq')]],
  ['a refusal', '14000000 0200 0000 00000000 ab1c0000 a1ffffff', [{ kind: 'error', errno: 95 }]],
] as const) {
  test(`wire/qdiscs: decodes ${what}`, () => {
    assert.deepEqual(decodeQdiscMessages(hex(message)), { ok: true, value: expected })
  })
}

for (const [what, message] of [
  ['a length past the end', MQ.replace('2c', '2d')],
  ['an attribute past the end', MQ.replace('0700 0100', '0900 0100')],
  ['a truncated qdisc', '18000000 2400 0200 00000000 ab1c0000 00000000 02000000'],
] as const) {
  test(`wire/qdiscs: ${what} is netlinkTruncated`, () => {
    assert.deepEqual(decodeQdiscMessages(hex(message)), { ok: false, reason: 'netlinkTruncated' })
  })
}

test('wire/qdiscs: damaged bytes give messages or a drop reason', async () => {
  const good = hex(MQ + FQ_BELOW_MQ + FQ_CODEL + DONE)
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(good.length - 1), fc.nat(255)), { maxLength: 4 }),
      fc.nat(good.length),
      (damage, length) => {
        const bytes = good.slice()
        for (const [offset, value] of damage) bytes[offset] = value
        const decoded = decodeQdiscMessages(bytes.subarray(0, length))
        assert.ok(decoded.ok || decoded.reason === 'netlinkTruncated')
      },
    ),
  )
})
