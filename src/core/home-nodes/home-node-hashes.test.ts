/** Hashes are the main cost of a home node in a large cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { countHashes } from '../../../test/fakes/count-hashes.ts'
import { electionOrder } from '../election/candidates/order.ts'
import { RankedGroup } from '../election/candidates/ranked-nodes.ts'
import { NodeLoads, maxLoad } from './bounded-loads.ts'
import { HomeNodeLedger } from './home-node-ledger.ts'

const NODES = new Map(Array.from({ length: 40 }, (_, i) => [`w${i}`, { name: `w${i}`, weight: 0 }]))
const IPS = Array.from({ length: 120 }, (_, i) => `10.0.0.${i}`)
const orderOf = (ip: string) => electionOrder(NODES.values(), ip)

test('home-nodes/home-node-hashes: the ledger takes the first node below the limit, and hashes no other nodes', () => {
  const [ledger, loads] = [new HomeNodeLedger(), new NodeLoads()]
  for (const [i, ip] of IPS.entries()) {
    const below = orderOf(ip).filter((node) => loads.get(node) < maxLoad(i + 1, NODES.size))
    const [node = '', hashes] = countHashes(() =>
      ledger.choose(new RankedGroup({ nodes: NODES }, ip)),
    )
    assert.deepEqual([node, hashes], [below[0], below.length])
    ledger.set(ip, [ip], node)
    loads.add(node, 1)
  }
})

test('home-nodes/home-node-hashes: with all nodes at the limit, only the least loaded are hashed', () => {
  const loads = new NodeLoads()
  for (const ip of IPS) {
    const order = orderOf(ip)
    const least = Math.min(...order.map((node) => loads.get(node)))
    const idle = order.filter((node) => loads.get(node) === least)
    const ranked = new RankedGroup({ nodes: NODES }, ip, order.slice(0, 8))
    const [node, hashes] = countHashes(() => loads.choose(ranked, 0))
    assert.equal(node, idle[0])
    assert.ok(hashes <= idle.length)
    loads.add(node ?? '', 1)
  }
})
