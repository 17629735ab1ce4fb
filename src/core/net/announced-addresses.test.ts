import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ip } from '../../../test/fakes/services.ts'
import { AnnouncedAddresses, compareAnnounced } from './announced-addresses.ts'

test('net/announced-addresses: both lists follow any changes, however rarely they are read', async () => {
  const step = fc.record({
    service: fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'),
    ips: fc.shuffledSubarray(['10.0.0.9', '10.0.0.10', '192.0.2.1', '::2', 'fd00::1']),
    interfaces: fc.constantFrom<'all' | string[]>('all', ['eth0']),
    isRead: fc.boolean(),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const addresses = new AnnouncedAddresses()
      const last = new Map<string, (typeof steps)[0]>()
      for (const it of steps) {
        addresses.set(it.service, it.ips, it.interfaces)
        if (it.ips.length > 0) last.set(it.service, it)
        else last.delete(it.service)
        if (!it.isRead) continue
        const expected = [...last.values()].flatMap(({ service, ips, interfaces }) =>
          ips.map((text) => ({ service, ip: text, parsed: ip(text), interfaces })),
        )
        const { all, sorted } = addresses
        assert.deepEqual(all, expected)
        assert.deepEqual(sorted, sorted.toSorted(compareAnnounced))
        assert.deepEqual(
          [sorted.length, new Set(sorted).symmetricDifference(new Set(all)).size],
          [all.length, 0],
        )
      }
    }),
  )
})
