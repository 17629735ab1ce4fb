/** Clusters in which a network plugin replaces kube-proxy (docs/platforms.md#without-kube-proxy). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EVENTS } from '../../../../src/ports/resources.ts'
import { perform } from '../world/perform.ts'
import { stall } from '../world/steps.ts'
import type { World } from '../world/world.ts'
import { ALL, countMoves, inCluster } from './home-cluster.ts'

const ADVICE = /^w1 .* instead of kube-proxy.*=patient, .*\.md#without-kube-proxy\)[^\n]*$/

async function replaceKubeProxy(world: World, plugin = 'Cilium'): Promise<void> {
  for (const node of world.nodes) {
    node.proxy = 'does not answer'
    node.hasCilium = plugin === 'Cilium'
    node.hasCalicoBpf = plugin === 'Calico'
  }
  await countMoves(world, perform(world, { do: 'replaceSpeakers', atOnce: false }))
}

const listMessages = (world: World, reason: string): string[] =>
  [...world.objects(EVENTS).values()].flatMap((it) =>
    it['reason'] === reason ? String(it['message']) : [],
  )

for (const [plugin, what, installation, moves, events] of [
  ['Cilium', 'the plain manifest moves nothing', { plain: true }, 0, /^$/],
  ['Cilium', 'steady names the remedy', { plain: true, detection: 'steady' }, 1, ADVICE],
  ['Cilium', 'the full manifest names the remedy', { protects: true }, 1, ADVICE],
  ['another plugin', 'the full manifest names the remedy', { protects: true }, 1, ADVICE],
  ['Calico', 'the full manifest has no event', { protects: true }, 1, /^$/],
] as const) {
  test(`sim/without-kube-proxy: after a stall of 1.5 s with ${plugin}, ${what}`, () =>
    inCluster(async (world) => {
      await replaceKubeProxy(world, plugin)
      const stalled = perform(world, stall('w1', 1500, { frozen: true }))
      assert.equal(await countMoves(world, stalled), moves)
      const messages = listMessages(world, 'NodeStalled')
      assert.match(messages.join('\n'), events)
      assert.doesNotMatch(messages.join(), /forwarding/)
    }, installation))
}

test('sim/without-kube-proxy: the event for all-nodes does not advise the full manifest', () =>
  inCluster(
    async (world) => {
      await replaceKubeProxy(world)
      const options = { pool: 'large', allNodes: true }
      await countMoves(world, perform(world, { do: 'apply', name: 'blue/a', pods: ALL, options }))
      assert.match(
        listMessages(world, 'AllNodesInactive').join('\n'),
        /^[^\n]* has replaced kube-proxy[^\n]*$/,
      )
    },
    { plain: true, detection: 'patient' },
  ))
