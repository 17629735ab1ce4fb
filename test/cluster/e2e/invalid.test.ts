/** Invalid pools and requests: an event or a webhook names the problem, and correcting it is enough. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { KubeObject } from '../../../src/ports/cluster.ts'
import { NAMESPACE, poolYaml } from '../../support/lab/bellwether.ts'
import { events, externalIp, externalIps } from '../../support/lab/services.ts'
import { until } from '../../support/lab/until.ts'
import { fixture, getJson, lab } from './harness.ts'

const vips = fixture('invalid', ['172.18.4.10-172.18.4.11'], 0)

const waitForEvent = (kind: string, object: string, text: RegExp) =>
  until(`an event of ${object} that matches ${String(text)}`, async () => {
    const lines = await events(lab, kind, object)
    return lines.find((line) => text.test(line))
  })

for (const [name, options, text] of [
  ['outside', { spec: { loadBalancerIP: '10.9.9.9' } }, /Warning AllocationFailed: .*10\.9\.9\.9/],
  [
    'malformed',
    { spec: { loadBalancerIP: '172.18.4.300' } },
    /Warning AllocationFailed: .*172\.18\.4\.300/,
  ],
  [
    'no-such-pool',
    { annotations: { 'metallb.io/address-pool': 'nowhere' } },
    /Warning AllocationFailed: .*nowhere/,
  ],
] as const) {
  test(`e2e/invalid: a Service with an impossible request (${name}) stays pending, with an event`, async () => {
    await vips.createService(name, options)
    await waitForEvent('Service', vips.key(name), text)
    assert.deepEqual(await externalIps(lab, vips.key(name)), [])
    await lab.kubectl('-n', vips.namespace, 'delete', 'service', name)
  })
}

test('e2e/invalid: an address in use is refused with the name of its Service, and assigned when it is free', async () => {
  const ip = await vips.expose('holder')
  await vips.createService('waiter', { spec: { loadBalancerIP: ip } })
  await waitForEvent('Service', vips.key('waiter'), new RegExp(`AllocationFailed: .*${ip}.*holder`))
  await lab.kubectl('-n', vips.namespace, 'delete', 'service', 'holder')
  assert.equal(await externalIp(lab, vips.key('waiter')), ip)
  await lab.kubectl('-n', vips.namespace, 'delete', 'service', 'waiter')
})

test('e2e/invalid: a Service that waits for a full pool gets an address when the pool is extended', async () => {
  const names = ['one', 'two', 'three']
  for (const name of names) await vips.createService(name)
  const pending = await until('two of three to have an address', async () => {
    const ips = await Promise.all(names.map((name) => externalIps(lab, vips.key(name))))
    const pending = names.filter((_, i) => ips[i]?.length === 0)
    return pending.length === 1 && pending[0]
  })
  await waitForEvent('Service', vips.key(pending), /Warning AllocationFailed/)
  await lab.apply(poolYaml('e2e-invalid', ['172.18.4.10-172.18.4.12']))
  await externalIp(lab, vips.key(pending))
})

test('e2e/invalid: Services keep their addresses when a pool is split', async () => {
  const names = ['one', 'two', 'three']
  const addresses = () => Promise.all(names.map((name) => externalIp(lab, vips.key(name))))
  const before = await addresses()
  await lab.apply(poolYaml('e2e-gateway', ['172.18.4.10/32']))
  await lab.apply(poolYaml('e2e-invalid', ['172.18.4.11-172.18.4.12']))
  const first = names[before.indexOf('172.18.4.10')] ?? assert.fail(before.join())
  await until('the new pool of the first address', async () => {
    const { metadata } = await getJson<KubeObject>('-n', vips.namespace, 'get', 'service', first)
    return metadata.annotations?.['metallb.io/ip-allocated-from-pool'] === 'e2e-gateway'
  })
  assert.deepEqual(await addresses(), before)
})

test('e2e/invalid: a misspelled annotation is reported with the closest known one', async () => {
  await vips.createService('misspelled', { annotations: { 'metallb.io/allow-shared': 'pair' } })
  const text = /Warning unknownAnnotation: .*did you mean metallb.io\/allow-shared-ip\?/
  await waitForEvent('Service', vips.key('misspelled'), text)
})

/** The webhook refuses the pool, or the controller records an event. */
async function assertReported(name: string, address: string, text: RegExp): Promise<void> {
  const refusal = await lab.apply(poolYaml(name, [address])).then(
    () => undefined,
    (error: Error) => error.message,
  )
  if (refusal !== undefined) assert.match(refusal, text)
  else await waitForEvent('IPAddressPool', `${NAMESPACE}/${name}`, text)
}

test('e2e/invalid: a pool that overlaps another is reported', () =>
  assertReported('e2e-overlap', '172.18.4.12-172.18.4.40', /overlaps with already defined/))

test('e2e/invalid: a malformed address of a pool is reported', () =>
  assertReported('e2e-malformed', '172.18.4.banana/24', /invalid CIDR "172.18.4.banana\/24"/))

after(async () => {
  const names = ['e2e-overlap', 'e2e-malformed', 'e2e-gateway']
  const objects = names.flatMap((name) => [`l2advertisement/${name}`, `ipaddresspool/${name}`])
  await lab.kubectl('-n', NAMESPACE, 'delete', ...objects, '--ignore-not-found')
})
