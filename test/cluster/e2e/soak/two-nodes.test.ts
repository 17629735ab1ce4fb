/** A cluster of two nodes with the full manifest and its default hold-down. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { after, before, test } from 'node:test'
import { closeConnections, createServices, openKinds } from '../../../bench/open-connections-run.ts'
import {
  allStable,
  countLogged,
  installFull,
  poolYaml,
} from '../../../support/lab/product/bellwether.ts'
import { dependsOn, readPaths } from '../../../support/lab/clients/connection-paths.ts'
import { Ecmp } from '../../../support/lab/network/ecmp.ts'
import { CLIENT, CONTROL_PLANE } from '../../../support/lab/network/topology.ts'
import { nodesStable } from '../../../support/lab/product/endpoints.ts'
import { Lab } from '../../../support/lab/lab.ts'
import { requestHome } from '../../../support/lab/product/services.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { forwardedToPods, neighbors, waitForPage } from '../../../support/lab/clients/vip.ts'

const lab = new Lab({ prefix: 'bwtwo', nodes: 2 })
const ecmp = new Ecmp(lab, 'default')
const [CORDONED, REBOOTED] = ['w1', 'w2']
const [CUT_OFF, HEALTHY] = ['w1', 'w2']

after(async () => {
  await lab.stopSpawned()
  await ecmp.remove().finally(() => lab.down())
})

let layer2: readonly string[] = []
let ips: readonly string[] = []

before(async () => {
  await lab.up()
  await installFull(lab)
  await lab.apply(poolYaml('two', ['172.18.28.10-172.18.28.20', 'fd00:18::28:10-fd00:18::28:20']))
  layer2 = await createServices(lab, 'default')
  await ecmp.start({ Cluster: 'open', Local: 'open' }, 'mediumHoldTime')
  ips = [...layer2, ...ecmp.ips]
})

/** Waits until the layer 2 addresses with the policy `Cluster` are on the first node, and those with `Local` on the second. */
const movedTo = (ofCluster: string, ofLocal = ofCluster) =>
  until(
    `the addresses to be on ${ofCluster} and ${ofLocal}`,
    async () =>
      (await neighbors(lab, layer2)).join() === [ofCluster, ofCluster, ofLocal, ofLocal].join(),
    { timeoutMs: 180_000 },
  )

/** Waits for a healthy cluster, and gives the layer 2 addresses these home nodes. */
async function settleOn(ofCluster: string, ofLocal = ofCluster): Promise<void> {
  await nodesStable(lab)
  await allStable(lab)
  await ecmp.nextHops()
  for (const ip of ips) await forwardedToPods(lab, ip)
  // The client then has the neighbor entries that `movedTo` reads.
  for (const ip of layer2) await waitForPage(lab, ip)
  await requestHome(lab, 'default/open-cluster', ofCluster)
  await requestHome(lab, 'default/open-local', ofLocal)
  await movedTo(ofCluster, ofLocal)
}

for (const hasApiServer of [false, true]) {
  for (const seconds of [10, 40, 90]) {
    const node = hasApiServer ? 'the node with the API server' : 'a node'
    test(`e2e/two-nodes: ${node} is cut off for ${seconds} s, and no connection of the other one is reset`, async (t) => {
      await settleOn(HEALTHY, CUT_OFF)
      const withoutApi = hasApiServer ? HEALTHY : CUT_OFF
      const countHoldDowns = () => countLogged(lab, withoutApi, 'speaker', 'hold-down-changed')
      const holdDowns = countHoldDowns()
      const earlier = await openKinds(lab, ips, 3)
      if (hasApiServer) await lab.partition([CUT_OFF, CONTROL_PLANE.name], [HEALTHY, CLIENT.name])
      else await lab.disablePort(CUT_OFF)
      const endOfCut = delay(seconds * 1000)
      await movedTo(HEALTHY)
      // With the policy `Local`, the healthy node serves all connections that begin in the cut.
      const later = await openKinds(lab, layer2.slice(2), 3)
      const pathOf = await readPaths(lab)
      await endOfCut
      await (hasApiServer ? lab.partition(CUT_OFF, []) : lab.heal(CUT_OFF))
      await until(`a hold-down of ${withoutApi}`, () => countHoldDowns() > holdDowns)
      await settleOn(HEALTHY, CUT_OFF)

      const results = await Promise.all([earlier, later].map(closeConnections))
      const all = results.flatMap(({ each }) => each).map((it) => ({ ...it, path: pathOf(it) }))
      const own = all.filter(({ path }) => path?.entryNode === HEALTHY && path.podNode === HEALTHY)
      t.diagnostic(`${own.length} connections use only ${HEALTHY}`)
      assert.notEqual(own.length, 0, JSON.stringify(all))
      assert.deepEqual(
        own.filter(({ reason }) => reason),
        [],
      )
    })
  }
}

test('e2e/two-nodes: a reboot beside a cordoned node breaks no connection of that node', async (t) => {
  await settleOn(CORDONED)
  const client = await openKinds(lab, ips, 6)
  const pathOf = await readPaths(lab)
  await lab.kubectl('cordon', CORDONED)
  await movedTo(REBOOTED)
  await lab.shutDown(REBOOTED, 'race')
  await movedTo(CORDONED)
  await ecmp.nextHops(1)
  await lab.boot(REBOOTED)
  await movedTo(REBOOTED)
  await ecmp.nextHops()

  const { each } = await closeConnections(client)
  const all = each.map((it) => ({
    ...it,
    path: pathOf(it) ?? assert.fail(`no conntrack entry for ${JSON.stringify(it)}`),
  }))
  const own = all.filter(({ path }) => !dependsOn(path, REBOOTED))
  t.diagnostic(`${own.length} of ${each.length} connections use only ${CORDONED}`)
  assert.notEqual(own.length, 0, JSON.stringify(all))
  assert.deepEqual(
    own.filter(({ reason }) => reason),
    [],
  )
})
