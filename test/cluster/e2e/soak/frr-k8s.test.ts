/** Speakers with `--bgp-backend=frr-k8s`: on two nodes, frr-k8s and FRR run beside the speaker, and the gateway is the router. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { BgpPeerStatus } from '../../../../src/core/config/crd/bgp-peer.ts'
import { closeConnections, openConnections } from '../../../bench/open-connections-run.ts'
import { NAMESPACE, ready } from '../../../support/lab/product/bellwether.ts'
import { installWithComponents } from '../../../support/lab/product/components.ts'
import { networkTested } from '../../../support/lab/network/ecmp.ts'
import { installFrrK8s, removeFrrK8s, startFrrK8s } from '../../../support/lab/network/frr-k8s.ts'
import { startGatewayRouter } from '../../../support/lab/network/gateway-router.ts'
import { Router } from '../../../support/lab/network/routers.ts'
import { ipv4, namespace, workers } from '../../../support/lab/network/topology.ts'
import { passes } from '../../../support/lab/timing/until.ts'
import { probe } from '../../../support/lab/clients/vip.ts'
import { PREEMPT_DELAY_S, fixture, getJson, lab, plugin } from '../harness.ts'

const [HOST] = workers(1)
assert.ok(HOST)
const NODE = HOST.name
const SECOND_NODE = 'w2'

/** Part of the network that examples/bgp/frr.conf accepts. */
const vips = fixture('frr-k8s', ['172.30.0.130-172.30.0.139'], 3, async () => {
  await installWithComponents(lab, ['connection-forwarding'], PREEMPT_DELAY_S)
  await installFrrK8s(lab)
  await setBackend('=frr-k8s')
})
const PEER = `bgppeer/${vips.namespace}`
const ADVERTISEMENT = `bgpadvertisement/${vips.namespace}`

const routers: Router[] = []
const fileRemovers: (() => void)[] = []
after(async () => {
  const objects = [PEER, ADVERTISEMENT, `pod/frr-k8s-${NODE}`, `pod/frr-k8s-${SECOND_NODE}`]
  await lab.kubectl('delete', '-n', NAMESPACE, ...objects, '--ignore-not-found')
  for (const router of routers) await router.remove()
  for (const removeFiles of fileRemovers) removeFiles()
  // The next test file uses the same installation.
  await setBackend('-')
  await removeFrrK8s(lab)
})

/** `change`: of the variable, as `kubectl set env` takes it. */
async function setBackend(change: string): Promise<void> {
  const variable = `BELLWETHER_BGP_BACKEND${change}`
  await lab.kubectl('-n', NAMESPACE, 'set', 'env', 'daemonset/speaker', '-c', 'speaker', variable)
  await ready(lab)
}

async function startFrrOn(node: string): Promise<Router> {
  const frr = await Router.start('frr', namespace(lab.prefix, node), '')
  routers.push(frr)
  fileRemovers.push(await startFrrK8s(frr, lab, { node, namespace: NAMESPACE }))
  return frr
}

test('e2e/frr-k8s: FRR announces a Service, a client gets an answer, and the BGPPeer has the session', async () => {
  const router = await startGatewayRouter(lab)
  routers.push(router)
  const frr = await startFrrOn(NODE)
  const metadata = { name: vips.namespace, namespace: NAMESPACE }
  await lab.apply({
    apiVersion: 'metallb.io/v1beta2',
    kind: 'BGPPeer',
    metadata,
    spec: {
      myASN: 65001,
      peerASN: 65000,
      peerAddress: '172.18.0.1',
      nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': NODE } }],
    },
  })
  await lab.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'BGPAdvertisement',
    metadata,
    spec: { ipAddressPools: [vips.namespace] },
  })
  const ip = await vips.expose('web')
  try {
    await passes('the route', async () =>
      assert.deepEqual(await router.kernelNextHops(ip), [ipv4(HOST)]),
    )
  } catch (error) {
    throw new Error(frr.log, { cause: error })
  }
  await (await probe(lab, ip)).stop()
  await passes('the status of the peer', async () => {
    const { status } = await getJson<{ status?: BgpPeerStatus }>('-n', NAMESPACE, 'get', PEER)
    assert.partialDeepStrictEqual(status, { establishedNodes: 1, failingNodes: [] })
  })
  const { exit, out } = await plugin('bgp', vips.key('web'))
  assert.equal(exit, 0, out)
  assert.match(out, new RegExp(`${NODE} +established`))
})

test('e2e/frr-k8s: the route goes with the Service', async () => {
  const [router] = routers
  const ip = await vips.expose('short')
  await passes('the route', async () => assert.equal((await router?.kernelNextHops(ip))?.length, 1))
  await lab.kubectl('-n', vips.namespace, 'delete', 'service', 'short')
  await passes('no route', async () => assert.deepEqual(await router?.kernelNextHops(ip), []))
})

test('e2e/frr-k8s: no connection breaks when a second node announces, and the first one is drained', async (t) => {
  const [router] = routers
  const ip = await vips.expose('web')
  const nextHops = (count: number) =>
    passes(`${count} next hops`, async () =>
      assert.equal((await router?.kernelNextHops(ip))?.length, count),
    )
  const client = await openConnections(lab, [ip], 100)
  const nodes = [NODE, SECOND_NODE]
  const nodeSelectors = nodes.map((it) => ({ matchLabels: { 'kubernetes.io/hostname': it } }))
  const patch = JSON.stringify({ spec: { nodeSelectors } })
  await lab.kubectl('-n', NAMESPACE, 'patch', PEER, '--type=merge', '-p', patch)
  await networkTested(lab, nodes)
  await startFrrOn(SECOND_NODE)
  await nextHops(2)
  t.after(() => plugin('undrain', NODE))
  const { exit, out, err } = await plugin('drain', NODE)
  assert.equal(exit, 0, out + err)
  await nextHops(1)
  assert.deepEqual((await closeConnections(client)).broken, {})
})
