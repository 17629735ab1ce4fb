/** A Service does not take the address and port of a gateway, whose address another controller assigned. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { SERVICES } from '../../ports/resources.ts'

const IP = '10.0.0.5'
const CLASS = 'example.com/gateway'

const start = (classes = CLASS) =>
  startController({
    p: [{ addresses: ['10.0.0.0/29'] }, { 'bellwether.io/announce-classes': classes }],
  })

async function addGateway(it: FakeController, port: number, name = 'gateway'): Promise<void> {
  const gateway = {
    metadata: { namespace: 'infra', name },
    spec: { type: 'LoadBalancer', loadBalancerClass: CLASS, ports: [{ port }] },
    status: { loadBalancer: { ingress: [{ ip: IP }] } },
  }
  await it.cluster.create(SERVICES, gateway)
  await it.waitUntilIdle()
}

/** Returns the addresses that the Service has with these ports. */
async function request(it: FakeController, ...ports: number[]) {
  await it.service('web', { loadBalancerIP: IP, ports: ports.map((port) => ({ port })) })
  await it.waitUntilIdle()
  return (await it.addresses())['web']
}

async function restart(it: FakeController) {
  it.kill()
  it.start()
  await it.waitUntilIdle()
  return (await it.addresses())['web']
}

test('gateway-ports: a Service waits until the gateway no longer uses the port', async () => {
  const it = await start()
  await addGateway(it, 443, 'a')
  await addGateway(it, 80)
  assert.deepEqual(await request(it, 80), [])
  assert.match(
    it.events.join('\n'),
    /web AllocationFailed .*Service infra\/gateway of class example.com\/gateway uses port TCP\/80 of 10.0.0.5/,
  )
  assert.deepEqual(await restart(it), [])
  const patch = { spec: { ports: [{ port: 8080 }] } }
  await it.cluster.patch(SERVICES, { namespace: 'infra', name: 'gateway' }, patch)
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['web'], [IP])
})

test('gateway-ports: a Service gets other ports, but cannot add that of the gateway later', async () => {
  const it = await start()
  await addGateway(it, 80)
  assert.deepEqual(await request(it, 81), [IP])
  assert.deepEqual(await request(it, 81, 80), [])
  assert.deepEqual(await request(it, 81), [IP])
  assert.deepEqual(await restart(it), [IP])
  assert.deepEqual(await request(it, 80), [])
})

test('gateway-ports: a gateway that comes later takes the address from no Service', async () => {
  const it = await start()
  await request(it, 80)
  await addGateway(it, 80)
  assert.deepEqual(await request(it, 80, 81), [IP])
  assert.deepEqual(await request(it, 80, 82), [IP])
  assert.deepEqual(await restart(it), [IP])
})

test('gateway-ports: a Service of a class that the pool does not list blocks nothing', async () => {
  const it = await start('example.com/other')
  await addGateway(it, 80)
  assert.deepEqual(await request(it, 80), [IP])
})

test('gateway-ports: a Service that was there first cannot add the port of the gateway', async () => {
  const it = await start()
  await request(it, 81)
  await addGateway(it, 80)
  assert.deepEqual(await request(it, 81, 80), [])
})

test('gateway-ports: a Service cannot add the port of the gateway while no controller leads', async () => {
  const it = await start()
  await request(it, 81)
  await addGateway(it, 80)
  it.kill()
  await request(it, 81, 80)
  assert.deepEqual(await restart(it), [])
})

test('gateway-ports: a Service that had the port first can add another one while no controller leads', async () => {
  const it = await start()
  await request(it, 80)
  await addGateway(it, 80)
  it.kill()
  await request(it, 80, 81)
  assert.deepEqual(await restart(it), [IP])
})
