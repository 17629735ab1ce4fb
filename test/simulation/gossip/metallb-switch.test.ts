/**
 * A speaker starts beside those of MetalLB: complete gossip threads on a simulated network. With the detection mode `memberlist`,
 * a speaker gossips and elects like MetalLB.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { electionOrder } from '../../../src/core/election/candidates/order.ts'
import { startSpeaker } from './releases/load-speaker.ts'
import { SimulatedNetwork, useNetwork } from './releases/simulated-network.ts'

const NODES = ['w1', 'w2', 'w3']
const addressOf = (node: string) => `10.0.0.${node.slice(1)}`
const VIPS = Array.from({ length: 20 }, (_, i) => {
  const ip = `198.51.100.${i + 1}`
  const nodes = electionOrder(
    NODES.map((name) => ({ name, weight: 0 })),
    ip,
  )
  const [node = ''] = nodes
  return { ip, nodes, home: node, storedHome: node }
})
const electedFor = (node: string) => VIPS.flatMap(({ ip, nodes }) => (nodes[0] === node ? ip : []))

function createCluster(seed: number) {
  const network = new SimulatedNetwork(seed)
  useNetwork(network)
  const answered = new Map<string, readonly string[]>()
  /** VIPs that a node has dropped while no other one answered. */
  const dropped = new Set<string>()
  const run = (ms: number) => network.run(network.now + ms)

  /** `listMs`: time in which the speaker knows the other speakers, but no Services. */
  async function start(node: string, detection: 'steady' | 'memberlist', listMs = 0) {
    const speaker = await startSpeaker('present', {
      node,
      detection,
      address: addressOf(node),
      clock: network.clock(new AbortController().signal),
      random: network.random,
      revision: 0,
      onTable(table) {
        // MetalLB knows no handover.
        const vips = table.vips.filter(
          (ip) => detection === 'steady' || !table.releasing.includes(ip),
        )
        const before = answered.get(node) ?? []
        const all = [...answered.set(node, vips).values()].flat()
        for (const ip of before) if (!all.includes(ip)) dropped.add(ip)
        const added = vips.filter((ip) => !before.includes(ip))
        if (added.length > 0) network.after(0.1, () => speaker.announced(added))
      },
      onLeft: () => network.close(addressOf(node)),
    })
    speaker.join(NODES.map(addressOf))
    await run(listMs)
    speaker.setAddresses(VIPS)
    await run(1300)
    return speaker
  }
  return { answered, dropped, run, start }
}

// Within 30 s, the other speakers try to join the new one.
for (const listMs of [0, 30_000]) {
  test(`sim/metallb-switch: a speaker that lists the Services after ${listMs} ms answers before MetalLB stops`, async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const { answered, dropped, start } = createCluster(seed)
      await start('w1', 'memberlist')
      await start('w2', 'memberlist')
      dropped.clear()
      await start('w3', 'steady', listMs)
      assert.deepEqual([...dropped], [], `seed ${seed}`)
      for (const node of NODES)
        assert.deepEqual(new Set(answered.get(node)), new Set(electedFor(node)))
    }
  })
}

test("sim/metallb-switch: a new speaker keeps its addresses when MetalLB's last one leaves", async () => {
  const { answered, run, start } = createCluster(1)
  const metallb = await start('w3', 'memberlist')
  await start('w1', 'steady')
  await start('w2', 'steady')
  metallb.leave()
  await run(2000)
  assert.deepEqual(
    electedFor('w2').filter((ip) => !answered.get('w2')?.includes(ip)),
    [],
  )
})
