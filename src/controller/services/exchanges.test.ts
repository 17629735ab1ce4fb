/** Services that request each other's addresses get them (core/ipam/decision/exchange.ts). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { requestIps, requestPool } from '../../../test/fakes/services.ts'
import { ALLOW_SHARED_IP } from '../../core/config/annotations.ts'

const LAN = { addresses: ['192.0.2.10-192.0.2.99'] }

async function expectAddresses(it: FakeController, expected: object): Promise<void> {
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), expected)
}

for (const length of [3, 40]) {
  test(`exchange: a ring of ${length} Services gets the requested addresses`, async () => {
    const it = await startController({ lan: [LAN] })
    const request = async (shift: number) => {
      const expected: Record<string, string[]> = {}
      for (let i = 0; i < length; i++) {
        const ip = `192.0.2.${10 + ((i + shift) % length)}`
        await it.service(`s${i}`, {}, requestIps(ip))
        expected[`s${i}`] = [ip]
      }
      await expectAddresses(it, expected)
    }
    await request(0)
    await request(1)
  })
}

/** Only Services of the same key can share an address, each with a port of its own. */
async function apply(it: FakeController, name: string, { annotations = {} }): Promise<void> {
  const [key = '', index] = name
  const spec = { ports: [{ port: 80 + Number(index) }] }
  await it.service(name, spec, { annotations: { ...annotations, [ALLOW_SHARED_IP]: key } })
  await it.waitUntilIdle()
}

for (const [what, moves] of [
  ['two leave one address', { a0: [10, 11], a1: [10, 11], b0: [11, 10] }],
  ['both addresses are shared', { a0: [10, 11], a1: [10, 11], b0: [11, 10], b1: [11, 10] }],
  ['the ring is longer', { a0: [10, 11], a1: [10, 11], b0: [11, 12], c0: [12, 10] }],
  ['two part, and two meet', { a0: [10, 11], a1: [10, 12], b0: [11, 10], b1: [12, 10] }],
] as const) {
  test(`exchange: Services on a shared address get what they request in any order if ${what}`, async () => {
    const all = Object.entries<readonly number[]>(moves)
    for (const first of all.keys()) {
      const it = await startController({ lan: [LAN] })
      for (const step of [0, 1]) {
        for (const [name, ends] of [...all.slice(first), ...all.slice(0, first)])
          await apply(it, name, requestIps(`192.0.2.${ends[step]}`))
      }
      const expected = all.map(([name, [, to]]) => [name, [`192.0.2.${to}`]] as const)
      await expectAddresses(it, Object.fromEntries(expected))
    }
  })
}

test('exchange: the same for full pools', async () => {
  const pool = (ip: string): [object] => [{ addresses: [`${ip}/32`] }]
  const it = await startController({ p: pool('192.0.2.10'), q: pool('192.0.2.11') })
  for (const [a, b] of ['pq', 'qp']) {
    for (const name of ['a0', 'b0', 'a1', 'b1'])
      await apply(it, name, requestPool((name < 'b' ? a : b) ?? ''))
  }
  const [p, q] = [['192.0.2.10'], ['192.0.2.11']]
  await expectAddresses(it, { a0: q, a1: q, b0: p, b1: p })
})

test('exchange: none moves until the last one on the address leaves it', async () => {
  const it = await startController({ lan: [LAN] })
  const [a, b] = ['192.0.2.10', '192.0.2.11']
  for (const name of ['a0', 'a1', 'a2']) await apply(it, name, requestIps(a))
  for (const ip of [b, a]) await apply(it, 'b0', requestIps(ip))
  for (const name of ['a0', 'a1']) await apply(it, name, requestIps(b))
  await expectAddresses(it, { a0: [a], a1: [a], a2: [a], b0: [b] })
  await it.deleteService('a2')
  await expectAddresses(it, { a0: [b], a1: [b], b0: [a] })
})
