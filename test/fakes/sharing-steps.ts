/** Random changes of Services that share addresses or have several, and of their pools, for a controller in memory. */
import * as fc from 'fast-check'
import { startController } from './controller.ts'
import type { FakeController } from './controller.ts'

const NAMESPACE_OF = { a: 'd', b: 'd', c: 'd', e: 'e' }
const RANGES = {
  small: ['10.0.0.1-10.0.0.2', 'fd00::1/128'],
  large: ['10.0.0.0-10.0.0.4', 'fd00::1-fd00::3'],
}
const DUAL = { clusterIPs: ['10.96.0.2', 'fd00:96::2'], ipFamilies: ['IPv4', 'IPv6'] }
const RETAIN = { 'bellwether.io/retain-addresses': '24h' }

const mostly = <T>(usual: T, ...others: T[]) =>
  fc.oneof({ weight: 3, arbitrary: fc.constant(usual) }, fc.constantFrom(...others))
const service = fc.record({
  name: fc.constantFrom('a', 'b', 'c', 'e'),
  port: fc.constantFrom(80, 81, 82, 83),
  key: mostly('k', 'j', '', ''),
  count: fc.constantFrom(1, 3, 3, 2),
  families: mostly('', 'PreferDualStack', 'RequireDualStack'),
  request: mostly<object>(
    {},
    { 'metallb.io/loadBalancerIPs': '10.0.0.1' },
    { 'metallb.io/address-pool': 'q' },
  ),
  policy: mostly('Cluster', 'Local'),
})
export const sharingStep = fc.oneof(
  { weight: 12, arbitrary: service },
  fc.record({ deleted: fc.constantFrom('a', 'b', 'c') }),
  fc.record({ size: fc.constantFrom('small', 'large'), avoidBuggyIPs: fc.boolean() }),
)
export type SharingStep = typeof sharingStep extends fc.Arbitrary<infer T> ? T : never

const OPTIONS = { ...RETAIN, 'bellwether.io/max-address-count': '16' }

export async function startWithPools(): Promise<FakeController> {
  const it = await startController({
    p: [{ addresses: RANGES.large }, OPTIONS],
    q: [{ addresses: ['10.0.1.1/32'], autoAssign: false }, OPTIONS],
  })
  await it.speaker('w1')
  return it
}

export async function applyStep(it: FakeController, step: SharingStep): Promise<void> {
  if ('size' in step) {
    return it.pool(
      'p',
      { addresses: RANGES[step.size], avoidBuggyIPs: step.avoidBuggyIPs },
      OPTIONS,
    )
  }
  if ('deleted' in step) return it.deleteService(step.deleted)
  const spec = {
    ports: [{ port: step.port }],
    externalTrafficPolicy: step.policy,
    selector: { app: 'x' },
    ...(step.families !== '' && { ...DUAL, ipFamilyPolicy: step.families }),
  }
  const annotations = {
    'metallb.io/allow-shared-ip': step.key,
    'bellwether.io/address-count': `${step.count}`,
    ...step.request,
  }
  return it.service(step.name, spec, { namespace: NAMESPACE_OF[step.name], annotations })
}
