import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import { eth0 } from '../../../test/fakes/segment.ts'
import { VipOwners } from '../../core/election/vip-owners.ts'
import { LinkTable } from '../../core/net/links.ts'
import { AnnouncedVips } from './announced-vips.ts'
import { Announcer } from './announcer.ts'
import { AnsweredVipTable } from './answered-vip-table.ts'
import { systemForwardingTests } from './kernel.ts'
import { PacketStats } from './packet-stats.ts'

const VIP = '172.18.0.10'
const CREATED = 100_000

/** Two nodes. The owner of a new address fails after `ageMs`. Returns what the other one announces at once. */
function takeOver(ageMs: number): readonly string[] {
  const owners = new VipOwners({ self: 'b', seq: 0, member: () => undefined })
  const elect = (now: number, ...members: string[]) =>
    owners.update({ usable: new Set(members), stable: new Set(members) }, now)
  const answered = new AnsweredVipTable()
  const options = { refreshMs: undefined, packetsPerSecond: Infinity, conflict: 'report' } as const
  const announcer = new Announcer(options, () => true, answered, new PacketStats())
  const interfaces = { announcing: [eth0], links: new LinkTable() }
  const conflicts = { yielded: new Set<string>() }
  const setGroups = () => undefined
  const announced = new AnnouncedVips({
    answered,
    conflicts,
    announcer,
    interfaces,
    forwardingTests: systemForwardingTests,
    setGroups,
  })
  announced.updateAll(0)
  setAllCandidates(owners, [])
  elect(0, 'a', 'b')
  const address = { service: 'default/web', ip: VIP, nodes: ['a', 'b'], interfaces: 'all' } as const
  setAllCandidates(owners, [{ ...address, checkPort: 80 }])
  elect(CREATED, 'a', 'b')
  const now = CREATED + ageMs
  elect(now, 'b')
  const { vips } = owners.takeEffects()
  assert.ok(vips)
  answered.update({ kind: 'announce', ...vips })
  announced.update(now, [VIP])
  return announcer.sendDue(now)
}

test('packet-thread/announced-vips: a new address is checked, too, if its first owner fails before it can announce it', () => {
  assert.deepEqual(takeOver(1000), [])
  assert.deepEqual(takeOver(30_000), [VIP], 'the first owner has announced it')
})
