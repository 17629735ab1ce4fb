import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { sendOwnAddresses } from './own-address-client.ts'
import { TABLE_WRITES } from './table-writer.ts'

test('speaker/own-address-client: sends changes at once unless many can wait, and all again before they expire', async () => {
  const clock = new FakeClock()
  const sent: string[] = []
  const errors: unknown[] = []
  let announced: string[] = []
  let isRunning = false
  const trigger = sendOwnAddresses({
    clock,
    isSynced: () => true,
    read: () => ({
      announced,
      routes: [],
      nodeAddresses: [],
      interfaces: [],
      egress: [],
      cluster: [],
    }),
    send({ addresses }) {
      if (!isRunning) return Promise.reject(new Error('connect ENOENT'))
      sent.push(addresses.join())
      return Promise.resolve()
    },
    onResult: (error) => errors.push(error),
  })
  const change = async (...addresses: string[]) => {
    announced = addresses
    trigger()
    await flushPromises()
  }
  await change('10.0.0.1')
  assert.match(String(errors.at(-1)), /ENOENT/)
  isRunning = true
  await clock.advance(5000)
  assert.deepEqual(sent, ['10.0.0.1'])
  await change('10.0.0.1', '10.0.0.2')
  assert.deepEqual(sent, ['10.0.0.1', '10.0.0.1,10.0.0.2'])
  assert.equal(errors.at(-1), undefined)
  await clock.advance(180_000)
  assert.equal(sent.length, 5)

  await clock.advance(TABLE_WRITES.intervalMs)
  for (let i = 1; i <= 100; i++) {
    announced = [`10.0.1.${i}`]
    trigger({ canWait: true })
    await flushPromises()
  }
  assert.equal(sent.length, 5 + TABLE_WRITES.burst)
  await clock.advance(TABLE_WRITES.intervalMs)
  assert.equal(sent.at(-1), '10.0.1.100')
  await change('10.0.0.3')
  assert.equal(sent.at(-1), '10.0.0.3')
})

test('speaker/own-address-client: a slow answer does not delay the next change', async () => {
  const clock = new FakeClock()
  const sent: string[] = []
  let announced = ['10.0.0.1']
  const trigger = sendOwnAddresses({
    clock,
    isSynced: () => true,
    read: () => ({
      announced,
      routes: [],
      nodeAddresses: [],
      interfaces: [],
      egress: [],
      cluster: [],
    }),
    async send({ addresses }) {
      if (clock.now() < startedAt + 5000) {
        await new Promise<void>((resolve) => clock.after(5000, resolve))
        throw new Error('no answer within 5 s')
      }
      sent.push(addresses.join())
    },
    onResult: () => undefined,
  })
  const startedAt = clock.now()
  trigger()
  await clock.advance(5000 + 2000)
  assert.deepEqual(sent, ['10.0.0.1'])
  announced = ['10.0.0.2']
  trigger()
  await flushPromises()
  assert.deepEqual(sent, ['10.0.0.1', '10.0.0.2'])
})
