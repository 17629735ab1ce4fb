/** 2e7463e0 keeps the stored grants, but does not update them when Services change. The next upgrade must cost no address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { GRANTED, findCondition } from '../../../src/core/config/conditions.ts'
import { parseService } from '../../../src/core/config/kubernetes-objects.ts'
import { SERVICES } from '../../../src/ports/resources.ts'
import { mayShare } from '../../fakes/allocation-oracle.ts'
import { startController } from '../../fakes/controller.ts'
import type { FakeController } from '../../fakes/controller.ts'
import { applyStep, sharingStep, startWithPools } from '../../fakes/sharing-steps.ts'
import type { SharingStep } from '../../fakes/sharing-steps.ts'
import { goBack, upgrade } from './former-programs.ts'

const RUNS = process.env['BELLWETHER_SOAK'] === '1' ? 1000 : 40

async function applyAll(it: FakeController, steps: readonly SharingStep[]): Promise<void> {
  for (const step of steps) {
    await applyStep(it, step)
    await it.waitUntilIdle()
  }
}

async function hasConflict({ cluster }: FakeController): Promise<boolean> {
  const all = (await cluster.list(SERVICES, {})).flatMap((it) => parseService(it) ?? [])
  return all.some((a) =>
    all.some((b) => a !== b && a.ingress.some((ip) => b.ingress.includes(ip)) && !mayShare(a, b)),
  )
}

test('compat: after random changes under 2e7463e0, an upgrade changes no address', async () => {
  const steps = fc.array(sharingStep, { maxLength: 8, size: 'max' })
  await fc.assert(
    fc.asyncProperty(steps, steps, async (first, second) => {
      const it = await startWithPools()
      await applyAll(it, first)
      const former = await goBack(it, '2e7463e0')
      await applyAll(former, second)
      const before = await former.addresses()
      const present = await upgrade(former)
      present.kill()
      const after = await present.addresses()
      if (!(await hasConflict(former))) return assert.deepEqual(after, before)
      // That release has not stored which of two sharers waits for another address: the other one may move instead.
      for (const [name, ips] of Object.entries(before))
        assert.ok(ips.length === 0 || after[name]?.length, name)
    }),
    { numRuns: RUNS },
  )
})

test('compat: a Service keeps the port that it had before a gateway under 2e7463e0', async () => {
  const loadBalancerClass = 'example.com/gateway'
  const it = await startController({
    p: [{ addresses: ['10.0.0.0/29'] }, { 'bellwether.io/announce-classes': loadBalancerClass }],
  })
  await it.service('web', { ports: [{ port: 81 }] })
  await it.waitUntilIdle()
  await it.cluster.create(SERVICES, {
    metadata: { namespace: 'd', name: 'gateway' },
    spec: { type: 'LoadBalancer', loadBalancerClass, ports: [{ port: 443 }] },
    status: { loadBalancer: { ingress: [{ ip: '10.0.0.0' }] } },
  })
  await it.waitUntilIdle()
  const former = await goBack(it, '2e7463e0')
  await former.service('web', { ports: [{ port: 80 }] })
  await former.waitUntilIdle()
  await former.service('gateway', { loadBalancerClass, ports: [{ port: 80 }] })
  await former.waitUntilIdle()
  assert.match(findCondition(await former.serviceObject('web'), GRANTED)?.message ?? '', /TCP\/81/)
  assert.deepEqual((await (await upgrade(former)).addresses())['web'], ['10.0.0.0'])
})

test('compat: an upgrade removes the grants of a Service that got another type under 2e7463e0', async () => {
  const it = await startWithPools()
  await it.service('web', {}, { annotations: { 'metallb.io/allow-shared-ip': 'k' } })
  await it.waitUntilIdle()
  const former = await goBack(it, '2e7463e0')
  await former.service('web', { type: 'ClusterIP' })
  await former.waitUntilIdle()
  assert.ok(findCondition(await former.serviceObject('web'), GRANTED))
  const present = await upgrade(former)
  assert.equal(findCondition(await present.serviceObject('web'), GRANTED), undefined)
})
