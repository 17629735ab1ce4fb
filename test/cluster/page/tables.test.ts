/** Tests the tables "Node failures" and "BGP sessions" in Chromium, with objects that the real controller and speakers have written. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import type { Page } from 'playwright-core'
import { ENDPOINT_SLICES, LEASES, NODES, PODS } from '../../../src/ports/resources.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { startController } from '../../fakes/running-controller.ts'
import { write } from '../../simulation/product/world/api-writes.ts'
import { withSimulatedTime } from '../../simulation/product/world/time.ts'
import { World } from '../../simulation/product/world/world.ts'
import { serveCluster } from './start-dashboard.ts'
import { findAccessibilityViolations, findCutTexts, withWindow } from './with-page.ts'

const POD_NODES = ['w2', 'w3']

/** Simulates three nodes with BGP and one Service, then `work`. Shows the result on a desktop and on a phone. */
async function showAfter(
  t: TestContext,
  work: (world: World) => Promise<void>,
  check: (page: Page) => Promise<void>,
): Promise<void> {
  const { cluster, endedAt } = await withSimulatedTime(async (clock) => {
    const world = new World(clock, { seed: 1, nodes: 3, protects: true, steps: [] })
    await world.start()
    await world.users.perform({ do: 'announce', by: 'both' })
    await world.users.create('a/web', POD_NODES, {})
    await startProtection(world)
    // The controller acts only on nodes that have been ready for a minute.
    await clock.advance(65_000)
    await work(world)
    return { cluster: world.cluster, endedAt: Date.now() }
  })
  t.mock.method(Date, 'now', () => endedAt)
  const { url, stop } = await serveCluster(cluster)
  try {
    for (const width of [1280, 360]) {
      await withWindow(url, { width }, async (page) => {
        await check(page)
        assert.deepEqual(await findCutTexts(page), [])
        assert.deepEqual(await findAccessibilityViolations(page), [])
      })
    }
  } finally {
    stop()
  }
}

/** Returns the cells of each row, with `AGE` for a time. */
async function readRows(page: Page, id: string): Promise<string[][]> {
  await page.locator('#segment').waitFor()
  const rows = await page.locator(`#${id} tbody tr`).all()
  const cells = await Promise.all(rows.map((it) => it.locator('td').allTextContents()))
  return cells.map((row) => row.map((it) => it.trim().replace(/^\d+ \w+ ago/, 'AGE')))
}

/** Adds what the simulation lacks: Pods behind the endpoints, what kubelets write, and a controller that handles dead nodes. */
async function startProtection({ cluster, clock, nodes }: World): Promise<void> {
  for (const { metadata } of await cluster.list(ENDPOINT_SLICES, {})) {
    const endpoints = []
    for (const nodeName of POD_NODES) {
      const pod = await cluster.create(PODS, {
        metadata: { namespace: 'a', name: `web-${nodeName}` },
        spec: { nodeName },
        status: { conditions: [{ type: 'Ready', status: 'True' }] },
      })
      const { name, uid } = pod.metadata
      endpoints.push({ nodeName, targetRef: { kind: 'Pod', name, uid } })
    }
    await cluster.patch(ENDPOINT_SLICES, metadata, { endpoints })
  }
  const conditions = [
    { type: 'Ready', status: 'True', lastTransitionTime: new Date().toISOString() },
  ]
  for (const { name } of nodes) await write(cluster, NODES, { name }, { status: { conditions } })
  const renewLeases = () => {
    for (const { name } of nodes.filter((it) => it.isConnected)) {
      const spec = { renewTime: new Date().toISOString() }
      void write(cluster, LEASES, { namespace: 'kube-node-lease', name }, { spec })
    }
    clock.after(10_000, renewLeases)
  }
  renewLeases()
  const options = { secretName: '', deployment: '', deadNodes: 'protect' } as const
  startController({ cluster, clock, log: new MemoryLog() }, { options })
}

const ESTABLISHED = ['w1', 'w2'].map((node) => ['router', node, 'established', 'AGE', ''])
const REMOVED = 'removed: 1 pod of 1 Service'

test('page/tables: a node without its cable has lost its endpoints, and its session is unknown', async (t) => {
  const cut = async ({ nodes, clock }: World) => {
    nodes[2]?.cut(false)
    await clock.advance(15_000)
  }
  await showAfter(t, cut, async (page) => {
    assert.deepEqual(await readRows(page, 'node-failures'), [['w3', 'AGE', 'no', REMOVED, '']])
    const unknown = ['router', 'w3', 'unknown', '', 'node does not answer']
    assert.deepEqual(await readRows(page, 'bgp-sessions'), [unknown, ...ESTABLISHED])
  })
})

test('page/tables: the node has returned, but the router refuses its session', async (t) => {
  const refuse = async ({ nodes, clock, router }: World) => {
    router.fault = 'closed'
    const reconnect = nodes[2]?.cut(false)
    await clock.advance(15_000)
    reconnect?.()
    await clock.advance(60_000)
  }
  await showAfter(t, refuse, async (page) => {
    assert.deepEqual(await readRows(page, 'node-failures'), [['w3', 'AGE', 'AGE', REMOVED, '']])
    const [down = [], ...others] = await readRows(page, 'bgp-sessions')
    assert.match(down.join(), /^router,w3,down,AGE,hold timer expired: .*connection refused/)
    assert.deepEqual(others, ESTABLISHED)
  })
})
