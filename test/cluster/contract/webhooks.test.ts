/** Admission and conversion webhooks, called by a real API server. */
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { connect } from 'node:tls'
import * as fc from 'fast-check'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import type { Cluster, KubeObject, NewObject, Resource } from '../../../src/ports/cluster.ts'
import {
  BFD_PROFILES,
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  COMMUNITIES,
  CONFIGURATION_STATES,
  CUSTOM_RESOURCE_DEFINITIONS,
  EVENTS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  SECRETS,
  SERVICES,
  VALIDATING_WEBHOOK_CONFIGURATIONS,
} from '../../../src/ports/resources.ts'
import { startController } from '../../fakes/running-controller.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { connectAs, routeWebhooksTo, startReplica } from './webhook-replica.ts'
import type { Replica } from './webhook-replica.ts'

let api: ApiServer
let cluster: Cluster
let replica: Replica

const CONFIGURATION = { name: 'metallb-webhook-configuration' }
const KINDS = [
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  COMMUNITIES,
  BFD_PROFILES,
]

before(async () => {
  api = await takeSharedApiServer()
  cluster = api.connect(new MemoryLog())
  replica = await startReplica(api)
  await routeWebhooksTo(api, replica.webhooks.port() ?? 0)
  await waitForWebhooks()
})
after(() => replica.stop())
afterEach(clear)

async function clear() {
  for (const resource of KINDS) {
    // A changed CRD is unavailable for a moment, and a BFDProfile is in use until the webhooks know that its
    // peer was deleted.
    await until(`no ${resource.plural}`, async () => {
      for (const { metadata } of await cluster.list(resource, { namespace: NAMESPACE })) {
        await cluster.delete(resource, { namespace: NAMESPACE, name: metadata.name })
      }
      return true
    })
  }
}

/** Resolves when the API server calls the webhooks: without their authority it ignores them. */
const waitForWebhooks = () =>
  until('a webhook request', async () => {
    try {
      await create(IP_ADDRESS_POOLS, 'probe', { addresses: ['fd00::2-fd00::1'] })
    } catch (error) {
      assert.match(String(error), /denied the request/)
      return true
    }
    await cluster.delete(IP_ADDRESS_POOLS, { namespace: NAMESPACE, name: 'probe' })
    return false
  })

const object = (resource: Resource, name: string, spec: object, more: object = {}): NewObject => ({
  apiVersion: `${resource.group}/${resource.version}`,
  kind: resource.kind,
  metadata: { name, namespace: NAMESPACE, ...more },
  spec,
})
const create = (resource: Resource, name: string, spec: object, more: object = {}) =>
  cluster.create(resource, object(resource, name, spec, more))

const peer = { myASN: 64500, peerASN: 64501, peerAddress: '10.9.0.1' }

test('webhooks: reject an object with all its problems in one response', async () => {
  const spec = {
    addresses: ['10.0.0.0/24', 'fd00::2-fd00::1', '10.0.0.8/29'],
    serviceAllocation: { serviceSelectors: [{}, {}] },
  }
  const message = await create(IP_ADDRESS_POOLS, 'b', spec).then(String, String)
  assert.match(message, /3 problems: /)
  assert.match(message, /CIDR "10.0.0.8\/29" in pool "b" overlaps with already defined CIDR/)
  assert.match(message, /spec.addresses\[1\]: .*is after the end IP/)
  assert.match(message, /serviceSelectors\[1\]: duplicate definition of serviceSelectors/)
  // The thread sends the line apart from its answer. The probe of the webhooks was denied, too.
  await passes('the log line', () => {
    const denials = replica.log.lines.filter(({ event }) => event === 'object-denied')
    assert.match(JSON.stringify(denials), /3 problems: /)
  })
})

test('webhooks: admit a pool that is split in one apply, also as a dry run, with a warning', async () => {
  await create(IP_ADDRESS_POOLS, 'wide', { addresses: ['10.0.0.0-10.0.0.31'] })
  const manifest = [
    object(IP_ADDRESS_POOLS, 'gateway', { addresses: ['10.0.0.0/32'] }),
    object(IP_ADDRESS_POOLS, 'wide', { addresses: ['10.0.0.1-10.0.0.31'] }),
  ].map((it) => JSON.stringify(it))
  const apply = (...flags: string[]) =>
    api.kubectlWith(
      manifest.join('\n'),
      'apply',
      '--server-side',
      '--force-conflicts',
      '-f',
      '-',
      ...flags,
    )
  // The watch of the webhooks may be behind.
  await until('the warning', async () => {
    const result = await apply('--dry-run=server', '--warnings-as-errors').then(String, String)
    return /"wide" overlaps with already defined CIDR "10.0.0.0\/32" in pool "gateway"/.test(result)
  })
  await apply('--dry-run=server')
  await apply()
})

