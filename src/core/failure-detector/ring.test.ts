import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Member } from '../memberlist/members.ts'
import { encodeNodeMetadata } from '../memberlist/node-metadata.ts'
import { assignMonitors, isMonitor, toRingMembers } from './ring.ts'

const member = (name: string, isBellwether: boolean): Member => ({
  name,
  addr: Uint8Array.of(10, 0, 0, 1),
  port: 7946,
  meta: isBellwether ? encodeNodeMetadata(true, 0) : new Uint8Array(),
  vsn: new Uint8Array(6),
  incarnation: 1,
  state: 'alive',
  changedAt: 0,
})

test('failure-detector/ring: isMonitor agrees with the assignment of all monitors', async () => {
  const others = fc.uniqueArray(fc.record({ number: fc.nat(50), isBellwether: fc.boolean() }), {
    selector: ({ number }) => number,
    maxLength: 12,
  })
  await fc.assert(
    fc.property(others, (others) => {
      const members = [
        member('self', true),
        ...others.map(({ number, isBellwether }) => member(`w${number}`, isBellwether)),
      ]
      const ring = [...toRingMembers(members), { name: 'lost', canMonitor: false }]
      const expected = assignMonitors(ring, 3).get('lost')?.includes('self')
      assert.equal(isMonitor('self', 'lost', members, 3), expected)
    }),
  )
})
