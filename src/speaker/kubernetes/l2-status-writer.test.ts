import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { ApiError } from '../../ports/cluster.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { SERVICE_L2_STATUSES } from '../../ports/resources.ts'
import { L2StatusWriter } from './l2-status-writer.ts'
import type { AnnouncedService } from './l2-status-writer.ts'
import { statusLabels } from './status-object.ts'

const NAMESPACE = 'metallb-system'
const nginx: AnnouncedService = { service: 'default/nginx', interfaces: [] }

class PausableCluster extends FakeCluster {
  /** Keeps all watch events back. */
  paused = false
  readonly #pending: (() => void)[] = []

  override watch(...[resource, options, onChange, signal]: Parameters<FakeCluster['watch']>) {
    const forward: typeof onChange = (...change) => {
      if (this.paused) this.#pending.push(() => onChange(...change))
      else onChange(...change)
    }
    return super.watch(resource, options, forward, signal)
  }

  /** Reports the events one by one. */
  async resume(): Promise<void> {
    this.paused = false
    for (const report of this.#pending.splice(0)) {
      report()
      await flushPromises()
    }
  }
}

/** `owners`: of the addresses of the Service. */
async function setUpWith(owners: readonly string[], ...others: string[]) {
  const cluster = new PausableCluster()
  const clock = new FakeClock()
  for (const node of others) {
    // As MetalLB and earlier releases do.
    const labels = statusLabels(node, nginx.service)
    const metadata = { namespace: NAMESPACE, generateName: 'l2-', labels }
    const status = { node, serviceName: 'nginx', serviceNamespace: 'default' }
    await cluster.create(SERVICE_L2_STATUSES, { metadata, status })
  }
  const reported: (string | undefined)[] = []
  const options = {
    self: 'w1',
    namespace: NAMESPACE,
    ownerReference: () => Promise.resolve({ kind: 'Pod' }),
    ownersOf: () => owners,
    onReported: (_: string, node: string | undefined) => void reported.push(node),
  }
  const stop = new AbortController()
  const log = new MemoryLog()
  const writer = new L2StatusWriter({ cluster, clock, log, signal: stop.signal }, options)
  await flushPromises()
  let announced: readonly string[] = []
  /** `list`: all Services that this node announces. */
  const announce = async (...list: AnnouncedService[]) => {
    for (const key of announced) {
      if (!list.some(({ service }) => service === key)) writer.set(key, undefined)
    }
    for (const status of list) writer.set(status.service, status)
    announced = list.map(({ service }) => service)
    await flushPromises()
    await flushPromises()
  }
  const nodes = async () => {
    const objects = await cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
    return objects.map(({ status }) => (status as { node?: string } | undefined)?.node)
  }
  return { cluster, clock, log, writer, announce, nodes, reported }
}

const setUp = (...others: string[]) => setUpWith(['w1'], ...others)

test('speaker/l2-status-writer: the owners of several addresses of a Service keep the objects of each other', async () => {
  const { announce, nodes } = await setUpWith(['w1', 'w2'], 'w2', 'w3')
  await announce(nginx)
  assert.deepEqual((await nodes()).toSorted(), ['w1', 'w2'])
})

test('speaker/l2-status-writer: the owner leaves only its own object', async () => {
  const { announce, nodes } = await setUp('w2', 'w3')
  await announce(nginx)
  assert.deepEqual(await nodes(), ['w1'])
})

test('speaker/l2-status-writer: another node deletes only its own object', async () => {
  const { announce, nodes } = await setUp()
  await announce(nginx)
  await announce()
  assert.deepEqual(await nodes(), [])
  const other = await setUp('w2')
  await other.announce()
  assert.deepEqual(await other.nodes(), ['w2'])
})

test('speaker/l2-status-writer: deletes an object that this node left before a restart', async () => {
  const { nodes } = await setUp('w1')
  await flushPromises()
  assert.deepEqual(await nodes(), [])
})

test('speaker/l2-status-writer: creates a deleted object again', async () => {
  const { cluster, announce, nodes } = await setUp()
  await announce(nginx)
  const [object] = await cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
  assert.ok(object)
  await cluster.delete(SERVICE_L2_STATUSES, object.metadata)
  await flushPromises()
  await flushPromises()
  assert.deepEqual(await nodes(), ['w1'])
})

