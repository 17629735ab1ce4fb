/** Two speakers report a dead node to one controller. Decisions: core/node-failure/. Cluster: test/cluster/e2e/. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { parseNodeFailureAnnotation } from '../../core/node-failure/action.ts'
import { buildReport } from '../../core/node-failure/report.ts'
import { ApiError } from '../../ports/cluster.ts'
import {
  CONFIGURATION_STATES,
  ENDPOINT_SLICES,
  LEASES,
  NODES,
  PODS,
  SERVICES,
} from '../../ports/resources.ts'
import { handleDeadNodes } from './dead-node-controller.ts'
import type { DeadNodeControllerDeps } from './dead-node-controller.ts'

const NAMESPACE = 'metallb-system'
const WORKERS = ['w1', 'w2', 'w3']
const LONG_AGO = '2026-01-01T00:00:00Z'
const SLICE_LABELS = {
  'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
}
const DEAD = { cause: 'nodeGone', monitored: true } as const

class TestCluster {
  readonly cluster = new FakeCluster()
  readonly clock = new FakeClock()
  readonly log = new MemoryLog()
  /** `removed w3: …`. */
  readonly events: string[] = []
  isLeader = true
  /** Of the kubelets on w1 and w2; undefined: they do not renew their Leases. */
  dateErrorMs: number | undefined = 0
  /** Creates a second replica of the controller. */
  startStandby = (): void => undefined
  readonly #stop = new AbortController()
  #sequence = 0

  /** Service `s` has pod `s-w1` on w1, and so on. */
  async start(services: Record<string, readonly string[]>, mode: 'report' | 'protect' = 'protect') {
    const { cluster } = this
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: LONG_AGO }]
    for (const name of WORKERS) {
      await cluster.create(NODES, { metadata: { name }, status: { conditions } })
      await cluster.create(CONFIGURATION_STATES, {
        metadata: {
          namespace: NAMESPACE,
          name: `speaker-${name}`,
          labels: { 'metallb.io/node-name': name },
        },
      })
      await cluster.create(LEASES, { metadata: { namespace: 'kube-node-lease', name } })
      await this.renewLease(name)
    }
    for (const [name, nodes] of Object.entries(services)) {
      await cluster.create(SERVICES, { metadata: { namespace: 'd', name }, spec: {} })
      const pods = await Promise.all(
        nodes.map((node) =>
          cluster.create(PODS, {
            metadata: { namespace: 'd', name: `${name}-${node}` },
            status: { conditions },
          }),
        ),
      )
      await cluster.create(ENDPOINT_SLICES, {
        metadata: {
          namespace: 'd',
          name,
          labels: { ...SLICE_LABELS, 'kubernetes.io/service-name': name },
        },
        addressType: 'IPv4',
        endpoints: pods.map(({ metadata: { name, uid } }, i) => ({
          nodeName: nodes[i],
          conditions: { ready: true, serving: true },
          targetRef: { kind: 'Pod', name, uid },
        })),
      })
    }
    const deps: DeadNodeControllerDeps = {
      cluster,
      informers: cluster,
      clientWithTimeout: () => cluster,
      clock: this.clock,
      log: this.log,
      namespace: NAMESPACE,
      mode,
      isLeader: () => this.isLeader,
      metrics: { countNodeFailure: () => undefined },
      recorder: {
        record: ({ name }, _type, _reason, message, annotations = {}) => {
          const { action, reason } = parseNodeFailureAnnotation(annotations) ?? {}
          this.events.push(`${action} ${name}: ${reason ?? message}`)
        },
      },
    }
    const renew = () => {
      const { dateErrorMs } = this
      if (dateErrorMs === undefined) return
      for (const name of ['w1', 'w2']) void this.renewLease(name, dateErrorMs)
      this.clock.after(10_000, renew)
    }
    renew()
    handleDeadNodes(deps, this.#stop.signal)
    this.startStandby = () => {
      handleDeadNodes({ ...deps, isLeader: () => false }, this.#stop.signal)
    }
    await this.clock.advance(1000)
    return this
  }

  stop(): void {
    this.#stop.abort()
  }

  /** Reports of the speakers on w1 and w2. */
  async report(...nodes: readonly string[]): Promise<void> {
    const now = Date.now()
    const dead = {
      nodes: nodes.map((node) => ({ ...DEAD, node, silentSince: now - 700 })),
      aliveSpeakers: 2,
      allSpeakers: 3,
    }
    for (const name of ['speaker-w1', 'speaker-w2']) {
      const metadata = buildReport(dead, ++this.#sequence, now)
      await this.cluster.patch(CONFIGURATION_STATES, { namespace: NAMESPACE, name }, { metadata })
    }
    await flushPromises()
  }

  /** Repeats the report each second. */
  async keepReporting(seconds: number, ...nodes: readonly string[]): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      await this.report(...nodes)
      await this.clock.advance(1000)
    }
  }

  /** The kubelet of the node renews its Lease each 10 s. */
  async live(seconds: number, node: string): Promise<void> {
    for (let i = 0; i < seconds; i += 10) {
      await this.renewLease(node)
      await this.clock.advance(10_000)
    }
  }

  /** Sets all pods of the node to ready, as its kubelet does. */
  async restorePods(node: string): Promise<void> {
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: LONG_AGO }]
    for (const { metadata } of await this.cluster.list(PODS, {})) {
      const { namespace = '', name } = metadata
      if (name.endsWith(node)) {
        await this.cluster.patch(PODS, { namespace, name }, { status: { conditions } })
      }
    }
  }

  /** Copies the readiness of the pods to the EndpointSlices, as the endpointslice controller does. */
  async syncSlices(): Promise<void> {
    const notReady = (await this.notReady()).split(',')
    for (const slice of await this.cluster.list(ENDPOINT_SLICES, {})) {
      const endpoints = (slice['endpoints'] as { targetRef: { name: string } }[]).map((it) => {
        const ready = !notReady.includes(it.targetRef.name)
        return { ...it, conditions: { ready, serving: ready } }
      })
      await this.cluster.patch(ENDPOINT_SLICES, slice.metadata, { endpoints })
    }
    await flushPromises()
  }

  async renewLease(name: string, dateErrorMs = 0): Promise<void> {
    const renewTime = new Date(Date.now() + dateErrorMs + this.#sequence++).toISOString()
    const ref = { namespace: 'kube-node-lease', name }
    await this.cluster.patch(LEASES, ref, { spec: { renewTime } })
  }

  /** Names of the pods that are not ready. */
  async notReady(): Promise<string> {
    const pods = await this.cluster.list(PODS, {})
    const isReady = (pod: object) => JSON.stringify(pod).includes('"status":"True"')
    return pods.flatMap((pod) => (isReady(pod) ? [] : pod.metadata.name)).join()
  }

  /** Names of the pods that are ready in an EndpointSlice. */
  async endpoints(name: string): Promise<string> {
    const { endpoints } = await this.cluster.get(ENDPOINT_SLICES, { namespace: 'd', name })
    const all = endpoints as { conditions: { ready: boolean }; targetRef: { name: string } }[]
    return all.flatMap((it) => (it.conditions.ready ? it.targetRef.name : [])).join()
  }

  /** Fails patches of pods while `error` returns one. */
  interceptPodPatch(error: () => ApiError | undefined): void {
    const patch = this.cluster.patch.bind(this.cluster)
    this.cluster.patch = async (resource, ...rest) => {
      const failure = resource === PODS ? error() : undefined
      if (failure) throw failure
      return patch(resource, ...rest)
    }
  }

  get patchedPods(): number {
    return this.cluster.calls.filter((call) => call.startsWith('patch pods ')).length
  }
}

