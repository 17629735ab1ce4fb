/** Attacks by a user who may only write Services in one namespace. docs/reference/threats.md cites these tests. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAllocator,
  ip,
  pools,
  retain,
  service,
  sharing,
  withAddresses,
} from '../../../../test/fakes/services.ts'
import { parsePoolOptions } from '../../config/parse/pool-annotations.ts'
import type { Service } from '../../config/model.ts'
import { translateOpenElbAnnotations } from '../../openelb/translate-annotations.ts'
import { AddressFinder } from './find-addresses.ts'
import { MAX_SHARERS } from '../ledger/sharers.ts'
import { sharingConflict } from '../ledger/sharing.ts'
import { SpecialAddresses, usesOfService } from '../pools/special-addresses.ts'

const of = (namespace: string, name: string, over: Partial<Service> = {}): Service => ({
  ...service(name, over),
  key: `${namespace}/${name}`,
  namespace,
})

const POOL = { p: [['10.0.0.0/30']] } as const

function createSeparatedPool() {
  const created = createAllocator(POOL)
  const annotations = { 'bellwether.io/share-within-namespace': 'true' }
  const { options } = parsePoolOptions('p', annotations, [])
  created.allocator.setPools(pools(POOL), new Map([['p', options]]))
  return created
}

const local = (selector: Service['selector']) =>
  ({ externalTrafficPolicy: 'Local', selector }) as const

test('tenants: no event contains the sharing key of another Service', () => {
  const { run } = createAllocator({ p: [['10.0.0.0/32']] })
  run(of('victim', 'web', sharing('secret', 443)))
  const at = { loadBalancerIP: '10.0.0.0' }
  for (const attempt of [{}, at, sharing('guess', 80), { ...sharing('guess', 443), ...at }]) {
    const { ips, events } = run(of('attacker', 'web', attempt))
    assert.deepEqual(ips, [])
    assert.ok(events.length > 0 && !JSON.stringify(events).includes('secret'))
  }
})

test('tenants: with share-within-namespace, the sharing key of another namespace is of no use', () => {
  const { run } = createSeparatedPool()
  run(of('victim', 'web', sharing('secret', 443)))
  assert.deepEqual(run(of('attacker', 'acme', sharing('secret', 80))).ips, ['10.0.0.1'])
  const at = { ...sharing('secret', 443), loadBalancerIP: '10.0.0.0' }
  const refused = run(of('attacker', 'exact', at))
  assert.deepEqual(refused.ips, [])
  assert.match(
    refused.events[0]?.message ?? '',
    /: 10\.0\.0\.0 is in use by a Service of another namespace$/,
  )
  // Neither does a full pool confirm the key.
  for (const name of ['a', 'b']) run(of('other', name))
  const { message = '' } = run(of('other', 'full', sharing('secret', 443))).events[0] ?? {}
  assert.match(message, /all 4 IPv4 addresses in use$/)
  assert.deepEqual(run(of('victim', 'acme', sharing('secret', 80))).ips, ['10.0.0.0'])
})

test('tenants: with share-within-namespace, warnings do not name Services', () => {
  const { run, allocator } = createSeparatedPool()
  const other = of('victim', 'web', { externalIPs: [ip('10.0.0.0')] })
  allocator.pools.setSpecial(new SpecialAddresses(usesOfService(other, false)))
  const { events } = run(of('attacker', 'web', { loadBalancerIP: '10.0.0.0' }))
  assert.equal(events[1]?.message, '10.0.0.0 is in use by another Service')
})

test('tenants: Services that share an address when share-within-namespace is set keep it', () => {
  const { run, allocator } = createAllocator(POOL)
  const both = [of('a', 'web', sharing('k', 443)), of('b', 'web', sharing('k', 80))]
  for (const it of both) assert.deepEqual(run(it).ips, ['10.0.0.0'])
  allocator.setPools(pools(POOL), new Map([['p', { shareWithinNamespace: true }]]))
  for (const now of [0, 60_000]) {
    for (const it of both) assert.deepEqual(run(it, {}, now).ips, ['10.0.0.0'])
  }
})

test('tenants: with externalTrafficPolicy Local, equal selectors in two namespaces are different pods', () => {
  const { run } = createAllocator(POOL)
  const victim = { ...sharing('k', 443), ...local({ app: 'web' }) }
  run(of('victim', 'web', victim))
  const attacker = { ...sharing('k', 80), ...local({ app: 'web' }) }
  assert.deepEqual(run(of('attacker', 'web', attacker)).ips, ['10.0.0.1'])
  assert.deepEqual(run(of('victim', 'acme', attacker)).ips, ['10.0.0.0'])
})

test('tenants: a namespace cannot push the retained addresses of others out', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/16']] })
  retain(allocator, { p: 3_600_000 })
  for (const [now, namespace, count] of [
    [0, 'victim', 20],
    [1, 'attacker', 1000],
  ] as const) {
    const names = Array.from({ length: count }, (_, index) => `s${index}`)
    for (const name of names) run(of(namespace, name))
    for (const name of names) allocator.retained.retainOrRelease(`${namespace}/${name}`, now)
  }
  const retained = allocator.retained.list('p').map((it) => it.service)
  assert.equal(retained.length, 256)
  assert.equal(retained.filter((key) => key.startsWith('victim/')).length, 20)
})

test('tenants: with a quota of one Service, creating and deleting many retains one address', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/29']] })
  const { retained } = allocator
  retain(allocator, { p: 3_600_000 })
  for (let index = 0; index < 100; index++) {
    assert.equal(run(of('attacker', `s${index}`)).ips.length, 1)
    retained.retainOrRelease(`attacker/s${index}`, index)
    assert.equal(retained.list('p').length, 1)
  }
  assert.deepEqual(
    retained.list('p').map((it) => it.service),
    ['attacker/s99'],
    'the oldest is released first',
  )
})

test('tenants: a restart does not raise the number of retained addresses', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/29']] })
  const { retained } = allocator
  retain(allocator, { p: 3_600_000 })
  const [ip] = [...pools(POOL).values()].flatMap(({ ranges }) =>
    ranges.map(({ family, first }) => ({ family, value: first })),
  )
  assert.ok(ip)
  const sharing = { key: '', backend: '', ports: [] }
  retained.restore({ service: 'attacker/before', pool: 'p', ips: [ip], sharing }, 0, 5000)
  run(of('attacker', 'after'))
  retained.retainOrRelease('attacker/after', 1)
  assert.deepEqual(
    retained.list('p').map((it) => it.service),
    ['attacker/after'],
  )
})

test('tenants: comparing thousands of ports reads each port a few times', () => {
  let reads = 0
  const count = 5000
  const portsFrom = (first: number) =>
    new Proxy(
      Array.from({ length: count }, (_, index) => `TCP/${first + index}`),
      {
        get(target, key, receiver): unknown {
          if (typeof key === 'string' && /^\d+$/.test(key)) reads++
          return Reflect.get(target, key, receiver)
        },
      },
    )
  const shares = (first: number) => ({ key: 'k', backend: '', ports: portsFrom(first) })
  assert.equal(sharingConflict(shares(0), shares(count)), undefined)
  assert.match(sharingConflict(shares(0), shares(0)) ?? '', /TCP\/4 and 4995 more is in use$/)
  assert.ok(reads <= 10 * count, `${reads} reads of ${count} ports`)
})

test('tenants: a long sharing key is stored once, not for each port', () => {
  const { run, allocator } = createAllocator({ p: [['10.0.0.0/24']] })
  const ports = Array.from({ length: 5000 }, (_, port) => ({ protocol: 'TCP', port }))
  const before = process.memoryUsage().heapUsed
  for (let index = 0; index < 3; index++) {
    const { annotations } = sharing(`${index}`.padEnd(200_000, 'x'), 80)
    run(of('attacker', `s${index}`, { annotations, ports }))
  }
  assert.equal([...allocator.ledger.allocations].length, 3)
  assert.ok(process.memoryUsage().heapUsed - before < 200e6)
})

/** Annotations of an object have at most 256 KiB. */
const LONG = 250_000
const requestIps = (text: string) => ({ annotations: { 'metallb.io/loadBalancerIPs': text } })
const manyIps = Array.from({ length: LONG / 9 }, (_, i) => `10.1.${(i >> 8) & 255}.${i & 255}`)

