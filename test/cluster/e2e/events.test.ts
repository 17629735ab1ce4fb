/** What can happen to a cluster with the full manifest. Each event is staged once, with all clients of event-clients.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { closeConnections, openConnections } from '../../bench/open-connections-run.ts'
import {
  NAMESPACE,
  findLogged,
  leader,
  ready,
  speakerOn,
} from '../../support/lab/product/bellwether.ts'
import { RemovedPods, forgetFailures } from '../../support/lab/product/dead-nodes.ts'
import { isNodeReady, nodesStable, readyEndpoints } from '../../support/lab/product/endpoints.ts'
import { assertSurvivesStall } from '../../support/lab/faults/stall.ts'
import { Takeovers } from '../../support/lab/product/takeovers.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import { neighbors, owner, waitForPage, waitForResponders } from '../../support/lab/clients/vip.ts'
import {
  LAST_NODE,
  ecmp,
  hit,
  holdConnections,
  keepConnecting,
  movedFrom,
  stageAt,
  vips,
} from './event-clients.ts'
import { lab, plugin, settled } from './harness.ts'
import { assertLostConnectionsEnd } from './lost-connections.ts'
import { watchOutage } from './outage-watch.ts'

const LOCAL = vips.key('open-local')
/** Its IPv4 address. Each node has a backend for its own traffic, so a failed connection is a fault of the address. */
const localIp = () => hit[2] ?? assert.fail()

/** With connection forwarding, addresses return to their home node. */
const backAt = (node: string) =>
  passes(`the addresses to return to ${node}`, async () => {
    assert.deepEqual(new Set(await neighbors(lab, hit)), new Set([node]))
  })

test('e2e/events: no connection fails in a rolling update of the speakers', (t) =>
  stageAt(t, 'w2', async () => {
    const checks = await Promise.all([holdConnections(), keepConnecting()])
    await lab.kubectl('-n', NAMESPACE, 'rollout', 'restart', 'daemonset/speaker')
    await ready(lab)
    await settled()
    await ecmp.nextHops()
    await backAt('w2')
    for (const check of checks) await check()
  }))

test('e2e/events: no connection fails in a drain, or at its end', (t) =>
  stageAt(t, 'w3', async () => {
    const checks = await Promise.all([holdConnections(), keepConnecting()])
    try {
      const { exit, out, err } = await plugin('drain', 'w3')
      assert.equal(exit, 0, out + err)
      await movedFrom('w3')
      await ecmp.nextHops(lab.nodes.length - 1)
      checks.push(await holdConnections())
    } finally {
      const { exit, out, err } = await plugin('undrain', 'w3')
      assert.equal(exit, 0, out + err)
    }
    await ecmp.nextHops()
    await backAt('w3')
    for (const check of checks) await check()
  }))

test('e2e/events: a killed speaker breaks no open connection, and removes no endpoint', async (t) => {
  await stageAt(t, 'w2', async () => {
    await nodesStable(lab)
    const [assertOpen, assertShort, removed, takeovers] = await Promise.all([
      holdConnections(),
      watchOutage(localIp()),
      RemovedPods.of(lab),
      Takeovers.of(lab, LOCAL),
    ])
    await lab.killContainer('w2', (await speakerOn(lab, 'w2')).pod, 'speaker')
    const status = await takeovers.from('w2')
    // On a busy machine, the kernel closes the port late. netns/failure-cause tests the exact cause.
    assert.match(status.takeover.cause, /^speaker(Gone|Silent)$/, JSON.stringify(takeovers.all))
    await assertShort(status)
    // Includes the hold-down of the node: a wrong removal would be over before.
    await settled()
    await ecmp.nextHops()
    await backAt('w2')
    await assertOpen()
    assert.deepEqual(removed.all, [])
    await removed.stop()
  })
  // After the inspection, which would count the replies.
  await owner(lab, localIp())
})

function stageStall(t: TestContext, node: string, isFrozen: boolean): Promise<void> {
  const stall = async () => {
    const assertOpen = await holdConnections(['receiving', 'idle', 'keepalive'])
    await assertSurvivesStall(t, lab, node, hit, { isFrozen, routed: ecmp.ips })
    await assertOpen()
  }
  return stageAt(t, node, stall, { isFrozen })
}

test('e2e/events: no connection breaks when the switch drops the frames of the owner for a moment', (t) =>
  stageStall(t, 'w2', false))

test('e2e/events: no connection breaks when the owner is frozen for a moment', (t) =>
  stageStall(t, 'w3', true))

const hasEndpoint = async (service: string): Promise<boolean> =>
  (await readyEndpoints(lab, vips.key(service))).includes(LAST_NODE)

