import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, l2Status, pool, service, severalAddresses } from '../../test/fakes/snapshot.ts'
import { formatStatus, reportStatus } from './status.ts'
import { renderText } from './text/text.ts'

test('status: lists speakers, pools and the owner of each address', () => {
  const report = reportStatus(healthy())
  assert.deepEqual(report.controllers, { ready: 1, pods: 1 })
  const speakers = report.speakers.map(({ node, speaker, member, addresses }) => {
    return [node, speaker, member, addresses]
  })
  assert.deepEqual(speakers, [
    ['w1', 'ready', 'alive', 0],
    ['w2', 'ready', 'alive', 0],
    ['w3', 'ready', 'alive', 1],
  ])
  assert.deepEqual(report.pools[0]?.ipv4, { used: 1, retained: 0, free: 8, total: 9 })
  const text = renderText(formatStatus(report))
  assert.match(text, /^PROBLEMS\nno problems\n/)
  assert.match(text, /^10\.0\.0\.1 +w3 +4m5s +first +default\/web$/m)
})

test('status: the time since which a node announces an address has its milliseconds', () => {
  const since = '2026-01-02T03:00:00.250Z'
  const report = reportStatus(healthy({ l2Statuses: [l2Status('web', 'w3', { since })] }))
  assert.equal(report.addresses[0]?.since, since)
})

test('status: lists pending Services, and what could not be read', () => {
  const nodes = 'no permission to list nodes'
  const report = reportStatus(healthy({ services: [service('web')], nodes }))
  assert.deepEqual(report.pending, ['default/web'])
  assert.deepEqual(report.unavailable, { nodes })
})

test('status: lists addresses that another controller assigned from a pool that lists its class', () => {
  const loadBalancerClass = 'example.com/gateway'
  const annotations = { 'bellwether.io/announce-classes': loadBalancerClass }
  const metadata = { name: 'first', annotations }
  const parts = {
    services: [
      service('web', { loadBalancerClass }, { ips: ['10.0.0.1'] }),
      service('outside', { loadBalancerClass }, { ips: ['10.9.0.1'] }),
      service('pending', { loadBalancerClass }),
    ],
    pools: [{ ...pool('first', ['10.0.0.1-10.0.0.9']), metadata }],
  }
  const { addresses, pending, problems } = reportStatus(healthy(parts))
  assert.deepEqual(
    [addresses.map(({ ip, node }) => [ip, node]), pending],
    [[['10.0.0.1', 'w3']], []],
  )
  assert.deepEqual(problems, [])
  const { problems: missing } = reportStatus(healthy({ ...parts, l2Statuses: [] }))
  assert.deepEqual(missing[0]?.services, ['default/web'])
  assert.deepEqual(reportStatus(healthy({ services: parts.services })).addresses, [])
})

test('status: no node announces an address without endpoints of its family', () => {
  const services = [service('web', {}, { ips: ['10.0.0.1', 'fd00::1'] })]
  const { addresses } = reportStatus(healthy({ services }))
  assert.deepEqual(
    addresses.map(({ ip, node }) => [ip, node]),
    [
      ['10.0.0.1', 'w3'],
      ['fd00::1', undefined],
    ],
  )
})

test('status: each address of a Service can be on another node', () => {
  const expected = [
    ['10.0.0.1', 'w1'],
    ['10.0.0.2', 'w2'],
    ['10.0.0.3', 'w3'],
  ]
  // Without the views, the annotation with the home nodes says which address is where.
  for (const views of [severalAddresses().views, {}]) {
    const { problems, addresses } = reportStatus(healthy({ ...severalAddresses(), views }))
    assert.deepEqual(problems, [])
    assert.deepEqual(
      addresses.map(({ ip, node }) => [ip, node]),
      expected,
    )
  }
})
