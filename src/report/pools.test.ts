import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  healthy,
  l2Status,
  pool,
  service,
  severalAddresses,
  slice,
} from '../../test/fakes/snapshot.ts'
import { FORMER_RETAINED } from '../core/config/former-retained.ts'
import { formatPools, reportPools } from './pools.ts'
import { findProblems } from './problems.ts'
import { renderText } from './text/text.ts'

const annotate = (object: Record<string, unknown>, annotations: object, status: object = {}) => ({
  ...object,
  metadata: { ...(object['metadata'] as object), annotations },
  status,
})

test('pools: a shared address counts once; reserved and retained addresses are not free', () => {
  const shared = { ips: ['10.0.0.3'], annotations: { 'metallb.io/allow-shared-ip': 'a' } }
  const port = (port: number) => ({ ports: [{ protocol: 'TCP', port }] })
  const retained = { service: 'd/gone', addresses: ['10.0.0.7'], until: '2030-01-01T00:00:00Z' }
  const annotations = {
    'bellwether.io/reserved-addresses': '10.0.0.0',
    'bellwether.io/retain-addresses': '24h',
  }
  const report = reportPools(
    healthy({
      pools: [annotate(pool('p', ['10.0.0.0/29']), annotations, { retained: [retained] })],
      services: [
        service('a', port(80), shared),
        service('b', port(81), shared),
        service('c', {}, { ips: ['10.0.0.4'] }),
      ],
      endpointSlices: [slice('b', [{ node: 'w1' }])],
      l2Statuses: [l2Status('b', 'w1')],
    }),
  )
  assert.deepEqual(report.pools[0]?.ipv4, { used: 2, retained: 1, free: 4, total: 8 })
  assert.equal(report.pools[0]?.ipv6, undefined)
  assert.deepEqual(report.pools[0]?.retained, [retained])
  assert.deepEqual(report.holders, [
    { address: '10.0.0.3', pool: 'p', services: ['default/a', 'default/b'], node: 'w1' },
    { address: '10.0.0.4', pool: 'p', services: ['default/c'], node: null },
  ])
})

test('pools: has the retained addresses that a controller of an earlier release stored', () => {
  const retained = [{ service: 'd/gone', addresses: ['10.0.0.7'], until: '2030-01-01T00:00:00Z' }]
  const annotations = { 'bellwether.io/keep-addresses': '24h' }
  const pools = [annotate(pool('p', ['10.0.0.0/29']), annotations, { [FORMER_RETAINED]: retained })]
  const [report] = reportPools(healthy({ pools })).pools
  assert.deepEqual([report?.ipv4?.retained, report?.retained], [1, retained])
})

test('pools: addresses outside the pools are listed separately', () => {
  const services = [service('a', {}, { ips: ['192.0.2.1'] })]
  const { holders, outsidePools } = reportPools(healthy({ services, l2Statuses: 'no permission' }))
  assert.deepEqual(holders, [])
  assert.deepEqual(outsidePools, [{ address: '192.0.2.1', services: ['default/a'] }])
})

test('pools: counts above 2^53 are exact in JSON, and short in the text', () => {
  const report = reportPools(
    healthy({
      pools: [pool('p', ['fd00::/64'])],
      services: [service('a', { clusterIPs: ['fd96::1'] }, { ips: ['fd00::1'] })],
    }),
  )
  assert.deepEqual(report.pools[0]?.ipv6, {
    used: 1,
    retained: 0,
    // Without the subnet-router anycast address.
    free: '18446744073709551614',
    total: '18446744073709551616',
  })
  assert.match(renderText(formatPools(report)), /^p +1 +1\.8e19 +1\.8e19 +yes/m)
})

test('pools: the report of one pool has no others', () => {
  const pools = [pool('first', ['10.0.0.0/29']), pool('second', ['10.1.0.0/29'])]
  const report = reportPools(healthy({ pools }), 'second')
  assert.deepEqual([report.pools.map(({ name }) => name), report.holders], [['second'], []])
})

test('pools: names wrong annotations, as status does', () => {
  const annotations = { 'bellwether.io/share-within-namespace': 'team-a' }
  const snapshot = healthy({ pools: [annotate(pool('p', ['10.0.0.0/29']), annotations)] })
  const report = reportPools(snapshot)
  assert.match(
    renderText(formatPools(report)),
    /^p +metadata\..* got "team-a"\. It counts as "true"/m,
  )
  const [problem] = findProblems(snapshot)
  assert.equal(problem?.object, 'IPAddressPool/p')
  assert.match(problem.remedy, /^correct metadata\..* got "team-a"\. It counts as "true"/)
})

test('pools: each address of a Service can be on another node', () => {
  const { holders } = reportPools(healthy(severalAddresses()))
  assert.deepEqual(
    holders.map(({ node }) => node),
    ['w1', 'w2', 'w3'],
  )
})

test('pools: an address that another controller assigned counts as used, and once', () => {
  const gateway = { loadBalancerClass: 'example.com/gateway' }
  const services = [
    service('gateway', gateway, { ips: ['10.0.0.1'] }),
    service('shared', gateway, { ips: ['10.0.0.2'] }),
    service('outside', gateway, { ips: ['10.9.0.1'] }),
    service('web', { ports: [{ port: 81 }] }, { ips: ['10.0.0.2'] }),
  ]
  const { pools } = reportPools(healthy({ services, pools: [pool('p', ['10.0.0.0/28'])] }))
  assert.deepEqual(pools[0]?.ipv4, { used: 2, retained: 0, free: 14, total: 16 })
})
