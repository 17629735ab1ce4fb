/** The speaker's own engine replaces FRR. */
import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { ApiError } from '../../ports/cluster.ts'
import { FRR_CONFIGURATIONS } from '../../ports/resources.ts'
import { formerFrrConfiguration } from './former-frr-configuration.ts'

const namespace = 'metallb-system'

function setUp() {
  const [cluster, clock, log] = [new FakeCluster(), new FakeClock(), new MemoryLog()]
  const signal = new AbortController().signal
  const options = { node: 'w1', namespace }
  const onDeleted = mock.fn()
  const remove = formerFrrConfiguration({ cluster, clock, log, signal }, options, onDeleted)
  return { cluster, clock, log, remove, deletions: onDeleted.mock }
}

test('speaker/former-frr-configuration: deletes only the object of this node, once', async () => {
  const { cluster, log, remove, deletions } = setUp()
  for (const name of ['metallb-w1', 'metallb-w2']) {
    await cluster.create(FRR_CONFIGURATIONS, { metadata: { name, namespace } })
  }
  remove()
  await flushPromises()
  remove()
  await flushPromises()
  const left = await cluster.list(FRR_CONFIGURATIONS, {})
  assert.deepEqual(
    left.map(({ metadata }) => metadata.name),
    ['metallb-w2'],
  )
  assert.deepEqual(log.events(), ['frr-configuration-deleted'])
  assert.equal(deletions.callCount(), 1)
})

for (const [status, reason] of [
  [404, 'NotFound'],
  [403, 'Forbidden'],
] as const) {
  test(`speaker/former-frr-configuration: ${reason} is no error`, async () => {
    const { cluster, clock, log, remove, deletions } = setUp()
    cluster.failures.push(new ApiError(status, reason, ''))
    remove()
    await flushPromises()
    await clock.advance(60_000)
    assert.deepEqual([cluster.calls.length, log.events(), deletions.callCount()], [1, [], 0])
  })
}

test('speaker/former-frr-configuration: tries again while the API server fails', async () => {
  const { cluster, clock, log, remove } = setUp()
  await cluster.create(FRR_CONFIGURATIONS, { metadata: { name: 'metallb-w1', namespace } })
  cluster.failures.push(new ApiError(500, 'InternalError', ''))
  remove()
  await flushPromises()
  await clock.advance(1000)
  assert.deepEqual(await cluster.list(FRR_CONFIGURATIONS, {}), [])
  assert.ok(log.events().includes('frr-configuration-deleted'))
})
