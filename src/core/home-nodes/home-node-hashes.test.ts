/** Hashes are the main cost of a home node in a large cluster. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { test } from 'node:test'
import { electionOrder } from '../election/candidates/order.ts'
import { RankedGroup } from '../election/candidates/ranked-nodes.ts'
import { NodeLoads, maxLoad } from './bounded-loads.ts'
import { HomeNodeLedger } from './home-node-ledger.ts'

const NODES = new Map(Array.from({ length: 40 }, (_, i) => [`w${i}`, { name: `w${i}`, weight: 0 }]))
const IPS = Array.from({ length: 120 }, (_, i) => `10.0.0.${i}`)
const sha256 = (text: string) => hash('sha256', text)
const orderOf = (ip: string) => electionOrder(NODES.values(), ip, { sha256 })

test('home-nodes/home-node-hashes: the ledger takes the first node below the limit, and hashes no other nodes', (t) => {
  const [ledger, loads, counted] = [new HomeNodeLedger(), new NodeLoads(), t.mock.fn(sha256)]
  for (const [i, ip] of IPS.entries()) {
    const below = orderOf(ip).filter((node) => loads.get(node) < maxLoad(i + 1, NODES.size))
    counted.mock.resetCalls()
    const node = ledger.choose(new RankedGroup({ nodes: NODES }, ip, counted)) ?? ''
    assert.deepEqual([node, counted.mock.callCount()], [below[0], below.length])
    ledger.set(ip, [ip], node)
    loads.add(node, 1)
  }
})

test('home-nodes/home-node-hashes: with all nodes at the limit, only the least loaded are hashed', (t) => {
  const [loads, counted] = [new NodeLoads(), t.mock.fn(sha256)]
  for (const ip of IPS) {
    const order = orderOf(ip)
    const least = Math.min(...order.map((node) => loads.get(node)))
    const idle = order.filter((node) => loads.get(node) === least)
    counted.mock.resetCalls()
    const node = loads.choose(new RankedGroup({ nodes: NODES }, ip, counted, order.slice(0, 8)), 0)
    assert.equal(node, idle[0])
    assert.ok(counted.mock.callCount() <= idle.length)
    loads.add(node ?? '', 1)
  }
})