test('speaker/l2-status-writer: writes a status only once if the watch reports it later', async () => {
  const { cluster, announce, nodes } = await setUp()
  cluster.paused = true
  await announce(nginx)
  await cluster.resume()
  assert.deepEqual(await nodes(), ['w1'])
  assert.equal(cluster.calls.filter((call) => call.startsWith('patch')).length, 1)
})

const takeover = { cause: 'nodeGone', from: 'w2', outageMs: 700, since: 1000 } as const
const taken: AnnouncedService = { ...nginx, why: 'next', takeover }
const conflict = { reason: 'ForeignHost', message: 'MAC 02:00:00:00:00:99' } as const
const contested: AnnouncedService = { ...nginx, conflict }

for (const [what, before, after, isWritten] of [
  ['other interfaces', nginx, { ...nginx, interfaces: ['eth1'] }, true],
  ['a takeover', nginx, taken, true],
  ['a later takeover', taken, { ...taken, takeover: { ...takeover, since: 2000 } }, true],
  ['another reason of the same takeover', taken, { ...taken, why: 'first' }, false],
  ['a conflict', nginx, contested, true],
  ['the same conflict', contested, { ...contested }, false],
  ['a changed conflict', contested, { ...nginx, conflict: { ...conflict, message: '2' } }, true],
  ['the end of a conflict', contested, nginx, true],
] as const) {
  test(`speaker/l2-status-writer: ${isWritten ? 'writes' : 'does not write'} ${what}`, async () => {
    const { cluster, announce } = await setUp()
    await announce(before)
    cluster.calls.length = 0
    await announce(after)
    assert.deepEqual(
      cluster.calls.map((call) => call.split(' ')[0]),
      isWritten ? ['patch'] : [],
    )
  })
}

test('speaker/l2-status-writer: reports the end of a status that the watch has missed', async () => {
  const { cluster, clock, announce, nodes, reported } = await setUpWith([])
  cluster.paused = true
  await announce(nginx)
  await announce()
  assert.deepEqual(await nodes(), [])
  await clock.advance(3000)
  assert.deepEqual(reported, [undefined])
})

test('speaker/l2-status-writer: retries after an API error', async () => {
  const { cluster, clock, announce, nodes } = await setUp()
  cluster.failures.push(new ApiError(503, '', 'away'))
  await announce(nginx)
  assert.deepEqual(await nodes(), [])
  await clock.advance(1000)
  await flushPromises()
  assert.deepEqual(await nodes(), ['w1'])
})

test('speaker/l2-status-writer: writes again after 404s, which are no changes by another program', async (t) => {
  const { cluster, clock, log, announce } = await setUp()
  await announce(nginx)
  const missing = () => Promise.reject(new ApiError(404, 'NotFound', 'the kind is not served yet'))
  const patch = t.mock.method(cluster, 'patch', missing)
  await announce({ ...nginx, interfaces: ['eth1'] })
  const interfaces = async () => {
    const [object] = await cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
    return (object?.['status'] as { interfaces: unknown }).interfaces
  }
  await clock.advance(20_000)
  assert.deepEqual(await interfaces(), [])
  patch.mock.restore()
  await clock.advance(1000)
  assert.deepEqual(await interfaces(), [{ name: 'eth1' }])
  assert.deepEqual(log.events(), [])
})

test('speaker/l2-status-writer: backs off if its object is deleted repeatedly', async () => {
  const { cluster, clock, announce, nodes } = await setUp()
  await announce(nginx)
  const comesBackAfter = async (ms: number) => {
    const [object] = await cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
    assert.ok(object)
    await cluster.delete(SERVICE_L2_STATUSES, object.metadata)
    await flushPromises()
    if (ms > 0) {
      await clock.advance(ms - 1)
      assert.deepEqual(await nodes(), [])
      await clock.advance(1)
    }
    await flushPromises()
    await flushPromises()
    assert.deepEqual(await nodes(), ['w1'])
  }
  for (const ms of [0, 1000, 2000, 4000]) await comesBackAfter(ms)
})

