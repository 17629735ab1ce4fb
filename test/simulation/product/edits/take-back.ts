/** Makes a mistake, takes it back, and returns what it has left. */
import * as kinds from '../../../../src/ports/resources.ts'
import { withSimulatedTime } from '../world/time.ts'
import { SETTLE_MS, describeDifferences, readBehavior, settle } from './behavior.ts'
import { NODES, SPARE_POOL } from './examples.ts'
import { findLeftovers, findStrayAnswers } from './leftovers.ts'
import type { Course, Interlude, Mistake } from './mistakes.ts'
import { Programs } from './programs.ts'
import { applyEdit } from './single-edits.ts'

const RESTART_MS = 2000
const REBOOT_MS = 20_000

export const takeBack = (
  mistake: Mistake,
  { cordoned, hasSparePool, hasStrictRouters, interludes, deletesFirst, gapMs = 0 }: Course,
): Promise<string[]> =>
  withSimulatedTime(async (clock) => {
    const programs = new Programs(clock)
    const { cluster } = programs
    const cordon = async (unschedulable: boolean) => {
      if (cordoned)
        await cluster.patch(kinds.NODES, { name: cordoned }, { spec: { unschedulable } })
    }
    const apply = async (phase: 'edits' | 'undo') => {
      const steps = deletesFirst?.includes(phase) ? mistake[phase].toReversed() : mistake[phase]
      for (const [i, edit] of steps.entries()) {
        if (i > 0 && gapMs > 0) await clock.advance(gapMs)
        await applyEdit(cluster, edit)
      }
    }
    await programs.create(hasSparePool ? [...mistake.examples, SPARE_POOL] : mistake.examples)
    programs.startFresh()
    const before = await settle(programs)
    if (hasStrictRouters) programs.refuseOtherSessions()
    await cordon(true)
    if (cordoned) await clock.advance(SETTLE_MS)

    const strays: string[] = []
    await apply('edits')
    for (const interlude of interludes) {
      await perform(programs, interlude)
      if (interlude.do === 'wait' && interlude.ms >= SETTLE_MS)
        strays.push(...findStrayAnswers(await readBehavior(programs)))
    }
    await apply('undo')
    await cordon(false)

    await clock.advance(SETTLE_MS)
    const after = await settle(programs, before)
    programs.startFresh()
    const stale = describeDifferences(after, await settle(programs), 'fresh')
    return [...new Set(strays), ...findLeftovers(mistake, before, after), ...stale]
  })

async function perform(programs: Programs, interlude: Interlude): Promise<void> {
  switch (interlude.do) {
    case 'wait':
      return programs.wait(interlude.ms)
    case 'newLeader':
      return programs.replaceController()
    case 'reboot':
      return programs.replaceSpeaker(interlude.node, REBOOT_MS, true)
    case 'update':
      programs.replaceController()
      for (const node of NODES) {
        await programs.replaceSpeaker(node, RESTART_MS, false)
        await programs.clock.advance(RESTART_MS)
      }
  }
}
