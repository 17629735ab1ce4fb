import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { ForwardingTable } from '../forwarding-table.ts'
import { buildMovedConnections } from './moved-connections.ts'
import { Marks } from './tee-rules.ts'

const route = (ip: string, node: string) => ({ ip, nodes: [node], udp: 0 })
const TABLE: ForwardingTable = {
  interfaces: ['eth0'],
  nodes: [],
  allNodes: [],
  routes: [
    route('10.0.0.8', '10.0.0.1'),
    route('10.0.0.9', '10.0.0.1'),
    route('fd00::9', 'fd00::1'),
  ],
}

test('data-path/tee-rules: two rules for each node, whatever the number of addresses', () => {
  const marks = new Marks()
  const script = buildMovedConnections(TABLE, marks)
  const mark = marks.of('10.0.0.1')
  assert.deepEqual(marks.teeRules.iptables, [
    '-A BELLWETHER -m pkttype ! --pkt-type otherhost -j RETURN',
    `-A BELLWETHER -m mark --mark ${mark}/0x30ff -j TEE --gateway 10.0.0.1`,
    `-A BELLWETHER -m mark --mark ${mark}/0x30ff -j DROP`,
  ])
  assert.ok(script.includes(`fd00::9 timeout 600s : ${marks.of('fd00::1')} }`))
  assert.doesNotMatch(script, /dup to/)
})

test('data-path/tee-rules: marks without the bits of kube-proxy, and no two nodes with the same', async () => {
  const nodes = fc.uniqueArray(fc.ipV4(), { maxLength: 300 })
  await fc.assert(
    fc.property(nodes, (nodes) => {
      const marks = new Marks()
      const values = nodes.map((node) => Number(marks.of(node)))
      assert.equal(new Set(values).size, nodes.length)
      for (const value of values) assert.ok(value > 0 && (value & ~0x30ff) === 0)
      assert.deepEqual(
        nodes.map((node) => Number(marks.of(node))),
        values,
      )
    }),
  )
})

test('data-path/tee-rules: with too many nodes, the one not needed for the longest time loses its mark', () => {
  const marks = new Marks()
  for (let i = 0; i < 1023; i++) marks.of(`10.0.${i >> 8}.${i & 255}`)
  marks.of('10.0.0.0')
  marks.of('10.1.0.0')
  const { iptables } = marks.teeRules
  assert.deepEqual(
    ['10.0.0.0', '10.0.0.1', '10.1.0.0'].map((node) =>
      iptables.some((it) => it.endsWith(` ${node}`)),
    ),
    [true, false, true],
  )
})
