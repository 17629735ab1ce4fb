/** Another controller, such as MetalLB's, keeps the stored grants, but does not update them. Its replacement must cost no address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { GRANTED, findCondition } from '../../core/config/conditions.ts'
import { parseService } from '../../core/config/kubernetes-objects.ts'
import { SERVICES } from '../../ports/resources.ts'
import { mayShare } from '../../../test/fakes/allocation-oracle.ts'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { applyStep, sharingStep, startWithPools } from '../../../test/fakes/sharing-steps.ts'
import type { SharingStep } from '../../../test/fakes/sharing-steps.ts'

const RUNS = process.env['BELLWETHER_SOAK'] === '1' ? 1000 : 40

/** Makes changes while the Services keep their grants, and stops the controller. */
async function withoutNewGrants(it: FakeController, steps: readonly SharingStep[]): Promise<void> {
  const before = await it.cluster.list(SERVICES, {})
  await applyAll(it, steps)
  it.kill()
  for (const { metadata } of await it.cluster.list(SERVICES, {})) {
    const stored = before.find((service) => service.metadata.uid === metadata.uid)
    const { conditions = [] } = (stored?.['status'] ?? {}) as { conditions?: object[] }
    await it.cluster.patch(
      SERVICES,
      metadata,
      { status: { conditions } },
      { subresource: 'status' },
    )
  }
}

async function restart(it: FakeController): Promise<void> {
  it.start()
  await it.waitUntilIdle()
}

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

test('outdated-grants: after random changes, a restart changes no address', async () => {
  const steps = fc.array(sharingStep, { maxLength: 8, size: 'max' })
  await fc.assert(
    fc.property(steps, steps, async (first, second) => {
      const it = await startWithPools()
      await applyAll(it, first)
      await withoutNewGrants(it, second)
      const [before, isContested] = [await it.addresses(), await hasConflict(it)]
      await restart(it)
      it.kill()
      const after = await it.addresses()
      if (!isContested) return assert.deepEqual(after, before)
      // That controller has not stored which of two sharers waits for another address: the other one may move instead.
      for (const [name, ips] of Object.entries(before))
        assert.ok(ips.length === 0 || after[name]?.length, name)
    }),
    { numRuns: RUNS },
  )
})

test('outdated-grants: a Service keeps the port that it had before a gateway', async () => {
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
  it.kill()
  await it.service('web', { ports: [{ port: 80 }] })
  await it.service('gateway', { loadBalancerClass, ports: [{ port: 80 }] })
  assert.match(findCondition(await it.serviceObject('web'), GRANTED)?.message ?? '', /TCP\/81/)
  await restart(it)
  assert.deepEqual((await it.addresses())['web'], ['10.0.0.0'])
})

test('outdated-grants: a Service that got another type loses its grants', async () => {
  const it = await startWithPools()
  await it.service('web', {}, { annotations: { 'metallb.io/allow-shared-ip': 'k' } })
  await it.waitUntilIdle()
  it.kill()
  await it.service('web', { type: 'ClusterIP' })
  assert.ok(findCondition(await it.serviceObject('web'), GRANTED))
  await restart(it)
  assert.equal(findCondition(await it.serviceObject('web'), GRANTED), undefined)
})
