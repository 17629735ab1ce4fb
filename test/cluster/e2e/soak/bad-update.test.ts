/** Edits of a BGPPeer, and updates after which the speakers get no session: the router keeps a route throughout. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { BgpPeerStatus } from '../../../../src/core/config/crd/bgp-peer.ts'
import { GATEWAY, startGatewayRouter } from '../../../support/lab/network/gateway-router.ts'
import type { Router } from '../../../support/lab/network/routers.ts'
import { NAMESPACE, pods, speakersReady } from '../../../support/lab/product/bellwether.ts'
import { events } from '../../../support/lab/product/services.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import { must } from '../../../../tools/host/processes.ts'
import { fixture, getJson, installPlain, lab, plugin } from '../harness.ts'

/** Part of the network that examples/bgp/frr.conf accepts. */
const vips = fixture('bad-update', ['172.30.0.130/32'], 3, installPlain)
const PEER = `bgppeers.metallb.io/${vips.namespace}`
const kubectl = (...args: string[]) => lab.kubectl('-n', NAMESPACE, ...args)

let router: Router | undefined
let ip = ''

vips.before(async () => {
  router = await startGatewayRouter(lab)
  const metadata = { name: vips.namespace, namespace: NAMESPACE }
  await lab.apply({
    apiVersion: 'metallb.io/v1beta2',
    kind: 'BGPPeer',
    metadata,
    spec: { myASN: 65001, peerASN: 65000, peerAddress: '172.18.0.1' },
  })
  await lab.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'BGPAdvertisement',
    metadata,
    spec: { ipAddressPools: [vips.namespace] },
  })
  ip = await vips.expose('web')
  await until(
    'the record of all sessions',
    async () => (await status())?.lastSessions?.length === 3,
  )
})
after(async () => {
  await kubectl('delete', PEER, `bgpadvertisement/${vips.namespace}`, '--ignore-not-found')
  await router?.remove()
})

const status = async () =>
  (await getJson<{ status?: BgpPeerStatus }>('-n', NAMESPACE, 'get', PEER)).status
const editPeer = (spec: object) =>
  kubectl('patch', PEER, '--type=merge', '-p', JSON.stringify({ spec }))
const setEnv = (variable: string) =>
  kubectl('set', 'env', 'daemonset/speaker', '-c', 'speaker', variable)
const nextHops = (count: number) =>
  passes(`${count} next hops`, async () =>
    assert.equal((await router?.kernelNextHops(ip))?.length, count),
  )

async function rolledOut(): Promise<void> {
  await kubectl('rollout', 'status', 'daemonset/speaker', '--timeout=180s')
  await speakersReady(lab)
  await nextHops(3)
}

/** Waits until one speaker reports the `error`, and checks that the others were left alone. */
async function stopsWith(error: RegExp, update: () => Promise<unknown>, hops = 3): Promise<void> {
  await nextHops(hops)
  const before = new Set((await pods(lab, 'speaker')).values())
  await update()
  const findNew = async () =>
    [...(await pods(lab, 'speaker')).values()].filter((it) => !before.has(it))
  await passes('the event', async () => {
    const [pod = ''] = await findNew()
    const lines = await events(lab, 'Pod', `${NAMESPACE}/${pod}`)
    assert.match(lines.filter((it) => it.includes('BGPSessionsLost')).join(), error)
  })
  await passes('the report', async () => {
    assert.match((await plugin('doctor')).out, /rolling update +BGPSessionsLost/)
  })
  assert.equal((await findNew()).length, 1)
  await nextHops(2)
}

test('e2e/bad-update: a new hold time comes into force on all nodes', async () => {
  await editPeer({ holdTime: '9s', keepaliveTime: '3s' })
  await passes('the new hold time', async () => {
    const { out } = await plugin('bgp')
    assert.equal(out.match(/established +\S+ +9s/g)?.length, 3, out)
  })
})

test('e2e/bad-update: a wrong password stays on one node until it is taken back', async () => {
  await editPeer({ password: 'wrong' })
  try {
    await passes('the error', async () => {
      const { out } = await plugin('bgp')
      assert.match(out, /no answer to SYN/)
      assert.equal(out.match(/edit waits/g)?.length, 2, out)
    })
    await nextHops(2)
  } finally {
    await editPeer({ password: null })
  }
  await nextHops(3)
})

test('e2e/bad-update: a wrong AS number stays on one node, also in an update, until all pods are deleted', async () => {
  await editPeer({ peerASN: 65099 })
  try {
    await passes('the report', async () => {
      const { out } = await plugin('doctor')
      assert.match(out, /BGPSessionsLost/)
      assert.match(out, /an edit of BGPPeer\S+ has stopped at/)
    })
    await stopsWith(/AS/, () => setEnv('UPDATE=1'), 2)
    await kubectl('delete', 'pod', '-l', 'component=speaker')
    await nextHops(0)
  } finally {
    await editPeer({ peerASN: 65000 })
    await nextHops(3)
    await speakersReady(lab)
    await setEnv('UPDATE-')
  }
  await rolledOut()
})

test('e2e/bad-update: a wrong backend stops at the first node, and the next update mends it', async () => {
  try {
    await stopsWith(/frr-k8s|FRRConfiguration/, () => setEnv('BELLWETHER_BGP_BACKEND=frr-k8s'))
  } finally {
    await setEnv('BELLWETHER_BGP_BACKEND-')
  }
  await rolledOut()
})

test('e2e/bad-update: a closed port stops at the first node, until the operator lets the update go on', async () => {
  const nft = (rules: string) => must(lab.commandIn(GATEWAY, ['nft', rules]))
  await nft(
    'add table inet closed; add chain inet closed input { type filter hook input priority 0; }; add rule inet closed input tcp dport 179 tcp flags syn reject with tcp reset',
  )
  try {
    await stopsWith(/connection refused/, () => setEnv('UPDATE=1'))
    const patch = '{"status":{"lastSessions":null,"turn":null}}'
    await kubectl('patch', PEER, '--subresource=status', '--type=merge', '-p', patch)
    await nextHops(1)
  } finally {
    await nft('delete table inet closed')
    await setEnv('UPDATE-')
  }
  await rolledOut()
})
