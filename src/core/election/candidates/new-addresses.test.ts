import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DUAL, PODS, ip, service } from '../../../../test/fakes/services.ts'
import { CHECKED_ADDRESS_MS, NEW_ADDRESS_MS, NewAddresses } from './new-addresses.ts'

const IP = '10.0.0.1'
const IPS = [ip(IP)]
const WEB = service('web', { ...DUAL, ingress: [IP, 'FD00::1'] })
const UDP = { protocol: 'UDP', port: 53 }

test('election/new-addresses: a new address can be checked at the first TCP port of the Service', () => {
  const addresses = new NewAddresses()
  addresses.update(WEB.key, [], IPS, 0)
  addresses.update(WEB.key, IPS, WEB.ips, 10)
  const ports = [UDP, { protocol: 'TCP', port: 853 }, { protocol: 'TCP', port: 443 }]
  const both = [
    [IP, 853],
    ['fd00::1', 853],
  ]
  assert.deepEqual([...addresses.of({ ...WEB, ports }, PODS)], both)
  assert.deepEqual(addresses.expire(NEW_ADDRESS_MS), [WEB.key])
  assert.equal(addresses.has(WEB.key, IP), false, 'BGP does not check it')
  assert.deepEqual([...addresses.of({ ...WEB, ports }, PODS)], both)
  assert.equal(addresses.nextDeadline, NEW_ADDRESS_MS + 10)
  addresses.expire(CHECKED_ADDRESS_MS)
  assert.deepEqual([...addresses.of(WEB, PODS)], [['fd00::1', 80]])
})

for (const [what, over] of [
  ['without a TCP port', { ports: [UDP] }],
  ['with source ranges', { sourceRanges: ['10.0.0.0/8'] }],
] as const) {
  test(`election/new-addresses: the new address of a Service ${what} cannot be checked`, () => {
    const addresses = new NewAddresses()
    addresses.update(WEB.key, [], IPS, 0)
    assert.deepEqual([...addresses.of({ ...WEB, ...over }, PODS)], [[IP, undefined]])
    addresses.expire(NEW_ADDRESS_MS)
    assert.deepEqual([...addresses.of({ ...WEB, ...over }, PODS)], [])
  })
}

for (const [what, pauseMs, port] of [
  ['cannot be checked while its old rules may exist', NEW_ADDRESS_MS - 1, undefined],
  ['can be checked later', NEW_ADDRESS_MS, 80],
] as const) {
  test(`election/new-addresses: an address that another Service had ${what}`, () => {
    const addresses = new NewAddresses()
    addresses.update('default/old', IPS, [], 0)
    addresses.update(WEB.key, [], IPS, pauseMs)
    assert.deepEqual([...addresses.of(WEB, PODS)], [[IP, port]])
    const knownAt = pauseMs + NEW_ADDRESS_MS
    assert.deepEqual(addresses.expire(knownAt), [WEB.key])
    assert.deepEqual([...addresses.of(WEB, PODS)], [[IP, 80]], 'kube-proxy may be late')
    addresses.expire(knownAt + CHECKED_ADDRESS_MS)
    assert.deepEqual([...addresses.of(WEB, PODS)], [])
  })
}

test('election/new-addresses: an address that a Service gets again is a new one', () => {
  const addresses = new NewAddresses()
  addresses.update(WEB.key, [], IPS, 0)
  addresses.update(WEB.key, IPS, [], 100)
  addresses.update(WEB.key, [], IPS, 200)
  assert.deepEqual([...addresses.of(WEB, PODS)], [[IP, undefined]], 'its old rules may exist')
})
