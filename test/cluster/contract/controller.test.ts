/** Controller with a real API server: many Services, restarts, outages. */
import assert from 'node:assert/strict'
import { afterEach, before, test } from 'node:test'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { ALLOCATED_FROM_POOL } from '../../../src/core/config/annotations.ts'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { EVENTS, IP_ADDRESS_POOLS, SECRETS, SERVICES } from '../../../src/ports/resources.ts'
import { ingressOf } from '../../fakes/controller.ts'
import { startController } from '../../fakes/running-controller.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

let api: ApiServer
let cluster: Cluster
before(async () => {
  api = await takeSharedApiServer()
  cluster = api.connect(new MemoryLog())
})
afterEach(async () => {
  await api.kubectl('delete', 'services', '--all', '-n', 'default', '--wait=false')
  await api.kubectl('delete', 'ipaddresspools', '--all', '-n', NAMESPACE)
})

let controllers = 0

function start() {
  const log = new MemoryLog()
  const client = api.connect(log)
  const base = { cluster: client, clock: systemClock, log }
  return startController(base, {
    clientWithTimeout: (ms) => client.withTimeout(ms),
    identity: `test-${controllers++}`,
  })
}

const pool = (name: string, addresses: string[]) =>
  api.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name, namespace: NAMESPACE },
    spec: { addresses },
  })

const create = (name: string, spec: object = {}, annotations = {}) =>
  cluster.create(SERVICES, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name, annotations },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
  })

/** Waits until `count` Services with the prefix have an address. Returns the addresses by name. */
function waitForAddresses(prefix: string, count: number): Promise<Map<string, string>> {
  return until(`${count} addresses`, async () => {
    const services = await cluster.list(SERVICES, { namespace: 'default' })
    const pairs = services
      .filter(({ metadata }) => metadata.name.startsWith(prefix))
      .flatMap((object) => ingressOf(object).map((ip) => [object.metadata.name, ip] as const))
    assert.equal(pairs.length, count, pairs.join(' '))
    return new Map(pairs)
  })
}

test('controller: 200 Services that are created at once get different addresses', async () => {
  const it = start()
  try {
    await pool('big', ['10.100.0.0/16'])
    const names = Array.from({ length: 200 }, (_, i) => `many-${i}`)
    const queue = [...names]
    const worker = async () => {
      for (let name = queue.pop(); name !== undefined; name = queue.pop()) await create(name)
    }
    await Promise.all(Array.from({ length: 16 }, worker))
    const addresses = await waitForAddresses('many-', 200)
    assert.equal(new Set(addresses.values()).size, 200)
    await until('the count in the pool status', async () => {
      const object = await cluster.get(IP_ADDRESS_POOLS, { namespace: NAMESPACE, name: 'big' })
      return (object['status'] as { assignedIPv4?: number } | undefined)?.assignedIPv4 === 200
    })
  } finally {
    await it.stop()
  }
})

test('tenants: the largest request that the API server accepts causes a short event and delays no other Service', async () => {
  await pool('p', ['10.107.0.0/28'])
  const it = start()
  try {
    const ips = Array.from({ length: 17_000 }, (_, i) => `10.107.${i >> 8}.${i & 255}`)
    const ports = Array.from({ length: 3000 }, (_, i) => ({ name: `p${i}`, port: i + 1 }))
    const spec = { ports, allocateLoadBalancerNodePorts: false }
    await create('large', spec, { 'metallb.io/loadBalancerIPs': ips.join() })
    const event = await until('the event', async () => {
      const events = await cluster.list(EVENTS, { namespace: 'default' })
      return events.find(
        ({ reason, involvedObject }) =>
          reason === 'AllocationFailed' && (involvedObject as { name: string }).name === 'large',
      )
    })
    assert.match(
      String(event['message']),
      /^invalid metallb.io\/loadBalancerIPs: expected one .*got "10\.107/,
    )
    assert.ok(String(event['message']).length <= 1024)
    await create('other-tenant')
    await waitForAddresses('other-', 1)
  } finally {
    await it.stop()
  }
})

test('tenants: the controller keeps no large foreign annotation in memory, and its writes lose none', async () => {
  await pool('p', ['10.110.0.0/28'])
  const foreign = { 'example.com/notes': '{"ä\\'.repeat(30_000), team: 'a' }
  const { metadata } = await create('annotated', {}, foreign)
  const it = start()
  try {
    await waitForAddresses('annotated', 1)
    const { annotations } = (await cluster.get(SERVICES, metadata)).metadata
    assert.partialDeepStrictEqual(annotations, { ...foreign, [ALLOCATED_FROM_POOL]: 'p' })
    const watched = it.informers.start(SERVICES, {}).store.objects.get('default/annotated')
    assert.ok(JSON.stringify(watched).length < 5000)

    await cluster.patch(SERVICES, metadata, { spec: { type: 'ClusterIP' } })
    const released = await until('the release', async () => {
      const { annotations = {} } = (await cluster.get(SERVICES, metadata)).metadata
      return !(ALLOCATED_FROM_POOL in annotations) && annotations
    })
    assert.partialDeepStrictEqual(released, foreign)
  } finally {
    await it.stop()
  }
})

test('controller: a new leader assigns no address that a Service already has', async () => {
  await pool('p', ['10.101.0.0/28'])
  const first = start()
  await create('keep-z', { loadBalancerIP: '10.101.0.0' })
  await waitForAddresses('keep-', 1)
  await create('keep-y')
  const before = await waitForAddresses('keep-', 2)
  await first.stop()
  await create('keep-a')
  const second = start()
  try {
    const end = await waitForAddresses('keep-', 3)
    for (const [name, ip] of before) assert.equal(end.get(name), ip)
    assert.equal(end.get('keep-a'), '10.101.0.2')
  } finally {
    await second.stop()
  }
})

