import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Change, KubeObject } from '../../ports/cluster.ts'
import { SERVICES } from '../../ports/resources.ts'
import { ReflectorStore, identityOf } from './reflector-store.ts'
import { backoffMs } from './reflector.ts'

const object = (name: string, resourceVersion: string, uid = name): KubeObject => ({
  metadata: { namespace: 'd', name, resourceVersion, uid },
})

function setUp() {
  const received: string[] = []
  const store = new ReflectorStore(SERVICES, (change) =>
    received.push(
      change.kind === 'synced' ? 'synced' : `${change.kind} ${change.object.metadata.name}`,
    ),
  )
  const changes = () => received.splice(0)
  return { store, changes }
}

test('kube/reflector-store: a second list reports only the differences', () => {
  const { store, changes } = setUp()
  store.replace([object('a', '1'), object('b', '2'), object('c', '3')], '3')
  assert.deepEqual(changes(), ['upsert a', 'upsert b', 'upsert c', 'synced'])
  store.replace([object('a', '1'), object('c', '9'), object('d', '8')], '9')
  assert.deepEqual(changes(), ['delete b', 'upsert c', 'upsert d', 'synced'])
})

test('kube/reflector-store: an object replaced by one with the same name is reported as deleted and created', () => {
  const { store, changes } = setUp()
  store.replace([object('a', '1', 'u1')], '1')
  changes()
  store.replace([object('a', '2', 'u2')], '2')
  assert.deepEqual(changes(), ['delete a', 'upsert a', 'synced'])
})

for (const [what, event, version] of [
  ['an addition', { type: 'ADDED', object: object('a', '7') }, '7'],
  ['a bookmark', { type: 'BOOKMARK', object: object('', '8') }, '8'],
  ['an unknown event', { type: 'NOISE', object: object('a', '9') }, '5'],
] as const) {
  test(`kube/reflector-store: after ${what}, resumes at "${version}"`, () => {
    const { store } = setUp()
    store.replace([], '5')
    store.apply(event)
    assert.equal(store.resourceVersion, version)
  })
}

for (const [what, status, next, version] of [
  ['an expired version', 410, 'list', ''],
  ['a kind that is no longer served', 404, 'list', ''],
  ['another error', 500, 'watch', '5'],
] as const) {
  test(`kube/reflector-store: after ${what}: ${next}, resuming at "${version}"`, () => {
    const { store } = setUp()
    store.replace([], '5')
    store.watchFailed(status)
    assert.equal(store.needsList ? 'list' : 'watch', next)
    assert.equal(store.resourceVersion, version)
  })
}

test('kube/reflector-store: a kind is missing from a 404 until the next list; its objects stay', () => {
  const { store, changes } = setUp()
  store.watchFailed(404)
  assert.deepEqual([store.missing, store.synced], [true, false])
  store.replace([object('a', '1')], '1')
  assert.equal(store.missing, false)
  changes()
  store.watchFailed(404)
  assert.equal(store.missing, true)
  assert.deepEqual(changes(), [])
  assert.equal(store.objects.size, 1)
  // Another error does not show that the kind is served again.
  store.watchFailed(500)
  assert.equal(store.missing, true)
})

test('kube/reflector: the back-off grows from at least 125 ms to at most 5 s', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 200 }),
      fc.double({ min: 0, max: 1, noNaN: true }),
      (attempt, random) => {
        const ms = backoffMs(attempt, random)
        assert.ok(ms >= 125 && ms <= 5000)
        assert.ok(backoffMs(attempt + 1, random) >= ms)
      },
    ),
  )
})

test('kube/reflector-store: if only the identity is stored, changes still contain the whole object', () => {
  const specs: unknown[] = []
  const onChange = (change: Change) => change.kind === 'upsert' && specs.push(change.object['spec'])
  const store = new ReflectorStore(SERVICES, onChange, identityOf)
  const a = object('a', '1')
  const metadata = { ...a.metadata, labels: { large: 'x' }, annotations: { large: 'x' } }
  store.replace([{ metadata, spec: { type: 'LoadBalancer' } }], '1')
  assert.deepEqual(specs, [{ type: 'LoadBalancer' }])
  assert.deepEqual(store.objects.get('d/a'), a)
})

test('kube/reflector-store: stores what a function returns, and reports it if a list lacks the object', () => {
  const reported: unknown[] = []
  const onChange = (change: Change) => change.kind !== 'synced' && reported.push(change.object)
  const store = new ReflectorStore(SERVICES, onChange, ({ metadata }) => ({ metadata }))
  const a = object('a', '1')
  const whole = { ...a, spec: { type: 'LoadBalancer' } }
  store.replace([whole], '1')
  assert.deepEqual(store.objects.get('d/a'), a)
  store.replace([], '2')
  assert.deepEqual(reported, [whole, a])
})

test('kube/reflector-store: relist resolves after the first list that begins after it, not after a running one', async () => {
  const { store } = setUp()
  let interrupted = 0
  store.interrupt = () => interrupted++
  store.beginList()
  let resolved = false
  const refreshed = store.relist().then(() => (resolved = true))
  assert.equal(interrupted, 1)
  store.replace([], '5')
  await Promise.resolve()
  assert.equal(resolved, false)
  assert.equal(store.needsList, true)
  store.beginList()
  // The list may fail and must then be repeated.
  assert.equal(store.needsList, true)
  store.replace([object('a', '6')], '6')
  assert.equal(store.needsList, false)
  await refreshed
})

test('kube/store: of a list, only the changed objects wait whole for its end', () => {
  const changes: string[] = []
  const store = new ReflectorStore(SERVICES, ({ kind }) => changes.push(kind))
  const build = (uid: string, resourceVersion: string) => ({
    metadata: { name: 'a', uid, resourceVersion },
    spec: {},
  })
  // The first list breaks off, and the object is replaced before the next attempt.
  store.add(build('old', '1'))
  const listed = store.add(build('new', '2'))
  assert.deepEqual(listed, identityOf(build('new', '2')))
  store.replace([listed], '2')
  assert.deepEqual(changes.splice(0), ['upsert', 'delete', 'upsert', 'synced'])
  assert.deepEqual(store.objects.get('a'), build('new', '2'))

  assert.deepEqual(store.add(build('new', '2')), listed)
  for (const changed of [build('new', '3'), build('restored', '2')]) {
    assert.equal(store.add(changed), changed)
  }
  assert.deepEqual(changes, [])
})
