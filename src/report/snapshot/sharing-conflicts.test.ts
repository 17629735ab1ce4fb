import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { service } from '../../../test/fakes/snapshot.ts'
import { parseService } from '../../core/config/kubernetes-objects.ts'
import type { Service } from '../../core/config/model.ts'
import { commonPorts, fullSharingOf, sharingConflict } from '../../core/ipam/ledger/sharing.ts'
import { SharingConflicts } from './sharing-conflicts.ts'

const request = fc.record({
  key: fc.constantFrom('a', 'a', 'a', 'a', 'b', ''),
  policy: fc.constantFrom('Cluster', 'Cluster', 'Local'),
  app: fc.constantFrom('x', 'y'),
  ports: fc.uniqueArray(fc.integer({ min: 1, max: 12 }), { minLength: 1, maxLength: 2 }),
})
const services = fc.array(request, { minLength: 1 }).map((all) =>
  all.flatMap(({ key, policy, app, ports }, i) => {
    const spec = {
      externalTrafficPolicy: policy,
      selector: { app },
      ports: ports.map((port) => ({ port })),
    }
    const annotations = key ? { 'metallb.io/allow-shared-ip': key } : {}
    return parseService(service(`s${i}`, spec, { annotations })) ?? assert.fail('a Service')
  }),
)

test('sharing conflicts: the index finds the first of each kind, as a comparison with all holders does', async () => {
  await fc.assert(
    fc.property(services, (all) => {
      // The first Service only requests the address.
      const holders = all.slice(1)
      const index = new SharingConflicts(holders)
      for (const own of all) {
        const sharing = fullSharingOf(own)
        const expected = holders.filter(
          (it) => it !== own && sharingConflict(fullSharingOf(it), sharing),
        )
        const firsts = (others: readonly Service[]) => [
          others[0],
          others.find((it) => fullSharingOf(it).backend !== sharing.backend),
          others.find((it) => commonPorts(fullSharingOf(it).ports, sharing.ports).length > 0),
        ]
        // A Service without a key conflicts with each other one.
        const count = sharing.key === '' ? 0 : 3
        assert.deepEqual(firsts(index.of(own)).slice(0, count), firsts(expected).slice(0, count))
        if (!holders.includes(own)) assert.equal(index.of(own)[0], expected[0])
        assert.ok(index.of(own).every((it) => expected.includes(it)))
      }
    }),
    { numRuns: 500 },
  )
})