test('controller: handles changes during an outage of the API server', async () => {
  await pool('p', ['10.102.0.0/28'])
  const it = start()
  try {
    await create('away-a')
    await waitForAddresses('away-', 1)
    await api.pause()
    await until('the detected outage', () => it.log.events().includes('api-unreachable'))
    await api.resume()
    await create('away-b')
    await waitForAddresses('away-', 2)
  } finally {
    await it.stop()
  }
})

test('controller: deleting a pool releases its addresses, with an event', async () => {
  await pool('old', ['10.103.0.0/28'])
  const it = start()
  try {
    await create('moved')
    await waitForAddresses('moved', 1)
    await api.kubectl('delete', 'ipaddresspool', 'old', '-n', NAMESPACE)
    await until('the released address', async () => {
      const object = await cluster.get(SERVICES, { namespace: 'default', name: 'moved' })
      return (
        ingressOf(object).length === 0 &&
        object.metadata.annotations?.['metallb.io/ip-allocated-from-pool'] === undefined
      )
    })
    await pool('new', ['10.104.0.0/28'])
    assert.equal((await waitForAddresses('moved', 1)).get('moved'), '10.104.0.0')
    await passes('the events', async () => {
      const events = await cluster.list(EVENTS, { namespace: 'default' })
      const list = events
        .filter((event) => (event['involvedObject'] as { name: string }).name === 'moved')
        .map((event) => String(event['reason']))
      for (const reason of ['ClearAssignment', 'AllocationFailed'])
        assert.ok(list.includes(reason), list.join())
      assert.equal(list.filter((reason) => reason === 'IPAllocated').length, 2, list.join())
    })
  } finally {
    await it.stop()
  }
})

test('controller: Services keep a shared address when one apply changes both, and a recreated pool', async () => {
  await pool('p', ['10.105.0.0/28'])
  const shared = (name: string, port: number, externalTrafficPolicy: string) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      namespace: 'default',
      name,
      annotations: { 'metallb.io/allow-shared-ip': 'pair' },
    },
    spec: {
      type: 'LoadBalancer',
      selector: { app: 'web' },
      ports: [{ port }],
      externalTrafficPolicy,
    },
  })
  const applyBoth = (policy: string) =>
    api.apply({
      apiVersion: 'v1',
      kind: 'List',
      items: [shared('pair-a', 80, policy), shared('pair-b', 443, policy)],
    })
  const it = start()
  try {
    await applyBoth('Cluster')
    const before = await waitForAddresses('pair-', 2)
    assert.equal(new Set(before.values()).size, 1)
    await applyBoth('Local')
    await api.kubectl('delete', 'ipaddresspool', 'p', '-n', NAMESPACE)
    await until('the released addresses', async () => {
      const services = await cluster.list(SERVICES, { namespace: 'default' })
      return services.every((object) => ingressOf(object).length === 0)
    })
    // Lower addresses are free.
    await pool('renamed', ['10.104.0.0/28', '10.105.0.0/28'])
    assert.deepEqual(await waitForAddresses('pair-', 2), before)
  } finally {
    await it.stop()
  }
})

test('controller: leaves the status of a Service unchanged that another controller serves', async () => {
  await api.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'labeled', namespace: NAMESPACE },
    spec: {
      addresses: ['10.106.0.0/28'],
      serviceAllocation: { serviceSelectors: [{ matchLabels: { metallb: 'true' } }] },
    },
  })
  const it = start()
  try {
    const ref = { namespace: 'default', name: 'theirs' }
    await create('theirs')
    const status = { loadBalancer: { ingress: [{ hostname: 'lb.example' }] } }
    await cluster.patch(SERVICES, ref, { status }, { subresource: 'status' })
    await create('ours')
    await api.kubectl('label', 'service', 'ours', 'theirs', 'touched=yes')
    await api.kubectl('label', 'service', 'ours', 'metallb=true')
    await waitForAddresses('ours', 1)
    assert.deepEqual((await cluster.get(SERVICES, ref))['status'], status)
  } finally {
    await it.stop()
  }
})

test('controller: creates the memberlist Secret once; the Deployment owns it', async () => {
  const it = start()
  try {
    const secret = await until('the secret', () =>
      cluster.get(SECRETS, { namespace: NAMESPACE, name: 'memberlist' }),
    )
    const data = secret['data'] as { secretkey: string }
    assert.match(Buffer.from(data.secretkey, 'base64').toString(), /^[A-Za-z0-9+/]{22}$/)
    assert.equal((secret.metadata.ownerReferences?.[0] as { kind: string }).kind, 'Deployment')
  } finally {
    await it.stop()
  }
  const second = start()
  await until('the existing Secret', () => second.log.events().includes('memberlist-secret-found'))
  await second.stop()
})

test('controller: the record of the addresses is no drift for a tool that applies the Service', async () => {
  const it = start()
  try {
    await pool('gitops', ['10.109.0.0/28'])
    const metadata = { namespace: 'default', name: 'applied', annotations: { team: 'a' } }
    const spec = { type: 'LoadBalancer', ports: [{ port: 80 }] }
    const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'Service', metadata, spec })
    const apply = () => api.kubectlWith(manifest, 'apply', '--server-side', '-f', '-')
    await apply()
    await waitForAddresses('applied', 1)
    const before = await cluster.get(SERVICES, metadata)
    assert.match(before.metadata.annotations?.['bellwether.io/previous-addresses'] ?? '', /10.109/)
    await apply()
    assert.deepEqual(await cluster.get(SERVICES, metadata), before)
  } finally {
    await it.stop()
  }
})
