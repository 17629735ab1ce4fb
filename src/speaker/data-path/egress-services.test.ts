import assert from 'node:assert/strict'
import { test } from 'node:test'
import { node, table as createTable } from '../../../test/fakes/candidate-table.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { ip, service, withAddresses } from '../../../test/fakes/services.ts'
import { parseEndpointSlice } from '../../core/config/endpoint-slice.ts'
import type { Service } from '../../core/config/model.ts'
import { FORWARDING_OFF } from '../../core/data-path/plan/requirements.ts'
import { NOT_RESPONDING, REPLACED } from '../../core/diagnosis/kube-proxy.ts'
import { EgressServices } from './egress-services.ts'

const KEY = 'default/mail'
const VIP = '10.0.0.1'
const POD = '10.244.0.0'
const SOURCE = { pod: POD, address: VIP, interfaces: ['eth0'] }
const MANAGED = { 'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io' }

const link = (name: string, network: string) => {
  const [first, last] = [ip(`${network}.0`).value, ip(`${network}.255`).value]
  return { name, address: ip(`${network}.201`), subnet: { family: 4, first, last } as const }
}

const DEFAULTS = {
  value: 'true',
  /** Nodes of the pods. */
  pods: ['w1'],
  /** Of the first pods. */
  addresses: [POD],
  conditions: {},
  labels: MANAGED as object,
  owner: 'w1' as string | undefined,
  home: 'w1',
  spec: {} as Partial<Service>,
  interfaces: [link('eth0', '10.0.0')],
}

function start(hasForwarding = true) {
  const state = { ...DEFAULTS }
  const events: string[] = []
  let changes = 0
  const clock = new FakeClock()
  const table = createTable()
  for (const name of ['w2', 'w3']) table.setNode(name, node(name))
  const services = new EgressServices({
    clock,
    self: 'w1',
    table,
    owners: {
      ofService: () => [{ owner: state.owner }],
      onAddress: () => [...table.keys()].map((service) => ({ service })),
    },
    isYielded: () => false,
    findAnnounced: () => (state.owner === 'w1' ? [{ service: KEY, ip: VIP }] : []),
    readNetworks: () => ({ nodeAddresses: [], interfaces: state.interfaces }),
    readDefaultInterfaces: () => ['eth0'],
    noForwarding: hasForwarding ? undefined : FORWARDING_OFF,
    onChange: () => changes++,
    onInactive: (service, reason) => events.push(`${service}: ${reason}`),
  })
  const apply = (it: Service, { pods, addresses, conditions, labels }: typeof DEFAULTS) => {
    const { key, namespace, name } = it
    const slice = {
      metadata: { namespace, labels: { 'kubernetes.io/service-name': name, ...labels } },
      addressType: 'IPv4',
      endpoints: pods.map((nodeName, i) => {
        return { nodeName, addresses: [addresses[i] ?? `10.244.0.${i}`], conditions }
      }),
    }
    table.setService(key, it)
    table.setEndpointSlice(key, parseEndpointSlice(slice, 'w1'))
    services.setChanged([key])
  }
  /** Returns the sources after the delay of reports. */
  const change = async (values: Partial<typeof state>) => {
    Object.assign(state, values)
    const annotations = {
      'bellwether.io/egress': state.value,
      'bellwether.io/home-node': state.home,
    }
    const selector = { app: 'mail' }
    apply(service('mail', { ingress: [VIP], annotations, selector, ...state.spec }), state)
    services.updateSources()
    await clock.advance(30_000)
    return services.updateSources()
  }
  /** A Service of another namespace lists POD, or no pod. */
  const setOther = (pods: string[], spec: Partial<Service> = {}) => {
    const values = { key: 'other/web', namespace: 'other', type: 'ClusterIP' }
    apply(service('web', { ...values, selector: { app: 'web' }, ...spec }), { ...DEFAULTS, pods })
  }
  return { services, change, setOther, clock, events, changes: () => changes }
}

test('speaker/egress-services: the pods on the owner have the address, and an event names the other nodes', async () => {
  const { change, events } = start()
  assert.deepEqual(await change({}), [SOURCE])
  assert.deepEqual(events, [])
  assert.deepEqual(await change({ pods: ['w1', 'w3', 'w2', 'w3'] }), [SOURCE])
  assert.equal(events.length, 1)
  assert.match(events[0] ?? '', /^default\/mail: .* on w2, w3 have .* Run one replica/)
  await change({})
  assert.equal(events.length, 1, 'once')
})

test('speaker/egress-services: another node announces the address, or the annotation is gone', async () => {
  const { change, events, changes } = start()
  assert.deepEqual(await change({ owner: 'w2', home: 'w2' }), [])
  assert.deepEqual(await change({ owner: 'w1', home: 'w1' }), [SOURCE])
  assert.equal(changes(), 2)
  assert.deepEqual(await change({ value: 'false' }), [])
  assert.equal(changes(), 3)
  await change({})
  assert.equal(changes(), 3)
  assert.deepEqual(events, [])
})

test('speaker/egress-services: an event has the reason why it does not work', async () => {
  const { change, events } = start(false)
  assert.deepEqual(await change({}), [])
  assert.deepEqual(events, [
    `${KEY}: connection forwarding is off. Install manifests/bellwether-full.yaml, or set connectionForwarding in the chart`,
  ])
})

