/**
 * After an edit of a single field, the running programs do what a fresh start does. They pass on only what has changed, so a
 * comparison that forgets a field would leave a stale address, owner or route.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withSimulatedTime } from '../world/time.ts'
import { describeDifferences, settle, subtract } from './behavior.ts'
import type { Behavior } from './behavior.ts'
import { EXAMPLES } from './examples.ts'
import { listFields } from './fields.ts'
import { Programs } from './programs.ts'
import { applyEdit, listDeletion, listEdits } from './single-edits.ts'
import type { Edit, FieldEdits } from './single-edits.ts'
import { VALUES, isEditable, mustHaveEffect } from './values.ts'

/** No BFDProfile or Community: the configuration would be invalid, and running programs keep the last valid one. */
const DELETED_KINDS = [
  ...['IPAddressPool', 'L2Advertisement', 'BGPAdvertisement', 'BGPPeer'],
  ...['Service', 'EndpointSlice'],
]

/** Fails at the first difference. Returns whether any edit had an effect. */
const compareWithFreshStarts = ({ edits, undo }: FieldEdits): Promise<boolean> =>
  withSimulatedTime(async (clock) => {
    const programs = new Programs(clock)
    await programs.create(EXAMPLES)
    programs.startFresh()
    const first = await settle(programs)
    let hasEffect = false
    for (const edit of [...edits, undo]) {
      await applyEdit(programs.cluster, edit)
      const running = await settle(programs, first)
      const isAsFirst = !differs(first, running, edit)
      hasEffect ||= !isAsFirst
      // The first start was a fresh one with these objects.
      if (edit === undo && isAsFirst) break
      programs.startFresh()
      const differences = describeDifferences(running, await settle(programs), 'fresh')
      const text = [`after the edit to ${JSON.stringify(edit.value)}`, ...differences].join('\n')
      assert.equal(differences.length, 0, text)
    }
    return hasEffect
  })

/** Ignores the edited annotation itself. */
const differs = (a: Behavior, b: Behavior, { path }: Edit): boolean =>
  Object.keys({ ...subtract(a, b), ...subtract(b, a) }).some(
    (subject) => path[1] !== 'annotations' || !subject.endsWith(` ${path[2]}`),
  )

/** Running speakers hold back an edit that drops their last session for IPv6, so this one goes to the other BGPPeer. */
const APPLIED: typeof VALUES = {
  ...VALUES,
  'BGPPeer spec.dualStackAddressFamily': { of: 'internal' },
}

const fields = listFields().filter(isEditable)

for (const field of fields) {
  test(`sim/fresh-start: after an edit of ${field.name}`, async () => {
    const edits = listEdits(field, EXAMPLES, APPLIED[field.name])
    assert.notEqual(edits.edits.length, 0, 'give this field a row in VALUES (values.ts)')
    const hasEffect = await compareWithFreshStarts(edits)
    assert.ok(
      hasEffect || !mustHaveEffect(field),
      'no edit had an effect: change VALUES or the examples, or name the field in WITHOUT_EFFECT',
    )
  })
}

for (const kind of DELETED_KINDS) {
  test(`sim/fresh-start: after the deletion of one ${kind}, and its return`, async () => {
    const example = EXAMPLES.find(({ resource }) => resource.kind === kind) ?? assert.fail()
    assert.ok(await compareWithFreshStarts(listDeletion(example)))
  })
}

test('sim/fresh-start: each row of the values names a field', () => {
  const names = new Set(fields.map(({ name }) => name))
  assert.deepEqual([...new Set(Object.keys(VALUES)).difference(names)], [])
})
