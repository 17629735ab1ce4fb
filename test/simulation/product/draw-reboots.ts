/** Appends planned reboots to some cases. The earlier steps stay as they are, so a seed keeps its meaning. */
import { Dice } from './dice.ts'
import { wait } from './draw-steps.ts'
import type { Case } from './run.ts'
import type { Step } from './steps.ts'

/** The other draws from a seed must not decide which cases get these steps. */
const SALT = 0xb0075

/** Returns the steps in which the speaker gets SIGTERM, and its node goes off after `stopMs`, for `offMs`. */
export const plannedReboot = (node: string, stopMs = 5000, offMs = 20_000): Step[] => [
  { do: 'stopSpeaker', node, ms: stopMs + offMs },
  wait(stopMs),
  { do: 'reboot', node, ms: offMs },
]

export function addReboot(testCase: Case): Case {
  const dice = new Dice(testCase.seed ^ SALT)
  if (testCase.plain || !dice.chance(0.3)) return testCase
  const node = dice.pick(Array.from({ length: testCase.nodes }, (_, i) => `w${i + 1}`))
  const drain: Step[] = [{ do: 'drain', node }, wait(dice.pick([5000, 60_000]))]
  const reboot = plannedReboot(node, dice.pick([2000, 5000, 30_000]))
  const appended: Step[] = [
    { do: 'check' },
    { do: 'repair' },
    { do: 'drain' },
    { do: 'check' },
    ...dice.pick<Step[]>([
      reboot,
      [...drain, ...reboot],
      [...drain, { do: 'fail', node, part: 'power' }],
    ]),
  ]
  return { ...testCase, steps: [...testCase.steps, ...appended] }
}
