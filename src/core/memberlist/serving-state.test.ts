import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseIps } from '../net/ip.ts'
import { MAX_META_BYTES } from '../wire/memberlist/messages.ts'
import {
  decodeAddresses,
  decodeChecks,
  decodeInterfaceStates,
  decodeServing,
  encodeNodeMetadata,
} from './node-metadata.ts'
import type { ServingState } from './serving-state.ts'

const servingState: ServingState = {
  problem: 'removal',
  networks: parseIps(['10.5.0.0']).map((prefix) => ({ prefix, length: 24 })),
  unforwarded: parseIps(['10.5.0.200']),
}
const addresses = parseIps(['10.5.0.3', '172.18.0.3', 'fd05::3'])

test('memberlist/serving-state: the addresses of a node follow the bytes that earlier releases read', () => {
  const former = encodeNodeMetadata(true, 1, { servingState })
  const meta = encodeNodeMetadata(true, 1, { servingState, addresses })
  assert.deepEqual(meta.subarray(0, former.length), former)
  assert.deepEqual([former, meta].map(decodeServing), [servingState, servingState])
  assert.deepEqual([former, meta].map(decodeAddresses), [undefined, addresses])
})

test('memberlist/serving-state: addresses take only the room that is left', () => {
  const many = parseIps(Array.from({ length: 100 }, (_, i) => `fd05:${i}::3`))
  for (let count = 0; count < 50; count++) {
    const names = Array.from({ length: count }, (_, i) => `interface-${i}`)
    const state = {
      servingState,
      interfaceStates: new Map(names.map((it) => [it, 'down'] as const)),
    }
    const meta = encodeNodeMetadata(true, 1, { ...state, addresses: many })
    assert.ok(meta.length <= MAX_META_BYTES)
    assert.deepEqual(
      decodeInterfaceStates(meta),
      decodeInterfaceStates(encodeNodeMetadata(true, 1, state)),
    )
    const sent = decodeAddresses(meta) ?? []
    assert.deepEqual(sent, many.slice(0, sent.length))
  }
})

test('memberlist/serving-state: results of checks change no byte that earlier releases read', () => {
  const checks = {
    proxyAnswers: true,
    missing: ['10.5.0.9', 'fd05::9'],
    forwarded: ['fd05::8'],
    answered: ['10.5.0.7'],
  }
  for (let count = 0; count < 130; count++) {
    const names = Array.from({ length: count }, (_, i) => [`e${i}`, 'down'] as const)
    const state = { servingState, addresses, interfaceStates: new Map(names) }
    const former = encodeNodeMetadata(true, 1, state)
    const meta = encodeNodeMetadata(true, 1, { ...state, checks })
    assert.ok(meta.length <= MAX_META_BYTES)
    assert.deepEqual(meta.subarray(0, former.length), former)
    assert.equal(decodeChecks(former), undefined)
    if (count < 50) assert.deepEqual(decodeChecks(meta), checks)
  }
})
