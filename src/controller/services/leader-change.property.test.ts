/** Two clusters get the same random steps. One keeps its leader; the other one gets a new leader with each step. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { applyStep, sharingStep, startWithPools } from '../../../test/fakes/sharing-steps.ts'
import { GIVE_BACK_MS } from '../../core/ipam/history/former-addresses.ts'

const RUNS = process.env['BELLWETHER_SOAK'] === '1' ? 1000 : 80
const AT_REST_MS = 30_000

/** The leader fails before it has seen the step, within the grace, or at rest. */
const moment = fc.constantFrom<'before' | number>('before', 2000, AT_REST_MS)

test('leader change: a new leader after any step changes no address', async () => {
  const steps = fc.array(fc.tuple(sharingStep, moment), { maxLength: 14, size: 'max' })
  await fc.assert(
    fc.property(steps, async (steps) => {
      const [steady, changing] = [await startWithPools(), await startWithPools()]
      const both = [steady, changing]
      const used = new Set<string>()
      for (const [step, drawn] of steps) {
        const before = await steady.addresses()
        for (const ip of Object.values(before).flat()) used.add(ip)
        // A grant goes with its Service: after a deletion that no leader has seen, the address is retained without its key.
        const failsAt = drawn === 'before' && 'deleted' in step ? 2000 : drawn
        if (failsAt === 'before') changing.kill()
        for (const it of both) await applyStep(it, step)
        for (const it of both) await it.clock.advance(failsAt === 'before' ? 0 : failsAt)
        changing.kill()
        changing.start()
        for (const it of both) await it.clock.advance(GIVE_BACK_MS + AT_REST_MS)
        // Only one leader remembers the addresses of a deleted Service that no pool retains.
        if ('deleted' in step) {
          steady.kill()
          steady.start()
          await steady.clock.advance(0)
        }
        const [actual, expected] = [await changing.addresses(), await steady.addresses()]
        const differing = Object.keys(expected).filter(
          (it) => !isDeepStrictEqual(actual[it], expected[it]),
        )
        // If a step without a leader frees an address for which several Services wait, their order is open (rare-cases.md).
        const haveWaited = differing.every((name) =>
          steady.events.some((it) => new RegExp(`^${name} \\w+Failed`).test(it)),
        )
        if (failsAt === 'before' && differing.length > 1 && haveWaited) break
        // A new leader does not know which former address of a full pool has been free for the longest time.
        const takesFormer = (name: string) => {
          const ips = new Set(actual[name]).symmetricDifference(new Set(expected[name]))
          const isFormer = (ip: string) => used.has(ip) && !before[name]?.includes(ip)
          return (
            actual[name]?.length === expected[name]?.length &&
            ips.size > 0 &&
            [...ips].every(isFormer)
          )
        }
        if (differing.length > 0 && differing.every(takesFormer)) break
        assert.deepEqual(actual, expected)
      }
      for (const it of both) it.kill()
    }),
    { numRuns: RUNS },
  )
})
