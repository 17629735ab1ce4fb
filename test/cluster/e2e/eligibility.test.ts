/** Eligible nodes of a Service: labels, cordon, local endpoints, node conditions; and what is reported if none is. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EXCLUDE_LABEL } from '../../../src/core/election/candidates/eligibility.ts'
import type { Explanation } from '../../../src/report/explain/explain.ts'
import { l2Status, requestHome, storedHome } from '../../support/lab/services.ts'
import { Takeovers } from '../../support/lab/takeovers.ts'
import { until } from '../../support/lab/until.ts'
import { arpResponders, owner } from '../../support/lab/vip.ts'
import { fixture, lab, plugin } from './harness.ts'

const vips = fixture('eligibility', ['172.18.6.10-172.18.6.30'])

/** Spec of a Service whose endpoints the test sets. */
const LOCAL = { externalTrafficPolicy: 'Local', selector: {} }

/** Sets a node condition as a network plugin does. The strategic merge keeps the conditions of the kubelet. */
const setNetworkUnavailable = (node: string, condition: object) =>
  lab.kubectl(
    ...['patch', 'node', node, '--subresource=status', '--type=strategic', '--patch'],
    JSON.stringify({ status: { conditions: [{ type: 'NetworkUnavailable', ...condition }] } }),
  )

/** Runs `work` while the network of these nodes is unavailable. */
async function withoutNetwork(nodes: readonly string[], work: () => Promise<void>): Promise<void> {
  const set = (condition: object) =>
    Promise.all(nodes.map((node) => setNetworkUnavailable(node, condition)))
  try {
    await set({ status: 'True', reason: 'NoRouteCreated' })
    await work()
  } finally {
    await set({ $patch: 'delete' })
  }
}

/** Runs `work` while the node has the label that excludes it. */
async function excluded(node: string, work: () => Promise<void>): Promise<void> {
  await lab.kubectl('label', 'node', node, `${EXCLUDE_LABEL}=`)
  try {
    await work()
  } finally {
    await lab.kubectl('label', 'node', node, `${EXCLUDE_LABEL}-`)
  }
}

/** Sets the endpoints of a Service without a selector. `slice`: name of the EndpointSlice. */
const setEndpoints = (
  service: string,
  endpoints: readonly (readonly [node: string, terminating: boolean])[],
  slice = `${service}-1`,
) =>
  lab.apply({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      namespace: vips.namespace,
      name: slice,
      labels: { 'kubernetes.io/service-name': service },
    },
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 80, protocol: 'TCP' }],
    endpoints: endpoints.map(([nodeName, terminating], i) => ({
      addresses: [`10.89.255.${i + 1}`],
      nodeName,
      conditions: { ready: !terminating, serving: true, terminating },
    })),
  })

interface EventList {
  readonly items: readonly { readonly count: number; readonly message: string }[]
}

/** Returns count and message of the `notAnnounced` events of a Service. */
async function notAnnouncedEvents(service: string): Promise<(readonly [number, string])[]> {
  const selector = encodeURIComponent(`reason=notAnnounced,involvedObject.name=${service}`)
  const path = `/api/v1/namespaces/${vips.namespace}/events?fieldSelector=${selector}`
  return (await lab.get<EventList>(path)).items.map(({ count, message }) => [count, message])
}

/** Waits until the ServiceL2Status names that node; undefined: until there is none. */
const statusToName = (service: string, node: string | undefined) =>
  until(`the status of ${service} to name ${node}`, async () => {
    return (await l2Status(lab, vips.key(service)))?.node === node
  })

test('e2e/eligibility: an excluded node releases its address, and the status names the new owner', async () => {
  const ip = await vips.expose('labelled')
  const before = await owner(lab, ip)
  await statusToName('labelled', before)
  const takeovers = await Takeovers.of(lab, vips.key('labelled'))
  await excluded(before, async () => {
    const after = await owner(lab, ip, before)
    assert.equal((await takeovers.from(before)).node, after)
  })
})

test('e2e/eligibility: cordon moves no address', async () => {
  const ip = await vips.expose('cordoned')
  const before = await owner(lab, ip)
  await lab.kubectl('cordon', before)
  try {
    // Gives the speakers time to see the cordon.
    await owner(lab, await vips.expose('after-cordon'))
    assert.equal(await owner(lab, ip), before)
  } finally {
    await lab.kubectl('uncordon', before)
  }
})

test('e2e/eligibility: with externalTrafficPolicy Local, a node needs an endpoint that is ready or still serving', async () => {
  const ip = '172.18.6.20'
  await vips.createService('local', { spec: { ...LOCAL, loadBalancerIP: ip } })
  const ownedBy = (node: string) =>
    until(`${node} to own ${ip}`, async () => (await arpResponders(lab, ip)).join() === node)
  await setEndpoints('local', [['w2', false]])
  await ownedBy('w2')
  await setEndpoints('local', [['w2', true]])
  await owner(lab, await vips.expose('after-local'))
  assert.equal(await owner(lab, ip), 'w2')
  await setEndpoints('local', [['w3', false]])
  await ownedBy('w3')
})