test('webhooks: a Service gets warnings of wrong annotations, and of all-nodes with policy Cluster', async () => {
  const apply = (annotations: object, externalTrafficPolicy: string) => {
    const spec = { type: 'LoadBalancer', externalTrafficPolicy, ports: [{ port: 80 }] }
    const metadata = { name: 'all', namespace: 'default', annotations }
    const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'Service', metadata, spec })
    const flags = ['--dry-run=server', '--warnings-as-errors']
    return api.kubectlWith(manifest, 'apply', '-f', '-', ...flags).then(String, String)
  }
  const annotations = { 'bellwether.io/all-nodes': 'true' }
  assert.match(await apply(annotations, 'Cluster'), /Use Local with bellwether.io\/all-nodes/)
  assert.doesNotMatch(await apply(annotations, 'Local'), /[Ww]arning/)
  assert.doesNotMatch(await apply({}, 'Cluster'), /[Ww]arning/)
  for (const [key, expected] of [
    ['bellwether.io/egress', /expected "true" or "false", got "x"/],
    ['bellweather.io/egress', /did you mean bellwether.io\/egress/],
    ['metallb.universe.tf/adress-pool', /did you mean metallb.io\/address-pool/],
  ] as const) {
    assert.match(await apply({ [key]: 'x' }, 'Local'), expected)
  }
  // The webhook would warn of this value: it is not called for a Service with only MetalLB's annotations.
  assert.doesNotMatch(await apply({ 'metallb.io/loadBalancerIPs': 'x' }, 'Local'), /[Ww]arning/)
})

test('webhooks: reject objects in another namespace', async () => {
  for (const [resource, spec] of [
    [IP_ADDRESS_POOLS, { addresses: ['10.0.0.0/24'] }],
    [L2_ADVERTISEMENTS, {}],
    [BGP_ADVERTISEMENTS, {}],
    [BGP_PEERS, { ...peer, disableMP: true }],
    [BFD_PROFILES, {}],
    [COMMUNITIES, {}],
  ] as const) {
    await assert.rejects(
      create(resource, 'x', spec, { namespace: 'default' }),
      /resource must be created in metallb-system namespace/,
    )
  }
})

test('webhooks: reject the deletion of a BFDProfile in use', async () => {
  await create(BFD_PROFILES, 'quick', {})
  await create(BGP_PEERS, 'p', { ...peer, bfdProfile: 'quick' })
  // The watch of the webhooks may be behind.
  await until('the known peer', async () => {
    const flags = ['-n', NAMESPACE, '--dry-run=server']
    const result = await api.kubectl('delete', 'bfdprofile', 'quick', ...flags).then(String, String)
    return /used by BGPPeer p/.test(result)
  })
  const ref = { namespace: NAMESPACE, name: 'quick' }
  await assert.rejects(
    cluster.delete(BFD_PROFILES, ref),
    /failed to delete BFDProfile quick, used by BGPPeer p/,
  )
  await cluster.delete(BGP_PEERS, { namespace: NAMESPACE, name: 'p' })
  await until('the deletion', () => cluster.delete(BFD_PROFILES, ref).then(() => true))
})

test('webhooks: convert a BGPPeer between v1beta1 and v1beta2 without new fields', async () => {
  const v1beta1 = { ...BGP_PEERS, version: 'v1beta1' }
  await create(v1beta1, 'old', { ...peer, nodeSelectors: [{ matchLabels: { a: 'b' } }] })
  const ref = { namespace: NAMESPACE, name: 'old' }
  const spec = { ...peer, nodeSelectors: [{ matchLabels: { a: 'b' } }], peerPort: 179 }
  assert.deepEqual((await cluster.get(BGP_PEERS, ref))['spec'], spec)
  assert.deepEqual((await cluster.get(v1beta1, ref))['spec'], spec)
  await create(BGP_PEERS, 'new', { myASN: 64500, dynamicASN: 'external', interface: 'eth0' })
  const back = await cluster.get(v1beta1, { namespace: NAMESPACE, name: 'new' })
  assert.deepEqual(back['spec'], { myASN: 64500, peerASN: 0, peerAddress: '', peerPort: 179 })
})

