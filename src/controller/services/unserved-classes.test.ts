/** Services whose spec.loadBalancerClass no load balancer serves, with an API server in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeController } from '../../../test/fakes/controller.ts'
import { SERVICES } from '../../ports/resources.ts'
import { CLASS_TIMEOUT_MS } from './unserved-classes.ts'

const gateway = { loadBalancerClass: 'gateway.case.example/nginx' }
const PENDING = 'No load balancer has assigned an address yet. spec.loadBalancerClass is'

async function start(loadBalancerClass?: string): Promise<FakeController> {
  const it = new FakeController()
  it.loadBalancerClass = loadBalancerClass
  await it.namespace('d')
  await it.pool('p', { addresses: ['10.0.0.0/30'] })
  it.start()
  await it.waitUntilIdle()
  return it
}

async function waitForTimeout(it: FakeController): Promise<void> {
  await it.waitUntilIdle()
  await it.clock.advance(CLASS_TIMEOUT_MS)
}

for (const [what, served, spec, requested, text] of [
  ['only Services without a class', undefined, gateway, gateway.loadBalancerClass, 'Services'],
  ['another class', 'example.com/ours', gateway, gateway.loadBalancerClass, 'class example'],
  ['a class, and the Service has none', 'example.com/ours', {}, 'none', 'class example'],
] as const) {
  test(`unserved class: one event if Bellwether serves ${what}`, async () => {
    const it = await start(served)
    await it.service('gateway', spec)
    await it.waitUntilIdle()
    assert.equal(it.events.length, 0)
    await waitForTimeout(it)
    const expected = `gateway LoadBalancerClassNotServed ${PENDING} ${requested}: Bellwether serves only ${text}`
    assert.deepEqual(
      it.events.map((event) => event.slice(0, expected.length)),
      [expected],
    )
    await it.pool('q', { addresses: ['10.0.1.0/30'] })
    await it.service('gateway', spec, { labels: { app: 'x' } })
    await waitForTimeout(it)
    assert.equal(it.events.length, 1)
  })
}

test('unserved class: a restart neither repeats the event nor loses it', async () => {
  const it = await start()
  const ago = (ms: number) => ({
    creationTimestamp: new Date(performance.timeOrigin + it.clock.now() - ms).toISOString(),
  })
  it.kill()
  await it.service('old', gateway, ago(CLASS_TIMEOUT_MS + 5000))
  await it.service('new', gateway, ago(5000))
  it.start()
  await waitForTimeout(it)
  assert.deepEqual(
    it.events.map((event) => event.split(' ')[0]),
    ['new'],
  )
})

test('unserved class: no event for a class that another load balancer serves', async () => {
  const it = await start()
  await it.service('gateway', gateway)
  await it.cluster.create(SERVICES, {
    metadata: { namespace: 'd', name: 'other' },
    spec: { type: 'LoadBalancer', ...gateway, ports: [{ port: 80 }] },
    status: { loadBalancer: { ingress: [{ hostname: 'lb.example.com' }] } },
  })
  await it.service('plain', { type: 'ClusterIP' })
  await waitForTimeout(it)
  assert.deepEqual(it.events, [])
})

test('unserved class: one event, at once, for a Service that a new --lb-class leaves behind', async () => {
  const it = await start()
  await it.service('web')
  await it.waitUntilIdle()
  it.kill()
  const before = it.events.length
  it.loadBalancerClass = 'blue'
  it.start()
  await it.waitUntilIdle()
  const expected = /^web LoadBalancerClassNotServed [^\n]*no longer served.*emove --lb-class[^\n]*$/
  assert.match(it.events.slice(before).join('\n'), expected)
  await it.pool('q', { addresses: ['10.0.1.0/30'] })
  await waitForTimeout(it)
  assert.match(it.events.slice(before).join('\n'), expected)
})