test('e2e/eligibility: an EndpointSlice that gets the label of another Service counts no longer for the old one', async () => {
  const ip = '172.18.6.18'
  await vips.createService('blue', { spec: { ...LOCAL, loadBalancerIP: ip } })
  for (const node of ['w1', 'w2']) await setEndpoints('blue', [[node, false]], node)
  const before = await owner(lab, ip)
  const label = 'kubernetes.io/service-name=green'
  await lab.kubectl('-n', vips.namespace, 'label', '--overwrite', `endpointslice/${before}`, label)
  assert.equal(await owner(lab, ip, before), before === 'w1' ? 'w2' : 'w1')
})

test('e2e/eligibility: Services that share an address have one owner, which can serve both', async () => {
  const ip = '172.18.6.17'
  const everywhere = lab.nodes.map((node) => [node, false] as const)
  for (const [name, port] of [
    ['mail', 25],
    ['web', 80],
  ] as const) {
    await vips.createService(name, {
      annotations: { 'metallb.io/allow-shared-ip': 'front' },
      spec: { ...LOCAL, loadBalancerIP: ip, ports: [{ port }] },
    })
    await setEndpoints(name, everywhere)
  }
  const before = await owner(lab, ip)
  await setEndpoints(
    'web',
    everywhere.filter(([node]) => node !== before),
  )
  const after = await owner(lab, ip, before)
  for (const name of ['mail', 'web']) await statusToName(name, after)
})

test('e2e/eligibility: a node without network is not eligible; `explain` says so; repaired, it gets its address back on request', async () => {
  const ip = await vips.expose('cut-off')
  const home = await owner(lab, ip)
  await withoutNetwork([home], async () => {
    const next = await owner(lab, ip, home)
    await statusToName('cut-off', next)
    await storedHome(lab, vips.key('cut-off'), next)
    const { out } = await plugin('explain', vips.key('cut-off'), '-o', 'json')
    const { checks } = JSON.parse(out) as Explanation
    const details = checks.find(({ name }) => name === 'candidates')?.details
    const reason = 'nodeNetworkUnavailable: condition NetworkUnavailable of the node is True'
    const expected = lab.nodes.map((node) => `${node}: ${node === home ? reason : 'eligible'}`)
    assert.deepEqual(details?.toSorted(), expected.toSorted())
  })
  await requestHome(lab, vips.key('cut-off'), home)
  await until(`${home} to own ${ip}`, async () => (await arpResponders(lab, ip)).join() === home)
  await statusToName('cut-off', home)
})

test('e2e/eligibility: while no node has a network, as after a restart of Calico, addresses are still announced', async () => {
  const ip = await vips.expose('restarted')
  await owner(lab, ip)
  await withoutNetwork(lab.nodes, async () => {
    // Gives the speakers time to see the conditions.
    await owner(lab, await vips.expose('after-restarted'))
    await owner(lab, ip)
  })
})

test('e2e/eligibility: if no node is eligible, no node announces the address, and an event lists the reasons', async () => {
  const ip = '172.18.6.19'
  await vips.createService('lonely', { spec: { ...LOCAL, loadBalancerIP: ip } })
  await setEndpoints('lonely', [['w2', false]])
  const ownedByW2 = async () => (await arpResponders(lab, ip)).join() === 'w2'
  await until(`w2 to own ${ip}`, ownedByW2)
  await excluded('w2', async () => {
    await until('no node to answer', async () => (await arpResponders(lab, ip)).length === 0)
    await statusToName('lonely', undefined)
    // There may be an earlier event, of the time without endpoints.
    const [, message] = await until('the event', async () =>
      (await notAnnouncedEvents('lonely')).find(([, message]) =>
        message.includes('noEligibleNode'),
      ),
    )
    assert.match(message, /nodeLabeledExcludeBalancers \(w2\)/)
    assert.match(message, /noLocalEndpoints \(w1, w3\)/)
  })
  await until(`w2 to own ${ip}`, ownedByW2)
})

test('e2e/eligibility: a Service without endpoints has one event, from one speaker', async () => {
  await vips.createService('idle', { spec: { selector: { app: 'none' } } })
  await until('the event', async () => (await notAnnouncedEvents('idle')).length > 0)
  await lab.kubectl('-n', vips.namespace, 'label', 'service', 'idle', 'touched=yes')
  await owner(lab, await vips.expose('after-idle'))
  const [[count, message] = [], ...others] = await notAnnouncedEvents('idle')
  assert.deepEqual([count, others], [1, []])
  assert.match(message ?? '', /^not announced \(noEndpoints\): /)
})