for (const [name, over] of [
  ['an invalid address', requestIps('x'.repeat(LONG))],
  ['invalid addresses', requestIps('x,'.repeat(LONG / 2))],
  ['addresses', requestIps(manyIps.join())],
  ['spec.loadBalancerIP', { loadBalancerIP: 'x'.repeat(LONG) }],
  ['a pool name', { annotations: { 'metallb.io/address-pool': 'x'.repeat(LONG) } }],
  ['a sharing key', { ...sharing('x'.repeat(LONG), 80), loadBalancerIP: '10.0.0.0' }],
  [
    'misspelled annotations',
    { annotations: Object.fromEntries(manyIps.map((ip) => [`metallb.io/${ip}`, ''])) },
  ],
  [
    'deprecated annotations',
    { annotations: Object.fromEntries(manyIps.map((ip) => [`metallb.universe.tf/${ip}`, ''])) },
  ],
] as const) {
  test(`tenants: ${LONG} bytes of ${name} cause a few events of at most 1,024 characters`, () => {
    const { run } = createAllocator(POOL)
    run(of('victim', 'web', { ...sharing('secret', 80), loadBalancerIP: '10.0.0.0' }))
    const { events } = run(of('attacker', 'web', over))
    assert.ok(events.length > 0 && events.length <= 12)
    for (const { message } of events) assert.ok(message.length <= 1024, `${message.length}`)
  })
}