test('webhooks: restore an overwritten authority and a deleted Secret', async () => {
  const validatingAuthority = async () => {
    const object = await cluster.get(VALIDATING_WEBHOOK_CONFIGURATIONS, CONFIGURATION)
    const [first] = object['webhooks'] as { clientConfig: { caBundle?: string } }[]
    return first?.clientConfig.caBundle
  }
  const conversionAuthority = async () => {
    const name = 'bgppeers.metallb.io'
    const { spec } = (await cluster.get(CUSTOM_RESOURCE_DEFINITIONS, { name })) as unknown as {
      spec: { conversion: { webhook: { clientConfig: { caBundle?: string } } } }
    }
    return spec.conversion.webhook.clientConfig.caBundle
  }
  const authority = await validatingAuthority()
  assert.ok(authority)
  assert.equal(await conversionAuthority(), authority)
  await api.kubectl(
    'patch',
    'validatingwebhookconfiguration',
    CONFIGURATION.name,
    '--type=json',
    '-p',
    '[{"op":"remove","path":"/webhooks/0/clientConfig/caBundle"}]',
  )
  await cluster.patch(
    CUSTOM_RESOURCE_DEFINITIONS,
    { name: 'bgppeers.metallb.io' },
    { spec: { conversion: { webhook: { clientConfig: { caBundle: null } } } } },
  )
  await until('both restored authorities', async () =>
    [await validatingAuthority(), await conversionAuthority()].every((it) => it === authority),
  )
  await cluster.delete(SECRETS, { namespace: NAMESPACE, name: 'metallb-webhook-cert' })
  await until('the new authority', async () => (await validatingAuthority()) !== authority)
  await waitForWebhooks()
})

const fingerprint = (port: number | undefined) =>
  new Promise<string>((resolve, reject) => {
    const socket = connect({ port: port ?? 0, host: 'localhost', rejectUnauthorized: false })
    socket.once('secureConnect', () => {
      resolve(socket.getPeerCertificate().fingerprint256)
      socket.destroy()
    })
    socket.once('error', reject)
  })

test('webhooks: replicas that start at the same time use the same certificate', async () => {
  replica.stop()
  await cluster.delete(SECRETS, { namespace: NAMESPACE, name: 'metallb-webhook-cert' })
  const both = await Promise.all([startReplica(api), startReplica(api, true)])
  const [first, second] = both
  await until('one certificate for both', async () => {
    const certificates = await Promise.all(both.map(({ webhooks }) => fingerprint(webhooks.port())))
    return new Set(reading('the certificates', certificates)).size === 1
  })
  const created = both
    .flatMap(({ log }) => log.events())
    .filter((it) => it === 'webhook-certificate-created')
  assert.equal(created.length, 1, JSON.stringify(both.map(({ log }) => log.lines)))
  // From now on, the second replica with HTTP/2 gets the requests.
  await routeWebhooksTo(api, second.webhooks.port() ?? 0)
  await waitForWebhooks()
  first.stop()
  replica = second
})

test('webhooks: without them, the CRD rejects invalid objects', async () => {
  replica.stop()
  const invalid = create(IP_ADDRESS_POOLS, 'x', { addresses: ['banana'] })
  await assert.rejects(invalid, /invalid CIDR "banana"/)
  await create(IP_ADDRESS_POOLS, 'x', { addresses: ['10.0.0.0/24'] })
  replica = await startReplica(api)
  await routeWebhooksTo(api, replica.webhooks.port() ?? 0)
  await waitForWebhooks()
})

/** Starts a leader with the permissions of the manifests. */
async function startLeader() {
  const [log, client] = [new MemoryLog(), await connectAs(api, 'controller')]
  const options = { secretName: '', deployment: '', leaderElect: false }
  const base = { cluster: client, clock: systemClock, log }
  const { metrics, stop } = startController(base, { options })
  const read = async (name: string) => {
    const { body } = await metrics.response()
    return new RegExp(`^${name} (\\d)$`, 'm').exec(body)?.[1]
  }
  return {
    /** `state`: `loaded` or `stale`. */
    is: async (state: string) => (await read(`metallb_k8s_client_config_${state}_bool`)) === '1',
    stop,
  }
}

const state = async () => {
  const ref = { namespace: NAMESPACE, name: 'controller' }
  const { status } = (await cluster.get(CONFIGURATION_STATES, ref)) as unknown as {
    status: {
      result: string
      errorSummary: string
      conditions: { type: string; status: string; reason: string }[]
    }
  }
  return status
}

