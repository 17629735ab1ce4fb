/** A Service that is created again while its renamed copy has its port on the shared address (core/ipam/decision/rejoin.ts). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import { requestPool } from '../../../test/fakes/services.ts'
import { ALLOW_SHARED_IP } from '../../core/config/annotations.ts'
import { SERVICES } from '../../ports/resources.ts'

const POOLS: Parameters<typeof startController>[0] = {
  lan: [{ addresses: ['192.0.2.10-192.0.2.99'] }],
  public: [{ addresses: ['198.51.100.10-198.51.100.99'], autoAssign: false }],
}
const SHARED = { annotations: { [ALLOW_SHARED_IP]: 'k' } }
const IN_PUBLIC = { annotations: { ...SHARED.annotations, ...requestPool('public').annotations } }
const onPort = (port: number) => ({ ports: [{ protocol: 'TCP', port }] })

for (const [what, others, namespace, again, expected] of [
  ['returns when the copy is deleted', SHARED, 'd', SHARED, ['192.0.2.11', '192.0.2.10']],
  ['returns in a requested pool', IN_PUBLIC, 'd', IN_PUBLIC, ['198.51.100.11', '198.51.100.10']],
  [
    'stays if it no longer requests that pool',
    IN_PUBLIC,
    'd',
    SHARED,
    ['192.0.2.10', '192.0.2.10'],
  ],
  ['stays if it no longer has the key', SHARED, 'd', {}, ['192.0.2.11', '192.0.2.11']],
  ['is not moved by another namespace', SHARED, 'other', SHARED, ['192.0.2.11', '192.0.2.11']],
] as const) {
  test(`renamed sharers: a Service that is created again ${what}`, async () => {
    const it = await startController(POOLS)
    const after = async (step: Promise<unknown>) => {
      await step
      await it.waitUntilIdle()
      return (await it.addresses())['web']?.join()
    }
    await after(it.service('dns', onPort(53), others))
    await after(it.service('web', onPort(80), others))
    await after(it.deleteService('web'))
    await after(it.service('copy', onPort(80), { ...others, namespace }))
    const { copy, dns } = await it.addresses()
    assert.deepEqual(copy, dns)
    const beside = await after(it.service('web', onPort(80), again))
    it.kill()
    it.start()
    await it.waitUntilIdle()
    const alone = await after(it.cluster.delete(SERVICES, { namespace, name: 'copy' }))
    assert.deepEqual([beside, alone], expected)
  })
}

test('renamed sharers: a Service stays if its successor has requested the address', async () => {
  const it = await startController(POOLS)
  for (const step of [
    () => it.service('web', {}, SHARED),
    () => it.deleteService('web'),
    () => it.service('next', { loadBalancerIP: '192.0.2.10' }, SHARED),
    () => it.service('web', {}, SHARED),
    () => it.deleteService('next'),
  ]) {
    await step()
    await it.waitUntilIdle()
  }
  assert.deepEqual(await it.addresses(), { web: ['192.0.2.11'] })
})

test('renamed sharers: a dual-stack Service returns if it has shared only its second address', async () => {
  const it = await startController({ lan: [{ addresses: ['192.0.2.10/31', 'fd00::10/126'] }] })
  const ipv6 = { clusterIPs: ['fd96::7'], ipFamilies: ['IPv6'] }
  const both = {
    clusterIPs: ['10.96.0.7', 'fd96::7'],
    ipFamilies: ['IPv4', 'IPv6'],
    ipFamilyPolicy: 'RequireDualStack',
  }
  for (const step of [
    () => it.service('dns', { ...onPort(53), ...ipv6 }, SHARED),
    () => it.service('web', both, SHARED),
    () => it.deleteService('web'),
    () => it.service('copy', both, SHARED),
    () => it.service('web', both, SHARED),
    () => it.deleteService('copy'),
  ]) {
    await step()
    await it.waitUntilIdle()
  }
  assert.deepEqual(await it.addresses(), { dns: ['fd00::10'], web: ['192.0.2.10', 'fd00::10'] })
})