test('speaker/l2-status-writer: a condition keeps its lastTransitionTime even before the watch reports it', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: 1e12 })
  const { cluster, announce } = await setUp()
  await announce(nginx)
  cluster.paused = true
  await announce(contested)
  t.mock.timers.setTime(2e12)
  await announce({ ...nginx, conflict: { ...conflict, message: 'two' } })
  const [object] = await cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
  const lastTransitionTime = new Date(1e12).toISOString()
  const condition = {
    type: 'AddressConflict',
    status: 'True',
    reason: 'ForeignHost',
    message: 'two',
  }
  assert.partialDeepStrictEqual(object, {
    status: { conditions: [{ ...condition, lastTransitionTime }] },
  })
})

test('speaker/l2-status-writer: deletes the object of a lost node unless the Service has an owner', async () => {
  const { cluster, writer, nodes } = await setUp('w2')
  writer.setSpeakers(new Set(['w1', 'w2']), new Set())
  await flushPromises()
  assert.deepEqual(await nodes(), ['w2'], 'its speaker is ready')
  writer.setSpeakers(new Set(['w1']), new Set(['default/nginx']))
  await flushPromises()
  assert.deepEqual(await nodes(), ['w2'], 'it has an owner')
  const [object] = await cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
  await cluster.patch(SERVICE_L2_STATUSES, object?.metadata ?? assert.fail(), { spec: {} })
  await flushPromises()
  assert.deepEqual(await nodes(), ['w2'], 'it has changed')
  writer.setSpeakers(new Set(['w1']), new Set())
  await flushPromises()
  assert.deepEqual(await nodes(), [])
})

test('speaker/l2-status-writer: restores a status and a label that another program changed', async () => {
  const { cluster, clock, announce } = await setUp()
  await announce(taken)
  const read = async () => {
    const objects = await cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
    assert.equal(objects.length, 1)
    return objects[0] ?? assert.fail()
  }
  const { metadata, status } = await read()
  for (const [patch, options] of [
    [{ status: { why: 'another reason' } }, { subresource: 'status' }],
    [{ status: { takeover: null } }, { subresource: 'status' }],
    [{ metadata: { labels: { 'metallb.io/node': 'w7' } } }, {}],
  ] as const) {
    await cluster.patch(SERVICE_L2_STATUSES, (await read()).metadata, patch, options)
    await clock.advance(10_000)
    const restored = await read()
    assert.deepEqual([restored.metadata.labels, restored['status']], [metadata.labels, status])
  }
})

test('speaker/l2-status-writer: an object has the labels of MetalLB', () => {
  assert.deepEqual(statusLabels('w1', nginx.service), {
    'metallb.io/node': 'w1',
    'metallb.io/service-name': 'nginx',
    'metallb.io/service-namespace': 'default',
  })
})

test('speaker/l2-status-writer: a long name of the node fits into the label', () => {
  const node = `${'n'.repeat(60)}.example.com`
  assert.equal(statusLabels(node, nginx.service)['metallb.io/node'].length, 63)
})

test('l2-status-writer: after many writes at once, the others follow slowly', async () => {
  const { clock, announce, nodes } = await setUp()
  const services = Array.from({ length: 300 }, (_, i) => ({ ...nginx, service: `default/s${i}` }))
  await announce(...services)
  for (let i = 0; i < 300; i++) await flushPromises()
  const first = (await nodes()).length
  // Each object needs two requests.
  assert.ok(first >= 100 && first < 125, `${first} objects`)
  await clock.advance(1000)
  const { length } = await nodes()
  assert.ok(length > first && length < first + 25, `${length} objects`)
  await clock.advance(20_000)
  assert.equal((await nodes()).length, 300)
})

for (const verb of ['create', 'patch'] as const) {
  test(`speaker/l2-status-writer: creates an object again whose deletion overtakes the answer to ${verb}`, async (t) => {
    const { cluster, clock, announce, nodes } = await setUpWith([])
    const request = cluster[verb].bind(cluster) as (...args: unknown[]) => Promise<KubeObject>
    const overtaken = async (...args: unknown[]) => {
      const answer = await request(...args)
      await cluster.delete(SERVICE_L2_STATUSES, {
        namespace: NAMESPACE,
        name: answer.metadata.name,
      })
      await flushPromises()
      return answer
    }
    t.mock.method(cluster, verb, overtaken, { times: 1 })
    await announce(nginx)
    await clock.advance(60_000)
    assert.deepEqual(await nodes(), ['w1'])
    const { length } = cluster.calls
    await clock.advance(60_000)
    assert.equal(cluster.calls.length, length)
  })
}
