import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, l2Status, severalAddresses, view } from '../../test/fakes/snapshot.ts'
import { renderText } from './text/text.ts'
import { formatWhere, locate } from './where.ts'

test('where: finds an address by IP, name and namespace/name', () => {
  const report = locate(healthy(), '10.0.0.1')
  assert.deepEqual(report.addresses, [
    {
      ip: '10.0.0.1',
      services: ['default/web'],
      pool: 'first',
      node: 'w3',
      interfaces: [{ name: 'eth0', mac: '02:00:00:00:00:03', addresses: [] }],
      since: '2026-01-02T03:00:00Z',
      age: '4m5s',
      why: 'first of 3 candidates',
      next: 'w1',
      takeover: { cause: 'nodeGone', from: 'w2', outageMs: 640 },
      conflicts: [],
      unavailable: [],
    },
  ])
  for (const query of ['web', 'default/web']) {
    assert.deepEqual(locate(healthy(), query).addresses, report.addresses)
  }
  const text = renderText(formatWhere(report))
  assert.match(
    text,
    /^takeover +taken over from w2 \(node or its link down\), outage at most 640 ms$/m,
  )
  assert.match(text, /^interfaces +eth0 \(MAC 02:00:00:00:00:03\)$/m)
})

test('where: uses the view of the owner for data that the status lacks', () => {
  const owner = { service: 'default/web', ip: '10.0.0.1', owner: 'w3', next: 'w1', ownedMs: 65_000 }
  const [location] = locate(
    healthy({
      l2Statuses: [l2Status('web', 'w3', { interfaces: [{ name: 'eth1' }] })],
      views: {
        w3: view('w3', {
          owners: [owner],
          interfaces: [
            { name: 'eth0', mac: '02:00:00:00:00:03', addresses: [] },
            { name: 'eth1', mac: '02:00:00:00:01:03', addresses: [] },
          ],
        }),
      },
    }),
    'web',
  ).addresses
  assert.equal(location?.next, 'w1')
  assert.equal(location?.since, '2026-01-02T03:03:00Z')
  assert.deepEqual(location?.interfaces, [
    { name: 'eth1', mac: '02:00:00:00:01:03', addresses: [] },
  ])
})

const SHARED = [{ ip: '10.0.0.1', shares: { w3: 0.33, w1: 0.33, w2: 0.34 } }]

test('where: names the nodes that serve an address together, according to its owner', () => {
  const alone = [{ ip: '10.0.0.1', shares: { w1: 1 } }]
  const views = { w1: view('w1', { allNodes: alone }), w3: view('w3', { allNodes: SHARED }) }
  const report = locate(healthy({ views }), 'web')
  assert.deepEqual(report.addresses[0]?.shares, SHARED[0]?.shares)
  const text = renderText(formatWhere(report))
  assert.match(text, /^shares +w1 33 %, w2 34 %, w3 33 %; packets enter through w3$/m)
})

test('where: without speaker views the conflicts are unknown', () => {
  const [location] = locate(healthy({ views: {} }), 'web').addresses
  assert.equal(location?.conflicts, undefined)
  const reason = 'view of the speaker: the speakers were not queried'
  assert.deepEqual(location?.unavailable, [reason])
})

test('where: names the Service that had the address until now', () => {
  const message = 'current IP 10.0.9.9 for "default/web" not allowed by config: in no pool'
  const event = {
    involvedObject: { kind: 'Service', namespace: 'default', name: 'web' },
    reason: 'ClearAssignment',
    message,
    lastTimestamp: '2026-01-02T03:03:00Z',
  }
  assert.equal(
    locate(healthy({ events: [event] }), '10.0.9.9').message,
    `no Service has 10.0.9.9, and it is in no IPAddressPool. default/web had it until 2026-01-02T03:03:00Z: ${message}`,
  )
  assert.doesNotMatch(locate(healthy({ events: [event] }), '10.0.9.8').message ?? '', /until/)
})

test('where: describes an address that no Service has', () => {
  const messageFor = (query: string) => locate(healthy(), query).message
  assert.equal(messageFor('10.0.0.2'), 'no Service has 10.0.0.2, which is in pool first')
  assert.equal(messageFor('192.0.2.1'), 'no Service has 192.0.2.1, and it is in no IPAddressPool')
  assert.equal(messageFor('172.18.0.2'), '172.18.0.2 is the address of node w2')
  assert.equal(messageFor('nosuch'), 'there is no Service nosuch')
})

test('where: each address of a Service can be on another node', () => {
  const { addresses } = locate(healthy(severalAddresses()), 'default/web')
  assert.deepEqual(
    addresses.map(({ ip, node, advice }) => [ip, node, advice]),
    [
      ['10.0.0.1', 'w1', undefined],
      ['10.0.0.2', 'w2', undefined],
      ['10.0.0.3', 'w3', undefined],
    ],
  )
})
