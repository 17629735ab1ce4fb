/** A silent node is not a dead node: with the full manifest, only a node that stays away loses its connections. */
import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import {
  closeConnections,
  createServices,
  openConnections,
} from '../../bench/open-connections-run.ts'
import { NAMESPACE, allStable, debugView, manifest } from '../../support/lab/bellwether.ts'
import { installWithComponents } from '../../support/lab/components.ts'
import { requestHome } from '../../support/lab/services.ts'
import { assertSurvivesStall } from '../../support/lab/stall.ts'
import { until } from '../../support/lab/until.ts'
import { forwarded } from '../../support/lab/vip.ts'
import { PREEMPT_DELAY_S, fixture, lab } from './harness.ts'

const COMPONENTS = ['connection-forwarding', 'dead-nodes']
const vips = fixture(
  'stalls',
  ['172.18.27.10-172.18.27.20', 'fd00:18::27:10-fd00:18::27:20'],
  0,
  () => installWithComponents(lab, COMPONENTS, PREEMPT_DELAY_S),
)
after(async () => {
  // The next file waits for the rollout. Its controllers must not remember these failures.
  await lab.apply(manifest(PREEMPT_DELAY_S))
  await lab.kubectl('-n', NAMESPACE, 'delete', 'pod', '-l', 'component=controller', '--wait=false')
  await lab.kubectl('delete', '-f', 'manifests/dead-nodes/rbac.yaml', '--ignore-not-found')
})

const SERVICES = ['open-cluster', 'open-local', 'all-nodes']
/** Both policies in both families, and then an all-nodes address. */
let ips: readonly string[] = []

beforeEach(async () => {
  if (ips.length > 0) return
  const plain = await createServices(lab, vips.namespace)
  const allNodes = await vips.expose('all-nodes', {
    annotations: { 'bellwether.io/all-nodes': 'true' },
    spec: { selector: { app: 'open' }, externalTrafficPolicy: 'Local' },
  })
  await forwarded(lab, allNodes)
  ips = [...plain, allNodes]
})

/** Moves all addresses to one node, so that one fault hits them all. */
async function gatherAt(node: string): Promise<void> {
  await allStable(lab)
  const keys = SERVICES.map((name) => vips.key(name))
  await Promise.all(keys.map((key) => requestHome(lab, key, node)))
  await until(`${node} to own all addresses, and all nodes to serve the last`, async () => {
    const views = await Promise.all(lab.nodes.map((it) => debugView(lab, it)))
    const owners = views.flatMap((it) => it.owners).filter((it) => keys.includes(it.service))
    const shares = views[lab.nodes.indexOf(node)]?.allNodes?.find(
      ({ ip }) => ip === ips.at(-1),
    )?.shares
    return owners.every(({ owner }) => owner === node) && Object.keys(shares ?? {}).length === 3
  })
}

test('e2e/stalls: no connection breaks when the switch drops the frames of the owner for a moment', async (t) => {
  await gatherAt('w1')
  await assertSurvivesStall(t, lab, 'w1', ips)
})

test('e2e/stalls: no connection breaks when the owner is frozen for a moment', async (t) => {
  await gatherAt('w3')
  await assertSurvivesStall(t, lab, 'w3', ips, { isFrozen: true })
})

test('e2e/stalls: the connections of an owner that stays away are reset, and do not hang', async () => {
  await gatherAt('w2')
  // Policy Local: with Cluster, kube-proxy can choose the pod on w2 for each repeated packet, and only a later one gets the reset.
  const client = await openConnections(lab, ips.slice(2))
  await lab.disablePort('w2')
  try {
    const { ECONNRESET: reset = 0, ...others } = (await closeConnections(client)).broken
    assert.deepEqual(others, {})
    // Sixteen go to the all-nodes address, and the other nodes serve some of them.
    assert.ok(reset >= 34, `${reset} of 50 were reset`)
  } finally {
    await lab.heal('w2')
  }
})
