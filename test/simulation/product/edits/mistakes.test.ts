/** A mistake that is taken back leaves nothing. search.ts tries all mistakes; these are the ones that reach most of the product. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listOpenElbFields } from './fields.ts'
import { listMistakes } from './mistakes.ts'
import type { Course, Interlude } from './mistakes.ts'
import { takeBack } from './take-back.ts'
import { isEditable } from './values.ts'

const wait = (seconds: number): Interlude => ({ do: 'wait', ms: seconds * 1000 })

const BRIEF: Course = { interludes: [wait(20)] }
const A_DAY: Course = {
  hasSparePool: true,
  interludes: [
    ...[wait(6), { do: 'newLeader' } as const, wait(23 * 3600)],
    ...[{ do: 'update' } as const, { do: 'reboot', node: 'w2' } as const, wait(6)],
  ],
}

/** By the beginning of the name of the mistake. */
const SELECTION: Readonly<Record<string, Course>> = {
  'IPAddressPool spec.addresses of main: ["10.0.0.96/28"': A_DAY,
  'IPAddressPool spec.serviceAllocation.namespaces of other: ["red"]': A_DAY,
  'IPAddressPool bellwether.io/max-address-count of main': A_DAY,
  'delete IPAddressPool other': A_DAY,
  'rename IPAddressPool main': BRIEF,
  'Service spec.type': A_DAY,
  'Service spec.ports.0.port of shared: 81': A_DAY,
  'rename Service pair': BRIEF,
  'rename Service neighbor': { ...BRIEF, deletesFirst: ['edits'], gapMs: 1000 },
  'L2Advertisement bellwether.io/all-nodes of main: "true"': BRIEF,
  'L2Advertisement spec.interfaces of main: ["eth7"]': { ...BRIEF, cordoned: 'w1' },
  'BGPPeer spec.peerAddress of external: "fd00::254"': A_DAY,
  'BGPPeer spec.peerASN': { ...BRIEF, hasStrictRouters: true },
  'BGPPeer spec.dualStackAddressFamily': BRIEF,
  'delete Node w2': BRIEF,
  'Eip spec.address of lan: "10.0.0.35': A_DAY,
  'BgpConf spec.as ': { ...A_DAY, hasStrictRouters: true },
}

const mistakes = listMistakes()

for (const [name, course] of Object.entries(SELECTION)) {
  test(`sim/mistakes: nothing is left of ${name}`, async () => {
    const mistake =
      mistakes.find((it) => it.name.startsWith(name)) ?? assert.fail('no such mistake')
    assert.deepEqual(await takeBack(mistake, course), [])
  })
}

test('sim/mistakes: each field of OpenELB has one', () => {
  const fields = listOpenElbFields().filter(isEditable)
  const untried = fields.filter(
    ({ name }) => !mistakes.some((it) => it.name.startsWith(`${name} of `)),
  )
  assert.deepEqual(
    untried.map(({ name }) => name),
    [],
    'give these a row in openelb-examples.ts',
  )
})
