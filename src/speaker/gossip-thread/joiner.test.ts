import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { Joiner } from './joiner.ts'

function start(reply: (address: string) => Promise<boolean>) {
  const clock = new FakeClock()
  const requests: string[] = []
  const request = (kind: string) => (address: string) => {
    requests.push(`${kind} ${address}`)
    return reply(address)
  }
  const joiner = new Joiner({
    clock,
    log: new MemoryLog(),
    self: 'self',
    members: () => new Set(),
    pull: request('pull'),
    join: request('join'),
    onJoined: () => undefined,
  })
  joiner.start()
  return { clock, joiner, requests }
}

const silence = () => new Promise<boolean>(() => undefined)

test('speaker/joiner: without the list of speakers, it waits until the others have tried to join it', async () => {
  const { clock, joiner } = start(silence)
  await clock.advance(11_000)
  assert.ok(!joiner.joined, 'it would take all addresses')
  await clock.advance(4000)
  assert.ok(joiner.joined)
})

test('speaker/joiner: silent speakers delay the start by 3 s', async () => {
  const { clock, joiner } = start(silence)
  joiner.setAddresses(['a', 'self'])
  await clock.advance(2999)
  assert.ok(!joiner.joined)
  await clock.advance(1)
  assert.ok(joiner.joined)
})

for (const [alive, pulled] of [
  ['b', 'abc'],
  ['e', 'abcde'],
] as const) {
  test(`speaker/joiner: if only ${alive} replies, it pulls from ${pulled} before any join`, async () => {
    const { clock, joiner, requests } = start((address) => Promise.resolve(address === alive))
    const all = ['a', 'b', 'c', 'd', 'e']
    joiner.setAddresses(all)
    await clock.advance(1)
    const pulls = all.filter((it) => pulled.includes(it)).map((it) => `pull ${it}`)
    assert.deepEqual(requests, [...pulls, ...all.map((it) => `join ${it}`)])
  })
}

test('speaker/joiner: a new pod has 5 s after its start to join by itself', async () => {
  const { clock, joiner, requests } = start(() => Promise.resolve(true))
  joiner.setAddresses([])
  await clock.advance(1)
  joiner.setAddresses(['a'], ['a'])
  await clock.advance(100_000)
  joiner.setAddresses(['a'])
  await clock.advance(4999)
  joiner.setAddresses(['a'])
  await clock.advance(0)
  assert.deepEqual(requests, [], 'a speaker of MetalLB would be elected before it answers')
  await clock.advance(1)
  assert.deepEqual(requests, ['join a'])
})

test('speaker/joiner: the first round includes pending pods, whose status may be late', async () => {
  const { clock, joiner, requests } = start(() => Promise.resolve(true))
  joiner.setAddresses(['a'], ['a'])
  await clock.advance(1)
  assert.deepEqual(requests, ['pull a', 'join a'])
})
