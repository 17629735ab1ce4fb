import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { ip } from '../../../test/fakes/services.ts'
import { RequestFailed } from '../../adapters/http/local-request.ts'
import { planOwnAddresses } from '../../core/data-path/plan/plan-own-addresses.ts'
import type { OwnAddressesInput } from '../../core/data-path/plan/plan-own-addresses.ts'
import type { OwnAddresses } from '../../core/data-path/rules/own-addresses.ts'
import { sendOwnAddresses } from './own-address-client.ts'
import { TABLE_WRITES } from './table-writer.ts'

const toInput = (ips: readonly string[], prefixes: readonly string[] = []): OwnAddressesInput => ({
  announced: ips.map((it) => [{ service: it, ip: it, parsed: ip(it), interfaces: 'all' }]),
  aggregates: prefixes.map((it) => ({ prefix: ip(it), length: 24 })),
  nodeAddresses: [],
  interfaces: [],
  egress: [],
  cluster: [],
})

test('speaker/own-address-client: sends changes at once unless many can wait, and all again before they expire', async () => {
  const clock = new FakeClock()
  const sent: string[] = []
  const errors: unknown[] = []
  let announced: string[] = []
  let isRunning = false
  const trigger = sendOwnAddresses({
    clock,
    isSynced: () => true,
    read: () => toInput(announced),
    filter: {
      setOwnAddresses({ addresses }) {
        if (!isRunning) return Promise.reject(new Error('connect ENOENT'))
        sent.push(addresses.join())
        return Promise.resolve()
      },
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
    read: () => toInput(announced),
    filter: {
      async setOwnAddresses({ addresses }) {
        if (clock.now() < startedAt + 5000) {
          await new Promise<void>((resolve) => clock.after(5000, resolve))
          throw new Error('no answer within 5 s')
        }
        sent.push(addresses.join())
      },
    },
    onResult: () => undefined,
  })
  const startedAt = clock.now()
  trigger()
  await flushPromises()
  await clock.advance(5000 + 2000)
  assert.deepEqual(sent, ['10.0.0.1'])
  announced = ['10.0.0.2']
  trigger()
  await flushPromises()
  assert.deepEqual(sent, ['10.0.0.1', '10.0.0.2'])
})

type Fault = 'lostRequest' | 'lostAnswer' | 'nftFails'

/** A client, and a connection filter that needs 100 ms for each request. */
function setUp() {
  const clock = new FakeClock()
  const state = {
    input: toInput([]),
    faults: [] as Fault[],
    kernel: undefined as OwnAddresses | undefined,
  }
  const setOwnAddresses = async (own: OwnAddresses) => {
    await new Promise<void>((resolve) => clock.after(100, resolve))
    const fault = state.faults.shift()
    if (fault === 'lostRequest') throw new Error(fault)
    if (fault === 'nftFails') throw new RequestFailed()
    state.kernel = own
    if (fault) throw new Error(fault)
  }
  const trigger = sendOwnAddresses({
    clock,
    isSynced: () => true,
    read: () => state.input,
    filter: { setOwnAddresses },
    onResult: () => undefined,
  })
  const change = async (input: OwnAddressesInput, waitMs: number) => {
    state.input = input
    trigger()
    await flushPromises()
    await clock.advance(waitMs)
  }
  return { state, change }
}

test('speaker/own-address-client: the kernel gets the plan after any changes and failures', async () => {
  const step = fc.record({
    ips: fc.shuffledSubarray(['10.0.0.1', '10.0.0.2', '10.0.0.3', '2001:db8::1']),
    prefixes: fc.constantFrom([], [], [], ['10.0.0.0']),
    faults: fc.array(fc.constantFrom<Fault>('lostRequest', 'lostAnswer', 'nftFails'), {
      maxLength: 2,
    }),
    waitMs: fc.constantFrom(0, 50, 1000, 10_000, 59_950),
  })
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 12 }), async (steps) => {
      const { state, change } = setUp()
      for (const { ips, prefixes, faults, waitMs } of steps) {
        state.faults = [...faults]
        await change(toInput(ips, prefixes), waitMs)
        if (waitMs >= 10_000) assert.deepEqual(state.kernel, planOwnAddresses(state.input))
      }
    }),
  )
})
