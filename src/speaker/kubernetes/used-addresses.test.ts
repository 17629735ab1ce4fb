/** What a speaker reports about addresses of pools that something outside the cluster uses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { pools } from '../../../test/fakes/services.ts'
import type { UsedAddress } from '../../core/config/crd/configuration-state.ts'
import type { AddressConflict } from '../messages/messages.ts'
import { UsedAddresses } from './used-addresses.ts'

const ROUTES = ['010012AC', '0100000A']
  .map((gateway) => `eth0 00000000 ${gateway} 0003 0 0 0 00000000 0 0 0`)
  .join('\n')
const MAC = '02:00:00:00:00:01'
const conflict = (ip: string): AddressConflict => {
  return { ip, mac: MAC, interface: 'eth0', kind: 'foreignHost', speaker: undefined, isPrior: true }
}

function start(isInService: () => boolean) {
  const clock = new FakeClock()
  const served: string[] = []
  const published: (readonly UsedAddress[])[] = []
  const used = new UsedAddresses({
    clock,
    getConfig: () => ({
      pools: pools({ p: [['10.0.0.0/24']] }),
      l2Advertisements: [],
    }),
    isInService,
    putInService: (ip) => void served.push(ip),
    publish: (addresses) => void published.push(addresses),
    read: (file) => (file === '/proc/net/route' ? ROUTES : ''),
  })
  return { clock, used, served, last: () => published.at(-1) }
}

test('speaker/used-addresses: reports gateways in pools, and hosts that were there before the Service', async () => {
  const { clock, used, served, last } = start(() => false)
  used.update()
  assert.deepEqual(last(), [{ ip: '10.0.0.1' }])
  used.setConflicts([conflict('10.0.0.3')])
  await clock.advance(500)
  // It was a node, which has replied late.
  used.setConflicts([conflict('10.0.0.1'), conflict('10.0.0.2')])
  used.update()
  await clock.advance(900)
  assert.deepEqual(last(), [{ ip: '10.0.0.1' }])
  await clock.advance(100)
  assert.deepEqual(last(), [
    { ip: '10.0.0.1', mac: MAC },
    { ip: '10.0.0.2', mac: MAC },
  ])
  used.setConflicts([])
  await clock.advance(0)
  assert.deepEqual([last(), served], [[{ ip: '10.0.0.1' }], []])
})

test('speaker/used-addresses: reports no host for an address in service', async () => {
  const { clock, used, last } = start(() => true)
  used.setConflicts([conflict('10.0.0.2')])
  await clock.advance(1000)
  assert.deepEqual(last(), [{ ip: '10.0.0.1' }])
})

test('speaker/used-addresses: a router with proxy ARP replies for all addresses, so its replies do not count', async () => {
  const { clock, used, served, last } = start(() => false)
  const ips = ['10.0.0.2', '10.0.0.3', '10.0.0.4', '10.0.0.5']
  used.setConflicts(ips.slice(0, 3).map(conflict))
  await clock.advance(1000)
  assert.equal(last()?.length, 4)
  used.setConflicts(ips.map(conflict))
  await clock.advance(1000)
  assert.deepEqual(last(), [{ ip: '10.0.0.1' }])
  used.setConflicts([conflict('10.0.0.9')])
  await clock.advance(1000)
  assert.deepEqual(last(), [{ ip: '10.0.0.1' }])
  assert.deepEqual(served, [...ips, '10.0.0.9'])
})
