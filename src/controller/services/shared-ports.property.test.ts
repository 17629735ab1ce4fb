/** Random histories of three Services that share the addresses of a full pool. Judges only the statuses, without a model. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'

const RUNS = process.env['BELLWETHER_SOAK'] === '1' ? 10_000 : 300
const FAMILIES = {
  four: {},
  six: { clusterIPs: ['fd00:96::3'], ipFamilies: ['IPv6'] },
  both: {
    clusterIPs: ['10.96.0.2', 'fd00:96::2'],
    ipFamilies: ['IPv4', 'IPv6'],
    ipFamilyPolicy: 'PreferDualStack',
  },
}

/** What never changes about a Service. */
const identity = fc.record({
  families: fc.constantFrom('four', 'six', 'both', 'both'),
  namespace: fc.constantFrom('d', 'd', 'd', 'e'),
})
const identities = fc.record({ a: identity, b: identity, c: identity })

const change = fc.record({
  kind: fc.constant('service'),
  name: fc.constantFrom('a', 'b', 'c'),
  port: fc.constantFrom(80, 81, 82),
  key: fc.constantFrom('k', 'k', 'k', 'j', ''),
  request: fc.constantFrom('', '', '', '', '', '10.0.0.0', '10.0.0.1'),
  pool: fc.constantFrom('', '', '', '', 'p', 'q'),
  /** The next step follows within the 5 s for which an invalid address stays. */
  isHasty: fc.constantFrom(false, false, false, false, true),
})
const step = fc.oneof(
  { weight: 20, arbitrary: change },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('pool'), avoidBuggyIPs: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart') }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('rename') }) },
)

type ValueOf<T> = T extends fc.Arbitrary<infer Value> ? Value : never

function applyService(
  it: FakeController,
  { families, namespace }: ValueOf<typeof identity>,
  { name, port, key, request, pool }: ValueOf<typeof change>,
): Promise<void> {
  const spec = {
    ...FAMILIES[families],
    ports: [{ protocol: 'TCP', port }],
    ...(request !== '' && families !== 'six' && { loadBalancerIP: request }),
  }
  const annotations = {
    ...(key !== '' && { 'metallb.io/allow-shared-ip': key }),
    ...(pool !== '' && { 'metallb.io/address-pool': pool }),
  }
  return it.service(name, spec, { namespace, annotations })
}

test('shared ports: no two Services keep the same port of an address', async () => {
  const four = fc.constantFrom('10.0.0.0/32', '10.0.0.0/31')
  const steps = fc.array(step, { minLength: 4, maxLength: 16, size: 'max' })
  await fc.assert(
    fc.property(four, identities, steps, async (four, identities, steps) => {
      const addresses = [four, 'fd00::1/128']
      let pool = 'p'
      const it = await startController({ p: [{ addresses }] })
      await it.speaker('w1')
      await it.namespace('e')
      const ports = new Map<string, number>()
      for (const next of steps) {
        if (next.kind === 'pool') await it.pool(pool, { avoidBuggyIPs: next.avoidBuggyIPs })
        else if (next.kind === 'rename') {
          await it.deletePool(pool)
          await it.clock.advance(200)
          pool = pool === 'p' ? 'q' : 'p'
          await it.pool(pool, { addresses })
        } else if (next.kind === 'restart') {
          it.kill()
          it.start()
        } else {
          ports.set(next.name, next.port)
          await applyService(it, identities[next.name], next)
          if (next.isHasty) {
            await it.clock.advance(1000)
            continue
          }
        }
        await it.waitUntilIdle()
        const used = Object.entries(await it.addresses()).flatMap(([name, ips]) =>
          ips.map((ip) => `${ip} port ${ports.get(name)}`),
        )
        assert.deepEqual(used, [...new Set(used)])
      }
      it.kill()
    }),
    { numRuns: RUNS },
  )
})
