/** A leader with webhooks, as in main.ts: its watches and its readiness. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { MemoryLog } from '../../test/fakes/memory-log.ts'
import { FakeClock, flushPromises } from '../../test/fakes/clock.ts'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { startController } from '../../test/fakes/running-controller.ts'
import { DEPLOYMENTS, SECRETS, SERVICES } from '../ports/resources.ts'
import { startWebhooks } from './webhooks/webhooks.ts'

const WEBHOOKS = {
  namespace: 'm',
  webhookPort: 0,
  webhookHttp2: false,
  webhookTls: { minVersion: 'TLSv1.3' },
  certRotation: false,
  certDirectory: '/nonexistent',
  certServiceName: '',
  webhookSecret: '',
  openelb: false,
} as const

class CountingCluster extends FakeCluster {
  /** `services {}`, in order. */
  readonly watched: string[] = []

  override watch(...args: Parameters<FakeCluster['watch']>) {
    const [resource, scope] = args
    this.watched.push(`${resource.plural}.${resource.version} ${JSON.stringify(scope)}`)
    return super.watch(...args)
  }
}

async function start(t: TestContext, cluster: CountingCluster, secretName = '', deployment = '') {
  const on = { cluster, clock: new FakeClock(), log: new MemoryLog() }
  const options = { namespace: 'm', secretName, deployment }
  const it = startController(on, { options })
  // The webhook server would keep the process alive after a failed assertion.
  t.after(() => void it.stop())
  const { informers, findOwners, signal } = it
  const webhooks = startWebhooks({ ...on, informers, findOwners, options: WEBHOOKS }, signal)
  await flushPromises()
  await on.clock.advance(2000)
  return { ...it, webhooks }
}

test('run: a leader with webhooks watches each kind once', async (t) => {
  const cluster = new CountingCluster()
  const it = await start(t, cluster)
  assert.ok(it.log.events().includes('leadership-acquired'))
  assert.deepEqual(it.controller.notReady(), [])
  assert.ok(cluster.watched.length >= 10, cluster.watched.join())
  assert.deepEqual([...new Set(cluster.watched)].sort(), [...cluster.watched].sort())
  // Only with --openelb.
  assert.ok(!cluster.watched.some((kind) => kind.startsWith('eips')))
})

test('run: leader and webhooks are ready without optional CRDs', async (t) => {
  const cluster = new CountingCluster()
  const optional = ['bgppeers', 'bgpadvertisements', 'bfdprofiles', 'communities']
  for (const plural of [...optional, 'configurationstates']) cluster.unserved.add(plural)
  const it = await start(t, cluster)
  assert.ok(it.log.events().includes('initial-reconcile-done'))
  assert.deepEqual(it.controller.notReady(), [])
  assert.deepEqual(it.webhooks.notReady(), ['webhooks not served yet'])
})

test('run: is not ready before the pools are listed', async (t) => {
  const cluster = new CountingCluster()
  cluster.unserved.add('ipaddresspools')
  await cluster.create(SERVICES, { metadata: { namespace: 'd', name: 's' } })
  const it = await start(t, cluster)
  assert.deepEqual(it.controller.notReady(), ['ipaddresspools not listed yet'])
  assert.ok(!it.log.events().includes('initial-reconcile-done'))
})

test('run: creates the gossip Secret although another controller prevents that this one leads', async (t) => {
  const cluster = new CountingCluster()
  const metadata = { namespace: 'm', name: 'controller' }
  const status = { observedGeneration: 0, replicas: 2, updatedReplicas: 1 }
  await cluster.create(DEPLOYMENTS, { metadata, status })
  const it = await start(t, cluster, 'memberlist', 'controller')
  assert.ok(!it.log.events().includes('leadership-acquired'))
  assert.equal((await cluster.list(SECRETS, {}))[0]?.metadata.name, 'memberlist')
})