test('tenants: among many pools, events name none of another tenant', () => {
  const many = Array.from({ length: 500 }, (_, i) => {
    const spec = { serviceAllocation: { namespaces: [`other-${i}`] } }
    return [`pool-${i}`, [[`10.${i >> 8}.${i & 255}.0/32`], spec]] as const
  })
  const { run } = createAllocator(Object.fromEntries(many))
  const [event] = run(of('attacker', 'web')).events
  assert.match(event?.message ?? '', /: no available IPs: no IPAddressPool selects the Service$/)
  assert.match(event?.fix?.remedy ?? '', /^create an IPAddressPool for namespace attacker, or /)
  assert.equal(
    run(of('other-7', 'web')).events[0]?.message,
    'Assigned IP ["10.0.7.0"] from pool "pool-7"',
  )
  assert.match(
    run(of('other-7', 'second')).events[0]?.message ?? '',
    /: no available IPs: pool "pool-7": all 1 IPv4 addresses in use$/,
  )
})

test('tenants: many Services that cannot exchange two shared addresses cause little work', (t) => {
  const { run } = createAllocator(POOL)
  const services = Array.from({ length: 200 }, (_, i) => ({ at: i % 2, port: i }))
  const request = (at: number, port: number, key: string) =>
    run(of('attacker', `s${port}`, { ...sharing(key, port), loadBalancerIP: `10.0.0.${at}` }))
  for (const { at, port } of services) request(at, port, `${at}`)
  const allocate = t.mock.method(AddressFinder.prototype, 'findAll')
  for (const { at, port } of services) assert.ok(request(1 - at, port, `${at}`).waiting)
  assert.ok(allocate.mock.callCount() <= 200 * 21)
})

test('tenants: a Service that lists its own address as external IP gets no warning', () => {
  const { run, allocator } = createAllocator(POOL)
  const it = service('s', { externalIPs: [ip('10.0.0.1')], loadBalancerIP: '10.0.0.1' })
  allocator.pools.setSpecial(new SpecialAddresses(usesOfService(it, false)))
  assert.deepEqual(
    run(it).events.map(({ reason }) => reason),
    ['IPAllocated'],
  )
})

test('tenants: a Service that lists the addresses of a pool as external IPs cannot block the pool', () => {
  const { run, allocator } = createAllocator(POOL)
  const externalIPs = ['10.0.0.0', '10.0.0.1', '10.0.0.2', '10.0.0.3'].map(ip)
  const attacker = of('attacker', 'web', { type: 'ClusterIP', externalIPs })
  allocator.pools.setSpecial(new SpecialAddresses(usesOfService(attacker, false)))
  assert.deepEqual(run(of('victim', 'web')).ips, ['10.0.0.0'])
})

for (const [rules, change] of [
  ['the same sharing key', sharing('secret', 443)],
  ['no sharing key any more', { ...sharing('', 443) }],
] as const) {
  test(`tenants: a Service that takes a port of another namespace loses the shared address at once: ${rules}`, () => {
    const { run } = createAllocator(POOL)
    run(of('victim', 'web', sharing('secret', 443)))
    assert.deepEqual(run(of('attacker', 'web', sharing('secret', 80))).ips, ['10.0.0.0'])
    assert.deepEqual(run(of('attacker', 'web', change)).ips, ['10.0.0.1'])
    assert.deepEqual(run(of('victim', 'web', sharing('secret', 443))).ips, ['10.0.0.0'])
  })
}

test('tenants: with annotations of OpenELB, a Service cannot take a port of another namespace either', () => {
  const openElb = (namespace: string, port: number) => {
    const annotations = { 'lb.kubesphere.io/v1alpha1': 'openelb' }
    const ports = [{ protocol: 'TCP', port }]
    const request = { annotations, ports, loadBalancerIP: '10.0.0.0' }
    return translateOpenElbAnnotations(of(namespace, 'web', request))
  }
  const { run } = createAllocator(POOL)
  run(openElb('victim', 443))
  assert.deepEqual(run(openElb('attacker', 80)).ips, ['10.0.0.0'])
  assert.deepEqual(run(openElb('attacker', 443)).ips, [])
  assert.deepEqual(run(openElb('victim', 443)).ips, ['10.0.0.0'])
})

test('tenants: an address takes a limited number of Services, and those on it keep it', () => {
  const { run } = createAllocator(POOL)
  const sharer = (port: number, loadBalancerIP?: string) =>
    of('games', `s${port}`, { ...sharing('k', port), ...(loadBalancerIP && { loadBalancerIP }) })
  for (let port = 1; port <= MAX_SHARERS; port++) run(sharer(port, '10.0.0.1'))
  const [refusal] = run(sharer(9000, '10.0.0.1')).events
  assert.match(refusal?.message ?? '', /10.0.0.1 is in use by 2000 Services, the limit for one/)
  assert.match(refusal?.fix?.remedy ?? '', /^request another address than 10.0.0.1/)
  assert.deepEqual(run(sharer(9001)).ips, ['10.0.0.0'])
  const migrated = { ...sharer(9002, '10.0.0.1'), ...withAddresses(['10.0.0.1']) }
  for (const it of [migrated, sharer(1, '10.0.0.1')]) assert.deepEqual(run(it).ips, ['10.0.0.1'])
})
