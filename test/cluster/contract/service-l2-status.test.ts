/** ServiceL2Status of two speakers in a real API server. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import type { KubeCluster } from '../../../src/adapters/kubernetes/cluster.ts'
import { SERVICE_L2_STATUSES } from '../../../src/ports/resources.ts'
import type { AnnouncedService } from '../../../src/speaker/kubernetes/l2-status-writer.ts'
import { L2StatusWriter } from '../../../src/speaker/kubernetes/l2-status-writer.ts'
import { statusLabels } from '../../../src/speaker/kubernetes/status-object.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

const SERVICE = 'default/nginx'
const pollFast = { everyMs: 10 }

let api: ApiServer
let cluster: KubeCluster
const log = new MemoryLog()
const stop = new AbortController()
before(async () => {
  api = await takeSharedApiServer()
  cluster = api.connect(log)
})
after(() => stop.abort())

function startWriter(self: string, to = cluster): L2StatusWriter {
  const pod = { apiVersion: 'v1', kind: 'Pod', name: `speaker-${self}`, uid: `uid-${self}` }
  const options = { self, namespace: NAMESPACE, ownerReference: () => Promise.resolve(pod) }
  return new L2StatusWriter({ cluster: to, clock: systemClock, log, signal: stop.signal }, options)
}

async function createWriter(self: string, to = cluster): Promise<L2StatusWriter> {
  const writer = startWriter(self, to)
  await until('the list', () => {
    reading('the log', log.lines)
    return writer.synced
  })
  return writer
}

/** Creates a writer that records its patches. */
async function createCountingWriter(self: string) {
  const counting = api.connect(log)
  const patch = counting.patch.bind(counting)
  const it = { patches: [] as string[] }
  counting.patch = (...call) => {
    it.patches.push(JSON.stringify(call[2]))
    return patch(...call)
  }
  return Object.assign(it, { writer: await createWriter(self, counting) })
}

const announced = (more: Partial<AnnouncedService> = {}) =>
  [SERVICE, { service: SERVICE, interfaces: [], ...more }] as const

const objects = () => cluster.list(SERVICE_L2_STATUSES, { namespace: NAMESPACE })
const statuses = async () => (await objects()).map(({ status }) => status)
const nameOf = async () => (await objects())[0]?.metadata.name ?? ''
const uidOf = async () => (await objects())[0]?.metadata.uid
const noneLeft = () =>
  until('no ServiceL2Status', async () => (await objects()).length === 0, pollFast)

/** Changes the status like another client. */
async function patchStatus(status: object, name?: string) {
  const ref = { namespace: NAMESPACE, name: name ?? (await nameOf()) }
  return cluster.patch(SERVICE_L2_STATUSES, ref, { status }, { subresource: 'status' })
}
const touch = (value: string) => {
  const all = ['-n', NAMESPACE, 'servicel2status', '--all', '--overwrite']
  return api.kubectl('label', ...all, `touched=${value}`)
}

/** Waits for exactly one status with this node and these interfaces. */
const waitForStatus = (node: string, ...interfaces: string[]) =>
  until(
    `one status with ${node} and [${interfaces.join()}]`,
    async () => {
      const named = interfaces.map((name) => ({ name }))
      const expected = { node, serviceName: 'nginx', serviceNamespace: 'default' }
      const all = JSON.stringify(await statuses())
      const [status] = JSON.parse(all) as Record<string, unknown>[]
      const { interfaces: there = [], since: _, why: __, takeover: ___, ...rest } = status ?? {}
      assert.deepEqual([rest, there], [expected, named], all)
      return (await statuses()).length === 1
    },
    pollFast,
  )

test('service-l2-status: has the current owner and interfaces, and is restored after a deletion', async (t) => {
  const [w1, w2] = [await createWriter('w1'), await createWriter('w2')]
  w1.set(...announced())
  await waitForStatus('w1')
  w1.set(...announced({ interfaces: ['eth0', 'eth1'] }))
  await waitForStatus('w1', 'eth0', 'eth1')
  w1.set(...announced({ interfaces: ['eth1'] }))
  await waitForStatus('w1', 'eth1')

  const movedAt = performance.now()
  w1.set(SERVICE, undefined)
  w2.set(...announced())
  await waitForStatus('w2')
  t.diagnostic(`new owner after ${(performance.now() - movedAt).toFixed()} ms`)

  const uid = await uidOf()
  await api.kubectl('-n', NAMESPACE, 'delete', 'servicel2status', '--all')
  await waitForStatus('w2')
  assert.notEqual(await uidOf(), uid)
  assert.deepEqual(log.lines, [])

  // The node failed, and no other node can announce the Service.
  w1.setSpeakers(new Set(['w1']), new Set())
  await noneLeft()
  w1.setSpeakers(new Set(['w1', 'w2', 'w3']), new Set([SERVICE]))
  w2.set(SERVICE, undefined)
})

