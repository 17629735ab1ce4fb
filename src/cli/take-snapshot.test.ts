import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { service } from '../../test/fakes/snapshot.ts'
import { ApiError } from '../ports/cluster.ts'
import type { NewObject, Resource } from '../ports/cluster.ts'
import { SERVICES } from '../ports/resources.ts'
import { explain } from '../report/explain/explain.ts'
import { findProblems } from '../report/problems.ts'
import type { Connection } from './connection.ts'
import { takeSnapshot } from './take-snapshot.ts'

/** Returns all that `explain` and `status` say about a pending Service. */
async function report(isMissing: (resource: Resource) => boolean): Promise<string[]> {
  const cluster = new FakeCluster()
  await cluster.create(SERVICES, service('web') as unknown as NewObject)
  const list = cluster.list.bind(cluster)
  cluster.list = (resource, options) =>
    isMissing(resource)
      ? Promise.reject(new ApiError(404, 'NotFound', 'not found'))
      : list(resource, options)
  const connection = { cluster, metallbNamespace: 'metallb-system' } as unknown as Connection
  const snapshot = await takeSnapshot(connection, true)
  return [explain(snapshot, 'web'), findProblems(snapshot)].map((it) => JSON.stringify(it))
}

test('take-snapshot: without the CRDs, the remedy is to apply them, not to create a pool', async () => {
  for (const text of await report(({ group }) => group === 'metallb.io')) {
    assert.match(text, /apply the CustomResourceDefinitions/)
    assert.doesNotMatch(text, /create an IPAddressPool/i)
  }
  const [explanation = ''] = await report(() => false)
  assert.match(explanation, /create an IPAddressPool/)
})