test('controller/dead-nodes: pods of a dead node, except the last endpoint of a Service', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS, b: ['w1', 'w3'], c: ['w3'] })
  t.after(() => it.stop())
  await it.report('w3')
  assert.equal(await it.notReady(), 'a-w3,b-w3')
  assert.match(it.events.join(), /^removed w3: .* 2 pods of 2 Services .*; .* d\/c\. Check /)
  await it.keepReporting(5, 'w3')
  assert.equal(it.patchedPods, 2)
})

test('controller/dead-nodes: EndpointSlices, if the endpointslice controller failed, too', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  await it.report('w3')
  assert.equal(await it.endpoints('a'), 'a-w1,a-w2,a-w3')
  await it.clock.advance(200)
  assert.equal(await it.endpoints('a'), 'a-w1,a-w2')
})

test('controller/dead-nodes: the standby acts 200 ms later, if the leader did not', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  it.isLeader = false
  await it.report('w3')
  assert.equal(await it.notReady(), '')
  await it.clock.advance(200)
  assert.equal(await it.notReady(), 'a-w3')
})

test('controller/dead-nodes: with `report` it only records an event', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS }, 'report')
  t.after(() => it.stop())
  await it.keepReporting(3, 'w3')
  assert.equal(it.patchedPods, 0)
  assert.match(it.events.join(), /^reported w3: /)
  assert.equal(it.events.length, 1)
})

