/** Random histories of a controller that is killed and restarted between its writes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Pool } from '../core/config/model.ts'
import { mayShare, mayStay } from '../../test/fakes/allocation-oracle.ts'
import { FakeController, ingressOf } from '../../test/fakes/controller.ts'
import { flushPromises } from '../../test/fakes/clock.ts'
import { parseConfig } from '../core/config/parse/config.ts'
import { parseService } from '../core/config/kubernetes-objects.ts'
import { GIVE_BACK_MS } from '../core/ipam/history/former-addresses.ts'
import { parseIp } from '../core/net/ip.ts'
import { rangeContains } from '../core/net/ip-range.ts'
import { ApiError } from '../ports/cluster.ts'
import { IP_ADDRESS_POOLS, SERVICES } from '../ports/resources.ts'

const NAMES = ['a', 'b', 'c', 'e', 'f']
const POOLS = {
  one: { addresses: ['10.0.0.0/31'] },
  two: { addresses: ['10.0.1.0/31', 'fd00::/127'] },
  bad: { addresses: ['10.0.1.0/24'] },
} as const

const DUAL = { clusterIPs: ['10.96.0.7', 'fd00:96::7'], ipFamilies: ['IPv4', 'IPv6'] }
const specs = fc.constantFrom<object>(
  {},
  {},
  { loadBalancerIP: '10.0.1.1' },
  { type: 'ClusterIP' },
  { loadBalancerClass: 'example.com/other' },
  { ...DUAL, ipFamilyPolicy: 'PreferDualStack' },
  { ...DUAL, ipFamilyPolicy: 'RequireDualStack' },
  { ports: [{ port: 443 }] },
)
const annotations = fc.constantFrom<Record<string, string>>(
  {},
  { 'metallb.io/allow-shared-ip': 'k' },
  { 'metallb.io/address-pool': 'two' },
)

type Step = (it: FakeController) => Promise<void> | void
const named = (text: string, step: Step): Step =>
  Object.assign(step, { [fc.toStringMethod]: () => text })

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc
      .tuple(fc.constantFrom(...NAMES), specs, annotations)
      .map(([name, spec, notes]) =>
        named(`${name} ${JSON.stringify({ ...spec, ...notes })}`, (it) =>
          it.service(name, spec, { annotations: notes }),
        ),
      ),
  },
  {
    weight: 2,
    arbitrary: fc
      .constantFrom(...NAMES)
      .map((name) => named(`delete ${name}`, (it) => it.deleteService(name))),
  },
  {
    weight: 2,
    arbitrary: fc
      .tuple(fc.constantFrom<keyof typeof POOLS>('one', 'two', 'bad'), fc.boolean())
      .map(([name, there]) =>
        named(`pool ${name} ${there}`, (it) =>
          there ? it.pool(name, POOLS[name]) : it.deletePool(name),
        ),
      ),
  },
  { weight: 3, arbitrary: fc.constant(named('flush', () => flushPromises())) },
  {
    weight: 2,
    arbitrary: fc.nat(3).map((turns) =>
      named(`killed with ${turns} failures`, async (it) => {
        for (let i = 0; i < turns; i++)
          it.cluster.failures.push(new ApiError(500, '', 'unavailable'))
        await flushPromises()
        it.cluster.failures.length = 0
        it.kill()
        it.start()
      }),
    ),
  },
)

async function checkInvariants(it: FakeController): Promise<void> {
  const pools = await it.cluster.list(IP_ADDRESS_POOLS, {})
  const parsed = parseConfig({ pools, l2Advertisements: [] })
  const services = await it.cluster.list(SERVICES, {})
  const ours = services.flatMap((object) => {
    const service = parseService(object)
    return service?.type === 'LoadBalancer' && !service.loadBalancerClass
      ? [{ object, service }]
      : []
  })
  // After a restart, Services keep all addresses until there is a pool.
  const hasPools = parsed.ok && pools.length > 0
  for (const { object, service } of ours) {
    const pool = object.metadata.annotations?.['metallb.io/ip-allocated-from-pool']
    assert.equal(pool !== undefined, service.ingress.length > 0, `${service.key}: ${pool}`)
    for (const other of ours) {
      if (other.service.key <= service.key) continue
      const common = service.ingress.filter((ip) => other.service.ingress.includes(ip))
      const isAllowed =
        common.length === 0 ||
        mayShare(service, other.service) ||
        mayStay(service, other.service) ||
        !hasPools
      assert.ok(isAllowed, common.join())
    }
    if (!hasPools) continue
    for (const [index, text] of service.ingress.entries()) {
      const ip = parseIp(text)
      // The second address may be in another pool.
      const candidates: Pool[] = [...parsed.config.pools.values()].filter(
        ({ name }) => index > 0 || name === pool,
      )
      const ranges = candidates.flatMap((it) => [...it.ranges, ...(it.overlaps ?? [])])
      assert.ok(
        ip && ranges.some((range) => rangeContains(range, ip)),
        `${text} is not in pool ${pool}`,
      )
    }
  }
  for (const object of services) {
    const type = (object['spec'] as { type: string }).type
    if (type !== 'LoadBalancer') assert.deepEqual(ingressOf(object), [])
  }
}

test('restart: after kills between any two writes, the addresses are valid and a restart writes nothing', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 25, size: 'max' }), async (steps) => {
      const it = new FakeController()
      await it.speaker('w1')
      await it.pool('one', POOLS.one)
      await it.pool('two', POOLS.two)
      it.start()
      for (const act of steps) await act(it)
      await it.waitUntilIdle()
      // The end of this time causes a write.
      await it.clock.advance(GIVE_BACK_MS)
      await it.waitUntilIdle()
      // With invalid pools there may have been no valid ones since the last start.
      const pools = await it.cluster.list(IP_ADDRESS_POOLS, {})
      if (!parseConfig({ pools, l2Advertisements: [] }).ok) return it.kill()
      await checkInvariants(it)
      const statusWrites = () =>
        it.cluster.calls.filter((call) => call.startsWith('patch ipaddresspools')).length
      const [before, writes, poolWrites] = [await it.addresses(), it.writes, statusWrites()]
      it.kill()
      it.start()
      await it.waitUntilIdle()
      assert.deepEqual(await it.addresses(), before)
      // After a start, the controller decides about all Services and pools, otherwise only about what has changed.
      assert.equal(it.writes, writes, 'the restart wrote something')
      assert.equal(statusWrites(), poolWrites, 'the status of a pool was outdated')
      it.kill()
    }),
    { numRuns: 80 },
  )
})

test('restart: the result does not depend on the order of the objects', async () => {
  const service = fc.tuple(fc.constantFrom(...NAMES, 'g', 'h'), specs, annotations)
  await fc.assert(
    fc.property(
      fc
        .uniqueArray(service, { selector: ([name]) => name, minLength: 2, maxLength: 7 })
        .chain((services) =>
          fc.tuple(
            fc.constant(services),
            fc.shuffledSubarray(services, { minLength: services.length }),
          ),
        ),
      fc.boolean(),
      async ([services, shuffled], poolsLast) => {
        const results = []
        for (const order of [services, shuffled]) {
          const it = new FakeController()
          await it.speaker('w1')
          const pools = async () => {
            for (const name of ['one', 'two'] as const) await it.pool(name, POOLS[name])
          }
          if (!poolsLast) await pools()
          for (const [name, spec, notes] of order)
            await it.service(name, spec, { annotations: notes })
          if (poolsLast) await pools()
          it.start()
          await it.waitUntilIdle()
          results.push(await it.addresses())
          it.kill()
        }
        assert.deepEqual(results[1], results[0])
      },
    ),
    { numRuns: 100 },
  )
})
