import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestRecords } from '../../../../test/fakes/address-records.ts'
import { parseIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { parseRange } from '../../net/ip-range.ts'
import { NextHops } from './next-hops.ts'

const range = (text: string) => {
  const parsed = parseRange(text)
  return parsed.ok ? parsed.value : assert.fail(parsed.problem)
}
const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  a: ['203.0.113.1', '172.18.0.1', 'fd00::1'],
  b: ['172.18.0.2', 'fd00::2'],
  c: ['172.19.0.3', 'fd00::3'],
}
const addressesOf = (node: string): Ip[] =>
  (ADDRESSES[node] ?? []).flatMap((it) => parseIp(it) ?? [])
const subnets = [range('172.18.0.0/16'), range('fd00::/64')]
const neighborhood = { addressesOf, allAddressesOf: addressesOf, subnets, isUsable: () => true }

function historyOf(self: string, vip: string, ...owners: string[]): TestRecords {
  const history = new TestRecords(self)
  for (const owner of owners) history.setOwner(vip, owner, 0)
  return history
}

test('data-path/next-hops: uses the address in the subnet of the VIP', () => {
  for (const [vip, expected] of [
    ['172.18.0.10', '172.18.0.1'],
    ['fd00::10', 'fd00::1'],
    // On the segment, but outside of all subnets.
    ['192.0.2.10', '172.18.0.1'],
  ] as const) {
    const [route] = historyOf('b', vip, 'a', 'b').plan(0, new NextHops(neighborhood)).routes
    assert.deepEqual(route, { ip: vip, nodes: [expected], udp: 1 })
  }
})

test('data-path/next-hops: skips a node behind a router', () => {
  const history = historyOf('b', '172.18.0.10', 'a', 'c', 'b')
  const hops = new NextHops(neighborhood)
  assert.deepEqual(history.plan(0, hops).routes[0]?.nodes, ['172.18.0.1'])
  assert.deepEqual(
    ['a', 'c'].map((node) => hops.isNeighbor('172.18.0.10', node)),
    [true, false],
  )
  assert.deepEqual([...hops.nodes], [['172.18.0.1', 'a']])
})

test('data-path/next-hops: skips a node that has left the cluster', () => {
  const hops = new NextHops(neighborhood)
  const [route] = historyOf('b', '172.18.0.10', 'deleted', 'b').plan(0, hops).routes
  assert.deepEqual(route?.nodes, [])
})

test('data-path/next-hops: skips a node that no test packet has reached', () => {
  const history = historyOf('b', '172.18.0.10', 'a', 'b')
  const hops = new NextHops({ ...neighborhood, isUsable: () => false })
  assert.deepEqual(history.plan(0, hops).routes[0]?.nodes, [])
  assert.deepEqual([...hops.nodes.values()], ['a'])
})

test('data-path/next-hops: uses another network of the nodes only for its own VIPs', () => {
  const hops = new NextHops({
    ...neighborhood,
    subnets: [...subnets, range('10.5.0.0/24')],
    allAddressesOf: (node) => [...addressesOf(node), parseIp('10.5.0.3') ?? assert.fail()],
  })
  assert.equal(hops.find('10.5.0.200', 'c'), '10.5.0.3')
  assert.equal(hops.find('192.0.2.10', 'c'), undefined)
})