test('controller/dead-nodes: repeats a request without an answer while the node is reported', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  const errors = [new ApiError(0, '', 'timeout'), new ApiError(503, '', 'no leader')]
  it.interceptPodPatch(() => errors.shift())
  await it.report('w3')
  assert.equal(await it.notReady(), '')
  await it.clock.advance(100)
  assert.equal(await it.notReady(), 'a-w3')
})

test('controller/dead-nodes: endpoints that only clients on their node use stay ready', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS, b: WORKERS })
  t.after(() => it.stop())
  const spec = { type: 'ClusterIP', internalTrafficPolicy: 'Local' }
  await it.cluster.patch(SERVICES, { namespace: 'd', name: 'a' }, { spec })
  await it.keepReporting(3, 'w3')
  assert.equal(await it.notReady(), 'b-w3')
})

test('controller/dead-nodes: excluded pods stay ready', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  const denied = 'denied request: excluded by bellwether.io/dead-nodes'
  it.interceptPodPatch(() => new ApiError(403, 'Forbidden', denied))
  await it.keepReporting(3, 'w3')
  assert.equal(await it.notReady(), '')
  assert.deepEqual(it.log.events(), [])
})

test('controller/dead-nodes: restores pods that the kubelet forgot', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS, b: WORKERS })
  t.after(() => it.stop())
  await it.keepReporting(40, 'w3')
  await it.renewLease('w3')
  // The kubelet restores only one, and its containers have another state.
  const status = { conditions: [{ type: 'Ready', status: 'False', reason: 'ContainersNotReady' }] }
  await it.cluster.patch(PODS, { namespace: 'd', name: 'a-w3' }, { status })
  await it.report()
  await it.live(40, 'w3')
  assert.equal(await it.notReady(), 'a-w3')
  assert.match(it.events.join('\n'), /^removed w3: .*\nrestored w3: .* 4\d s$/)
})

test('controller/dead-nodes: restores the pods of a kubelet that renews its Lease every 30 s', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  await it.keepReporting(40, 'w3')
  await it.report()
  for (let i = 0; i < 4; i++) {
    await it.renewLease('w3')
    await it.clock.advance(30_000)
  }
  assert.equal(await it.notReady(), '')
})

test('controller/dead-nodes: after a false alarm the node is not touched again', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  await it.keepReporting(5, 'w3')
  await it.renewLease('w3')
  await it.keepReporting(40, 'w3')
  await it.report()
  await it.live(40, 'w3')
  await it.syncSlices()
  await it.keepReporting(5, 'w3')
  const actions = it.events.map((event) => event.replace(/ .*: restoredBy/, ' restoredBy'))
  assert.deepEqual(
    actions.map((action) => action.split(' ')[0]),
    ['removed', 'falseAlarm', 'restored', 'suppressed'],
  )
  assert.equal(actions.at(-1), 'suppressed restoredByKubelet')
})