/** Its endpoints are removed before Kubernetes notices the failure, but never the last one of a Service. */
async function assertEndpointsRemoved(): Promise<void> {
  await until('the endpoint to be removed', async () => !(await hasEndpoint('open-cluster')))
  assert.ok(await isNodeReady(lab, LAST_NODE), 'Kubernetes has not noticed the failure yet')
  // The event comes after the last removal.
  await passes('the report', async () => {
    const { out } = await plugin('status')
    assert.match(out, new RegExp(`^${LAST_NODE} .*removed: .*${vips.key('single')}`, 'm'))
  })
  const nodes = await readyEndpoints(lab, vips.key('single'))
  assert.ok(nodes.includes(LAST_NODE), `expected the last endpoint to stay, got [${nodes.join()}]`)
}

test('e2e/events: a cut cable moves addresses, routes and endpoints; connections are reset, and do not hang', (t) =>
  stageAt(t, LAST_NODE, async () => {
    await Promise.all([forgetFailures(lab), nodesStable(lab)])
    await until('the only endpoint', () => hasEndpoint('single'))
    // The client then has the neighbor entries that `movedFrom` reads.
    for (const ip of hit) await waitForPage(lab, ip)
    const [client, assertShort, takeovers] = await Promise.all([
      // Policy Local: with Cluster, kube-proxy can choose the lost pod for each repeated packet, and only a later one gets the reset.
      openConnections(lab, hit.slice(2)),
      watchOutage(localIp()),
      Takeovers.of(lab, LOCAL),
    ])
    await lab.cut(LAST_NODE)
    try {
      await movedFrom(LAST_NODE)
      const status = await takeovers.from(LAST_NODE)
      // Plain SWIM would report `dead`: the fast failure detector found it.
      assert.equal(status.takeover.cause, 'nodeGone', JSON.stringify(takeovers.all))
      await assertShort(status)
      await assertEndpointsRemoved()
      await ecmp.nextHops(lab.nodes.length - 1)
      const { broken, each } = await closeConnections(client)
      const { ECONNRESET: reset = 0, ...others } = broken
      const rest = JSON.stringify(each.filter(({ reason }) => reason !== 'ECONNRESET'))
      assert.deepEqual(others, {}, `expected only resets, got ${rest}`)
      // Sixteen go to the all-nodes address, and the other nodes serve some of them.
      assert.ok(reset >= 34, `${reset} of 50 were reset, but not ${rest}`)
    } finally {
      await lab.heal(LAST_NODE)
    }
    await until('the endpoint to be ready again', () => hasEndpoint('open-cluster'))
    await settled()
    await ecmp.nextHops()
    await backAt(LAST_NODE)
  }))

test('e2e/events: a reboot leaves no client waiting, and breaks no connection of another node', (t) =>
  stageAt(t, 'w2', () => assertLostConnectionsEnd(t, 'w2', () => lab.shutDown('w2'))))

const endpointSlice = (service: string, nodeName: string): object => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: {
    namespace: vips.namespace,
    name: service,
    labels: { 'kubernetes.io/service-name': service },
  },
  addressType: 'IPv4',
  ports: [{ name: 'http', port: 80 }],
  endpoints: [{ addresses: ['192.0.2.1'], nodeName, conditions: { ready: true } }],
})

/** Returns a function that waits until every speaker and the leading controller have noticed an outage of the API server. */
function outageNoticed(): () => Promise<void> {
  // By time, because a count falls when the kubelet removes the log of an earlier container.
  const fromMs = Date.now()
  const hasLogged = (component: string, event: string) => (node: string) =>
    findLogged(lab, node, component, event).some(({ time }) => Date.parse(String(time)) >= fromMs)
  return async () => {
    await until('all speakers to log api-unreachable', () =>
      lab.nodes.every(hasLogged('speaker', 'api-unreachable')),
    )
    await until('the controller to lose its Lease', () =>
      lab.nodes.some(hasLogged('controller', 'leadership-lost')),
    )
  }
}

test('e2e/events: no connection fails while no API server answers, and then a new Service gets an address', (t) =>
  stageAt(t, 'w2', async () => {
    await leader(lab)
    const checks = await Promise.all([holdConnections(), keepConnecting()])
    const noticed = outageNoticed()
    await lab.stopApiServer()
    try {
      await noticed()
      for (const host of lab.nodes) {
        // The liveness probe. The kubelet would restart a speaker that fails it for 90 s.
        const health = ['curl', '-sS', '-w', ' %{http_code}', 'http://127.0.0.1:17472/healthz']
        const { stdout, stderr } = await lab.exec(host, health)
        assert.match(`${host}: ${stderr}${stdout}`, / 200$/)
      }
      assert.deepEqual(await waitForResponders(lab, localIp(), 5), ['w2'])
    } finally {
      await lab.startApiServer()
    }
    const ip = await vips.expose('afterwards', { spec: { selector: null } })
    assert.ok(!hit.includes(ip), `${ip} belongs to another Service`)
    // The controller manager, which creates EndpointSlices, reconnects late.
    await lab.apply(endpointSlice('afterwards', 'w1'))
    // Single requests: the switch counts the replies.
    await waitForResponders(lab, ip, 1)
    for (const check of checks) await check()
  }))
