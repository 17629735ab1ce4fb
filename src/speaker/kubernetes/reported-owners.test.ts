import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { searchOwners } from '../../../test/fakes/owner-views.ts'
import type { OwnerView } from '../messages/messages.ts'
import { ReportedOwners } from './reported-owners.ts'

const SERVICES = ['a', 'b', 'c']

const view = fc.record({
  service: fc.constantFrom(...SERVICES),
  owner: fc.constantFrom('w1', 'w1', 'w2', undefined),
  takeover: fc.constantFrom(undefined, 1, 1, 2),
})
const report = fc.record({
  ip: fc.constantFrom('10.0.0.1', '10.0.0.2'),
  views: fc.uniqueArray(view, { selector: (it) => it.service }),
})

test('speaker/reported-owners: a report concerns exactly the Services whose owners differ from before', async () => {
  await fc.assert(
    fc.property(fc.array(report, { minLength: 10 }), (reports) => {
      const reported = new ReportedOwners()
      const listOf = (service: string) =>
        new Set(reported.all.filter((it) => it.service === service))
      for (const { ip, views } of reports) {
        const owners = views.map(({ takeover: since, ...it }): OwnerView => {
          const takeover = since ? ({ cause: 'first', since } as OwnerView['takeover']) : undefined
          return { ...it, ip, why: '', state: 'none', takeover }
        })
        const before = SERVICES.map(listOf)
        const concerned = reported.apply([{ ip, owners }])
        const changed = SERVICES.filter((it, i) => !isDeepStrictEqual(listOf(it), before[i]))
        assert.deepEqual(concerned, new Set(changed))
        for (const it of SERVICES) assert.deepEqual(new Set(reported.ofService(it)), listOf(it))
        const announced = reported.all.flatMap(({ service, owner }) => (owner ? service : []))
        assert.deepEqual(reported.announcedServices, new Set(announced))
        const plain = searchOwners(() => reported.all)
        for (const node of ['w1', 'w2'])
          assert.deepEqual(reported.addressesOf(node).sort(), plain.addressesOf(node).sort())
      }
    }),
  )
})
