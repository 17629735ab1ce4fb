import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../test/fakes/clock.ts'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { service } from '../../test/fakes/snapshot.ts'
import type { KubeObject } from '../ports/cluster.ts'
import { L2_ADVERTISEMENTS, SERVICES } from '../ports/resources.ts'
import { NO_SPEAKER_MS, reportMissingSpeakers } from './missing-speakers.ts'

test('missing-speakers: each Service with an address gets one Warning, while speakers are needed and none is ready', async (t) => {
  const [cluster, clock, namespace] = [new FakeCluster(), new FakeClock(), 'n']
  const addService = (name: string, spec = {}, ips = ['10.0.0.1']) =>
    cluster.create(SERVICES, service(name, spec, { ips }) as KubeObject)
  const warned: string[] = []
  const warnedAfter = async (ms: number) => {
    for (const step of [0, ms, 0]) await clock.advance(step)
    return warned.splice(0)
  }
  const options = { namespace, loadBalancerClass: undefined }
  const setPod = reportMissingSpeakers(
    { cluster, clock, signal: t.signal },
    options,
    ({ metadata }) => {
      warned.push(metadata.name)
    },
  )
  const addPod = (component: 'controller' | 'speaker') =>
    setPod(component, { component, ready: true })
  addPod('controller')
  await addService('web')
  await addService('pending', {}, [])
  await addService('other', { loadBalancerClass: 'example.com/other' })
  assert.deepEqual(await warnedAfter(NO_SPEAKER_MS), [], 'without advertisements')
  await cluster.create(L2_ADVERTISEMENTS, { metadata: { namespace, name: 'all' } })
  assert.deepEqual(await warnedAfter(0), ['web'])
  await addService('new')
  assert.deepEqual(await warnedAfter(0), ['new'])
  addPod('speaker')
  setPod('speaker', undefined)
  assert.deepEqual(await warnedAfter(NO_SPEAKER_MS - 1), [])
  addPod('speaker')
  assert.deepEqual(await warnedAfter(NO_SPEAKER_MS), [], 'after a restart')
})
