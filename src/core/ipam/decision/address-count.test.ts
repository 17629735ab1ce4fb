/** Services with several addresses of a family. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  DUAL,
  createAllocator,
  dualStackPool,
  onePool,
  requireDualStack,
  service,
  sharing,
  withAddresses,
} from '../../../../test/fakes/services.ts'
import { KEEP_INVALID_MS } from '../ledger/holds.ts'

const count = (text: string) => ({ annotations: { 'bellwether.io/address-count': text } })

test('ipam/address-count: a Service gets several addresses, and keeps them after a restart', () => {
  const web = service('web', count('3'))
  const { ips, events, waiting } = createAllocator(onePool).run(web)
  assert.deepEqual(ips, ['10.0.0.0', '10.0.0.1', '10.0.0.2'])
  assert.deepEqual(
    [events.map(({ reason }) => reason), waiting],
    [['IPAllocated', 'IPAllocated'], false],
  )
  const stored = { ...web, ...withAddresses(['10.0.0.3', '10.0.0.1', '10.0.0.0']) }
  const { run } = createAllocator(onePool)
  assert.deepEqual(run(stored).ips, stored.ingress)
  assert.deepEqual(run(service('other')).ips, ['10.0.0.2'])
})

test('ipam/address-count: as many of each family', () => {
  const web = service('web', { ...requireDualStack, ...count('2') })
  const { ips } = createAllocator(dualStackPool).run(web)
  assert.deepEqual(ips, ['10.0.0.0', '10.0.0.1', 'fd00::1', 'fd00::2'])
  assert.equal(DUAL.clusterIPs.length, 2)
})

test('ipam/address-count: a Service that can get only some waits for the others', () => {
  const { run } = createAllocator(onePool)
  run(service('other'))
  const web = service('web', count('4'))
  const { ips, events, waiting } = run(web)
  assert.deepEqual([ips.length, waiting], [3, true])
  assert.match(events.map(({ message }) => message).join('\n'), /fewer than 4 IPv4 addresses: /)
})

test('ipam/address-count: a smaller number releases the last ones', () => {
  const { run } = createAllocator(onePool)
  const { ips } = run(service('web', count('3')))
  const fewer = service('web', { ...count('1'), ...withAddresses(ips) })
  run(fewer)
  assert.deepEqual(run(fewer, {}, KEEP_INVALID_MS).ips, ['10.0.0.0'])
})

test('ipam/address-count: shared addresses and invalid numbers have no effect', () => {
  const { run } = createAllocator(onePool)
  const shared = sharing('key', 80)
  const annotations = { ...shared.annotations, ...count('2').annotations }
  assert.equal(run(service('shared', { ...shared, annotations })).ips.length, 1)
  for (const text of ['0', '17', 'two', '']) {
    const { ips, events } = run(service(`invalid-${text}`, count(text)))
    assert.ok(ips.length <= 1)
    const warnings = events.filter(({ reason }) => reason === 'invalidAnnotation')
    assert.match(warnings[0]?.message ?? '', /expected a number from 1 to 16, got /)
  }
})
