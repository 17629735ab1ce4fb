/** The event `NodeStalled`, from the gossip of all speakers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EVENTS } from '../../../../src/ports/resources.ts'
import { perform } from '../world/perform.ts'
import type { Installation } from '../world/steps.ts'
import { withSimulatedTime } from '../world/time.ts'
import { World } from '../world/world.ts'

type Action = Parameters<typeof perform>[1]

/** Returns the message of each occurrence. */
const findEvents = (installation: Installation, fault: Action): Promise<string[]> =>
  withSimulatedTime(async (clock) => {
    const world = new World(clock, { ...installation, seed: 1, nodes: 5, steps: [] })
    await world.start()
    const service: Action = { do: 'apply', name: 'red/a', pods: ['w1'], options: {} }
    for (const step of [service, fault]) {
      await clock.advance(10_000)
      void perform(world, step)
    }
    await clock.advance(15_000)
    return [...world.objects(EVENTS).values()].flatMap(({ reason, message, count = 1 }) =>
      reason === 'NodeStalled' ? Array<string>(Number(count)).fill(String(message)) : [],
    )
  })

const PLAIN = { plain: true, detection: 'steady' } as const
const STALL = { do: 'cut', node: 'w3', keepsCarrier: true } as const
const WITH_PATIENT = /^w3 .*=patient.* full manifest[^\n]*$/

for (const [what, installation, fault, expected] of [
  ['a silence of 1 s has one', PLAIN, { ...STALL, ms: 1000 }, WITH_PATIENT],
  ['a freeze of 4 s has one', PLAIN, { ...STALL, ms: 4000, frozen: true }, WITH_PATIENT],
  ['a quick reboot has none', PLAIN, { do: 'reboot', node: 'w3', ms: 1000 }, /^$/],
  ['the plain manifest has none by default', { plain: true }, { ...STALL, ms: 4000 }, /^$/],
  ['the full manifest has none', {}, { ...STALL, ms: 2000 }, /^$/],
] as const) {
  test(`sim/stall-events: ${what}`, async () => {
    assert.match((await findEvents(installation, fault)).join('\n'), expected)
  })
}
