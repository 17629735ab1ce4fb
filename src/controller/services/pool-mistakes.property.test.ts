/** Makes random mistakes with pools, undoes them after any time, and finds each address where it was. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { ANY_COUNT } from '../../../test/fakes/services.ts'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { GIVE_BACK_MS } from '../../core/ipam/history/former-addresses.ts'

const RUNS = process.env['BELLWETHER_SOAK'] === '1' ? 3000 : 150

/** `net` 0 is right. */
const ranges = (net: number, first = 0) => ({
  lan: [`10.${net}.0.${first}-10.${net}.0.15`, `fd00:${net}::${first + 1}-fd00:${net}::f`],
  dmz: [`10.${net}.1.${first}-10.${net}.1.15`],
})
type Name = keyof ReturnType<typeof ranges>
const NAMES: readonly Name[] = ['lan', 'dmz']

const service = fc.record({
  ipFamilyPolicy: fc.constantFrom('SingleStack', 'PreferDualStack', 'RequireDualStack'),
  annotations: fc.constantFrom<Record<string, string>>(
    {},
    { 'metallb.io/allow-shared-ip': 'a' },
    { 'metallb.io/allow-shared-ip': 'b' },
    { 'bellwether.io/address-count': '2' },
    { 'metallb.io/address-pool': 'lan' },
  ),
})

const mistake = fc.record({
  pool: fc.constantFrom(...NAMES),
  kind: fc.constantFrom('typo', 'otherTypo', 'delete', 'rename', 'shrink', 'buggy', 'close'),
  lastsMs: fc.oneof(fc.nat(20_000), fc.nat(300_000), fc.nat(30 * 86_400_000)),
  changesLeader: fc.boolean(),
  addsService: fc.boolean(),
})
type Mistake = typeof mistake extends fc.Arbitrary<infer T> ? T : never

async function setPool(it: FakeController, name: Name, kind?: Mistake['kind']): Promise<void> {
  const net = kind === 'typo' ? 1 : kind === 'otherTypo' ? 2 : 0
  const spec = {
    addresses: ranges(net, kind === 'shrink' ? 4 : 0)[name],
    avoidBuggyIPs: kind === 'buggy',
    serviceAllocation: { namespaces: [kind === 'close' ? 'other' : 'd'] },
  }
  if (kind !== 'rename') await it.deletePool(`${name}2`)
  if (kind === 'delete' || kind === 'rename') await it.deletePool(name)
  if (kind !== 'delete') await it.pool(kind === 'rename' ? `${name}2` : name, spec, ANY_COUNT)
}

const isRight = (ip: string) => /^(10\.0\.|fd00::)/.test(ip)

test('pool mistakes: after they are undone, each address is where it was', async () => {
  const counts = { returnedLate: 0, stayed: 0 }
  await fc.assert(
    fc.property(
      fc.array(service, { minLength: 2, maxLength: 6 }),
      fc.array(mistake, { minLength: 1, maxLength: 4 }),
      fc.shuffledSubarray([...NAMES], { minLength: 2 }),
      async (services, mistakes, order) => {
        const it = await startController({})
        await it.speaker('w1')
        for (const name of NAMES) await setPool(it, name)
        // The first one leaves a gap, so that a new allocation would differ.
        for (const [i, { ipFamilyPolicy, annotations }] of services.entries()) {
          const clusterIPs = ['10.96.0.7', ...(ipFamilyPolicy === 'SingleStack' ? [] : ['fd96::7'])]
          const spec = { ipFamilyPolicy, clusterIPs, ports: [{ port: 80 + i }] }
          await it.service(`s${9 - i}`, spec, { annotations })
        }
        await it.waitUntilIdle()
        await it.deleteService('s9')
        await it.waitUntilIdle()
        const before = await it.addresses()
        /** Services that have had a stand-in which the right pools allow, too. */
        const settled = new Set<string>()
        let elapsedMs = 0
        for (const [i, { pool, kind, lastsMs, changesLeader, addsService }] of mistakes.entries()) {
          await setPool(it, pool, kind)
          if (addsService) await it.service(`new${i}`)
          await flushPromises()
          await it.clock.advance(lastsMs)
          elapsedMs += lastsMs
          for (const [name, ips] of Object.entries(await it.addresses())) {
            const hasMoved = ips.some((ip) => isRight(ip) && !before[name]?.includes(ip))
            if (hasMoved && elapsedMs >= GIVE_BACK_MS) settled.add(name)
          }
          if (!changesLeader) continue
          it.kill()
          it.start()
        }
        for (const name of order) await setPool(it, name)
        await flushPromises()
        await it.clock.advance(2 * GIVE_BACK_MS)
        const after = await it.addresses()
        it.kill()
        for (const [name, ips] of Object.entries(before)) {
          if (!settled.has(name)) assert.deepEqual(after[name]?.toSorted(), ips.toSorted(), name)
          // No other Service has taken the addresses, so a request brings them back.
          const key = (it: string) =>
            services[9 - Number(it[1])]?.annotations['metallb.io/allow-shared-ip']
          for (const [other, taken] of Object.entries(after)) {
            if (other === name || (key(name) && key(name) === key(other))) continue
            assert.ok(!taken.some((ip) => ips.includes(ip)), `${other} has an address of ${name}`)
          }
          const hasLost = it.events.some((text) => text.startsWith(`${name} AddressLost`))
          if (settled.has(name)) counts.stayed++
          else if (hasLost && elapsedMs > GIVE_BACK_MS) counts.returnedLate++
        }
      },
    ),
    { numRuns: RUNS },
  )
  assert.ok(counts.returnedLate > 10 && counts.stayed > 10, JSON.stringify(counts))
})
