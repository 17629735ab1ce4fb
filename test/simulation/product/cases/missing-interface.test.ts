/** A handover to a node that lacks the listed interface, and so cannot announce the address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { L2_ADVERTISEMENTS } from '../../../../src/ports/resources.ts'
import { SETTLE_MS, readBehavior } from '../edits/behavior.ts'
import { EXAMPLES } from '../edits/examples.ts'
import { findStrayAnswers } from '../edits/leftovers.ts'
import { Programs } from '../edits/programs.ts'
import { NAMESPACE } from '../world/objects.ts'
import { withSimulatedTime } from '../world/time.ts'

test('sim/missing-interface: a node that is no longer selected stops answering, and returns with the correction', () =>
  withSimulatedTime(async (clock) => {
    const programs = new Programs(clock)
    await programs.create(EXAMPLES)
    programs.startFresh()
    const edit = async (tier: string, interfaces: string[]) => {
      const spec = { nodeSelectors: [{ matchLabels: { tier } }], interfaces }
      await programs.cluster.patch(
        L2_ADVERTISEMENTS,
        { namespace: NAMESPACE, name: 'main' },
        { spec },
      )
      await clock.advance(SETTLE_MS)
      return readBehavior(programs)
    }
    const answers = 'answers for 10.0.0.34'
    const before = (await edit('a', ['eth0'])).get(answers) ?? assert.fail('no answer')
    const wrong = await edit('b', ['eth7'])
    assert.deepEqual([wrong.get(answers), findStrayAnswers(wrong)], [undefined, []])
    assert.equal((await edit('a', ['eth0'])).get(answers), before)
  }))
