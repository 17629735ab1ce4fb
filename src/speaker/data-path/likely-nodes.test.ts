/** The likely nodes of a BGP address, from the objects to the routes of a plan. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ready, setUp } from '../../../test/fakes/bgp-announcer.ts'
import { ENDPOINT_SLICES, NODES, SERVICES } from '../../ports/resources.ts'
import { BgpForwarding } from './bgp-forwarding.ts'
import { PeerNodes } from './peer-nodes.ts'

const OTHERS = Array.from({ length: 8 }, (_, i) => `n${i + 1}`)

/** `edge`: the nodes with the label that the advertisement selects. */
async function start(edge: readonly string[]) {
  const objects = await setUp()
  for (const name of OTHERS) {
    await objects.cluster.create(NODES, {
      metadata: { name, labels: { edge: `${edge.includes(name)}` } },
    })
  }
  await objects.addPeer('p')
  await objects.addAdvertisement('ad', { nodeSelectors: [{ matchLabels: { edge: 'true' } }] })
  const ignore = () => undefined
  const bgp = new BgpForwarding({
    ...objects,
    self: 'w1',
    peers: new PeerNodes({ clock: objects.clock, self: 'w1', nodes: objects.table.nodes }),
    readFile: () => '',
    isOn: () => true,
    onChange: ignore,
    onPrepared: ignore,
  })
  objects.followers.push(bgp)
  bgp.setConfig(objects.last.config ?? assert.fail())
  /** The address of each node is its name. */
  const findLikely = () => {
    const steps = bgp.plan(
      { routes: [], allNodes: [] },
      {
        ready: new Set(OTHERS),
        filtering: new Set(),
        failing: [],
        names: undefined,
        subnets: [],
        addressesOf: () => [],
        hops: { find: (_, node) => node, findUnnamed: (hop) => hop, isNeighbor: () => true },
      },
    )
    for (;;) {
      const { done, value } = steps.next()
      if (done) return value.routes?.[0]?.likelyNodes
    }
  }
  return { ...objects, bgp, findLikely }
}

test('speaker/likely-nodes: they are the selected nodes, also after one has lost its label', async () => {
  const { findLikely, patch } = await start(['n5', 'n7'])
  assert.deepEqual(findLikely(), ['n5', 'n7'])
  await patch(NODES, 'n5', { metadata: { labels: { edge: 'false' } } })
  assert.deepEqual(findLikely(), ['n5', 'n7'])
})

test('speaker/likely-nodes: if all nodes are selected, only the policy Local makes some likely', async () => {
  const { findLikely, patch } = await start(OTHERS)
  const terminating = {
    nodeName: 'n6',
    conditions: { ready: false, serving: false, terminating: true },
  }
  await patch(ENDPOINT_SLICES, 'web', { endpoints: [ready('n3'), terminating] }, 'default')
  assert.equal(findLikely(), undefined)
  await patch(SERVICES, 'web', { spec: { externalTrafficPolicy: 'Local' } }, 'default')
  assert.deepEqual(findLikely(), ['n3', 'n6'])
})

test('speaker/likely-nodes: only a label that an advertisement or a peer selects needs a new plan', async () => {
  const { bgp, findLikely, patch } = await start(['n5'])
  findLikely()
  await patch(NODES, 'n7', { metadata: { labels: { other: 'x' } } })
  assert.equal(bgp.selectsOtherNodes, false)
  await patch(NODES, 'n7', { metadata: { labels: { edge: 'true' } } })
  assert.equal(bgp.selectsOtherNodes, true)
  assert.deepEqual([findLikely(), bgp.selectsOtherNodes], [['n5', 'n7'], false])
})