test('service-l2-status: replaces the object of an earlier release', async () => {
  const { group, version, kind } = SERVICE_L2_STATUSES
  await cluster.create(SERVICE_L2_STATUSES, {
    apiVersion: `${group}/${version}`,
    kind,
    metadata: { namespace: NAMESPACE, name: 'l2-x2b4c', labels: statusLabels('w5', SERVICE) },
    spec: {},
  })
  // By its name: w2 of the previous test may not have deleted its object yet.
  await patchStatus({ node: 'w5', serviceName: 'nginx', serviceNamespace: 'default' }, 'l2-x2b4c')
  const w5 = startWriter('w5')
  w5.set(...announced())
  await until('one new object', async () => {
    const names = (await objects()).map(({ metadata }) => metadata.name)
    return names.length === 1 && names[0] !== 'l2-x2b4c'
  })
  await waitForStatus('w5')
  w5.set(SERVICE, undefined)
  await noneLeft()
})

test('service-l2-status: describes the last takeover only', async () => {
  const counted = await createCountingWriter('w3')
  const w3 = counted.writer
  const why = 'the only candidate'
  const taken = { cause: 'nodeGone', from: 'w2', outageMs: 730, since: 1_000 } as const
  w3.set(...announced({ why, takeover: taken }))
  await waitForTakeover({
    since: '1970-01-01T00:00:01.000Z',
    cause: 'nodeGone',
    from: 'w2',
    outageMs: 730,
  })
  const name = await nameOf()
  w3.set(...announced({ why, takeover: { cause: 'first', since: 2_000 } }))
  await waitForTakeover({ since: '1970-01-01T00:00:02.000Z', cause: 'first' })
  assert.equal(await nameOf(), name)

  // Another program removes fields: they are written again, once.
  const patches = counted.patches.length
  await patchStatus({ since: null, why: null, takeover: null })
  await waitForTakeover({ since: '1970-01-01T00:00:02.000Z', cause: 'first' })
  await touch('once')
  assert.equal(counted.patches.length, patches + 1, counted.patches.join('\n'))
  w3.set(SERVICE, undefined)
  await noneLeft()
})

test('service-l2-status: has a condition during an address conflict; a CRD without conditions causes no write loop', async () => {
  const counted = await createCountingWriter('w4')
  const w4 = counted.writer
  const conflict = { reason: 'ForeignHost', message: 'MAC 02:00:00:00:00:99' } as const
  const condition = async () => {
    const [status] = (await statuses()) as { conditions?: readonly Record<string, string>[] }[]
    return status?.conditions?.[0]
  }
  w4.set(...announced())
  await waitForStatus('w4')
  w4.set(...announced({ conflict }))
  const raised = await until('the condition', condition, pollFast)
  assert.partialDeepStrictEqual(raised, { type: 'AddressConflict', status: 'True', ...conflict })
  w4.set(...announced({ conflict: { ...conflict, message: 'two' } }))
  await until('the new message', async () => (await condition())?.['message'] === 'two', pollFast)
  assert.equal((await condition())?.['lastTransitionTime'], raised['lastTransitionTime'])
  w4.set(...announced())
  await until('no condition', async () => (await condition()) === undefined, pollFast)

  // A CRD without conditions.
  const crd = ['crd', 'servicel2statuses.metallb.io']
  const at = '/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/conditions'
  await api.kubectl('patch', ...crd, '--type=json', `-p=[{"op":"remove","path":"${at}"}]`)
  const lastTransitionTime = new Date().toISOString()
  const probe = { type: 'Probe', status: 'True', reason: 'Probe', message: '', lastTransitionTime }
  const isDropped = async () => {
    // By the answer: in a later reading, the writer may have removed the condition.
    const { status } = await patchStatus({ conditions: [probe] })
    return (status as { conditions?: object }).conditions === undefined
  }
  await until('the changed CRD', isDropped)
  counted.patches.length = 0
  w4.set(...announced({ conflict }))
  await until('an attempt', () => counted.patches.length > 0, pollFast)
  await touch('again')
  await touch('last')
  assert.ok(counted.patches.length <= 3, counted.patches.join('\n'))
  w4.set(SERVICE, undefined)
  await noneLeft()
})

const waitForTakeover = (expected: object) =>
  until(`the takeover ${JSON.stringify(expected)}`, async () => {
    const [status] = JSON.parse(JSON.stringify(await statuses())) as {
      readonly since?: string
      readonly takeover?: object
    }[]
    return isDeepStrictEqual({ since: status?.since, ...status?.takeover }, expected)
  })
