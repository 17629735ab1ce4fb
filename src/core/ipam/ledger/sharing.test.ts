import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ip, onePool, service, createAllocator, sharing } from '../../../../test/fakes/services.ts'
import { formatIp } from '../../net/ip.ts'
import { SharingIndex } from './sharing.ts'

const [FIRST, SECOND] = [ip('10.0.0.0'), ip('10.0.0.1')]
const shares = (...ports: string[]) => ({ key: 'k', backend: '', ports })

function createIndex() {
  const shared = new SharingIndex()
  shared.add(FIRST, shares('TCP/80'))
  shared.add(FIRST, shares('TCP/443'))
  shared.add(SECOND, shares('TCP/80'))
  return shared
}
const candidates = (shared: SharingIndex, ...ports: string[]) =>
  [...shared.candidates(shares(...ports))].map(formatIp)

test('ipam/sharing: returns the addresses of a key, or none if a port is in use on all of them', () => {
  assert.deepEqual(candidates(createIndex(), 'TCP/81'), ['10.0.0.0', '10.0.0.1'])
  assert.deepEqual(candidates(createIndex(), 'TCP/443'), ['10.0.0.0', '10.0.0.1'])
  assert.deepEqual(candidates(createIndex(), 'TCP/80', 'TCP/81'), [])
  assert.deepEqual([...createIndex().candidates({ key: 'other', backend: '', ports: [] })], [])
})

test('ipam/sharing: drops an address after its last Service was removed', () => {
  const shared = createIndex()
  shared.remove(FIRST, shares('TCP/443'))
  assert.deepEqual(candidates(shared, 'TCP/443'), ['10.0.0.0', '10.0.0.1'])
  shared.remove(FIRST, shares('TCP/80'))
  assert.deepEqual(candidates(shared, 'TCP/443'), ['10.0.0.1'])
  assert.deepEqual(candidates(shared, 'TCP/80'), [])
  shared.remove(SECOND, shares('TCP/80'))
  shared.add(FIRST, shares('TCP/443'))
  assert.deepEqual(candidates(shared, 'TCP/80'), ['10.0.0.0'])
})

test('ipam/sharing: names the Service without a sharing key', () => {
  for (const [first, second, expected] of [
    [{}, sharing('k', 80), /a: not shared \(that Service has no metallb\.io\/allow-shared-ip\)$/],
    [sharing('k', 80), {}, /a: not shared \(this Service has no metallb\.io\/allow-shared-ip\)$/],
    [{}, {}, /a: not shared \(neither Service has metallb\.io\/allow-shared-ip\)$/],
  ] as const) {
    const { run } = createAllocator(onePool)
    run(service('a', { ...first, loadBalancerIP: '10.0.0.0' }))
    const refused = run(service('b', { ...second, loadBalancerIP: '10.0.0.0' }))
    assert.match(refused.events[0]?.message ?? '', expected)
  }
})

test('ipam/sharing: the same port of TCP and UDP is no conflict', () => {
  const { run } = createAllocator(onePool)
  run(service('a', sharing('k', 53)))
  const udp = { ...sharing('k', 53), ports: [{ protocol: 'UDP', port: 53 }] }
  assert.deepEqual(run(service('b', udp)).ips, ['10.0.0.0'])
})

test('ipam/sharing: ignores the order of a selector', () => {
  const { run } = createAllocator(onePool)
  const local = (selector: Record<string, string>) =>
    ({ externalTrafficPolicy: 'Local', selector }) as const
  run(service('a', { ...sharing('k', 80), ...local({ app: 'a', tier: 'b' }) }))
  const other = { ...sharing('k', 81), ...local({ tier: 'b', app: 'a' }) }
  assert.deepEqual(run(service('b', other)).ips, ['10.0.0.0'])
})

test('ipam/sharing: a change that does not affect sharing frees nothing', () => {
  const { run } = createAllocator(onePool)
  const ports = [80, 443].map((port) => ({ protocol: 'TCP', port }))
  const it = { ...sharing('k', 80), ports }
  run(service('a', it))
  assert.equal(run(service('a', it)).freed, false)
  assert.equal(run(service('a', { ...it, ports: ports.toReversed() })).freed, false)
  run(service('alone'))
  assert.equal(run(service('alone', { ports })).freed, false)
})

test('ipam/sharing: names the port and the other Service, but not its sharing key', () => {
  const { run } = createAllocator({ p: [['10.0.0.0/32']] })
  run(service('a', sharing('secret', 80)))
  assert.match(
    run(service('b', sharing('secret', 80))).events[0]?.message ?? '',
    /all 1 IPv4 addresses in use; 10\.0\.0\.0 cannot be shared with default\/a: port TCP\/80 is in use$/,
  )
  for (const request of [{}, { loadBalancerIP: '10.0.0.0' }]) {
    const [event] = run(service('c', { ...sharing('k', 443), ...request })).events
    assert.doesNotMatch(event?.message ?? '', /secret/)
  }
  const refused = run(service('c', { ...sharing('k', 443), loadBalancerIP: '10.0.0.0' }))
  assert.match(
    refused.events[0]?.message ?? '',
    /10\.0\.0\.0 is in use by default\/a: it has another sharing key$/,
  )
})