test('webhooks: an invalid object that they missed is in the ConfigurationState, which is restored after a deletion', async () => {
  const it = await startLeader()
  const invalid = object(IP_ADDRESS_POOLS, 'late', { addresses: ['fd00::2-fd00::1'] })
  try {
    await create(IP_ADDRESS_POOLS, 'good', { addresses: ['10.0.0.0/24'] })
    await until('a valid state', async () => (await state()).result === 'Valid')
    replica.stop()
    // Its thread would still deny the object.
    await until('the webhooks to end', () => replica.webhooks.port() === undefined)
    await cluster.create(IP_ADDRESS_POOLS, invalid)
    await until('an invalid state', async () => (await state()).result === 'Invalid')
    const { errorSummary, conditions } = await state()
    assert.match(
      errorSummary,
      /^configuration error: parsing address pool late: .*is after the end IP/,
    )
    assert.deepEqual(
      conditions.map(({ type, status, reason }) => [type, status, reason]),
      [['poolReconcilerValid', 'False', 'ConfigurationError']],
    )
    assert.deepEqual([await it.is('loaded'), await it.is('stale')], [true, true])
    await api.kubectl('delete', 'configurationstate', 'controller', '-n', NAMESPACE)
    await until('the restored object', async () => (await state()).result === 'Invalid')
    await cluster.delete(IP_ADDRESS_POOLS, { namespace: NAMESPACE, name: 'late' })
    await until('a valid state', async () => (await state()).result === 'Valid')
    assert.equal(await it.is('stale'), false)
  } finally {
    await it.stop()
    replica = await startReplica(api)
    await routeWebhooksTo(api, replica.webhooks.port() ?? 0)
    await waitForWebhooks()
  }
})

test('webhooks: a BGPPeer gets an event about fields without effect', async () => {
  const it = await startLeader()
  try {
    await create(BGP_PEERS, 'p', { ...peer, disableMP: true })
    await until('the event', async () => {
      const events = await cluster.list(EVENTS, { namespace: NAMESPACE })
      return events.find(({ reason }) => reason === 'FieldIgnored')
    })
  } finally {
    await it.stop()
  }
})

const service = (name: string, pool: string): NewObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default', annotations: { 'metallb.io/address-pool': pool } },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
})

/** Objects of one installation. Each Service requests a pool with one address, so the result is unique. */
const INSTALLATION: readonly (readonly [Resource, NewObject])[] = [
  [IP_ADDRESS_POOLS, object(IP_ADDRESS_POOLS, 'a', { addresses: ['10.0.0.1/32'] })],
  [
    IP_ADDRESS_POOLS,
    object(IP_ADDRESS_POOLS, 'b', { addresses: ['10.0.1.1/32'], autoAssign: false }),
  ],
  [L2_ADVERTISEMENTS, object(L2_ADVERTISEMENTS, 'l2', { ipAddressPools: ['a'] })],
  [BGP_PEERS, object(BGP_PEERS, 'p', { ...peer, bfdProfile: 'quick' })],
  [
    BGP_PEERS,
    object(BGP_PEERS, 'q', { ...peer, peerAddress: '10.9.0.2', passwordSecret: { name: 'later' } }),
  ],
  [BFD_PROFILES, object(BFD_PROFILES, 'quick', { receiveInterval: 50 })],
  [COMMUNITIES, object(COMMUNITIES, 'c', { communities: [{ name: 'out', value: '65535:65281' }] })],
  [
    BGP_ADVERTISEMENTS,
    object(BGP_ADVERTISEMENTS, 'bgp', {
      communities: ['out'],
      peers: ['p'],
      ipAddressPools: ['b'],
    }),
  ],
  [SERVICES, service('one', 'a')],
  [SERVICES, service('two', 'b')],
]

test('webhooks: accept the objects of an installation in any order, with the same result', async () => {
  const it = await startLeader()
  const readObjects = async () => {
    const objects = await Promise.all(
      INSTALLATION.map(([resource, { metadata }]) => {
        const { namespace = '', name = '' } = metadata
        return cluster.get(resource, { namespace, name })
      }),
    )
    return objects.map(({ metadata, spec, status }: KubeObject) => ({
      name: metadata.name,
      // The API server chooses node ports and cluster IPs.
      spec: metadata.namespace === 'default' ? undefined : spec,
      ingress: (status as { loadBalancer?: object } | undefined)?.loadBalancer,
      pool: metadata.annotations?.['metallb.io/ip-allocated-from-pool'],
    }))
  }
  const haveAddresses = (end: Awaited<ReturnType<typeof readObjects>>) =>
    end.filter(({ pool }) => pool !== undefined).length === 2
  let first: string | undefined
  const any = fc.shuffledSubarray([...INSTALLATION], { minLength: INSTALLATION.length })
  try {
    await fc.assert(
      fc.property(any, async (order) => {
        for (const [resource, object] of order) await cluster.create(resource, object)
        const end = await until('addresses of both Services', async () => {
          const end = await readObjects()
          return haveAddresses(end) && end
        })
        await until('a valid state', async () => (await state()).result === 'Valid')
        first ??= JSON.stringify(end)
        assert.equal(JSON.stringify(end), first)
        for (const name of ['one', 'two']) {
          await cluster.delete(SERVICES, { namespace: 'default', name })
        }
        await clear()
      }),
      { numRuns: 8 },
    )
  } finally {
    await it.stop()
  }
})