test('speaker/egress-services: a pod keeps its source while the address is away from its home node, for two minutes', async () => {
  const { change, clock, changes } = start()
  await change({})
  assert.deepEqual(await change({ owner: 'w2' }), [SOURCE])
  assert.deepEqual(await change({ owner: 'w1' }), [SOURCE])
  assert.deepEqual(await change({ owner: 'w3' }), [SOURCE])
  const before = changes()
  await clock.advance(89_000)
  assert.equal(changes(), before)
  await clock.advance(1000)
  assert.equal(changes(), before + 1)
  assert.deepEqual(await change({}), [])
})

test('speaker/egress-services: a new speaker, which knows no owners, keeps the sources of its home node and of a single candidate', async () => {
  const isNew = { owner: undefined }
  assert.deepEqual(await start().change(isNew), [SOURCE])
  assert.deepEqual(await start().change({ ...isNew, home: 'w2' }), [])
  const spec = { externalTrafficPolicy: 'Local' } as const
  assert.deepEqual(await start().change({ ...isNew, home: 'w2', spec }), [SOURCE])
})

test('speaker/egress-services: a pod keeps a shared address only on the home node of the oldest Service', async () => {
  for (const [isOldest, home, sources] of [
    [false, 'w1', [SOURCE]],
    [false, 'w2', []],
    [true, 'w2', [SOURCE]],
  ] as const) {
    const { change, setOther } = start()
    if (isOldest) await change({})
    const annotations = { 'bellwether.io/home-node': home }
    setOther([], { type: 'LoadBalancer', annotations, ports: [], ...withAddresses([VIP]) })
    assert.deepEqual(await change({ owner: 'w2' }), sources)
  }
})

test('speaker/egress-services: a pod that terminates keeps its source while it serves', async () => {
  const { change } = start()
  const conditions = { ready: false, terminating: true }
  assert.deepEqual(await change({ conditions: { ...conditions, serving: true } }), [SOURCE])
  assert.deepEqual(await change({ conditions: { ...conditions, serving: false } }), [])
})

test('speaker/egress-services: only endpoints that Kubernetes maintains count', async () => {
  const { change, events } = start()
  assert.deepEqual(await change({ labels: {} }), [])
  assert.match(events.at(-1) ?? '', /Kubernetes does not manage its EndpointSlice/)
  // The label is forged, and Kubernetes would never remove the slice.
  assert.deepEqual(await change({ labels: MANAGED, spec: { selector: {} } }), [])
  assert.match(events.at(-1) ?? '', /the Service has no selector/)
})

test('speaker/egress-services: a forged EndpointSlice neither takes the pod of another namespace nor its source', async () => {
  const forger = start()
  forger.setOther(['w1'])
  assert.deepEqual(await forger.change({}), [])
  assert.match(forger.events.at(-1) ?? '', /another namespace has listed its address first/)
  // The pod has ended, and a new one has its address.
  const before = forger.changes()
  forger.setOther([])
  assert.equal(forger.changes(), before + 1)
  assert.deepEqual(await forger.change({}), [SOURCE])

  const victim = start()
  for (const spec of [{ selector: {} }, { type: 'ExternalName' }]) {
    victim.setOther(['w1'], spec)
    assert.deepEqual(await victim.change({}), [SOURCE])
  }
  victim.setOther(['w1'])
  assert.deepEqual(await victim.change({}), [SOURCE])
})

test('speaker/egress-services: an invalid address costs only its endpoint', async () => {
  const addresses = ['010.244.1.9', 'fd00::9', POD]
  assert.deepEqual(await start().change({ pods: ['w1', 'w1', 'w1'], addresses }), [SOURCE])
})

test('speaker/egress-services: with the pool on a second network, only connections into it have the address', async () => {
  const { change, events } = start()
  const interfaces = [link('eth0', '10.9.0'), link('eth1', '10.0.0')]
  assert.deepEqual(await change({ interfaces }), [{ ...SOURCE, interfaces: ['eth1'] }])
  assert.match(String(events), /leave through eth0, but the network of 10.0.0.1 is on eth1/)
})

const BESIDE_CILIUM = { interfaces: [...DEFAULTS.interfaces, link('cilium_host', '10.244.1')] }

// A kube-proxy that was stopped without a cleanup counts as not responding.
for (const state of [REPLACED, NOT_RESPONDING]) {
  test(`speaker/egress-services: no pod has the address beside Cilium if kube-proxy is ${state}`, async () => {
    const { services, change, events } = start()
    services.setKubeProxy(state)
    assert.deepEqual(await change(BESIDE_CILIUM), [])
    assert.equal(events.length, 1)
    assert.match(events[0] ?? '', /Cilium has replaced kube-proxy, .* egress gateway/)
  })
}

test('speaker/egress-services: beside Cilium, the rule exists only while kube-proxy answers', async () => {
  const { services, change, clock, events, changes } = start()
  assert.deepEqual(await change(BESIDE_CILIUM), [], 'before the first answer')
  services.setKubeProxy('iptables')
  assert.deepEqual([changes(), services.updateSources(), services.inactive.size], [2, [SOURCE], 0])
  events.length = 0
  services.setKubeProxy(NOT_RESPONDING)
  assert.deepEqual([changes(), services.updateSources()], [3, []])
  await clock.advance(30_000)
  assert.equal(events.length, 1)
})

test('speaker/egress-services: another replacement of kube-proxy, such as Calico, keeps the rule', async () => {
  const { services, change, events } = start()
  services.setKubeProxy(REPLACED)
  assert.deepEqual([await change({}), events], [[SOURCE], []])
})
