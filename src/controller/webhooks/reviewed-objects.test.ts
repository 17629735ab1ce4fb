import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import type { Resource } from '../../ports/cluster.ts'
import { ReviewedObjects } from './reviewed-objects.ts'

test('webhooks: watch the new API group of Calico only where the former one is missing', async (t) => {
  const clock = new FakeClock()
  const stores = new Map<string, { missing: boolean }>()
  const watch = (resource: Resource) => {
    const relist = () => Promise.resolve()
    const store = { resource, objects: new Map(), synced: true, missing: false, relist }
    stores.set(resource.group, store)
    return store
  }
  new ReviewedObjects({ informers: { watch }, clock }, { namespace: 'a', openelb: false }, t.signal)
  const former = stores.get('crd.projectcalico.org') ?? assert.fail()
  for (const isMissing of [false, true]) {
    former.missing = isMissing
    await clock.advance(60_000)
    assert.equal(stores.has('projectcalico.org'), isMissing)
  }
})