test('controller/dead-nodes: a fast reboot is no false alarm', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  await it.keepReporting(5, 'w3')
  await it.renewLease('w3')
  await it.cluster.patch(NODES, { name: 'w3' }, { status: { nodeInfo: { bootID: 'second' } } })
  await it.report()
  await it.live(40, 'w3')
  assert.deepEqual(
    it.events.map((event) => event.split(' ')[0]),
    ['removed', 'restored'],
  )
})

test('controller/dead-nodes: after a false alarm the standby does not touch the node either', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS, c: ['w3'] })
  t.after(() => it.stop())
  it.startStandby()
  await it.clock.advance(1000)
  await it.report('w3')
  await it.syncSlices()
  await it.keepReporting(5, 'w3')
  assert.equal(it.patchedPods, 1)
  await it.restorePods('w3')
  await it.syncSlices()
  const patches = it.patchedPods
  await it.renewLease('w3')
  await it.keepReporting(20, 'w3')
  await it.report()
  await it.clock.advance(5000)
  await it.keepReporting(5, 'w3')
  assert.equal(it.patchedPods, patches)
  assert.equal(await it.notReady(), '')
})

test('controller/dead-nodes: pods stay not ready while the node is dead again', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  await it.keepReporting(30, 'w3')
  await it.report()
  await it.renewLease('w3')
  await it.clock.advance(10_000)
  // It dies before its pods are restored, and its kernel answers again without a kubelet.
  await it.keepReporting(10, 'w3')
  await it.report()
  await it.clock.advance(120_000)
  assert.equal(await it.notReady(), 'a-w3')
  await it.live(50, 'w3')
  assert.equal(await it.notReady(), '')
})

test('controller/dead-nodes: EndpointSlices of other controllers stay as they are', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS })
  t.after(() => it.stop())
  const labels = { 'endpointslice.kubernetes.io/managed-by': 'example.com' }
  await it.cluster.patch(ENDPOINT_SLICES, { namespace: 'd', name: 'a' }, { metadata: { labels } })
  await it.keepReporting(3, 'w3')
  assert.equal(await it.notReady(), 'a-w3')
  assert.equal(await it.endpoints('a'), 'a-w1,a-w2,a-w3')
})

test('controller/dead-nodes: pods behind a Service of type LoadBalancer come first', async (t) => {
  const it = await new TestCluster().start({ a: WORKERS, b: WORKERS })
  t.after(() => it.stop())
  await it.cluster.patch(
    SERVICES,
    { namespace: 'd', name: 'b' },
    { spec: { type: 'LoadBalancer' } },
  )
  await it.report('w3')
  assert.equal(await it.notReady(), 'b-w3')
  await it.clock.advance(50)
  assert.equal(await it.notReady(), 'a-w3,b-w3')
})

for (const dateErrorMs of [-3_600_000, 3_600_000, undefined]) {
  const what = dateErrorMs
    ? `acts if clocks of kubelets are ${dateErrorMs} ms off`
    : 'waits if Leases do not change'
  test(`controller/dead-nodes: ${what}`, async (t) => {
    const it = await new TestCluster().start({ a: WORKERS })
    t.after(() => it.stop())
    it.dateErrorMs = dateErrorMs
    await it.clock.advance(40_000)
    await it.report('w3')
    assert.equal(await it.notReady(), dateErrorMs ? 'a-w3' : '')
  })
}

for (const [year, waitMs, notReady] of [
  [2000, 5000, ''],
  [2999, 61_000, 'a-w3'],
] as const) {
  test(`controller/dead-nodes: measures itself for how long a node in the year ${year} is ready`, async (t) => {
    const it = await new TestCluster().start({ a: WORKERS })
    t.after(() => it.stop())
    const conditions = [
      { type: 'Ready', status: 'True', lastTransitionTime: `${year}-01-01T00:00:00Z` },
    ]
    await it.cluster.patch(NODES, { name: 'w3' }, { status: { conditions } })
    await flushPromises()
    await it.clock.advance(waitMs)
    await it.report('w3')
    assert.equal(await it.notReady(), notReady)
  })
}
