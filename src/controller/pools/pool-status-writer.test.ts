import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { IP_ADDRESS_POOLS } from '../../ports/resources.ts'
import { PoolStatusWriter } from './pool-status-writer.ts'
import type { DesiredPoolStatus } from './pool-status.ts'

test('pool-status-writer: collects changes of the counts, but not those that a new leader needs', async (t) => {
  const [cluster, clock] = [new FakeCluster(), new FakeClock()]
  const metadata = { namespace: 'm', name: 'first' }
  const pool = await cluster.create(IP_ADDRESS_POOLS, { metadata })
  const patch = t.mock.method(cluster, 'patch')
  let status: DesiredPoolStatus = {
    assignedIPv4: 0,
    assignedIPv6: 0,
    availableIPv4: 0,
    availableIPv6: 0,
  }
  const writer = new PoolStatusWriter(
    { cluster, clock, log: new MemoryLog(), signal: t.signal },
    {
      findObject: () => pool,
      buildStatuses: () => new Map([['first', status]]),
      onOverwritten: () => undefined,
    },
  )
  const change = async (fields: Partial<DesiredPoolStatus>) => {
    status = { ...status, ...fields }
    writer.write(new Set(['first']))
    await clock.advance(200)
  }
  const stored = async () => (await cluster.get(IP_ADDRESS_POOLS, metadata))['status']
  for (let i = 1; i <= 100; i++) await change({ assignedIPv4: i })
  assert.ok(patch.mock.callCount() <= 15, `${patch.mock.callCount()} writes`)
  await clock.advance(5000)
  assert.deepEqual(await stored(), status)
  await change({ assignedIPv4: 101 })
  await change({ assignedIPv4: 102 })
  await change({ holders: [{ address: '10.0.0.1', services: ['red/a'] }] })
  assert.deepEqual(await stored(), status)
})
