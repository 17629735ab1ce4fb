/** Updates with only the changed VIPs give the same announcements as updates with all of them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { eth0 } from '../../../test/fakes/segment.ts'
import { AnnouncementSchedule } from './announcement-schedule.ts'
import { FrameBudget } from './frame-budget.ts'
import { VipTable } from './vip-table.ts'

const IPS = ['10.0.0.1', '10.0.0.2', '10.0.0.3', 'fd00::1'] as const
const INTERFACES = [eth0, { ...eth0, index: 3, name: 'eth1', linkLocal: undefined }]

const change = fc.record({
  ip: fc.constantFrom(...IPS),
  /** Undefined: the VIP is removed. */
  interfaces: fc.option(fc.constantFrom('all' as const, ['eth0'], ['eth1']), { nil: undefined }),
  needsProbe: fc.boolean(),
  pauseMs: fc.nat(3000),
})

/** Lists what is due up to `now`, in an order that does not depend on that of the updates. */
function takeAll(schedule: AnnouncementSchedule, now: number): string[] {
  const taken: string[] = []
  for (let at = schedule.nextDeadline; at <= now; at = schedule.nextDeadline) {
    const due = [...schedule.takeDue(at, Infinity)]
    taken.push(...due.map(({ vip, iface, kind }) => `${at} ${vip.text} ${iface.name} ${kind}`))
  }
  return taken.sort()
}

test('layer2/announcement-schedule: a partial update is equal to a complete one', async () => {
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 12 }), (changes) => {
      const create = () => new AnnouncementSchedule(new FrameBudget(Infinity, () => 0))
      const [partial, complete] = [create(), create()]
      const vips = new VipTable()
      let now = 0
      for (const { ip, interfaces, needsProbe, pauseMs } of changes) {
        const before = vips.getByText(ip)
        if (interfaces) vips.set({ ip, interfaces })
        else if (before) vips.delete(before.text)
        const options = { needsProbe: () => needsProbe }
        const entry = (ip: string) => [ip, vips.getByText(ip)] as const
        partial.update(now, [entry(ip)], INTERFACES, options)
        complete.update(now, IPS.map(entry), INTERFACES, options)
        now += pauseMs
        assert.deepEqual(takeAll(partial, now), takeAll(complete, now))
      }
    }),
  )
})
